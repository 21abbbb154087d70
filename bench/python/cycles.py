"""Measures cycles of acquire and release, each with a new lock object, as in typical programs.

usage: cycles.py redis-py|redlock threads|asyncio AT_ONCE SECONDS URL... [NAME=NUMBER...]

Each thread or task keeps one name. With a single thread, the work runs on the main thread. The
numbers are only for redlock, and DEFAULTS lists them.
"""

import asyncio
import contextlib
import functools
import itertools
import os
import re
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from types import TracebackType
from typing import Any

import common

WARM_UP_S = 0.1
DEFAULTS = {
    "ttl_ms": 30000,
    "name_bytes": 0,  # Pad each name to this length.
    "fixed": 0,  # 1: the lease is not renewed.
    "fence": 0,
    "shared": 0,
    "permits": 0,
    "extra_names": 0,  # Each lock has this many more names.
    "step": 0,  # A cycle is 1: a peek of a free lock, 2: an extension of a held one.
    "rivals": 0,  # 1: AT_ONCE + 1 callers want one name. 2: two clients want the same names.
}
PEEK, EXTEND = 1, 2
Call = Callable[[], Any]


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
            rate, cpu_us = self.cycles / wall_s, 1e6 * cpu_s / self.cycles
            common.report(self.cycles, [], cycles_per_s=rate, client_cpu_us_per_cycle=cpu_us)


def prepare(connect: Call, at_once: int, numbers: dict[str, int]) -> tuple[list[Any], list[Call]]:
    """Return the clients, and for each caller a function that creates its lock, or that peeks."""
    options: dict[str, Any] = {
        name: numbers[name] for name in ("fence", "shared", "permits") if numbers[name]
    }
    if numbers["ttl_ms"] != DEFAULTS["ttl_ms"]:
        options["ttl"] = numbers["ttl_ms"] / 1000
    if numbers["fixed"] or numbers["step"] == EXTEND:
        options["renew"] = not numbers["fixed"]
    clients = []
    calls: list[Call] = []
    for _ in range(2 if numbers["rivals"] == 2 else 1):
        client, new_lock = connect()
        clients.append(client)
        for caller in [0] * (at_once + 1) if numbers["rivals"] == 1 else range(at_once):
            name = f"bench:{os.getpid()}:{caller}".ljust(numbers["name_bytes"], "x")
            more = [f"{name}:{extra + 1}" for extra in range(numbers["extra_names"])]
            if numbers["step"] == PEEK:
                calls.append(functools.partial(client.peek, name))
            else:
                resource = [name, *more] if more else name
                calls.append(functools.partial(new_lock, resource, **options))
    return clients, calls


def in_threads(clients: list[Any], calls: list[Call], step: int, seconds: float) -> None:
    everyone = threading.Barrier(len(calls))  # Forces the pool to give each caller its own thread.
    meter = Meter()

    def work(call: Call, seconds: float) -> int:
        everyone.wait()
        until, cycles = time.monotonic() + seconds, 0
        while time.monotonic() < until:
            if step:
                call()
            else:
                with call():
                    pass
            cycles += 1
        return cycles

    def work_for(seconds: float) -> int:
        if len(calls) == 1:
            return work(calls[0], seconds)
        return sum(pool.map(work, calls, itertools.repeat(seconds)))

    with contextlib.ExitStack() as stack, ThreadPoolExecutor(len(calls)) as pool:
        for client in clients:
            stack.enter_context(client)
        if step == EXTEND:
            calls = [stack.enter_context(call()).extend for call in calls]
        work_for(WARM_UP_S)
        with meter:
            meter.cycles = work_for(seconds)


async def in_tasks(clients: list[Any], calls: list[Call], step: int, seconds: float) -> None:
    meter = Meter()

    async def work(call: Call, seconds: float) -> int:
        until, cycles = time.monotonic() + seconds, 0
        while time.monotonic() < until:
            if step:
                await call()
            else:
                async with call():
                    pass
            cycles += 1
        return cycles

    async with contextlib.AsyncExitStack() as stack:
        for client in clients:
            await stack.enter_async_context(client)
        if step == EXTEND:
            calls = [(await stack.enter_async_context(call())).extend for call in calls]
        await asyncio.gather(*(work(call, WARM_UP_S) for call in calls))
        with meter:
            meter.cycles = sum(await asyncio.gather(*(work(call, seconds) for call in calls)))


def main() -> None:
    settings = [word for word in sys.argv[1:] if re.fullmatch(r"\w+=\d+", word)]
    library, style, at_once, seconds, *urls = (w for w in sys.argv[1:] if w not in settings)
    numbers = dict(DEFAULTS)
    for name, value in (word.split("=") for word in settings):
        if name not in numbers or library != "redlock":
            sys.exit(f"cycles.py: {library} has no setting named {name}")
        numbers[name] = int(value)
    is_async, lease_s = style == "asyncio", DEFAULTS["ttl_ms"] // 1000
    connect = functools.partial(common.connect, library, urls, is_async, lease_s)
    load = *prepare(connect, int(at_once), numbers), numbers["step"], float(seconds)
    if is_async:
        asyncio.run(in_tasks(*load))
    else:
        in_threads(*load)


main()
