"""An address that can be switched from one server to another, as a DNS name or a proxy can."""

import os

from servers import Server


class Address:
    """A symbolic link to the Unix socket of a server."""

    def __init__(self, server: Server) -> None:
        self.server, self.path = server, server.place / "address"
        self.url = f"unix://{self.path}"
        self.path.symlink_to(server.path)

    def switch(self, server: Server) -> None:
        """Also closes all connections to the previous server."""
        link = self.path.with_suffix(".new")
        link.symlink_to(server.path)
        os.replace(link, self.path)
        previous, self.server = self.server, server
        if previous.process.poll() is None:
            previous.ask("CLIENT", "KILL", "TYPE", "normal")
