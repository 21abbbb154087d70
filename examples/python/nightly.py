#!/usr/bin/env python3
"""nightly.py - runs a long asyncio job under a renewed lease, and stops if the lock is lost.

    REDLOCK_NODES=redis://a,redis://b,redis://c ./nightly.py [STEPS]

The exit status is 0 if the job completed, 75 if another machine holds the lock, 69 if too few
servers can vote, and 79 if the lock was lost during the job.
"""

import asyncio
import sys

import redlock.asyncio


async def job(steps, lock):
    for step in range(1, steps + 1):
        await asyncio.sleep(0.1)  # Simulates awaited work, such as a database query.
        if not lock.held:
            return  # The `with` block reports the loss.
        print("step", step, flush=True)


async def main(steps):
    async with redlock.asyncio.Client() as client:
        async with client.lock("nightly-report", ttl=2, wait=5) as lock:
            await lock.while_held(job(steps, lock))


if __name__ == "__main__":
    try:
        asyncio.run(main(int(sys.argv[1]) if len(sys.argv) > 1 else 5))
    except (redlock.Held, redlock.NoQuorum, redlock.Lost) as error:
        print(f"nightly.py: {error}", file=sys.stderr)
        codes = {redlock.Held: 75, redlock.NoQuorum: 69, redlock.Lost: 79}
        sys.exit(codes[type(error)])
