#!/usr/bin/env python3
"""The README's experiment on five hand-started servers prints what the README shows, and a reader
who forgets `redlock admit` gets a short message that names it.

usage: check_first_servers.py SOURCE_ROOT REDLOCK
"""

import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile

from check_docs import BLOCK, console
from free_ports import free_ports
from servers import program

SKIP = 77
# A reader types more slowly than a server starts.
AWAIT_SERVERS = """for port in 640{1..5}; do
    until redis-cli -p $port ping >/dev/null 2>&1; do sleep 0.1; done
done
"""
ADMIT = "redlock admit\n"
TOO_EARLY = re.compile(r"lock .* restarted node, votes in \d+ s\. Next: .*'redlock admit'")


def on_ports(text, first):
    text = text.replace("640{1..5}", f"{{{first}..{first + 4}}}")
    return re.sub(r"\b640([1-5])\b", lambda port: str(first + int(port[1]) - 1), text)


def play(script, work, tool):
    """Returns all that the script prints. No server outlives it."""
    build = tool.parent.parent
    env = {**os.environ, "PATH": f"{tool.parent}:{os.environ['PATH']}", "SERVER": program(),
           "PKG_CONFIG_PATH": str(build / "meson-uninstalled"),
           "LD_LIBRARY_PATH": str(build / "lib"), "REDLOCK_CONFIG": "/dev/null"}
    with subprocess.Popen(
        ["bash", "-c", script.replace("redis-server", '"$SERVER"')], cwd=work, env=env, text=True,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True,
    ) as shell:
        try:
            return shell.communicate(timeout=90)[0]
        except BaseException:
            os.killpg(shell.pid, signal.SIGKILL)
            raise


def main():
    if not program():
        print("skipped: neither redis-server nor valkey-server is installed")
        sys.exit(SKIP)
    root, tool = (pathlib.Path(name).resolve() for name in sys.argv[1:])
    blocks = dict(BLOCK.findall((root / "README.md").read_text(encoding="utf-8")))
    compile_it = console(blocks["console run"])[0].splitlines(keepends=True)[0]
    commands, shown = console(blocks["console servers"])
    script = compile_it + commands.replace(ADMIT, f"{AWAIT_SERVERS}./lock\n{ADMIT}")
    first = free_ports(5)
    with tempfile.TemporaryDirectory(prefix="redlock-docs-") as work:
        source = on_ports(blocks["c lock.c"], first)
        pathlib.Path(work, "lock.c").write_text(source, encoding="utf-8")
        printed = play(on_ports(script, first), work, tool)
    print(printed)
    too_early, rest = printed.split("\n", 1)
    assert TOO_EARLY.match(too_early) and len(too_early) < 320, "the message before the admission"
    assert "needed" not in too_early and "GUARD" not in too_early
    # Ports and the validity vary, and "..." stands for the rest of a line.
    pattern = re.sub(r"\d{4}", r"\\d+", re.escape(shown)).replace(r"\.\.\.", ".*")
    assert re.fullmatch(pattern, rest), f"the README shows:\n{shown}"


main()
