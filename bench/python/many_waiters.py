"""Measures the cost of many waiters for one lock in one process, and whether each gets its turn.

usage: many_waiters.py redis-py|redlock asyncio|gevent|eventlet WAITERS SECONDS URL...

They wait for SECONDS. Then the lock is released, and each waiter holds it briefly.
"""

import importlib
import os
import pathlib
import sys
import time
from typing import Any

import common

NAME = "bench:one-for-all"
LEASE_S = 60  # Long enough to hold the lock throughout the wait.
SETTLE_S = 0.5


def count(folder: str) -> int:
    return len(os.listdir(f"/proc/self/{folder}"))


def memory_mib() -> float:
    pages = int(pathlib.Path("/proc/self/statm").read_text().split()[1])
    return pages * os.sysconf("SC_PAGE_SIZE") / 2**20


class Progress:
    """Collects the figures of one run, from the first waiter to the last."""

    def __init__(self, waiters: int) -> None:
        self.figures: dict[str, float] = {}
        self.waiters, self.served, self.errors = waiters, 0, [""] * 0
        self.is_held = True
        self.memory_mib = memory_mib()

    def all_wait(self) -> None:
        self.begin_s, self.begin_cpu_s = time.monotonic(), time.process_time()

    def before_release(self) -> None:
        share = (time.process_time() - self.begin_cpu_s) / (time.monotonic() - self.begin_s)
        self.figures["cpu_percent"] = 100 * share
        self.figures["memory_mib"] = memory_mib() - self.memory_mib
        self.figures["threads"], self.figures["files"] = count("task"), count("fd")
        self.is_held = False
        self.release_s = time.monotonic()

    def after_release(self) -> None:
        self.figures["release_us"] = 1e6 * (time.monotonic() - self.release_s)

    def enter(self) -> None:
        if self.is_held:
            self.errors.append("TWO HELD THE LOCK AT ONCE")
        self.is_held = True

    def leave(self) -> None:
        self.is_held = False
        self.served += 1

    def is_running(self) -> bool:
        late = time.monotonic() > self.release_s + common.PATIENCE_S
        return not late and self.served + len(self.errors) < self.waiters

    def report(self) -> None:
        self.figures["served"] = self.served
        if self.served == self.waiters:
            self.figures["all_us"] = 1e6 * (time.monotonic() - self.release_s)
        common.report(self.served, self.errors, **self.figures)


def in_tasks(library: str, urls: list[str], waiters: int, seconds: float) -> None:
    import asyncio  # Not at the top, because gevent and eventlet must monkey-patch first.

    async def wait(progress: Progress, lock: Any) -> None:
        try:
            async with lock:
                progress.enter()
                await asyncio.sleep(0)
                progress.leave()
        except Exception as error:
            progress.errors.append(repr(error))

    async def run() -> None:
        client, new_lock = common.connect(library, urls, is_async=True, lease_s=LEASE_S)
        async with client:
            keeper = new_lock(NAME)
            await keeper.acquire()
            progress = Progress(waiters)
            tasks = [asyncio.create_task(wait(progress, new_lock(NAME))) for _ in range(waiters)]
            await asyncio.sleep(SETTLE_S)
            progress.all_wait()
            await asyncio.sleep(seconds)
            progress.before_release()
            await keeper.release()
            progress.after_release()
            while progress.is_running():
                await asyncio.sleep(0.01)
            progress.report()
        for task in tasks:
            task.cancel()  # Affects only the tasks that did not get a turn in time.

    asyncio.run(run())


def in_greenlets(kind: str, library: str, urls: list[str], waiters: int, seconds: float) -> None:
    """Run the waiters as greenlets, with the standard library monkey-patched."""
    green: Any = importlib.import_module(kind)
    if kind == "gevent":
        importlib.import_module("gevent.monkey").patch_all()
    else:
        green.monkey_patch()

    def wait(lock: Any) -> None:
        try:
            with lock:
                progress.enter()
                green.sleep(0)
                progress.leave()
        except Exception as error:
            progress.errors.append(repr(error))

    client, new_lock = common.connect(library, urls, lease_s=LEASE_S)
    keeper = new_lock(NAME)
    keeper.acquire()
    progress = Progress(waiters)
    for _ in range(waiters):
        green.spawn(wait, new_lock(NAME))
    green.sleep(SETTLE_S)
    progress.all_wait()
    green.sleep(seconds)
    progress.before_release()
    keeper.release()
    progress.after_release()
    while progress.is_running():
        green.sleep(0.01)
    progress.report()
    client.close()


def main() -> None:
    library, kind, waiters, seconds, *urls = sys.argv[1:]
    if kind == "asyncio":
        in_tasks(library, urls, int(waiters), float(seconds))
    else:
        in_greenlets(kind, library, urls, int(waiters), float(seconds))


main()
