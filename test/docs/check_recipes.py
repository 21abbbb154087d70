#!/usr/bin/env python3
"""The code of docs/recipes.md is taken, line for line, from the last file of examples/ that is
linked before it. Those files have tests; the shell scripts are run by check_shell_examples.py
and test/cli/test_recipes.py, and the crontab and the console session by check_docs.py.

usage: check_recipes.py SOURCE_ROOT
"""

import pathlib
import re
import sys

PIECE = re.compile(
    r"\]\(\.\./examples/([\w./]+)\)|^```(\w+)[^\n]*\n(.*?)^```", re.MULTILINE | re.DOTALL
)


def lines(text):
    return [line.strip() for line in text.strip().split("\n")]


def stands_in(code, text):
    code, text = lines(code), lines(text)
    return any(text[at:at + len(code)] == code for at in range(len(text)))


def main():
    root = pathlib.Path(sys.argv[1]).resolve()
    text = (root / "docs/recipes.md").read_text(encoding="utf-8")
    source, count, faults = "", 0, []
    for name, language, code in PIECE.findall(text):
        if name:
            source = (root / "examples" / name).read_text(encoding="utf-8")
        elif language not in ("sh", "crontab", "console"):
            count += 1
            if not stands_in(code, source):
                faults.append(f"not in the linked example: {lines(code)[0]}")
    print(*faults, sep="\n")
    print(f"{count} excerpts, {len(faults)} faults")
    sys.exit(1 if faults or not count else 0)


main()
