#!/usr/bin/env python3
"""Generate the scdoc source of redlock(1) from the texts of --help.

usage: from_help.py FRAME HELP...

FRAME is the page's template, with a comment such as "; help: verbs" for each generated part.
HELP is cli/help/redlock.txt, the file of each topic, and the file of each verb in the order of the
page.

In a help file, a line that begins with "#" is a comment, and an empty line ends a block. The first
block of a verb is its synopsis. Then:

    Title:                      a heading, if it is the first line of its block
      --option VALUE  Text,     an entry: two spaces before the term, and two or more after it
                      more.
        redlock run ...         code: four spaces

All else is prose. Options are set in bold, and the words in capitals of a synopsis or an option in
italics. The blocks that point to other help are left out.
"""

import pathlib
import re
import sys
from collections.abc import Iterator

TOOL = "redlock"
# The files that describe no verb, and the part of the page in which each begins.
TOPICS = {TOOL: "description", "options": "options", "exit-statuses": "exit statuses"}
POINTERS = "See 'redlock help", "More help:"
EXIT_STATUS = "Exit status:"
ENTRY = re.compile(r"^  (\S.*?)(?:  +(.*))?$((?:\n {5,}.*)*)", re.MULTILINE)
# Matches the text in which uppercase words are placeholders: a synopsis, or the term of an option.
USAGE = re.compile(r"^(?:redlock .*\[OPTIONS\].*|  -.*?(?=  |$))", re.MULTILINE)
OPTION = r"(?<![\w/-])--?[A-Za-z][a-z-]*\b"
VALUE = r"[A-Z][A-Z0-9-]*\b"
PIECE = re.compile(
    rf"""'(?P<command>(?:sudo\ )?redlock\ [^']*)'
    | (?P<page>[\w.]+)(?P<section>\(\d\))
    | (?P<bold>{OPTION}|\bREDLOCK_\w+)
    | (?<![\w/:-])(?P<value>{VALUE})
    | [\\*_]""",
    re.VERBOSE,
)


def escape(text: str) -> str:
    return re.sub(r"[\\*_]", r"\\\g<0>", text)


def help_text(path: pathlib.Path) -> str:
    """Return a help file without its comments, as the command prints it."""
    return re.sub(r"^#.*\n", "", path.read_text(encoding="utf-8"), flags=re.MULTILINE)


def blocks(text: str) -> list[str]:
    return [block for block in text.rstrip().split("\n\n") if not block.startswith(POINTERS)]


class Writer:
    """Turns blocks of help into scdoc."""

    def __init__(self, texts: list[str]) -> None:
        lines = USAGE.findall("\n".join(texts))
        self.values = {"SUBCOMMAND", "TOPIC", *re.findall(rf"(?<![\w-]){VALUE}", "\n".join(lines))}

    def piece(self, match: re.Match[str]) -> str:
        if match["page"]:
            return f"*{match['page']}*{match['section']}"
        if match["command"] or match["bold"]:
            return f"*{escape(match['command'] or match['bold'])}*"
        return f"_{match[0]}_" if match["value"] in self.values else escape(match[0])

    def prose(self, text: str) -> str:
        return PIECE.sub(self.piece, " ".join(text.split()))

    def usage(self, line: str) -> str:
        """Format a usage line. Lowercase words are literal, so they are bold."""
        return re.sub(r"(?<![\w*-])[a-z]+\b", r"*\g<0>*", self.prose(line))

    def entry(self, match: re.Match[str]) -> str:
        term = match[1]
        shown = self.usage(term) if term.startswith("-") else f"*{escape(term)}*"
        return f"{shown}\n\t{self.prose((match[2] or '') + match[3])}"

    def block(self, text: str, heading: str = "*{}:*") -> str:
        first, _, rest = text.partition("\n")
        if first.endswith(":") and not rest.startswith(" "):
            return f"{heading.format(first[:-1])}\n\t{self.prose(rest)}"
        if first.endswith(":"):
            parts = [heading.format(first[:-1]), self.block(rest)]
            return "\n\n".join(part for part in parts if part)
        if text.startswith("    "):
            code = re.sub(r"^    ", "", text, flags=re.MULTILINE).replace("\\", "\\\\")
            return f"```\n{code}\n```"
        if text.startswith("  "):
            return "\n\n".join(map(self.entry, ENTRY.finditer(text)))
        return self.prose(text)

    def sections(self, texts: list[str]) -> Iterator[str]:
        """Prose is indented under the last heading, except for the closing exit status."""
        indent = ""
        for text in texts:
            if text.partition("\n")[0].endswith(":"):
                indent = "\t"
                yield self.block(text)
            elif text.startswith((" ", EXIT_STATUS)):
                yield self.block(text)
            else:
                yield indent + self.block(text)


def source(frame: pathlib.Path, files: list[pathlib.Path]) -> str:
    texts = {path.stem: help_text(path) for path in files}
    writer = Writer(list(texts.values()))
    parts: dict[str, list[str]] = {"verbs": []}

    for topic, part in TOPICS.items():
        # The overview begins with its title and the list of verbs, which the page does not need.
        for block in blocks(texts.pop(topic))[2 if topic == TOOL else 0:]:
            part = "examples" if block.startswith("Examples:") else part
            heading = "## {}" if part == "options" else ""
            parts.setdefault(part, []).append(writer.block(block, heading))

    usages = []
    for verb, text in texts.items():
        synopsis, *rest = blocks(text)
        usages += synopsis.splitlines()
        parts["verbs"] += [f"## {TOOL} {verb}", *writer.sections(rest)]
    usages.append(f"{TOOL} help [SUBCOMMAND|TOPIC]")
    parts["synopsis"] = ["++\n".join(map(writer.usage, usages))]

    page = re.sub(
        r"^; help: (.*)$",
        lambda match: "\n\n".join(parts.pop(match[1])),
        frame.read_text(encoding="utf-8"),
        flags=re.MULTILINE,
    )
    if parts:
        raise ValueError(f"{frame} has no place for: {', '.join(parts)}")
    return page


if __name__ == "__main__":
    print(source(pathlib.Path(sys.argv[1]), [*map(pathlib.Path, sys.argv[2:])]), end="")
