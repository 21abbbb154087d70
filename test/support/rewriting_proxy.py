"""A proxy that edits the replies of a Redis, so that it passes for another kind of server."""

import contextlib
import re
import socket
import threading

from processes import until
from servers import Connection


class RewritingProxy:
    """@edits maps patterns to what replaces them in each string of a reply. @settings is what
    CONFIG GET knows besides the settings of the real server."""

    def __init__(self, server, edits, settings):
        self.server, self.edits, self.settings = server, edits, settings
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        self.url = f"redis://{self.address}"
        threading.Thread(target=self.accept, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, _ = self.listener.accept()
                client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                threading.Thread(target=self.serve, args=(client,), daemon=True).start()

    def serve(self, client):
        """One command at a time, which is enough for a client that does not wait in the queue."""
        with contextlib.suppress(OSError, EOFError), client, client.makefile("rb") as commands:
            with socket.create_connection(("127.0.0.1", self.server.port)) as server:
                with server.makefile("rb") as replies:
                    while True:
                        command = read(commands)
                        server.sendall(encode(self.for_server(command), {}))
                        client.sendall(encode(self.complete(command, read(replies)), self.edits))

    def for_server(self, command):
        """Leave out our own settings, because older servers accept only one pattern."""
        if command[:2] == ["CONFIG", "GET"]:
            return command[:3] + [name for name in command[3:] if name not in self.settings]
        return command

    def complete(self, command, reply):
        for name, value in self.settings.items():
            if command[:2] == ["CONFIG", "GET"] and name in command:
                reply += [name, value]
        return reply


class HidingProxy(RewritingProxy):
    """Keeps its clients connected while its server restarts, or is replaced by assigning to
    `server`. Each command has a connection of its own, so clients must not need to log in."""

    def serve(self, client: socket.socket) -> None:
        with contextlib.suppress(OSError, EOFError), client, client.makefile("rb") as commands:
            while True:
                command = encode(read(commands), {})
                with until(self.connect) as server:
                    server.socket.sendall(command)
                    client.sendall(encode(read(server.file), self.edits))

    def connect(self) -> Connection | None:
        try:
            return Connection(self.server.path)
        except OSError:
            if self.listener.fileno() < 0:  # The proxy is closed.
                raise
            return None


def read(stream):
    """An array is a list, a string a str, and anything else its line in bytes."""
    line = stream.readline()
    if not line:
        raise EOFError
    if line.startswith(b"*"):
        return [read(stream) for _ in range(int(line[1:]))]
    if re.match(rb"\$\d", line):
        return stream.read(int(line[1:]) + 2)[:-2].decode("latin-1")
    return line


def encode(value, edits):
    if isinstance(value, bytes):
        return value
    if isinstance(value, list):
        return b"*%d\r\n" % len(value) + b"".join(encode(each, edits) for each in value)
    for pattern, replacement in edits.items():
        value = re.sub(pattern, replacement, value)
    return f"${len(value)}\r\n{value}\r\n".encode("latin-1")
