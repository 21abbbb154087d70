"""Reads the code blocks and tables of the manual, so that tests use exactly what it shows.

A page is a path from the root of the source tree, such as "docs/python.md". A label is the text
after the opening fence, such as "sh" or "c lock.c".

If REDLOCK_RELEASED_MANUAL is set, the pages are those of the latest release, so that the same tests
run its samples on the current code.
"""

import os
import re
from typing import NamedTuple

from project import ROOT

TREE = ROOT
if os.environ.get("REDLOCK_RELEASED_MANUAL"):
    import earlier_releases  # It needs pytest, which scripts that use this module do not.

    TREE = earlier_releases.sources(earlier_releases.LATEST)

HEAD_START = re.compile(r"(HEAD_START|headStart) = \d+")
HEADING_OR_BLOCK = re.compile(
    r"^(?P<level>#+) (?P<title>[^\n]*)$|^```(?P<label>[^\n]*)\n(?P<code>.*?)^```$",
    re.MULTILINE | re.DOTALL)
HEADING_OR_TABLE = re.compile(
    r"^#+ (?P<heading>.*)$|^\| (?P<title>.*?) \|.*\n\|[-:| ]+\n(?P<rows>(?:\|.*\n)+)", re.MULTILINE)


class Block(NamedTuple):
    label: str
    code: str
    heading: str  # The nearest heading above the block.
    offset: int  # Where the opening fence is in the page's text.


class Table(NamedTuple):
    """The first column of a table."""

    title: str
    names: list[list[str]]  # For each row, the texts in backticks.
    heading: str  # The nearest heading above the table.


def text(page):
    return (TREE / page).read_text(encoding="utf-8")


def parse(page):
    """Yields each Block of a page."""
    return parse_text(text(page))


def parse_text(source):
    """Like parse(), for a generated page that is not in a file."""
    heading = ""
    for match in HEADING_OR_BLOCK.finditer(source):
        if match["level"]:
            heading = match["title"]
        else:
            yield Block(match["label"], match["code"], heading, match.start())


def blocks(page, label=None, heading=None, containing=""):
    """The code of the blocks that match. Fails if there is none, as nothing would be tested."""
    found = [
        each.code for each in parse(page)
        if label in (None, each.label) and heading in (None, each.heading)
        and containing in each.code
    ]
    assert found, f"{page} has no block with {label=}, {heading=}, {containing=}"
    return found


def block(page, label=None, heading=None, containing=""):
    """The code of the first block that matches."""
    return blocks(page, label, heading, containing)[0]


def without_head_start(code):
    """The nightly jobs first sleep for restarted servers. The tests of each package cover that."""
    return HEAD_START.sub(r"\1 = 0", code)


def console(code):
    """Splits a console block into its commands and the output that it shows."""
    lines = code.splitlines(keepends=True)
    commands = "".join(line[2:] for line in lines if line.startswith("$ "))
    return commands, "".join(line for line in lines if not line.startswith("$ "))


def shows(shown, printed):
    """Whether a console block shows this output. Ports and milliseconds vary, and "..." stands for
    the rest of a line."""
    pattern = re.sub(r"\d{4,}|\d{3}(?=\\ ms)", r"\\d+", re.escape(shown))
    return re.fullmatch(pattern.replace(r"\.\.\.", ".*"), printed) is not None


def prose(page):
    """The text of a page, with empty lines in place of its code blocks."""
    return HEADING_OR_BLOCK.sub(
        lambda match: match[0] if match["level"] else "\n" * match[0].count("\n"), text(page))


def tables(page):
    """Yields each Table of a page."""
    heading = ""
    for match in HEADING_OR_TABLE.finditer(prose(page)):
        if match["rows"]:
            cells = [row.split("|")[1] for row in match["rows"].splitlines()]
            yield Table(match["title"], [re.findall(r"`([^`]+)`", cell) for cell in cells], heading)
        else:
            heading = match["heading"]
