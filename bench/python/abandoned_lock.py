"""Measures how soon a lock becomes free after its holder or waiter has abandoned it.

usage: abandoned_lock.py cancelled|ended SECONDS URL...

cancelled: tasks are cancelled at random times; reports the longest wait of the next task
ended:     programs exit in several ways without releasing the lock
"""

import asyncio
import random
import subprocess
import sys
import threading
import time

import common

NAME = "bench:ends"
WAYS = ("returns", "raises", "leaves a thread that waits")


async def cancel_tasks(seconds: float, urls: list[str]) -> None:
    client, new_lock = common.connect("redlock", urls, is_async=True)
    rng, cancelled, worst_s, until = random.Random(), 0, 0.0, time.monotonic() + seconds

    async def work() -> None:
        async with new_lock(NAME):
            await asyncio.sleep(rng.uniform(0, 0.002))

    async with client:
        while time.monotonic() < until:
            tasks = [asyncio.create_task(work()) for _ in range(rng.randint(1, 4))]
            await asyncio.sleep(rng.choice((0, rng.uniform(0, 0.001), rng.uniform(0, 0.01))))
            cancelled += sum(task.cancel() for task in tasks)
            await asyncio.wait(tasks)
            begin_s = time.monotonic()
            async with new_lock(NAME):
                worst_s = max(worst_s, time.monotonic() - begin_s)
    common.report(cancelled, [], count=cancelled, next_us=1e6 * worst_s)


def program(way: str, urls: list[str]) -> None:
    """Hold the lock, print the time, and exit without releasing it."""
    _client, new_lock = common.connect("redlock", urls)
    lock = new_lock(NAME)
    lock.acquire()
    if way == WAYS[2]:
        threading.Thread(target=new_lock(NAME).acquire, daemon=True).start()
    print("held", flush=True)
    time.sleep(0.2)
    print(time.monotonic(), flush=True)
    if way == WAYS[1]:
        raise SystemExit("without a release")


def end_programs(seconds: float, urls: list[str]) -> None:
    client, new_lock = common.connect("redlock", urls)
    programs, worst_s, until = 0, 0.0, time.monotonic() + seconds
    with client:
        while programs < len(WAYS) or time.monotonic() < until:
            command = [sys.executable, __file__, WAYS[programs % len(WAYS)], "0", *urls]
            with subprocess.Popen(
                command, text=True, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL
            ) as running:
                assert running.stdout
                running.stdout.readline()
                with new_lock(NAME):
                    free_s = time.monotonic()
                worst_s = max(worst_s, free_s - float(running.stdout.readline()))
            programs += 1
    common.report(programs, [], free_us=1e6 * worst_s)


def main() -> None:
    what, seconds, *urls = sys.argv[1:]
    if what == "cancelled":
        asyncio.run(cancel_tasks(float(seconds), urls))
    elif what == "ended":
        end_programs(float(seconds), urls)
    else:
        program(what, urls)


main()
