#!/usr/bin/env python3
"""transfer.py - works on several accounts at once, however busy each of them is.

    REDLOCK_NODES=redis://a,redis://b,redis://c ./transfer.py NAME...

A single lock on several names polls, so it can starve. This program instead waits in the queue of
one name after another. It cannot deadlock as long as all programs take the names in the same order.
"""

import contextlib
import sys
from typing import List

import redlock


def transfer(client: redlock.Client, names: List[str]) -> None:
    with contextlib.ExitStack() as stack:
        locks = [stack.enter_context(client.lock(name)) for name in sorted(set(names))]
        # An earlier lease may have been lost during the wait for a later one.
        if all(lock.held for lock in locks):
            print("working on", *names, flush=True)


with redlock.Client() as nodes:
    transfer(nodes, [f"account:{name}" for name in sys.argv[1:]])
