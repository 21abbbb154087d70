#!/usr/bin/env python3
"""The nodes of docker-compose.yml vote at once when the cluster is new, and only then: a node that
has lost its volume has forgotten leases. Their command runs here as it stands, with folders for
volumes, a server that does nothing, and no other program, as in an image of tools/test/local-image.

usage: check_compose_file.py SOURCE_ROOT
"""

import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import textwrap

COMMAND = re.compile(r"^    - \|\n(.*?)^  \w", re.MULTILINE | re.DOTALL)
SEED = b"redlock:incarnation\r\n$8\r\nseed:1:1\r\n"


def start(script, work, node="node1"):
    """As the container of that node does. True if it then starts with the seed."""
    env = {"PATH": f"{work}/bin", "HOSTNAME": node}
    for volume in ["data", "made"]:
        script = script.replace(f"/{volume}", f"{work}/{volume}")
    subprocess.run([shutil.which("sh"), "-c", script], env=env, check=True)
    file = work / "data/appendonly.aof"
    return file.exists() and SEED in file.read_bytes()


def cases(script, work):
    """What holds, and whether it does."""
    data, made = work / "data", work / "made"
    made.rmdir()
    yield "one that was copied without its cluster is not told anything", not start(script, work)
    made.mkdir()
    yield "a new node is told that it has nothing to remember", start(script, work)
    (data / "appendonly.aof").write_bytes(b"its leases")
    start(script, work)
    yield "a restart leaves its data alone", (data / "appendonly.aof").read_bytes() == b"its leases"
    (data / "appendonly.aof").unlink()
    yield "one that has lost its volume is not told so again", not start(script, work)
    yield "each node is told for itself", start(script, work, "node2")


def main():
    text = (pathlib.Path(sys.argv[1]) / "docker-compose.yml").read_text(encoding="utf-8")
    script = textwrap.dedent(COMMAND.search(text)[1]).replace("$$", "$")
    faults = 0
    with tempfile.TemporaryDirectory() as name:
        work = pathlib.Path(name)
        for folder in ["bin", "data", "made"]:
            (work / folder).mkdir()
        server = work / "bin/redis-server"
        server.write_text("#!/bin/sh\n", encoding="utf-8")
        server.chmod(0o755)
        for what, holds in cases(script, work):
            print("ok -" if holds else "not ok -", what)
            faults += not holds
    sys.exit(1 if faults else 0)


if __name__ == "__main__":
    main()
