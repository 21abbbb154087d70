"""Finds keys that clients should have released.

The clients' keys expire within seconds, so waiting for them to disappear would prove nothing. They
are first pinned: given so long a TTL that only a release can remove them.
"""

import contextlib
import os
import time

from processes import until

PINNED_MS = 300_000
RELEASE_S = 10  # For a busy server to execute the last requests of a client that has exited.
REFUSALS = 20
FREE_NODES, RIVAL_NODES = (0, 1), (2, 3, 4)


def provoke_partial_grants(clients, servers, resource):
    """Make attempts fail with two grants, which is rare on healthy nodes, and pin those grants.
    The clients must be trying to lock the resource, without waiting for it."""
    key, refusals = clients.prefix + resource, 0

    def pin_and_count():
        nonlocal refusals
        refusals += sum(log.read().count(f"{key} status=REDLOCK_EHELD") for log in logs)
        for node in FREE_NODES:
            servers.ask(node, "PEXPIRE", key, PINNED_MS)
        return refusals >= REFUSALS

    with contextlib.ExitStack() as stack:
        for node in RIVAL_NODES:
            until(lambda: servers.ask(node, "SET", key, "rival", "NX", "PX", PINNED_MS))
            stack.callback(servers.ask, node, "DEL", key)
        logs = [stack.enter_context(clients.log(name).open()) for name in clients.processes]
        for log in logs:
            log.seek(0, os.SEEK_END)
        until(pin_and_count)


def find_leftovers(servers, prefix):
    """Return (node, key, type, PTTL) for each key of a lock or queue that is not released. Call
    this as soon as the clients have exited."""
    for node, key, *_ in servers.leftovers(prefix):
        servers.ask(node, "PEXPIRE", key, PINNED_MS)
    end = time.monotonic() + RELEASE_S
    while (left := servers.leftovers(prefix)) and time.monotonic() < end:
        time.sleep(0.05)
    return left
