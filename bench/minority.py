"""What one slow or frozen server costs each kind of lock, at a fixed rate and under contention.

It is always the first server of the list. That is the worst case, because clients that have split
the votes prefer it for breaking the tie.
"""

import argparse
import concurrent.futures
import contextlib
import functools
from collections.abc import Callable
from typing import NamedTuple

from contended_lock import take_turns
from relay import delayed_urls
from saturation import backdate
from tables import (
    Length, Rows, add, cell, in_turns, micros, print_table, whole, with_ratio,
    without_empty_columns,
)  # fmt: skip
from testbed import (
    BENCH, PEERS, Failure, Figures, Moments, Testbed, converse, have_peers, hosts, local_testbed,
    play_peer,
)  # fmt: skip

HEALTHY, SLOW, FROZEN = CONDITIONS = "all healthy", "one slow", "one frozen"
SLOW_MS, NODE_TIMEOUT_MS = 300, 500
RATE, IN_FLIGHT = 2000, 1024
REDSYNC = "redsync-failfast"
REDSYNC_RATE = 500  # Each command occupies one of its 10 connections per processor and server.
CLIENTS, HOLD_MS, THINK_MIN_MS, THINK_MAX_MS = 8, 5, 50, 150
# The arguments of redlock-bench for each row, and those that differ under contention.
KINDS: dict[str, dict[str, int]] = {
    "plain": {},
    REDSYNC: {},
    "fenced": {"fence": 1},
    "read/write": {"readers": IN_FLIGHT},
    "two names": {"extra_names": 1},
    "semaphore": {"permits": 2},
}
CONTENDED = {"read/write": {"readers": CLIENTS // 2}, "semaphore": {"hold_ms": 2 * HOLD_MS}}


class Turn(NamedTuple):
    kind: str
    seconds: float
    urls: list[str]
    begin: Callable[[], None]  # To be called when the measurement begins, and when it has ended.
    end: Callable[[], None]

    def play_library(self, who: str, moments: Moments, numbers: dict[str, int]) -> Figures:
        common = {"ms": int(1000 * self.seconds), "node_timeout_ms": NODE_TIMEOUT_MS, "silent": 1}
        words = [f"{name}={value}" for name, value in (common | KINDS[self.kind] | numbers).items()]
        result = converse([BENCH, who, *self.urls, *words], {**moments, "heal": self.end})
        if result.get("overlaps"):
            raise Failure(result["first_error"])
        figures: Figures = result["figures"]
        return figures


def at_a_fixed_rate(turn: Turn) -> Figures:
    moments = {"begin": turn.begin}
    if turn.kind != REDSYNC:
        # Only acquires that may wait are throttled, so single attempts would hide a backlog.
        return turn.play_library("patient", moments, {"rate": RATE, "in_flight": IN_FLIGHT})
    words = f"-rate={REDSYNC_RATE}", f"-measured={turn.seconds}s"
    figures: Figures = play_peer(REDSYNC, turn.urls, moments, *words)["figures"]
    return figures


def under_contention(turn: Turn) -> Figures:
    if turn.kind != REDSYNC:
        return turn.play_library("contend", {"steady": turn.begin}, {
            "processes": CLIENTS, "waiters": CLIENTS, "ramp_ms": int(100 * turn.seconds),
            "hold_ms": HOLD_MS, "think_min_ms": THINK_MIN_MS, "think_max_ms": THINK_MAX_MS,
            **CONTENDED.get(turn.kind, {}),
        })  # fmt: skip
    turns = take_turns([
        str(PEERS), "-peer", REDSYNC, "-nodes", hosts(turn.urls), "-resource=bench:minority",
        f"-measured={turn.seconds}s", f"-hold={HOLD_MS}ms", f"-think-min={THINK_MIN_MS}ms",
        f"-think-max={THINK_MAX_MS}ms",
    ], CLIENTS, turn.begin)  # fmt: skip
    waits = sorted(acquired - asked for asked, acquired, released in turns if released)
    longest = max(ended - asked for asked, ended, _ in turns)
    ranks = {f"wait_p{rank}_us": waits[len(waits) * rank // 100] for rank in (50, 99) if waits}
    return {**ranks, "wait_max_us": longest, "handovers_per_s": len(waits) / turn.seconds}


class Workload(NamedTuple):
    name: str
    play: Callable[[Turn], Figures]
    round_trip_ms: int
    jitter_us: int
    seconds: float
    conditions_at_once: int
    step: str
    throughput: str


WORKLOADS = (
    Workload("rate", at_a_fixed_rate, round_trip_ms=10, jitter_us=0, seconds=1,
             conditions_at_once=1, step="acquire", throughput="cycles_per_s"),
    # A p99 needs long turns. These clients mostly sleep, so all conditions can run side by side.
    Workload("contention", under_contention, round_trip_ms=2, jitter_us=500, seconds=6,
             conditions_at_once=len(CONDITIONS), step="wait", throughput="handovers_per_s"),
)  # fmt: skip


def play(load: Workload, kind: str, seconds: float, condition: str, testbed: Testbed) -> Figures:
    server = testbed.servers.servers[0]
    begin = server.freeze if condition == FROZEN else lambda: None
    first_ms = SLOW_MS if condition == SLOW else load.round_trip_ms
    backdate(testbed)
    # The first server always has its own relay, because writing to a frozen one can block.
    with (
        delayed_urls(testbed.urls[:1], first_ms, load.jitter_us) as one,
        delayed_urls(testbed.urls[1:], load.round_trip_ms, load.jitter_us) as others,
    ):
        try:
            figures = load.play(Turn(kind, seconds, one + others, begin, server.thaw))
        finally:
            server.thaw()
    testbed.flush()
    return figures


def print_results(load: Workload, found: Rows) -> None:
    rows = []
    for (kind, condition), row in found.items():
        names = f"{load.step}_p50_us", f"{load.step}_p99_us"
        times = [with_ratio(row[name], found[kind, HEALTHY][name]) for name in names]
        first = kind if condition == HEALTHY else ""
        longest = micros(max(filter(None, row["wait_max_us"]))) if "wait_max_us" in row else ""
        rows.append([first, condition, *times, longest, cell(row[load.throughput], whole)])
    heading = ["Lock", "Servers", f"{load.step} p50", "p99", "longest wait", "grants/s"]
    print_table(*without_empty_columns(heading, rows))
    print(f"\nRound trips take {load.round_trip_ms} ms, or {SLOW_MS} ms to the slow server.")
    print("In parentheses: the ratio to the same lock on healthy servers.")


def measure(load: Workload, length: Length, kinds: list[str], testbeds: list[Testbed]) -> Rows:
    found: Rows = {}
    with concurrent.futures.ThreadPoolExecutor(load.conditions_at_once) as pool:
        for kind in in_turns(length, [kinds]):
            play_kind = functools.partial(play, load, kind, length.seconds)
            for condition, figures in zip(CONDITIONS, pool.map(play_kind, CONDITIONS, testbeds)):
                add(found, (kind, condition), figures)
    return found


def minority(args: argparse.Namespace, _testbed: Testbed) -> None:
    kinds = [kind for kind in KINDS if kind != REDSYNC or have_peers()]
    if args.quick:  # Connecting to the slow server takes a while, however short the turn is.
        kinds = kinds[:2]
    with contextlib.ExitStack() as stack:
        testbeds = [stack.enter_context(local_testbed()) for _ in CONDITIONS]
        for load in WORKLOADS:
            length = Length(args, 5, load.seconds)
            found = measure(load, length, kinds, testbeds)
            length.record(f"minority_{load.name}", ("lock", "condition"), found)
            print_results(load, found)
            length.print_caption()
