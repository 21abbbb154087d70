#!/usr/bin/env python3
"""lib/client/explain.c looks for texts of the library in errors of nodes: does it still say them?

usage: check_next_steps.py SOURCE_ROOT
"""

import pathlib
import re
import sys

STRING = r'"((?:[^"\\]|\\.)*)"'


def strings(source):
    """Its texts, each in one piece."""
    source = re.sub(r"/\*.*?\*/", "", source, flags=re.DOTALL)
    return re.findall(STRING, re.sub(r'(?<!\\)"\s+"', "", source))


def main():
    lib = pathlib.Path(sys.argv[1]) / "lib"
    table = lib / "client/explain.c"
    ours = table.read_text().partition("ours[] = {")[2].partition("\n};")[0]
    wanted = re.findall(r"\{" + STRING, ours)
    others = [path for path in lib.rglob("*.c") if path != table]
    said = [text for path in others for text in strings(path.read_text())]
    # The key that a user lacks is put in as "~".
    lost = [text for text in wanted if not any(text.removesuffix("~") in each for each in said)]
    for text in lost:
        print(f'lib/client/explain.c: the library does not say "{text}" any more: what does it say now?')
    print(f"{len(wanted)} texts, {len(lost)} lost")
    sys.exit(1 if lost or not wanted else 0)


main()
