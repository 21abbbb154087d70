"""Ports on loopback for servers of a test."""

import contextlib
import os
import socket

# In cluster mode, a server also listens on a bus port.
BUS_OFFSET = 10000
# Neither these ports nor their bus ports overlap those of the C tests (24000 to 24999, see
# sandbox.c), or those that the kernel assigns to outgoing connections (from 32768).
PORTS = range(15000, 20000, 5)

# Tests run at the same time, and a port is free until its server has started. So, as in ports.c, a
# test claims a port by binding an abstract Unix socket that is named after it.
reserved = []


def reserve(port):
    """A socket that keeps other tests away, or None if the port or its bus port is taken."""
    mark = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    try:
        mark.bind(f"\0redlock-test-port-{port}")
        for number in port, port + BUS_OFFSET:
            with socket.socket() as probe:
                probe.bind(("127.0.0.1", number))
    except OSError:
        mark.close()
        return None
    return mark


def free_ports(count, scope=None):
    """Reserves @count consecutive ports, and returns the first. They stay reserved until this
    process exits, or until @scope, an ExitStack, is closed."""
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
