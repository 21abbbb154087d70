"""What the scenarios about addresses, passwords, TLS and options have in common."""

import contextlib
import itertools
import os
import pathlib
import re
import socket
import threading

from processes import until
from program import Failure, fails

# A busy machine does not look like a server that hangs, and a refused client soon tries again.
PERSISTENT = {"node_timeout": 5000, "connect_timeout": 20000, "reconnect_max": 100}
REFUSALS = itertools.count()


def assert_works(client):
    lock = client.acquire("works", ttl=30000, wait=20000)
    assert lock.held
    lock.extend()
    lock.release()


def refusal(client, pattern):
    """Wait until an attempt fails for want of a quorum, with this reason. Returns the Failure."""
    seen = set()
    # Another client's grant that did not count may still be on the server, so use a new name.
    name = f"refused{next(REFUSALS)}"

    def attempt():
        with fails("ENOQUORUM") as caught:
            client.acquire(name, wait=0)
        if caught.value.text not in seen:
            seen.add(caught.value.text)
            print(caught.value.text)
        return re.search(pattern, caught.value.text) and caught.value

    return until(attempt)


def invalid(call, *arguments, **options):
    """The message of a call that has to fail with EINVAL."""
    try:
        call(*arguments, **options)
    except Failure as failure:
        assert "EINVAL" in failure.codes, (str(arguments)[:200], options, failure)
        return failure.text
    raise AssertionError(f"accepted: {str(arguments)[:200]} {str(options)[:200]}")


def log_in_again(client, server):
    """Break the connection, and wait until the client is back."""
    server.ask("CLIENT", "KILL", "TYPE", "normal")
    client.acquire(f"back {next(client.program.numbers)}", wait=20000)


def write(name, content):
    """Create or replace a file in one step. Returns its absolute path."""
    pathlib.Path("new").write_bytes(content.encode() if isinstance(content, str) else content)
    os.replace("new", name)
    return os.path.abspath(name)


@contextlib.contextmanager
def listening(serve):
    """A port on which each connection is given to @serve, in a thread of its own."""
    def run(connection):
        with contextlib.suppress(OSError), connection:
            serve(connection)

    def accept():
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=run, args=listener.accept()[:1], daemon=True).start()

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=accept, daemon=True).start()
        try:
            yield listener.getsockname()[1]
        finally:
            listener.shutdown(socket.SHUT_RDWR)
