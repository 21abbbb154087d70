"""What the benchmark reports besides its tables: progress, notes, and the JSON of --json.

Progress and notes go to stderr, so that stdout holds only the tables or only the JSON.
"""

import sys
from typing import Any

# Filled in as the measurements finish, and printed by --json.
document: dict[str, Any] = {"machine": {}, "servers": [], "notes": [], "tables": {}}


def erase_progress() -> None:
    if sys.stderr.isatty():
        print("\r\033[K", end="", file=sys.stderr, flush=True)


def progress(turn: int, rounds: int, block: int, blocks: int) -> None:
    """A terminal gets one line that is updated after each block; a log gets a line per round."""
    line = f"Measuring: round {turn + 1} of {rounds}"
    if sys.stderr.isatty():
        erase_progress()
        percent = 100 * (turn * blocks + block) // (rounds * blocks)
        print(f"{line}, {percent} %", end="", file=sys.stderr, flush=True)
    elif block == 0:
        print(line, file=sys.stderr, flush=True)


def note(text: str) -> None:
    """Each note is printed once."""
    if text not in document["notes"]:
        document["notes"].append(text)
        erase_progress()
        print(f"Note: {text}", file=sys.stderr, flush=True)
