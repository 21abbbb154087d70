#!/usr/bin/env python3
"""Nodes that are set up as docs/operations.md says keep the data that they had, vote, and
`redlock status` has no warning: the certificates, configuration, rights, settings and
`redlock admit` of that page fit together.

usage: check_server_setup.py SOURCE_ROOT REDLOCK [tls]
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from free_ports import free_ports
from servers import translate

SKIP = 77
NODES = 3
START_TRIES = 5


def block(page, first):
    """The block of code that begins with this line."""
    found = re.search(rf"^```[^\n]*\n({re.escape(first)}.*?)^```", page, re.MULTILINE | re.DOTALL)
    if not found:
        sys.exit(f"docs/operations.md has no block that begins with '{first}'")
    return found[1]


def run(*command, code=0, **options):
    done = subprocess.run(command, text=True, capture_output=True, check=False, **options)
    print("$", *command)
    print(done.stdout, done.stderr)
    if done.returncode != code:
        sys.exit(f"ends with {done.returncode}, not {code}")
    return done.stdout


def configuration(page, home, port, tls):
    """What the page adds to a server's own file; all of them are on this machine."""
    text = block(page, "bind 0.0.0.0").replace("0.0.0.0", "127.0.0.1")
    text = text.replace("lock1", "localhost").replace("/etc/redis", str(home))
    if tls:
        text = text.replace("tls-port 6379", f"tls-port {port}")
    else:
        text = re.sub(r"^(tls-.*|port 0)\n", "", text, flags=re.MULTILINE) + f"port {port}\n"
    return f"{text}dir {home}/{port}\n"


def cli(home, port, tls):
    options = ["--tls", "--cacert", f"{home}/ca.crt"] if tls else []
    return ["redis-cli", "-h", "localhost", "-p", str(port), "-a", "ADMIN-PASSWORD", *options]


def launch(home, port, tls, text, processes):
    """A server with this configuration, or None if it ends at once."""
    file = home / str(port) / "redis.conf"
    file.write_text(text, encoding="utf-8")
    process = subprocess.Popen(["redis-server", file], stdout=subprocess.DEVNULL)
    processes.append(process)
    while process.poll() is None:
        ping = subprocess.run([*cli(home, port, tls), "PING"], capture_output=True, check=False)
        if ping.stdout == b"PONG\n":
            return process
    return None


def fill(page, home, port, processes):
    """The server that was there before has data. It is told what the page says, and ends."""
    own = f"port {port}\nbind 127.0.0.1\ndir {home}/{port}\n"
    server = launch(home, port, False, own, processes)
    if server:
        run(*cli(home, port, False), "SET", "customer:1", "important")
        commands = block(page, "redis-cli CONFIG SET appendonly yes")
        run("sh", "-euc", commands.replace("redis-cli", f"redis-cli -p {port}"))
        server.terminate()
        server.wait()
    return server


def start(page, home, tls, processes):
    """Returns the port of a server that has its user, too."""
    for _ in range(START_TRIES):
        port = free_ports(1)
        (home / str(port)).mkdir(exist_ok=True)
        text = configuration(page, home, port, tls)
        if fill(page, home, port, processes) and launch(home, port, tls, text, processes):
            if run(*cli(home, port, tls), "GET", "customer:1") != "important\n":
                sys.exit("the server has lost its data")
            rights = translate(block(page, "ACL SETUSER lock on"))
            answers = run(*cli(home, port, tls), input=rights)
            if answers.split() != ["OK"] * rights.count("\n"):
                sys.exit("the server does not take these lines")
            return port
        print(f"no server on port {port}: another one after all?")
    sys.exit("the server does not start with the configuration of docs/operations.md")


def write_settings(page, home, ports, tls):
    """The file that the page has for all clients, with nodes that are there."""
    text = block(page, "# /etc/redlock.conf").replace("/etc/redlock", str(home))
    if not tls:
        text = re.sub(r"^tls-.*\n", "", text.replace("rediss://", "redis://"), flags=re.MULTILINE)
    for number, port in enumerate(ports, 1):
        text = text.replace(f"//lock{number}", f"//localhost:{port}")
    (home / "redlock.conf").write_text(text, encoding="utf-8")
    (home / "password").write_text("lock\nPASSWORD\n", encoding="utf-8")
    (home / "password").chmod(0o600)
    os.environ["REDLOCK_CONFIG"] = str(home / "redlock.conf")


def check(page, home, ports, tool, tls):
    write_settings(page, home, ports, tls)
    run(tool, "status", code=69)
    run(tool, *block(page, "redlock admit").split()[1:])
    status = json.loads(run(tool, "status", "--json"))
    if status["warnings"] or status["voters"] != NODES:
        sys.exit("there are warnings, or nodes that do not vote")
    run(tool, "run", "-n", "jobs:42", "true")
    each = block(page, "for node in").replace("/etc/redlock.conf", str(home / "redlock.conf"))
    if run("sh", "-euc", each.replace("redlock run", f"{tool} run")) != "ok\n" * NODES:
        sys.exit("not each server has granted a lock")


def main():
    root, tool = (pathlib.Path(name).resolve() for name in sys.argv[1:3])
    tls = "tls" in sys.argv[3:]
    if not shutil.which("redis-server") or not shutil.which("openssl"):
        print("skipped: there is no redis-server, or no openssl")
        sys.exit(SKIP)
    page = (root / "docs/operations.md").read_text(encoding="utf-8")
    processes = []
    with tempfile.TemporaryDirectory(prefix="redlock-setup-") as name:
        home = pathlib.Path(name)
        certificates = block(page, "new=").replace("lock1 lock2 lock3", "localhost")
        run("sh", "-euc", certificates, cwd=home)
        try:
            ports = [start(page, home, tls, processes) for _ in range(NODES)]
            check(page, home, ports, tool, tls)
        finally:
            for process in processes:
                process.kill()
                process.wait()


main()
