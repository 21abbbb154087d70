"""Ports on loopback for servers of a test."""

import contextlib
import os
import socket

# In cluster mode a server takes the port 10,000 above, too: below 32768 no connection has it.
PORTS = range(21800, 22690, 5)

# Tests run at the same time, and a port is free until its server has started. So the port is bound
# for UDP, which no server uses, until this process ends.
reserved = []


def reserve(port):
    """A socket that keeps other tests away, or None if the port is taken."""
    mark = socket.socket(type=socket.SOCK_DGRAM)
    try:
        mark.bind(("127.0.0.1", port))
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", port))
    except OSError:
        mark.close()
        return None
    return mark


def free_ports(count, scope=None):
    """The first of so many. Where to look first: not where others do. With @scope, an
    ExitStack, they are reserved only until that is closed."""
    start = os.getpid() % len(PORTS)
    for first in [*PORTS[start:], *PORTS[:start]]:
        with contextlib.ExitStack() as marks:
            for port in range(first, first + count):
                mark = reserve(port)
                if mark is None:
                    break
                marks.enter_context(mark)
            else:
                keep = scope.enter_context if scope else reserved.append
                keep(marks.pop_all())
                return first
    raise OSError("no free ports")
