"""Nodes that are set up as docs/operations.md says keep the data that they had, vote, and
`redlock status` has no warning: the certificates, configuration, permissions, settings and
`redlock admit` of that page fit together.
"""

import json
import re
import shutil
import subprocess

import pytest

import manual
import project
from servers import translate

NODES = 3
TLS = project.has("tls")


def block(containing):
    return manual.block("docs/operations.md", containing=containing)


def run(*command, code=0, **options):
    done = subprocess.run(command, text=True, capture_output=True, check=False, **options)
    print("$", *command)
    print(done.stdout, done.stderr)
    assert done.returncode == code
    return done.stdout


def configuration(home, port):
    """The lines that the page adds to a server's file, adapted to run on this machine."""
    text = block("bind 0.0.0.0").replace("0.0.0.0", "127.0.0.1")
    text = text.replace("lock1", "localhost").replace("/etc/redis", str(home))
    if TLS:
        return text.replace("tls-port 6379", f"tls-port {port}")
    return re.sub(r"^(tls-.*|port 0)\n", "", text, flags=re.MULTILINE)


def set_up(server, home):
    """Follows the page on a server that already has data."""
    server.ask("SET", "customer:1", "important")
    commands = block("redis-cli CONFIG SET appendonly yes")
    run("sh", "-euc", commands.replace("redis-cli", f"redis-cli -p {server.port}"))
    server.process.terminate()
    server.process.wait()
    with open(server.place / "redis.conf", "a", encoding="utf-8") as file:
        file.write("\n" + configuration(home, server.port))
    server.start()

    cli = ["redis-cli", "-h", "localhost", "-p", str(server.port), "-a", "ADMIN-PASSWORD"]
    cli += ["--tls", "--cacert", home / "ca.crt"] if TLS else []
    assert run(*cli, "GET", "customer:1") == "important\n"
    acl = translate(block("ACL SETUSER lock on"))
    assert run(*cli, input=acl).split() == ["OK"] * acl.count("\n")


def write_settings(home, ports):
    """Writes the page's settings file for clients, with the nodes on @ports."""
    text = block("# /etc/redlock.conf").replace("/etc/redlock", str(home))
    if not TLS:
        text = re.sub(r"^tls-.*\n", "", text.replace("rediss://", "redis://"), flags=re.MULTILINE)
    for number, port in enumerate(ports, 1):
        text = text.replace(f"//lock{number}", f"//localhost:{port}")
    (home / "redlock.conf").write_text(text, encoding="utf-8")
    (home / "password").write_text("lock\nPASSWORD\n", encoding="utf-8")
    (home / "password").chmod(0o600)
    return str(home / "redlock.conf")


@pytest.mark.skipif(not shutil.which("openssl"), reason="the openssl command is not installed")
def test_the_servers_keep_their_data_and_vote(installed, new_servers, place, monkeypatch):
    run("sh", "-euc", block("new=").replace("lock1 lock2 lock3", "localhost"))
    # Redis saves snapshots by default.
    nodes = new_servers(NODES, "save 3600 1", fresh=True)
    for server in nodes:
        set_up(server, place)
    settings = write_settings(place, [server.port for server in nodes])
    monkeypatch.setenv("REDLOCK_CONFIG", settings)

    run("redlock", "status", code=69)
    run(*block("redlock admit").split())
    status = json.loads(run("redlock", "status", "--json"))
    assert not status["warnings"] and status["voters"] == NODES
    run("redlock", "run", "-n", "jobs:42", "true")
    lock_on_each = block("for node in").replace("/etc/redlock.conf", settings)
    assert run("sh", "-euc", lock_on_each) == "ok\n" * NODES
