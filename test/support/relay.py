"""A TCP relay in front of a server that records how the client ends each connection."""

import contextlib
import select
import socket
import threading
import time

from processes import until


class Connection:
    """One thread both reads and writes, because only the first call after a reset reports it."""

    def __init__(self, client, delay_s):
        self.delay_s = delay_s
        self.client, self.muted, self.dropped, self.ended = client, False, b"", None
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def run(self, port):
        with self.client, socket.socket() as server:
            server.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            try:
                server.connect(("127.0.0.1", port))
                self.forward(server)
                self.ended = "closed"
            except ConnectionResetError:
                self.ended = "reset"
            except (BrokenPipeError, ConnectionRefusedError):
                self.ended = "closed"

    def forward(self, server):
        while True:
            source = select.select([self.client, server], [], [])[0][0]
            data = source.recv(65536)
            if not data:
                return
            if self.delay_s and source is server:
                time.sleep(self.delay_s)
            if not self.muted:
                (server if source is self.client else self.client).sendall(data)
            elif source is self.client:
                self.dropped += data

    def mute(self):
        """Forward nothing from now on. The client then has no unread replies when it closes the
        socket, which would cause a reset whatever its options are."""
        self.muted = True

    def hang_up(self):
        """Close the connection from the server's side."""
        self.client.shutdown(socket.SHUT_WR)

    def end(self):
        """Wait for the end of the connection. Returns "closed" or "reset"."""
        return until(lambda: self.ended)


class Relay:
    """Each reply is delayed by @delay_s."""

    def __init__(self, server, delay_s=0):
        self.connections, self.delay_s = [], delay_s
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"{server.url.rpartition(':')[0]}:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, args=(server.port,), daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self, port):
        with contextlib.suppress(OSError):
            while True:
                connection = Connection(self.listener.accept()[0], self.delay_s)
                self.connections.append(connection)  # Before its client can get a reply.
                threading.Thread(target=connection.run, args=(port,), daemon=True).start()
