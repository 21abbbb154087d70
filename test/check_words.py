#!/usr/bin/env python3
"""The manual stays short, and users meet one word for one thing: the words below are not in the
prose of its pages, nor in the help of the tool.

usage: check_words.py SOURCE_ROOT
"""

import pathlib
import re
import sys

WORDS_MAX = 17000  # As `wc -w` counts them, with code and tables.
# These are for authors of clients and models, and explain the words that they need.
INSIDE = ("docs/protocol.md", "docs/model/README.md")
INSTEAD = {
    r"withh[eo]ld\w*|guarded": "does not vote yet",
    r"barred": "cannot vote",
    r"silent|suspect": "does not answer",
    r"incarnations?|born|marks?|floors?|tickets?|debts?": "what it does",
    r"(stands?|waits?) in line": "wait in the queue",
    r"(gives?|given) (it )?back": "release",
    r"hand(s|ed)? on": "hand over",
    r"quorums?": "majority",
    r"whoever|nobody|somebody|ours|theirs": "the client, the lock, the server",
}
# Code, addresses, options, and values of JSON.
NO_PROSE = re.compile(r'^```.*?^```|`[^`]*`|\]\([^)]*\)|--[\w-]+|"\w+"', re.MULTILINE | re.DOTALL)


def manual(root):
    tops = [root / name for name in ("README.md", "CONTRIBUTING.md", "CHANGELOG.md")]
    return tops + sorted(path for path in root.glob("docs/**/*") if path.suffix in (".md", ".scd"))


def faults(text):
    prose = NO_PROSE.sub(lambda found: "\n" * found[0].count("\n"), text)
    for words, better in INSTEAD.items():
        pattern = words.replace(" ", r"\s")
        for found in re.finditer(rf"\b({pattern})\b", prose, re.IGNORECASE):
            yield prose.count("\n", 0, found.start()) + 1, f"'{found[0]}': say {better}"


def main():
    root = pathlib.Path(sys.argv[1]).resolve()
    pages, helps = manual(root), sorted(root.glob("cli/help/*.txt"))
    count = sum(len(path.read_text(encoding="utf-8").split()) for path in pages)
    found = [
        f"{path.relative_to(root)}:{number}: {what}"
        for path in pages + helps
        if path.relative_to(root).as_posix() not in INSIDE
        for number, what in faults(path.read_text(encoding="utf-8"))
    ]
    if count > WORDS_MAX:
        found.append(f"the manual has more than {WORDS_MAX} words: what does it say twice?")
    print(*found, sep="\n")
    print(f"{len(pages)} pages, {count} words, {len(found)} faults")
    sys.exit(1 if found or not helps else 0)


main()
