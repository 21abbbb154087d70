#!/usr/bin/env python3
"""Follows the README in one shell, with each block as the reader pastes it.

usage: readme.py script      print a Bash script for a reader who has no Docker
       readme.py check DIR   fail unless that script, run in DIR, has printed what the README shows
"""

import pathlib
import sys

import manual

BLOCKS = [block for block in manual.parse("README.md") if block.label != "demo"]
# The README of 1.0.1 repeats a cause for each node. It now follows the last of those nodes.
REWORDED = (":6401: unreachable, ...", ":6401, ...: unreachable: ...")


def script(blocks: list[manual.Block]) -> str:
    """A shell block must succeed. A console block may show failures, so its output is saved."""
    parts = ["set -e\n"]
    for block in blocks:
        language, _, name = block.label.partition(" ")
        if language == "sh":
            parts.append(block.code)
        elif language == "console":
            commands, _ = manual.console(block.code)
            parts.append(f"set +e\n{{\n{commands}}} >printed-{name} 2>&1\nset -e\n")
        else:
            parts.append(f"cat >{name} <<'END'\n{block.code}END\n")
    return "".join(parts)


def check(name: str, directory: pathlib.Path) -> None:
    _, shown = manual.console(manual.block("README.md", f"console {name}"))
    printed = (directory / f"printed-{name}").read_text(encoding="utf-8")
    assert manual.shows(shown.replace(*REWORDED), printed), (
        f"the README shows:\n{shown}but it prints:\n{printed}")


if __name__ == "__main__":
    if sys.argv[1:] == ["script"]:
        print(script([block for block in BLOCKS if "./dev cluster" not in block.code]), end="")
    elif sys.argv[1:-1] == ["check"]:
        check("servers", pathlib.Path(sys.argv[2]))
    else:
        sys.exit(__doc__)
