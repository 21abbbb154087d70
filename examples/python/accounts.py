#!/usr/bin/env python3
"""accounts.py - work through accounts with many workers, which skip accounts that are locked.

    REDLOCK_NODES=redis://a,redis://b,redis://c ./accounts.py NAME...

Run as many workers as you like, on any number of machines: only one at a time works on an account.
Ends with 0 when no account is left, or with 1 if other workers still have some.

This is no work queue: another worker may do a finished account again. For jobs that are to be done
once each, see docs/which-lock.md.
"""

import sys
import time

import redlock


def work_on(account, lock):
    for _ in range(5):
        if not lock.held:
            return  # `with` says what is wrong.
        time.sleep(0.02)  # Stands for a step of the work.
    print(account, flush=True)


def one_round(nodes, accounts):
    """Returns the accounts that other workers have."""
    left = []
    for account in accounts:
        try:
            with nodes.lock(f"account:{account}", wait=0, renew=True) as lock:
                work_on(account, lock)
        except redlock.Held:
            left.append(account)
    return left


def main():
    with redlock.Client() as nodes:
        left = one_round(nodes, sys.argv[1:])
    if left:
        print("with others:", *left, file=sys.stderr)
    sys.exit(1 if left else 0)


main()
