"""Locks on several names: whether one gets its turn, and how long transfers between accounts wait
for it, beside transfers that take single locks in sorted order."""

import argparse
import itertools
from typing import Any

from saturation import backdate
from tables import Length, Rows, add, compared, digits, in_turns, micros, print_table
from testbed import BENCH, Failure, Figures, Testbed, converse

RANDOM, RING, BESIDE = range(3)  # As in c/workload.h.
WRITERS_PER_NAME = 2
PROCESSES, WAITERS = "3", "24"
Numbers = dict[str, int]


def play(testbed: Testbed, seconds: float, numbers: Numbers) -> dict[str, Any]:
    """Run waiters that request accounts without a pause. Fails if a lock did not protect one."""
    common = {
        "think_min_ms": 0, "think_max_ms": 0, "node_timeout_ms": 500, "ms": int(1000 * seconds),
        "ramp_ms": int(100 * seconds), "absent": len(testbed.nodes) - len(testbed.available),
    }  # fmt: skip
    words = [f"{name}={value}" for name, value in (common | numbers).items()]
    if testbed.servers:
        backdate(testbed)
    result = converse([BENCH, "accounts", *testbed.urls, *words], {}, env=testbed.env)
    testbed.flush()
    if result["overlaps"] or result["stale_tokens"]:
        raise Failure(result["first_error"])
    return result


def turns_of(pattern: int, result: dict[str, Any], seconds: float) -> Figures:
    """The turns per second of the waiter that is at a disadvantage, and of the busiest other."""
    least, *others = result["turns"] if pattern == BESIDE else sorted(result["turns"])
    return {
        "turns_per_s": least / seconds,
        "busiest_turns_per_s": max(others, default=least) / seconds,
        "wait_max_us": result["figures"]["wait_max_us"],
    }


def longest_wait(row: dict[str, list[float | None]]) -> str:
    return micros(max(wait or 0 for wait in row["wait_max_us"]))


def fairness(args: argparse.Namespace, testbed: Testbed, length: Length, common: Numbers) -> None:
    patterns = {
        "beside": (BESIDE, args.names, 1 + WRITERS_PER_NAME * args.names),
        "ring": (RING, args.accounts, args.accounts),
    }
    found: Rows = {}
    for name in in_turns(length, [list(patterns)]):
        pattern, accounts, clients = patterns[name]
        own = {"pattern": pattern, "accounts": accounts, "processes": clients, "waiters": clients}
        result = play(testbed, length.seconds, common | own)
        add(found, (name,), turns_of(pattern, result, length.seconds))
    length.record("transfers_turns", ("pattern",), found)
    rows = []
    for name, words in (
        ("beside", f"beside {WRITERS_PER_NAME} writers on each name"),
        ("ring", f"the least served in a ring of {args.accounts}"),
    ):
        row = found[name,]
        turns = compared(row["turns_per_s"], row["busiest_turns_per_s"], digits)
        rows.append([words, *turns, longest_wait(row)])
    heading = [f"Lock on {args.names} names", "turns/s", "busiest other", "ratio", "longest wait"]
    print_table(heading, rows)


def random_transfers(
    args: argparse.Namespace, testbed: Testbed, length: Length, common: Numbers
) -> None:
    places = list(itertools.product(args.processes or [PROCESSES], args.waiters or [WAITERS]))
    ways = "one lock", "sorted"
    found: Rows = {}
    for key in in_turns(length, [[(*place, way) for way in ways] for place in places]):
        own = {"processes": int(key[0]), "waiters": int(key[1]), "sorted": ways.index(key[2])}
        result = play(testbed, length.seconds, common | own | {"pattern": RANDOM})
        add(found, key, result["figures"])
    length.record("transfers", ("processes", "waiters", "locks"), found)
    rows = []
    for place in places:
        one, each = (found[(*place, way)] for way in ways)
        rates = compared(one["handovers_per_s"], each["handovers_per_s"], digits)
        rows += [
            [*place, "wait p50", *compared(one["wait_p50_us"], each["wait_p50_us"])],
            ["", "", "wait p99", *compared(one["wait_p99_us"], each["wait_p99_us"])],
            ["", "", "longest wait", longest_wait(one), longest_wait(each), ""],
            ["", "", "transfers/s", *rates],
        ]
    print_table(["Processes", "Waiters", "Figure", "one lock", "sorted locks", "ratio"], rows)


def transfers(args: argparse.Namespace, testbed: Testbed) -> None:
    fence = int(not args.unfenced)
    length = Length(args, 5, 4)
    common = {"accounts": args.accounts, "names": args.names, "hold_ms": args.hold, "fence": fence}
    print(f"{'Fenced' if fence else 'Plain'} locks that are held for {args.hold} ms:\n")
    fairness(args, testbed, length, common)
    print(f"\nRandom transfers, each between {args.names} of {args.accounts} accounts:\n")
    random_transfers(args, testbed, length, common)
    length.print_caption()
