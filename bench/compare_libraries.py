"""Compares other lock libraries, and the Node.js and Go packages, with the C library."""

import argparse
import functools
import os
import pathlib
import shutil
import subprocess
import time
from typing import Any

import contended_lock
from output import note
from spread import Series
from tables import (
    Form, Length, Rows, add, beside, cell, in_turns, micros, print_table, unit, whole, with_ratio,
)  # fmt: skip
from testbed import BENCH, BUILD, PEERS, Figures, Testbed, have_peers, hosts, play_peer

SCRIPTS = pathlib.Path(__file__).resolve().parent / "nodejs"
CYCLES, CONTENDED_LOCK = str(SCRIPTS / "cycles.js"), str(SCRIPTS / "contended_lock.js")
# Node.js warms up its JIT compiler for this multiple of the measured time.
WARM_UP = 5
# The contenders in redlock-bench, nodejs/libraries.js and go/, with their titles. Libraries that
# are designed for a single server are measured on one.
C = {"floor": "baseline", "ours": "libredlock"}
NODEJS = {
    "libredlock": "libredlock in Node.js",
    "baseline": "baseline in Node.js",
    "node-redlock": "node-redlock",
    "node-redis": "node-redis, by hand",
}
GO = {
    "redlock": "libredlock in Go",
    "redsync": "redsync",
    "redsync-failfast": "redsync-failfast",
}
GO_ONE_NODE = {"rueidislock": "rueidislock"}
FIGURES: dict[str, Form] = {
    "acquire_p50_us": micros,
    "acquire_p99_us": micros,
    "cycles_per_s": whole,
    "client_cpu_us_per_cycle": micros,
    "rss_mib": unit("MiB"),
}
# The contenders that cannot wait for a lock.
CANNOT_WAIT = "baseline", "node-redis"
WAITERS = 10000
# For each column: the part of the measurement, the name of the figure, and its format.
PROGRAMS: dict[str, tuple[str, str, Form]] = {
    "first lock after": ("alone", "first_us", micros),
    "memory": ("alone", "memory_mib", unit("MiB")),
    "hand over in a client": ("one process", "handover_p50_us", micros),
    "to another process": ("two processes", "handover_p50_us", micros),
    "while many wait: memory": ("crowd", "memory_mib", unit("MiB")),
    "threads": ("crowd", "threads", whole),
    "share of a core": ("crowd", "cpu_percent", unit("%")),
}
# The number of busy goroutines and the TTL in seconds; and what the goroutines do.
BUSY_LOADS = ("50", "1"), ("200", "3")
BUSY_WORK: dict[str, list[str]] = {"compute": [], "allocate": ["-allocate"]}
# Each entry has a testbed, a suffix for the titles, and the contenders to measure on it.
Fields = list[tuple[Testbed, str, dict[str, str]]]


@functools.cache
def scripts() -> list[str]:
    """Return the libraries of nodejs/libraries.js that are installed."""
    if not shutil.which("node"):
        note("Node.js is left out because it is not installed")
        return []
    os.environ.setdefault("REDLOCK_PACKAGE", str(BUILD / "nodejs"))
    # A distribution's packages are for its own Node.js, which need not be the first one in PATH.
    os.environ["NODE_PATH"] = f"{os.environ.get('NODE_PATH', '')}:/usr/share/nodejs"
    listed = subprocess.run(["node", CYCLES], stdout=subprocess.PIPE, text=True, check=True)
    return listed.stdout.split()


def script(name: str, in_flight: str, seconds: float) -> list[str]:
    """The command line of nodejs/cycles.js, without the URLs."""
    return ["node", CYCLES, name, in_flight, str(seconds), str(WARM_UP * seconds)]


def play_script(testbed: Testbed, name: str, in_flight: str, seconds: float) -> dict[str, Any]:
    return testbed.converse([*script(name, in_flight, seconds), *testbed.urls])


def play(testbed: Testbed, who: str, in_flight: str, seconds: float) -> dict[str, Any]:
    if who in C:
        return {"figures": testbed.play(who, in_flight=int(in_flight), ms=int(1000 * seconds))}
    if who in NODEJS:
        return play_script(testbed, who, in_flight, seconds)
    return play_peer(who, testbed.urls, {}, "-in-flight", in_flight, "-measured", f"{seconds}s")


def hold(testbed: Testbed, who: str, waiters: int, seconds: float) -> Figures:
    if who in C:
        words = [BENCH, "one-lock", *testbed.urls, f"others={waiters}"]
    elif who in NODEJS:
        words = ["node", CONTENDED_LOCK, "hold", who, str(waiters), *testbed.urls]
    else:
        words = [str(PEERS), "-peer", who, "-nodes", hosts(testbed.urls), "-waiters", str(waiters)]
    return contended_lock.hold(words, seconds)


def hand_over(testbed: Testbed, who: str, processes: int, seconds: float) -> Figures:
    """Measure handovers between two workers. Those in C use the timing of contended_lock.js."""
    if who in C:
        return testbed.play(
            "contend", processes=processes, ms=int(1000 * seconds),
            waiters=2, hold_ms=10, think_min_ms=0, think_max_ms=5,
        )  # fmt: skip
    name, workers = f"bench:{time.monotonic_ns()}", str(2 // processes)
    if who in NODEJS:
        words = ["node", CONTENDED_LOCK, "compete", who, name, workers, str(seconds), *testbed.urls]
    else:
        words = [str(PEERS), "-peer", who, "-nodes", hosts(testbed.urls), "-resource", name]
        words += ["-in-flight", workers, "-measured", f"{seconds}s"]
    return contended_lock.compete(words, processes)


def play_program(testbed: Testbed, who: str, part: str, waiters: int, seconds: float) -> Figures:
    if part == "alone":
        return hold(testbed, who, 0, 0)
    if who in CANNOT_WAIT:
        return {}
    if part == "crowd":
        return hold(testbed, who, waiters, seconds)
    return hand_over(testbed, who, 1 if part == "one process" else 2, seconds)


def programs(args: argparse.Namespace, fields: Fields) -> None:
    """Print the table of startup time, memory, handovers and the cost of waiting."""
    length = Length(args, 5, 1)
    waiters = int(args.waiters[0]) if args.waiters else 50 if args.quick else WAITERS
    found: Rows = {}
    contenders = [
        (testbed, who, title + words)
        for testbed, words, titles in fields
        for who, title in titles.items()
        if who != "floor"
    ]
    parts = dict.fromkeys(part for part, *_ in PROGRAMS.values())
    groups = [[(part, *contender) for contender in contenders] for part in parts]
    for part, testbed, who, title in in_turns(length, groups):
        add(found, (title, part), play_program(testbed, who, part, waiters, length.seconds))
        # A killed holder's notice would keep clients with another list of nodes waiting.
        fields[0][0].flush()
    length.record("programs", ("client", "part"), found)
    rows = [
        [title, *(cell(found[title, part][name], form) for part, name, form in PROGRAMS.values())]
        for *_, title in contenders
    ]
    print_table(["Program", *PROGRAMS], rows)
    length.print_caption()


def busy(args: argparse.Namespace, testbed: Testbed) -> None:
    """How many leases the Go package loses while goroutines keep two processors busy."""
    if not have_peers():
        return
    length = Length(args, 5, 6)
    cases = [(*load, work) for load in BUSY_LOADS for work in BUSY_WORK]
    found: Rows = {}
    for case in in_turns(length, [cases]):
        goroutines, lease, work = case
        words = ["-busy", goroutines, "-lease", f"{lease}s", "-measured", f"{length.seconds}s"]
        result = play_peer("redlock", testbed.urls, {}, *words, *BUSY_WORK[work])
        add(found, case, result["figures"])
    length.record("busy", ("goroutines", "lease_s", "work"), found)
    rows = [
        [*case, *(whole(sum(filter(None, row[name]))) for name in ("leases", "at_risk", "lost"))]
        for case, row in found.items()
    ]
    print_table(["Goroutines", "TTL in s", "Work", "leases", "at risk", "lost"], rows)
    print(f"\nTotals of all rounds, each of {length.seconds} s.\n")


def cycle_cells(row: dict[str, Series], ours: dict[str, Series]) -> list[str]:
    """The FIGURES of one client, compared with those of libredlock in C."""
    cells = [beside(row[figure], ours[figure], form) for figure, form in FIGURES.items()]
    return [with_ratio(row["acquire_p50_us"], ours["acquire_p50_us"]), *cells[1:]]


def libraries(args: argparse.Namespace, testbed: Testbed) -> None:
    """Measure the Redlock libraries on all nodes, and the single-server library on one. With
    --in-flight but no --waiters, only the first table is printed."""
    length, levels = Length(args, 11, 0.4), args.in_flight or ["1", "64"]
    in_c = {who: title for who, title in C.items() if testbed.can_run(who)}
    others = testbed.suits_other_libraries()
    nodejs = {name: title for name, title in NODEJS.items() if others and name in scripts()}
    with_go = others and have_peers()
    fields: Fields = [(testbed, "", {**in_c, **nodejs, **(GO if with_go else {})})]
    if with_go:
        fields.append((Testbed(testbed.urls[:1]), ", one server", {**C, **GO_ONE_NODE}))
    found: Rows = {}
    versions: dict[str, str] = {}
    groups = [
        [(target, level, who, title + words) for who, title in titles.items()]
        for level in levels
        for target, words, titles in fields
    ]
    for target, level, who, title in in_turns(length, groups):
        result = play(target, who, level, length.seconds)
        versions |= result.get("versions", {})
        add(found, (level, title), result["figures"])
    length.record("peers", ("in_flight", "client"), found)
    rows = []
    for level in levels:
        first = level
        for _, words, titles in fields:
            ours = found[level, C["ours"] + words]
            for title in titles.values():
                rows.append([first, title + words, *cycle_cells(found[level, title + words], ours)])
                first = ""
    heading = ["In flight", "Client", "acquire p50", "p99", "cycles/s"]
    print_table([*heading, "client CPU", "memory"], rows)
    print("\nIn parentheses: the ratio to libredlock in C on the same servers.", flush=True)
    # Avoid printing "go go1.26".
    built = [f"{name} {each}".removeprefix("go ") for name, each in versions.items()]
    if built:
        print(f"\nBuilt on {', '.join(built)}.".replace("github.com/", ""))
    length.print_caption()
    if args.waiters or not args.in_flight:
        programs(args, fields)
