"""Measures cycles of acquire and release, each with a new lock object, as in typical programs.

usage: cycles.py redis-py|redlock threads|asyncio AT_ONCE SECONDS URL...

Each thread or task uses a new, unique name in every cycle. With a single thread, the work runs on
the main thread.
"""

import asyncio
import itertools
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from types import TracebackType
from typing import Any

import common

WARM_UP_S = 0.1
MakeLock = Callable[..., Any]


class Meter:
    """Measures the wall time of a `with` block, and the CPU time of all threads during it."""

    cycles = 0

    def __enter__(self) -> None:
        common.wait("begin")
        self.begin_s, self.begin_cpu_s = time.monotonic(), time.process_time()

    def __exit__(self, kind: type[BaseException] | None, *_: BaseException | TracebackType) -> None:
        wall_s, cpu_s = time.monotonic() - self.begin_s, time.process_time() - self.begin_cpu_s
        common.wait("end")
        if kind is None:
            each_us = 1e6 / self.cycles
            common.report(self.cycles, [], wall_us=wall_s * each_us, cpu_us=cpu_s * each_us)


def names(worker: int) -> Callable[[], str]:
    numbers = itertools.count()
    return lambda: f"bench:{worker}:{next(numbers)}"


def in_threads(client: Any, new_lock: MakeLock, at_once: int, seconds: float) -> None:
    everyone = threading.Barrier(at_once)  # Forces the pool to give each worker its own thread.
    meter = Meter()

    def work(name: Callable[[], str], seconds: float) -> int:
        everyone.wait()
        until, cycles = time.monotonic() + seconds, 0
        while time.monotonic() < until:
            with new_lock(name()):
                cycles += 1
        return cycles

    workers = [names(worker) for worker in range(at_once)]
    with client, ThreadPoolExecutor(at_once) as pool:

        def work_for(seconds: float) -> int:
            if at_once == 1:
                return work(workers[0], seconds)
            return sum(pool.map(work, workers, itertools.repeat(seconds)))

        work_for(WARM_UP_S)
        with meter:
            meter.cycles = work_for(seconds)


async def in_tasks(client: Any, new_lock: MakeLock, at_once: int, seconds: float) -> None:
    meter = Meter()

    async def work(name: Callable[[], str], seconds: float) -> int:
        until, cycles = time.monotonic() + seconds, 0
        while time.monotonic() < until:
            async with new_lock(name()):
                cycles += 1
        return cycles

    async with client:
        workers = [names(worker) for worker in range(at_once)]
        await asyncio.gather(*(work(worker, WARM_UP_S) for worker in workers))
        with meter:
            done = await asyncio.gather(*(work(worker, seconds) for worker in workers))
            meter.cycles = sum(done)


def main() -> None:
    library, style, at_once, seconds, *urls = sys.argv[1:]
    load = int(at_once), float(seconds)
    if style == "asyncio":

        async def run() -> None:
            await in_tasks(*common.connect(library, urls, is_async=True), *load)

        asyncio.run(run())
    else:
        in_threads(*common.connect(library, urls), *load)


main()
