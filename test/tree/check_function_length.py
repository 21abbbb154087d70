#!/usr/bin/env python3
"""No function in C is too long to be seen at once.

usage: check_function_length.py SOURCE_ROOT
"""

import pathlib
import sys

from source_files import tracked

FUNCTION_MAX = 60
SUFFIXES = (".c", ".h", ".cc")


def long_functions(lines):
    """Functions start and end with a brace in the first column."""
    start = None
    for number, line in enumerate(lines, 1):
        if line == "{":
            start = number
        elif line.startswith("}") and start is not None:
            if number - start - 1 > FUNCTION_MAX:
                yield start, f"a function of {number - start - 1} lines"
            start = None


def main():
    root = pathlib.Path(sys.argv[1]).resolve()
    paths = [path for path in tracked(root) if path.suffix in SUFFIXES and path.is_file()]
    faults = [
        f"{path.relative_to(root)}:{number}: {what}"
        for path in paths
        for number, what in long_functions(path.read_text(encoding="utf-8").split("\n"))
    ]
    print(*faults, sep="\n")
    print(f"{len(paths)} files, {len(faults)} faults")
    sys.exit(1 if faults or not paths else 0)


main()
