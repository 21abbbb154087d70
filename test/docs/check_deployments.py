#!/usr/bin/env python3
"""The examples of docs/deployments.md for a single server and for a managed service get their lock.

They cannot share the servers of check_docs.py: they list only one server, and node-may-change
begins a startup delay. So they run here, on a server of their own and with a short max-ttl, and the
program is marked "javascript", which check_docs.py does not run.

usage: check_deployments.py SOURCE_ROOT REDLOCK NODEJS_PACKAGE
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

import servers

SKIP = 77


def block(page: str, language: str) -> str:
    return re.findall(rf"^```{language}\n(.*?)^```$", page, re.MULTILINE | re.DOTALL)[0]


def run(command: list[str], code: str, home: pathlib.Path, env: dict[str, str]) -> None:
    done = subprocess.run(
        command, input=code, capture_output=True, text=True, cwd=home, env=env, timeout=60,
        check=False,
    )
    print(code, done.stdout, done.stderr, sep="\n")
    if done.returncode != 0 or "One process at a time." not in done.stdout:
        sys.exit("the example did not get its lock")


def main() -> None:
    root, tool, package = (pathlib.Path(name).resolve() for name in sys.argv[1:4])
    if not servers.program():
        print("skipped: neither redis-server nor valkey-server is installed")
        sys.exit(SKIP)
    page = (root / "docs/deployments.md").read_text(encoding="utf-8")
    with tempfile.TemporaryDirectory() as name, servers.running(1) as (server,):
        home = pathlib.Path(name)
        (home / "redlock.conf").write_text("max-ttl = 1s\nttl = 1s\n", encoding="utf-8")
        env = {
            **os.environ,
            "PATH": f"{tool.parent}:{os.environ['PATH']}",
            "REDLOCK_CONFIG": str(home / "redlock.conf"),
            "REDLOCK_NODES": server.url,
        }
        # Without -e, since `redlock status` fails during the startup delay.
        run(["sh", "-u"], block(page, "sh").replace("redis://localhost", server.url), home, env)
        if shutil.which("node") and (package / "redlock.wasm").exists():
            (home / "node_modules").mkdir()
            (home / "node_modules/libredlock").symlink_to(package)
            run(["node", "--input-type=module", "-"], block(page, "javascript"), home, env)
        else:
            print("no JavaScript is run: no node, or no package")


main()
