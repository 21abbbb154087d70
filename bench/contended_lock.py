"""Measures programs that compete for a lock. It observes them from outside, in any language."""

import bisect
import concurrent.futures
import itertools
import os
import pathlib
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Callable

from testbed import Figures, converse

PATIENCE_S = 60  # How long to wait for all processes to become ready.
# When a worker asked for the lock, had it, and released it, in µs. If it never got the lock:
# when it asked, when it gave up, and 0.
Turn = tuple[int, int, int]


class Process:
    """Reads the resource usage of a process from /proc."""

    def __init__(self, number: int) -> None:
        self.folder = pathlib.Path(f"/proc/{number}")

    def memory_mib(self) -> float:
        pages = int((self.folder / "statm").read_text().split()[1])
        return pages * os.sysconf("SC_PAGE_SIZE") / 2**20

    def threads(self) -> int:
        return len(list((self.folder / "task").iterdir()))

    def cpu_s(self) -> float:
        accounts = (self.folder / "task").glob("*/schedstat")
        return sum(int(account.read_text().split()[0]) for account in accounts) / 1e9


def hold(command: list[str], seconds: float) -> Figures:
    """Measure a program that prints "held" once it has its first lock, and may then start waiters.
    Its CPU use is sampled for `seconds`, after twice that time for the waiters to settle."""
    begin_s = time.monotonic()
    with subprocess.Popen(command, text=True, stdout=subprocess.PIPE) as running:
        assert running.stdout
        if running.stdout.readline() != "held\n":
            sys.exit(f"error: {' '.join(command)}")
        figures = {"first_us": 1e6 * (time.monotonic() - begin_s)}
        process = Process(running.pid)
        if seconds > 0:
            time.sleep(2 * seconds)
            begin_s, cpu_s = time.monotonic(), process.cpu_s()
            time.sleep(seconds)
            share = (process.cpu_s() - cpu_s) / (time.monotonic() - begin_s)
            figures["cpu_percent"] = 100 * share
        figures["memory_mib"], figures["threads"] = process.memory_mib(), process.threads()
        running.kill()
    return figures


def hand_overs_us(turns: list[Turn]) -> list[int]:
    """From the first release that a worker waited for until it has the lock."""
    turns.sort(key=lambda turn: turn[1])
    if any(after[1] < before[2] for before, after in itertools.pairwise(turns)):
        print("TWO HELD THE LOCK AT ONCE", file=sys.stderr)
    releases = [released for _, _, released in turns]
    took = []
    for asked, acquired, _ in turns:
        index = bisect.bisect(releases, asked)
        if releases[index] <= acquired:
            took.append(acquired - releases[index])
    return took


def take_turns(
    command: list[str], processes: int, on_begin: Callable[[], None] | None = None
) -> list[Turn]:
    """Start the processes together, and return the turns of all their workers."""
    ready = threading.Barrier(processes, on_begin, PATIENCE_S)

    def all_begin() -> None:
        ready.wait()

    def run(_: int) -> list[Turn]:
        turns: list[Turn] = converse(command, {"begin": all_begin})["turns"]
        return turns

    with concurrent.futures.ThreadPoolExecutor(processes) as pool:
        return list(itertools.chain(*pool.map(run, range(processes))))


def compete(command: list[str], processes: int) -> Figures:
    """Return the median handover time across all processes, or nothing if no worker had to wait."""
    took = hand_overs_us([turn for turn in take_turns(command, processes) if turn[2]])
    return {"handover_p50_us": statistics.median(took)} if took else {}
