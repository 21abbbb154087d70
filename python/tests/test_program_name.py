"""The name under which `redlock status` shows a program."""

import os
import pathlib
import subprocess
import sys
import urllib.parse

import pytest

PROGRAM = """
import os, re, socket, sys, urllib.parse
import redlock

sys.argv.reverse()
url = urllib.parse.urlsplit(os.environ["REDLOCK_NODES"].split(",")[0])
with redlock.Client([url.geturl()]) as client:
    client.peek("any")
    with socket.create_connection((url.hostname, url.port)) as server:
        server.sendall(b"CLIENT LIST\\r\\nQUIT\\r\\n")
        with server.makefile() as reply:
            print(re.search(f"/pid={os.getpid()}/.*/for=([^/]*)/", reply.read())[1])
"""


@pytest.mark.parametrize("arguments, script", [
    (["jobs/report.py"], "report.py"),
    (["-m", "jobs.report"], "-m jobs.report"),
    (["-m", "jobs"], "-m jobs"),
    (["jobs"], "jobs"),
    (["-c", PROGRAM], None),
    (["-"], None),
], ids=["script", "module", "package", "directory", "code", "input"])
def test_a_program_is_named_after_its_script_and_no_other_argument(tmp_path, arguments, script):
    (tmp_path / "jobs").mkdir()
    for name in "report.py", "__main__.py":
        (tmp_path / "jobs" / name).write_text(PROGRAM)
    result = subprocess.run([sys.executable, *arguments, "secret"], cwd=tmp_path, check=True,
                            input=PROGRAM, text=True, stdout=subprocess.PIPE)
    python = pathlib.Path(sys.executable)
    expected = f"{python.name} {script}" if script else os.path.basename(python.resolve())
    assert urllib.parse.unquote(result.stdout.strip()) == expected
