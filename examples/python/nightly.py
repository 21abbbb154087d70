#!/usr/bin/env python3
"""nightly.py - a long job in asyncio: its lease is renewed, and it stops when the lock is lost.

    REDLOCK_NODES=redis://a,redis://b,redis://c ./nightly.py [STEPS]

Ends with 0 when the job is done, 75 if another machine has the lock, 69 if too few servers can
vote, and 79 if the lock was lost on the way.
"""

import asyncio
import sys

import redlock.asyncio


async def job(steps):
    for step in range(1, steps + 1):
        await asyncio.sleep(0.1)  # Stands for awaited work, such as a database query.
        print("step", step, flush=True)


async def main(steps):
    async with redlock.asyncio.Client(ttl=2) as client:
        async with client.lock("nightly-report", wait=5, renew=True) as lock:
            await lock.while_held(job(steps))


if __name__ == "__main__":
    try:
        asyncio.run(main(int(sys.argv[1]) if len(sys.argv) > 1 else 5))
    except (redlock.Held, redlock.NoQuorum, redlock.Lost) as trouble:
        print(f"nightly.py: {trouble}", file=sys.stderr)
        codes = {redlock.Held: 75, redlock.NoQuorum: 69, redlock.Lost: 79}
        sys.exit(codes[type(trouble)])
