#!/usr/bin/env python3
"""accounts.py - processes accounts, and skips those that other workers have locked.

    REDLOCK_NODES=redis://a,redis://b,redis://c ./accounts.py NAME...

You can run any number of workers on any number of machines, and only one at a time works on a given
account. The exit status is 0 if this worker processed every account, and 1 if it skipped some.

This is not a work queue, because another worker may process a finished account again. For jobs that
must each be done once, see docs/choosing-a-lock.md.
"""

import sys
import time

import redlock


def work_on(account, lock):
    for _ in range(5):
        if not lock.held:
            return  # The `with` block reports the loss.
        time.sleep(0.02)  # Simulates a step of the work.
    print(account, flush=True)


def one_round(nodes, accounts):
    """Returns the accounts that were skipped because other workers had locked them."""
    left = []
    for account in accounts:
        try:
            with nodes.lock(f"account:{account}", wait=0) as lock:
                work_on(account, lock)
        except redlock.Held as error:
            if error.name != f"account:{account}":
                raise  # The work itself was refused another lock.
            left.append(account)
    return left


def main():
    with redlock.Client() as nodes:
        left = one_round(nodes, sys.argv[1:])
    if left:
        print("with others:", *left, file=sys.stderr)
    sys.exit(1 if left else 0)


main()
