"""Many wait for one lock in one process: what that costs, and whether each gets its turn.

usage: many_waiters.py redis-py|redlock asyncio|gevent|eventlet WAITERS SECONDS URL...

They wait for so many seconds. Then the lock is released, and each is to hold it for a moment.
"""

import importlib
import os
import pathlib
import sys
import time
from typing import Any

import common

NAME = "bench:one-for-all"
LEASE_S = 60  # For so long the lock has to be held, at the most.
SETTLE_S = 0.5


def count(folder: str) -> int:
    return len(os.listdir(f"/proc/self/{folder}"))


def memory_mib() -> float:
    pages = int(pathlib.Path("/proc/self/statm").read_text().split()[1])
    return pages * os.sysconf("SC_PAGE_SIZE") / 2**20


class Course:
    """What is seen from the first waiter to the last one."""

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

    def goes_on(self) -> bool:
        late = time.monotonic() > self.release_s + common.PATIENCE_S
        return not late and self.served + len(self.errors) < self.waiters

    def tell(self) -> None:
        self.figures["served"] = self.served
        if self.served == self.waiters:
            self.figures["all_us"] = 1e6 * (time.monotonic() - self.release_s)
        common.tell(self.served, self.errors, **self.figures)


def in_tasks(library: str, urls: list[str], waiters: int, seconds: float) -> None:
    import asyncio  # Not before the others have replaced what it imports.

    async def wait(course: Course, lock: Any) -> None:
        try:
            async with lock:
                course.enter()
                await asyncio.sleep(0)
                course.leave()
        except Exception as trouble:
            course.errors.append(repr(trouble))

    async def run() -> None:
        client, new_lock = common.connect(library, urls, is_async=True, lease_s=LEASE_S)
        async with client:
            keeper = new_lock(NAME)
            await keeper.acquire()
            course = Course(waiters)
            tasks = [asyncio.create_task(wait(course, new_lock(NAME))) for _ in range(waiters)]
            await asyncio.sleep(SETTLE_S)
            course.all_wait()
            await asyncio.sleep(seconds)
            course.before_release()
            await keeper.release()
            course.after_release()
            while course.goes_on():
                await asyncio.sleep(0.01)
            course.tell()
        for task in tasks:
            task.cancel()  # Only some that had no turn in time are left.

    asyncio.run(run())


def in_greenlets(kind: str, library: str, urls: list[str], waiters: int, seconds: float) -> None:
    """As in programs that have all of Python give way to other greenlets."""
    green: Any = importlib.import_module(kind)
    if kind == "gevent":
        importlib.import_module("gevent.monkey").patch_all()
    else:
        green.monkey_patch()

    def wait(lock: Any) -> None:
        try:
            with lock:
                course.enter()
                green.sleep(0)
                course.leave()
        except Exception as trouble:
            course.errors.append(repr(trouble))

    client, new_lock = common.connect(library, urls, lease_s=LEASE_S)
    keeper = new_lock(NAME)
    keeper.acquire()
    course = Course(waiters)
    for _ in range(waiters):
        green.spawn(wait, new_lock(NAME))
    green.sleep(SETTLE_S)
    course.all_wait()
    green.sleep(seconds)
    course.before_release()
    keeper.release()
    course.after_release()
    while course.goes_on():
        green.sleep(0.01)
    course.tell()
    client.close()


def main() -> None:
    library, kind, waiters, seconds, *urls = sys.argv[1:]
    if kind == "asyncio":
        in_tasks(library, urls, int(waiters), float(seconds))
    else:
        in_greenlets(kind, library, urls, int(waiters), float(seconds))


main()
