#!/usr/bin/env python3
"""transfer.py - works on several accounts at once, under one fenced lock on all of them.

    REDLOCK_NODES=redis://a,redis://b,redis://c ./transfer.py NAME...

The lock waits for its turn however busy the accounts are, and the order of the names does not
matter. Its fencing token is greater than every earlier token of each account. Store the token in
all the accounts before you read them, and write only if all of them still have it, as ../transfer.c
does in SQLite.
"""

import sys
from typing import List

import redlock


def transfer(client: redlock.Client, names: List[str]) -> None:
    # A lock must not list a name twice.
    with client.lock(list(set(names)), fence=True) as lock:
        print("working on", *names, "with fencing token", lock.fence, flush=True)


with redlock.Client() as nodes:
    transfer(nodes, [f"account:{name}" for name in sys.argv[1:]])
