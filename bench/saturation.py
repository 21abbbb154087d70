"""Locks, fenced locks and semaphores that always have waiters, beside their theoretical limits.

A handover between clients needs two round trips: one for the release and the notification of the
next waiter, and one for that waiter's confirmation. The limits follow from that.
"""

import argparse
import time
from typing import NamedTuple

from output import note
from relay import delayed_urls
from tables import Length, Rows, add, cell, compared, digits, in_turns, micros, print_table
from testbed import BENCH, Failure, Figures, Testbed, converse

ROUND_TRIP_MS = 10
HANDOVER_TRIPS = 2


class Setting(NamedTuple):
    kind: str
    permits: int
    clients: int
    hold_ms: int

    @property
    def key(self) -> tuple[str, ...]:
        return tuple(map(str, self))

    @property
    def limits(self) -> Figures:
        period_ms = self.hold_ms + HANDOVER_TRIPS * ROUND_TRIP_MS
        return {
            "handovers_per_s_limit": 1000 * self.permits / period_ms,
            "in_use_limit": self.permits * self.hold_ms / period_ms,
        }


LOCKS = [Setting("plain", 1, 10, 10), Setting("fenced", 1, 10, 10)]
SEMAPHORES = [Setting("semaphore", 10, 20, 50), Setting("semaphore", 64, 100, 500)]
QUICK_SEMAPHORES = [Setting("semaphore", 3, 6, 10)]


def backdate(testbed: Testbed) -> None:
    """Make the servers look as if they had kept their data for an hour. During their first minute
    they require fencing tokens that are ahead of the clock, which is not the usual case."""
    born_us = int(1e6 * (time.time() - 3600))
    for node in range(len(testbed.urls)):
        run_id = testbed.servers.facts(node, "server")["run_id"]
        testbed.servers.ask(node, "SET", "redlock:incarnation", f"{run_id}:{born_us}:0")


def scripts_per_server(testbed: Testbed) -> float:
    calls = [
        int(stats.split(",")[0].removeprefix("calls="))
        for node in range(len(testbed.urls))
        for name, stats in testbed.servers.facts(node, "commandstats").items()
        if name.startswith("cmdstat_eval")
    ]
    return sum(calls) / len(testbed.urls)


def play(testbed: Testbed, urls: list[str], setting: Setting, seconds: float) -> Figures:
    numbers = {
        "processes": setting.clients,
        "waiters": setting.clients,
        "permits": setting.permits if setting.kind == "semaphore" else 0,
        "fence": int(setting.kind == "fenced"),
        "hold_ms": setting.hold_ms,
        "think_min_ms": 0,
        "think_max_ms": 0,
        "node_timeout_ms": 500,
        "ramp_ms": max(4 * setting.hold_ms, int(250 * seconds)),
        "ms": int(1000 * seconds),
    }
    scripts: list[float] = []

    def count_scripts() -> None:
        scripts.append(scripts_per_server(testbed))

    command = [BENCH, "contend", *urls, *(f"{name}={value}" for name, value in numbers.items())]
    backdate(testbed)
    result = converse(command, {"steady": count_scripts, "stop": count_scripts})
    testbed.flush()
    if result["overlaps"]:
        raise Failure(result["first_error"])
    figures: Figures = {**result["figures"], **setting.limits}
    if result["cycles"]:
        figures["scripts_per_grant"] = (scripts[1] - scripts[0]) / result["cycles"]
    if "handover_p50_us" in figures:
        figures["handover_trips"] = figures["handover_p50_us"] / (1000 * ROUND_TRIP_MS)
    return figures


def cells(found: Rows, setting: Setting, figure: str) -> list[str]:
    """The columns that both tables have."""
    row = found[setting.key]
    return [
        str(setting.clients),
        f"{setting.hold_ms} ms",
        *compared(row[figure], row[f"{figure}_limit"], digits),
        cell(row["scripts_per_grant"]),
        micros(max(wait or 0 for wait in row["wait_max_us"])),
        cell(row["jain"]),
    ]


def heading(figure: str) -> list[str]:
    return ["Clients", "Hold", figure, "limit", "ratio", "scripts", "longest wait", "fairness"]


def print_tables(found: Rows, semaphores: list[Setting]) -> None:
    print(f"Saturated locks and semaphores, with round trips of {ROUND_TRIP_MS} ms:\n")
    rows = []
    for lock in LOCKS:
        trips = [cell(found[lock.key]["handover_trips"]), str(HANDOVER_TRIPS)]
        rows.append([lock.kind, *cells(found, lock, "handovers_per_s"), *trips])
    print_table(["Lock", *heading("handovers/s"), "round trips", "limit"], rows)
    print()
    rows = [[str(each.permits), *cells(found, each, "in_use")] for each in semaphores]
    print_table(["Permits", *heading("in use")], rows)


def saturation(args: argparse.Namespace, testbed: Testbed) -> None:
    if not testbed.servers:
        note("fenced locks and semaphores are measured only on the benchmark's own servers")
        return
    length = Length(args, 5, 4)
    semaphores = QUICK_SEMAPHORES if args.quick else SEMAPHORES
    found: Rows = {}
    with delayed_urls(testbed.urls, ROUND_TRIP_MS) as urls:
        for setting in in_turns(length, [LOCKS, semaphores]):
            add(found, setting.key, play(testbed, urls, setting, length.seconds))
    length.record("saturation", Setting._fields, found)
    print_tables(found, semaphores)
    length.print_caption()
