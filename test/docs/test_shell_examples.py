#!/usr/bin/env python3
"""The shell examples of the documents run as they stand, on real servers, and print what
the documents say.

usage: check_shell_examples.py SOURCE_ROOT REDLOCK
"""

import os
import pathlib
import re
import subprocess
import sys
import tempfile

from servers import Servers, program

SKIP = 77
SHELL = re.compile(r"^```sh\n(.*?)^```", re.MULTILINE | re.DOTALL)

# A document, what its example contains, and what that prints. Without a
# text that an example contains, all examples of the document are one script.
EXAMPLES = [
    ("recipes.md", "--once 10s", [" runs the job"]),
    ("recipes.md", "unlock invoices", ["first run", "second run"]),
    ("recipes.md", "--quorum-wait", ["exported"]),
    ("recipes.md", "redlock extend", ["released"]),
    ("recipes.md", "--permits", [f"film {film} in slot " for film in range(1, 7)]),
    ("recipes.md", "--also", ["archive/letter"]),
    ("recipes.md", "--shared", ["two read at a time", "now one writes"]),
    ("troubleshooting.md", "", ["report: held by ", "redlock, process ", "jobs:42: free"]),
]


def fail(text):
    print(text)
    sys.exit(1)


def example(page, name, containing):
    found = [text for text in SHELL.findall(page) if containing in text]
    if not found:
        fail(f"docs/{name} has no shell example with '{containing}'")
    return found[0] if containing else "".join(found)


def play(script, tool):
    """What an example prints, on servers and in a directory of its own."""
    with tempfile.TemporaryDirectory(prefix="redlock-shown-") as place:
        with Servers(f"{place}/nodes") as nodes:
            env = {
                **os.environ,
                "PATH": f"{tool.parent}:{os.environ['PATH']}",
                "REDLOCK_NODES": ",".join(server.url for server in nodes.servers),
                "TMPDIR": place,
            }
            done = subprocess.run(
                ["sh", "-euc", script], text=True, capture_output=True, timeout=60, cwd=place,
                env=env, check=False,
            )
    print(script, done.stdout, done.stderr, sep="\n")
    if done.returncode != 0:
        fail(f"the example ends with {done.returncode}")
    return done.stdout


def main():
    root, tool = (pathlib.Path(name).resolve() for name in sys.argv[1:3])
    pages = {path.name: path.read_text(encoding="utf-8") for path in root.glob("docs/*.md")}
    if not program():
        print("skipped: neither redis-server nor valkey-server is installed")
        sys.exit(SKIP)
    for name, containing, wanted in EXAMPLES:
        printed = play(example(pages[name], name, containing), tool)
        for text in wanted:
            if text not in printed:
                fail(f"an example of docs/{name} does not print '{text}'")


main()
