#!/usr/bin/env python3
"""Break each rule of Redlock in turn, and check that its test fails.

usage: mutants.py BUILD [NAME...]

The first line of each patch in test/cluster/mutants describes the bug, and the second names the
test that must detect it. A copy of the sources is built in BUILD, and tested on local servers.
"""

import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "support"))

from mutation import main  # noqa: E402


def passes(copy, test):
    (source,) = (path for path in HERE.glob("test_*.c") if f"TEST({test})" in path.read_text())
    return copy.passes_check(f"test/cluster/{source.stem}", test, REDLOCK_TEST_CLUSTER="")


if __name__ == "__main__":
    main(__doc__, HERE / "mutants", passes)
