#!/usr/bin/env python3
"""Do the tests on real servers notice when a rule is broken? Break one after the other, and see.

usage: mutants.py BUILD [NAME...]

Each patch in test/live/mutants breaks a rule of what the library says to servers, or has them do.
Its first line says which one, and how; the second one names the program and the test that have to
notice, and the server, if the machine's own does not show it: one of build-servers, where
`./dev test --server NAME` puts it. A copy of the sources is built in BUILD, which takes a minute or
two. Fails if a test notices nothing, or fails where nothing is broken.
"""

import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "support"))

from mutation import ROOT, Unavailable, main  # noqa: E402


def passes(copy, program, test, server=None):
    env = {}
    if server:
        path = ROOT / "build-servers" / server / "bin/redis-server"
        if not path.exists():
            raise Unavailable(f"there is no {path}")
        env["REDLOCK_TEST_SERVER"] = str(path)
    program = f"test/live/{'tls/' if program.startswith('test_tls_') else ''}{program}"
    return copy.passes_check(program, test, **env)


if __name__ == "__main__":
    main(__doc__, HERE / "mutants", passes)
