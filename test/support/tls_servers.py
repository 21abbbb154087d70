#!/usr/bin/env python3
"""Run the two servers of python/tests/test_tls.py until this process is killed. The test cannot
start them itself, because the systems in which wheels are tested have nothing but Python.

usage: tls_servers.py CERTIFICATE_DIR

Prints their URLs on one line when they are up. The certificate of the second one is from the same
authority, but for redis.example.
"""

import pathlib
import signal
import sys
import tempfile

from free_ports import free_ports
from servers import Server, make_certs

certs, port = make_certs(pathlib.Path(sys.argv[1]).resolve()), free_ports(2)
# The servers save nothing, so their directories can go at once: a kill then leaves nothing behind.
with tempfile.TemporaryDirectory(prefix="redlock-tls-") as room:
    servers = [
        Server(f"{room}/good", port=port, cert=certs / "server.crt"),
        Server(f"{room}/wrong", port=port + 1, cert=certs / "other.crt"),
    ]
print(*(f"rediss://localhost:{server.port}" for server in servers), flush=True)
signal.pause()
