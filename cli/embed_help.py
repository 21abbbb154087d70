#!/usr/bin/env python3
"""Print the C source of help_pages (see tool.h), with the text of each file.

Lines that begin with "#" are comments, and are left out.

usage: embed_help.py FILE...
"""

import pathlib
import sys


def literal(line: str) -> str:
    """The line as a C string. Question marks are escaped, since two can begin a trigraph."""
    for char in '\\"?':
        line = line.replace(char, "\\" + char)
    return f'"{line}\\n"'


def main() -> None:
    print('/* Generated from cli/help/ by embed_help.py. */\n#include "tool.h"\n')
    print("const struct help_page help_pages[] = {")
    for path in map(pathlib.Path, sys.argv[1:]):
        text = path.read_text(encoding="ascii")
        lines = [line for line in text.splitlines() if not line.startswith("#")]
        print(f'\t{{"{path.stem}",', *map(literal, lines), sep="\n\t ", end="},\n")
    print("\t{NULL, NULL},\n};")


if __name__ == "__main__":
    main()
