"""A server that says too much, or announces too much, costs its own connection and nothing else."""

import contextlib
import pathlib
import re
import socket
import threading

import pytest

from connections import PERSISTENT, assert_works, listening, refusal
from processes import until

NATIVE = "these lengths wrap around only in WebAssembly, which has 32 bits for them"
MESSAGES = b"*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$4\r\nmore\r\n" * 20000


def resident_bytes(program):
    status = pathlib.Path(f"/proc/{program.process.pid}/status").read_text(encoding="utf-8")
    return int(re.search(r"VmRSS:\s*(\d+)", status)[1]) * 1024


@pytest.mark.not_in(c=NATIVE, python=NATIVE)
@pytest.mark.parametrize("reply", [
    b"$4294967295\r\nx", b"=4294967295\r\ntxt:", b"%2147483648\r\n:1\r\n",
], ids=["text", "verbatim text", "map"])
def test_a_length_that_wraps_around_ends_only_its_connection(program, new_servers, reply):
    dropped = []

    def announce(connection):
        connection.recv(65536)
        connection.sendall(reply)
        with contextlib.suppress(OSError):
            while connection.recv(65536):
                pass
        dropped.append(True)

    with listening(announce) as port:
        urls = [*(server.url for server in new_servers(2)), f"redis://127.0.0.1:{port}"]
        client = program.open(urls, **{**PERSISTENT, "connect_timeout": 120000})
        until(lambda: dropped)
        assert_works(client)
        refusal(program.open(urls[2:], **PERSISTENT), "too long|out of range")


def test_a_server_that_never_stops_talking_costs_neither_memory_nor_timers(program, servers, urls):
    flooding = threading.Event()

    def pass_on(source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                target.sendall(data)

    def flood(client):
        """Stands before a server. After a subscription, it sends valid messages without end."""
        with socket.create_connection(("127.0.0.1", servers[2].port)) as server:
            threading.Thread(target=pass_on, args=(client, server), daemon=True).start()
            while data := server.recv(65536):
                client.sendall(data)
                while b"\nsubscribe\r" in data:
                    flooding.set()
                    client.sendall(MESSAGES)

    for server in servers:
        server.ask("SET", "busy", "by another client")
    with listening(flood) as port:
        client = program.open([*urls[:2], f"redis://127.0.0.1:{port}"], **PERSISTENT)
        client.start_acquire("busy")
        until(flooding.is_set)
        before = resident_bytes(program)
        # No server announces that a key has expired: only a timer of the client finds it out.
        for server in servers:
            server.ask("SET", "expires", "by another client", "PX", 1500)
        assert client.acquire("expires", ttl=60000).held
        assert resident_bytes(program) - before < 200e6
