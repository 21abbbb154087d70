#!/usr/bin/env python3
"""How fast libredlock is, beside the fastest possible program and other lock libraries.

Contenders take turns, each for a moment and in a process of its own. Each figure is the median of
the rounds, and each ratio is taken within a round, where both sides met the same foreign load.
"""

import argparse
import heapq
import json
import os
import pathlib
import platform
import random
import re
import sys

import timeline
from lab import BUILD, Lab, local_lab
from peers_bench import peers
from python_bench import python, waiting
from tables import (
    Form, Length, Rows, Series, add, cell, in_turns, micros, print_table, ratio, unit, whole,
)  # fmt: skip

CONDITIONS = {
    "healthy": "all well",
    "hung1": "one hung (stopped)",
    "hung2": "two hung",
    "dead1": "one killed",
    "slow1": "one answers 100 ms late",
    "rtt": "2, 4, 6, 8, 10 ms away",
}
# What a row is called, its contender, under which condition, and the numbers of redlock-bench.
Block = tuple[tuple[str, ...], str, str, dict[str, int]]
BOTH_AND_PING = ("floor", "ours", "ping")


# ---- Measuring -----------------------------------------------------------------------------------


def measure(lab: Lab, length: Length, groups: list[list[Block]]) -> Rows:
    rows: Rows = {}
    for key, who, condition, numbers in in_turns(length, groups):
        numbers = {"ms": int(1000 * length.seconds), **numbers}
        add(rows, key, lab.play(who, condition, **numbers))
    return rows


def measure_load(lab: Lab, length: Length, levels: list[str]) -> Rows:
    return measure(lab, length, [
        [((level, who), who, "healthy", {"in_flight": int(level)}) for who in BOTH_AND_PING]
        for level in levels
    ])  # fmt: skip


# ---- Tables --------------------------------------------------------------------------------------


def machine(_asked: argparse.Namespace, lab: Lab) -> None:
    info = pathlib.Path("/proc/cpuinfo").read_text()
    name = re.search(r"^model name\s*: (.*)$", info, re.MULTILINE)
    built = json.loads((BUILD / "bench/surroundings.json").read_text())
    print(
        f"Measured on {os.cpu_count()} processors"
        f"{' of a virtual machine' if ' hypervisor' in info else ''} "
        f"({name[1] if name else platform.machine()}), Linux {platform.release()}, "
        f"{built['compiler']} ({built['buildtype']}), hiredis {built['hiredis']}, "
        f"libuv {built['libuv']}, {lab.servers.product()}; "
        "five servers without persistence on the same one.\n"
    )


def summary(asked: argparse.Namespace, lab: Lab) -> None:
    """The answer to the one question that most people have."""
    levels = asked.in_flight or ["1", "64", "1024"]
    found = measure_load(lab, Length(asked, 3, 0.5), levels)
    rows = []
    for level in levels:
        row = [level]
        for key in ("acquire_p50_us", "acquire_p99_us"):
            floor, ours, ping = (found[level, who][key] for who in BOTH_AND_PING)
            row += [cell(floor, micros), cell(ours, micros), ratio(ours, floor), cell(ping, micros)]
        rows.append(row)
    print("How long an acquire takes: half of them, and 99 of 100, take at most\n")
    heading = ["In flight", "50 %: minimal", "libredlock", "/ minimal", "PING"]
    print_table([*heading, "99 %: minimal", "libredlock", "/ minimal", "PING"], rows)
    print(
        "\nminimal: the fastest possible client, on bare sockets. PING: to all servers, until a "
        "majority has answered.\nMore figures: ./dev bench load"
    )


def load(asked: argparse.Namespace, lab: Lab) -> None:
    if asked.condition:
        conditions(asked, lab)
        return
    length, levels = Length(asked, 5, 1), asked.in_flight or ["1", "64", "1024"]
    found = measure_load(lab, length, levels)
    figures: dict[str, tuple[str, Form]] = {
        "acquire p50": ("acquire_p50_us", micros),
        "acquire p99": ("acquire_p99_us", micros),
        "acquire p99.9": ("acquire_p999_us", micros),
        "cycles a second": ("cycles_per_s", whole),
        "client CPU for a cycle": ("client_cpu_us_per_cycle", micros),
        "server CPU for a cycle": ("server_cpu_us_per_cycle", micros),
        "memory": ("rss_mib", unit("MiB")),
    }
    rows = []
    for level in levels:
        first = level
        for words, (key, form) in figures.items():
            floor, ours, ping = (found[level, who][key] for who in BOTH_AND_PING)
            cells = [cell(floor, form), cell(ours, form), ratio(ours, floor), cell(ping, form)]
            rows.append([first, words, *cells])
            first = ""
    print_table(["In flight", "Figure", "Minimal", "libredlock", "/ minimal", "PING"], rows)
    length.print_caption("load")


def conditions(asked: argparse.Namespace, lab: Lab) -> None:
    length, names = Length(asked, 15, 0.5), asked.condition or list(CONDITIONS)
    level = {"in_flight": int((asked.in_flight or ["1"])[0])}
    found = measure(lab, length, [
        [((name, who), who, name, level) for who in ("floor", "ours")] for name in names
    ])  # fmt: skip
    rows = []
    for name in names:
        floor, ours = found[name, "floor"], found[name, "ours"]
        well = found.get(("healthy", "ours"), {})
        p50, p99, release = "acquire_p50_us", "acquire_p99_us", "release_p50_us"
        cells = [cell(floor[p50], micros), cell(ours[p50], micros), ratio(ours[p50], floor[p50])]
        cells += [ratio(ours[p50], well.get(p50, []))]
        cells += [cell(floor[p99], micros), cell(ours[p99], micros)]
        cells += [cell(ours[release], micros), ratio(ours[release], floor[release])]
        rows.append([CONDITIONS[name], *cells])
    heading = ["Servers", "acquire p50: minimal", "libredlock", "/ minimal", "/ all well"]
    heading += ["p99: minimal", "libredlock", "release p50: libredlock", "/ minimal"]
    print_table(heading, rows)
    length.print_caption("conditions")


def steps(asked: argparse.Namespace, lab: Lab) -> None:
    """Nothing hands over sooner than a PING within a client, or than a release and an acquire."""
    length = Length(asked, 5, 0.4)
    names = asked.condition or ["healthy", *(["hung1", "rtt"] if lab.servers else [])]
    pair = {"processes": 2, "waiters": 2, "hold_ms": 10, "think_min_ms": 0, "think_max_ms": 5}
    whos = ["extend-floor", "extend", "ping", "handover", "floor", "contend"]
    found = measure(lab, length, [
        [((name, who), who, name, pair if who == "contend" else {}) for who in whos]
        for name in names
    ])  # fmt: skip
    rows = []
    for name in names:
        first = CONDITIONS[name]
        for words, who, step, floor, floor_step in (
            ("extend", "extend", "acquire", "extend-floor", "acquire"),
            ("hand over in one client", "handover", "acquire", "ping", "acquire"),
            ("hand over to another process", "contend", "handover", "floor", "cycle"),
        ):
            cells = []
            for rank in ("p50_us", "p99_us"):
                base = found[name, floor][f"{floor_step}_{rank}"]
                mine = found[name, who][f"{step}_{rank}"]
                cells += [cell(base, micros), cell(mine, micros), ratio(mine, base)]
            rows.append([first, words, *cells])
            first = ""
    heading = ["Servers", "", "p50: minimal", "libredlock", "/ minimal", "p99: minimal"]
    print_table([*heading, "libredlock", "/ minimal"], rows)
    length.print_caption("steps")


def possible_handovers(waiters: int) -> float:
    """In a second, if handing over took no time: each waiter thinks, and gets the resource as soon
    as it is free, in the order of asking, for the time that redlock-bench has for that."""
    dice, free_ms, count = random.Random(1), 0.0, 20000
    asks_ms = [dice.uniform(10, 30) for _ in range(waiters)]
    heapq.heapify(asks_ms)
    for _ in range(count):
        free_ms = max(free_ms, asks_ms[0]) + 1
        heapq.heapreplace(asks_ms, free_ms + dice.uniform(10, 30))
    return 1000 * count / free_ms


def contend(asked: argparse.Namespace, lab: Lab) -> None:
    length = Length(asked, 5, 1)
    places = [
        (one, other)
        for one in asked.processes or ["1", "4", "8"]
        for other in asked.waiters or ["8", "32", "128"]
    ]
    found = measure(lab, length, [
        [((*place, who), who, "healthy", {"processes": int(place[0]), "waiters": int(place[1])})
         for who in ("polling", "contend")]
        for place in places
    ])  # fmt: skip
    rows = []
    for place in places:
        both = [found[*place, who] for who in ("polling", "contend")]
        possible: Series = [possible_handovers(int(place[1]))] * length.rounds
        cells = [cell(each["handovers_per_s"], whole) for each in both]
        cells += [ratio(both[1]["handovers_per_s"], possible)]
        cells += [cell(each["wait_p99_us"], micros) for each in both]
        cells += [cell(both[1]["jain"])]
        cells += [cell(each["commands_per_cycle"]) for each in both]
        rows.append([*place, *cells])
    heading = ["Processes", "Contenders", "handovers a second: polling", "libredlock"]
    heading += ["of the possible", "wait p99: polling", "libredlock", "fairness"]
    print_table([*heading, "commands each: polling", "libredlock"], rows)
    length.print_caption("contend")


def growth(asked: argparse.Namespace, lab: Lab) -> None:
    length = Length(asked, 5, 0.5)
    usual = ["10", "1000"] if asked.quick else ["10", "1000", "10000", "100000"]
    levels = asked.in_flight or usual
    work = {"in_flight": 64, "cycles": asked.cycles or 1000}
    found = measure(lab, length, [
        [((level, who), who, "healthy", {**work, "others": int(level)})
         for who in ("floor", "ours", "held", "waiting", "idle")]
        for level in levels
    ])  # fmt: skip
    cpu = "client_cpu_us_per_cycle"
    rows = []
    for words, who in {
        "client CPU for a cycle, nothing else held": "ours",
        "... while they are held": "held",
        "... while as many wait for other clients": "waiting",
    }.items():
        pairs = [(found[level, who][cpu], found[level, "floor"][cpu]) for level in levels]
        cells = [f"{cell(mine, micros)} ({ratio(mine, floor)})" for mine, floor in pairs]
        rows.append([words, *cells])
    for words, who, key, form in (
        ("share of a core while they wait and nothing else is done", "idle", "client_cpu_percent",
         unit("%")),
        ("heap of a held lock", "held", "lock_heap_bytes", unit("bytes", whole)),
        ("heap of a lock that waits for another client", "waiting", "lock_heap_bytes",
         unit("bytes", whole)),
    ):  # fmt: skip
        rows.append([words, *(cell(found[level, who][key], form) for level in levels)])
    print_table(["Locks", *(whole(int(level)) for level in levels)], rows)
    length.print_caption("growth")


def picture(asked: argparse.Namespace, _lab: Lab) -> None:
    timeline.draw(asked.quick)


# ---- The command line ----------------------------------------------------------------------------

TABLES = (machine, load, peers, python, waiting, conditions, picture, steps, contend, growth)
MODES = {each.__name__: each for each in (summary, load, steps, contend, growth, peers, python)}


def numbers(text: str) -> list[str]:
    return [str(int(word)) for word in text.split(",")]


def known_conditions(text: str) -> list[str]:
    names = text.split(",")
    if not set(names) <= set(CONDITIONS):
        raise argparse.ArgumentTypeError(f"of {','.join(CONDITIONS)}")
    return names


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev bench", description=__doc__)
    parser.add_argument("mode", nargs="?", choices=[*MODES, "report"], default="summary")
    names = " ".join(table.__name__ for table in TABLES)
    parser.add_argument("tables", nargs="*", metavar="TABLE", help=f"report: of {names}")
    parser.add_argument("--quick", action="store_true", help="does everything run?")
    parser.add_argument("--rounds", type=int)
    parser.add_argument("--seconds", type=float, help="length of a block")
    parser.add_argument("--cycles", type=int, help="growth: length of a block")
    flight = "cycles at once, a list; growth: other locks of the client"
    parser.add_argument("--in-flight", type=numbers, metavar="LIST", help=flight)
    ills = f"load, steps: of {','.join(CONDITIONS)}"
    parser.add_argument("--condition", type=known_conditions, metavar="LIST", help=ills)
    parser.add_argument("--processes", type=numbers, metavar="LIST", help="contend")
    parser.add_argument("--waiters", type=numbers, metavar="LIST", help="contend; python")
    many = "python: many tasks and greenlets that wait for one lock"
    parser.add_argument("--waiting", action="store_true", help=many)
    parser.add_argument("--nodes", metavar="URLS", help="use these, and leave them as they are")
    asked = parser.parse_intermixed_args()
    if not set(asked.tables) <= set(names.split()):
        parser.error(f"the tables are {names}")
    if asked.nodes and (asked.condition or asked.mode == "report"):
        parser.error("nodes given by --nodes are neither stopped nor killed")
    return asked


def main() -> None:
    asked = arguments()
    if asked.nodes:
        MODES[asked.mode](asked, Lab(asked.nodes.split(",")))
        return
    with local_lab() as lab:
        if asked.mode != "report":
            MODES[asked.mode](asked, lab)
            return
        for table in TABLES:
            if table.__name__ in (asked.tables or [each.__name__ for each in TABLES]):
                table(asked, lab)
                sys.stdout.flush()


if __name__ == "__main__":
    main()
