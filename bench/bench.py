#!/usr/bin/env python3
"""How fast libredlock is, beside a baseline client and other lock libraries.

Contenders take turns, each for a moment and in a process of its own, so that all of them meet the
same background load. Each figure is the median of the rounds, and each ratio is that of two such
medians. Both are printed with their spread between the rounds.
"""

import argparse
import contextlib
import datetime
import heapq
import io
import json
import os
import pathlib
import platform
import random
import re
import shutil
import sys
from collections.abc import Callable
from typing import Any

import chart
import command_line
import instructions
import outage_timeline
import output
import results_page
from compare_etcd import etcd
from compare_groups import groups, shards
from compare_libraries import busy, libraries
from compare_python import python, waiting
from failover_outage import failover
from features import features
from group_costs import resharding, traffic
from minority import minority
from saturation import saturation
from spread import Series
from tables import (
    CLIENTS, Form, Length, Rows, add, beside, cell, compared, digits, in_turns, medians, micros,
    print_table, unit, whole, with_ratio, without_empty_columns,
)  # fmt: skip
from testbed import (
    BENCH, BUILD, CLUSTER, ROOT, Failure, Testbed, add_tls_ports, given_testbed, local_testbed,
    restart_guard,
)  # fmt: skip
from transfers import transfers

CONDITIONS = {
    "healthy": "all healthy",
    "hung1": "one frozen",
    "hung2": "two frozen",
    "dead1": "one killed",
    "slow1": "one answers 100 ms late",
    "rtt": "2, 4, 6, 8, 10 ms away",
}
# One measurement: the key of its row, the testbed, the contender, the condition, and the numeric
# arguments for redlock-bench.
Block = tuple[tuple[str, ...], Testbed, str, str, dict[str, int]]
BOTH_AND_PING = ("ours", "floor", "ping")
COMPARED = ["libredlock", "baseline", "ratio"]
ENOUGH_FOR_P99 = 100
SUMMARY_FIGURES = {
    "p50": "acquire_p50_us",
    "p99": "acquire_p99_us",
    "start delay": "start_delay_p50_us",
}
LOAD_FIGURES: dict[str, tuple[str, Form]] = {
    "acquire p50": ("acquire_p50_us", micros),
    "acquire p99": ("acquire_p99_us", micros),
    "acquire p99.9": ("acquire_p999_us", micros),
    "start delay p50": ("start_delay_p50_us", micros),
    "start delay p99": ("start_delay_p99_us", micros),
    "cycles per second": ("cycles_per_s", whole),
    "client CPU per cycle": ("client_cpu_us_per_cycle", micros),
    "server CPU per cycle": ("server_cpu_us_per_cycle", micros),
    "client memory": ("rss_mib", unit("MiB")),
}
TLS_FIGURES = {**LOAD_FIGURES, "client instructions per cycle": ("instructions_per_cycle", whole)}


# ---- Measuring -----------------------------------------------------------------------------------


def warn_of_backlogs(length: Length, rows: Rows) -> None:
    """The warnings also go below the table, which is misleading without them."""
    for (case, who), row in rows.items():
        if failed := row["sustained"].count(0):
            where = CONDITIONS.get(case, f"{length.in_flight(case)} in flight")
            warning = (
                f"{CLIENTS.get(who, who)} ({where}) did not sustain {length.rate:,} acquires per "
                f"second in {failed} of {length.rounds} rounds; lower --rate or raise --in-flight"
            )
            length.warnings.append(warning)
            output.note(warning)


def measure(length: Length, groups: list[list[Block]]) -> Rows:
    rows: Rows = {}
    for key, testbed, who, condition, numbers in in_turns(length, groups):
        numbers = {"ms": int(1000 * length.seconds), "rate": length.rate or 0, **numbers}
        add(rows, key, testbed.play(who, condition, **numbers))
    if length.rate:
        warn_of_backlogs(length, rows)
    return rows


def load_groups(
    testbed: Testbed, levels: list[str], *prefix: str, whos: tuple[str, ...] = BOTH_AND_PING
) -> list[list[Block]]:
    return [
        [((*prefix, level, who), testbed, who, "healthy", {"in_flight": int(level)})
         for who in whos]
        for level in levels
    ]  # fmt: skip


def measure_load(
    args: argparse.Namespace, testbed: Testbed, length: Length, levels: list[str]
) -> Rows:
    """Measure each level of concurrency, record the figures, and draw a chart for --svg."""
    found = measure(length, load_groups(testbed, levels))
    length.record(args.mode, ("in_flight", "client"), found)
    pairs = {
        f"{length.in_flight(level)} in flight":
            (medians(found[level, "ours"]), medians(found[level, "floor"]))
        for level in levels
    }
    if any("acquire_p50_us" not in ours for ours, _ in pairs.values()):
        raise Failure("libredlock acquired no lock during the measurement")
    fewest = min(ours["cycles"] for ours, _ in pairs.values())
    if fewest < ENOUGH_FOR_P99:
        output.note(f"a turn had only {fewest:.0f} acquires; raise --seconds for a reliable p99")
    if args.svg:
        pace = f" at {length.rate:,} per second" if length.rate else ""
        chart.distribution(f"Acquire latency on {len(testbed.nodes)} nodes{pace}", pairs, args.svg)
    return found


# ---- Tables --------------------------------------------------------------------------------------


def describe(testbed: Testbed, what: str) -> str:
    """Print the machine and the servers, so that readers can compare the figures with others.
    Returns the hardware and the software in one line."""
    info = pathlib.Path("/proc/cpuinfo").read_text()
    name = re.search(r"^model name\s*: (.*)$", info, re.MULTILINE)
    machine: dict[str, Any] = {
        "processors": os.cpu_count(),
        "processor": name[1] if name else platform.machine(),
        "virtual": " hypervisor" in info,
        "kernel": platform.release(),
        "load": os.getloadavg()[0],
        **json.loads((BUILD / "bench/build_info.json").read_text()),
    }
    output.document.update(machine=machine, servers=testbed.nodes)
    products = dict.fromkeys(f"{node['product']} {node['version']}" for node in testbed.available)
    client = (
        "{processors} processors ({processor}), Linux {kernel}, {compiler}, "
        "hiredis {hiredis}, libuv {libuv}, TLS: {tls}".format(**machine)
    )
    servers = ", ".join(products).strip() or "version unknown"
    print(f"Client: {client}, load {machine['load']:.1f}\nNodes:  {what} ({servers})\n", flush=True)
    return f"{client}; {servers}"


def summary(args: argparse.Namespace, testbed: Testbed) -> None:
    """The default mode: a short table of acquire latencies."""
    length = Length(args, 5, 1 if args.rate else 0.3)
    levels = args.in_flight or ["1", "64", "1024"]
    found = measure_load(args, testbed, length, levels)
    rows = []
    for level in levels:
        first = length.in_flight(level)
        for words, key in SUMMARY_FIGURES.items():
            ours, floor, ping = (found[level, who][key] for who in BOTH_AND_PING)
            if ours:
                rows.append([first, words, *compared(ours, floor), cell(ping, micros)])
                first = ""
    heading, rows = without_empty_columns(["In flight", "Acquire", *COMPARED, "PING"], rows)
    print_table(heading, rows)
    length.print_caption()
    if args.mode != "summary":  # The report refers to the manual for these terms.
        return
    if "baseline" in heading:
        print("baseline: a minimal client that sends the same commands on bare sockets.")
    if "PING" in heading:
        print("PING: sent to all nodes, and timed until a quorum has answered.")
    if length.rate:
        print("start delay: the median time until a due acquire started; p50 and p99 include it.")
    print("For throughput, CPU time and memory, use the mode load.")


def print_load(length: Length, found: Rows, levels: list[str], *prefix: str) -> None:
    rows = []
    for level in levels:
        first = length.in_flight(level)
        for words, (key, form) in LOAD_FIGURES.items():
            ours, floor, ping = (found[(*prefix, level, who)][key] for who in BOTH_AND_PING)
            if ours:
                rows.append([first, words, *compared(ours, floor, form), cell(ping, form)])
                first = ""
    print_table(*without_empty_columns(["In flight", "Figure", *COMPARED, "PING"], rows))


def load(args: argparse.Namespace, testbed: Testbed) -> None:
    if args.condition:
        conditions(args, testbed)
        return
    length, levels = Length(args, 5, 1), args.in_flight or ["1", "64", "1024"]
    print_load(length, measure_load(args, testbed, length, levels), levels)
    length.print_caption()


def manual_path(args: argparse.Namespace, name: str) -> pathlib.Path:
    """Return where to write a file of the manual. A quick run does not overwrite those."""
    return BUILD / "bench" / pathlib.Path(name).name if args.quick else ROOT / "docs" / name


def print_price_of_check(found: Rows, levels: list[str]) -> None:
    def p50(level: str, who: str) -> Series:
        return found["in memory", level, who]["acquire_p50_us"]

    cells = [with_ratio(p50(level, "unchecked"), p50(level, "floor")) for level in levels]
    heading = ["Acquire p50 in memory", *(f"{level} in flight" for level in levels)]
    print_table(heading, [["plain `SET NX PX`, without the check", *cells]])
    print("\nIn parentheses: the ratio to the baseline, which sends the check as libredlock does.")


def latency(args: argparse.Namespace, testbed: Testbed) -> None:
    """The table of load for servers with and without persistence, and their chart."""
    length, levels = Length(args, 31, 0.3), args.in_flight or ["1", "64", "1024"]
    with local_testbed(durable=True) as durable:
        testbeds = {"appendfsync always": durable, "in memory": testbed}
        groups = load_groups(durable, levels, "appendfsync always")
        groups += load_groups(testbed, levels, "in memory", whos=(*BOTH_AND_PING, "unchecked"))
        found = measure(length, groups)
    length.record("latency", ("servers", "in_flight", "client"), found)
    for name in testbeds:
        print(f"Servers: {name}\n")
        print_load(length, found, levels, name)
        print()
    print_price_of_check(found, levels)
    length.print_caption()
    pairs = {
        name: (medians(found[name, levels[0], "ours"]), medians(found[name, levels[0], "floor"]))
        for name in testbeds
    }
    title = f"Acquire latency on five local servers with {levels[0]} in flight"
    chart.distribution(title, pairs, manual_path(args, "pictures/latency.svg"))


def fixed_rate(args: argparse.Namespace, testbed: Testbed) -> None:
    changes = {"mode": "rate", "rate": 1000, "in_flight": [command_line.RATE_IN_FLIGHT]}
    summary(argparse.Namespace(**vars(args) | changes), testbed)


def compose(args: argparse.Namespace, testbed: Testbed) -> None:
    summary(argparse.Namespace(**vars(args) | {"mode": "compose"}), testbed)


def count_instructions(found: Rows) -> None:
    """Add instruction counts to the rows of tls(). They do not vary, so one run is enough."""
    if not shutil.which("valgrind"):
        output.note("instructions are not counted because valgrind is not installed")
        return
    print("Counting instructions", file=sys.stderr, flush=True)
    for level, connection in found:
        if level in instructions.LEVELS:
            count = instructions.per_cycle(BENCH, level, tls=connection == "tls")
            add(found, (level, connection), {"instructions_per_cycle": count})


def tls(args: argparse.Namespace, testbed: Testbed) -> None:
    """libredlock on the TLS ports and on the plain ports of the same servers."""
    length, levels = Length(args, 9, 1), args.in_flight or ["1", "64"]
    urls, env = add_tls_ports(testbed.servers)
    testbeds = {"tls": Testbed(urls, testbed.servers, env=env), "plain": testbed}
    found = measure(length, [
        [((level, name), each, "ours", "healthy", {"in_flight": int(level)})
         for name, each in testbeds.items()]
        for level in levels
    ])  # fmt: skip
    if not args.quick and not args.rate:
        count_instructions(found)
    length.record("tls", ("in_flight", "connection"), found)
    rows = []
    for level in levels:
        first = length.in_flight(level)
        for words, (key, form) in TLS_FIGURES.items():
            encrypted, plain = (found[level, name][key] for name in testbeds)
            if encrypted:
                rows.append([first, words, *compared(encrypted, plain, form)])
                first = ""
    print_table(["In flight", "Figure", "TLS", "plain", "ratio"], rows)
    length.print_caption()


def conditions(args: argparse.Namespace, testbed: Testbed) -> None:
    length, names = Length(args, 15, 0.5), args.condition or list(CONDITIONS)
    level = {"in_flight": int((args.in_flight or ["1"])[0])}
    found = measure(length, [
        [((name, who), testbed, who, name, level) for who in ("floor", "ours")] for name in names
    ])  # fmt: skip
    length.record("conditions", ("condition", "client"), found)
    rows = []
    for name in names:
        row = [CONDITIONS[name]]
        for key in ("acquire_p50_us", "acquire_p99_us"):
            row += compared(found[name, "ours"][key], found[name, "floor"][key])
        rows.append(row)
    print_table(["Servers", "acquire p50", "baseline", "ratio", "p99", "baseline", "ratio"], rows)
    length.print_caption()


def possible_handovers(waiters: int) -> float:
    """Simulate the handovers per second if they took no time. As in redlock-bench, each waiter
    holds the lock for 1 ms and asks again after 10 to 30 ms. Waiters are served in order."""
    rng, free_ms, count = random.Random(1), 0.0, 20000
    asks_ms = [rng.uniform(10, 30) for _ in range(waiters)]
    heapq.heapify(asks_ms)
    for _ in range(count):
        free_ms = max(free_ms, asks_ms[0]) + 1
        heapq.heapreplace(asks_ms, free_ms + rng.uniform(10, 30))
    return 1000 * count / free_ms


def contend(args: argparse.Namespace, testbed: Testbed) -> None:
    length = Length(args, 5, 1)
    places = [
        (one, other)
        for one in args.processes or ["1", "4", "8"]
        for other in args.waiters or ["8", "32", "128"]
    ]
    found = measure(length, [
        [((*place, who), testbed, who, "healthy",
          dict(zip(("processes", "waiters"), map(int, place))))
         for who in ("polling", "contend")]
        for place in places
    ])  # fmt: skip
    length.record("contend", ("processes", "waiters", "client"), found)
    rows = []
    for place in places:
        ours, polling = (found[(*place, who)] for who in ("contend", "polling"))

        def both(figure: str, form: Form) -> list[str]:
            return [cell(ours[figure], form), beside(polling[figure], ours[figure], form)]

        ideal: Series = [possible_handovers(int(place[1]))]
        cells = [*both("handovers_per_s", whole), cell(ideal, whole), *both("wait_p99_us", micros)]
        cells += [cell(ours["jain"]), *both("commands_per_cycle", digits)]
        rows.append([*place, *cells])
    heading = ["Processes", "Waiters", "handovers/s", "polling", "ideal", "wait p99", "polling"]
    print_table(*without_empty_columns([*heading, "fairness", "commands", "polling"], rows))
    length.print_caption()
    if args.mode == "contend":  # The report has a separate section for these tables.
        saturation(args, testbed)


def growth(args: argparse.Namespace, testbed: Testbed) -> None:
    length = Length(args, 5, 0.5)
    usual = ["10", "1000"] if args.quick else ["10", "1000", "10000", "100000"]
    levels = args.in_flight or usual
    work = {"in_flight": 64, "cycles": args.cycles or 1000}
    found = measure(length, [
        [((level, who), testbed, who, "healthy", {**work, "others": int(level)})
         for who in ("floor", "ours", "held", "waiting", "idle")]
        for level in levels
    ])  # fmt: skip
    length.record("growth", ("locks", "client"), found)
    cpu, heap = "client_cpu_us_per_cycle", "lock_heap_bytes"
    rows = [
        [words, *(cell(found[level, who][key], form) for level in levels)]
        for words, who, key, form in (
            ("CPU per cycle: baseline", "floor", cpu, micros),
            ("CPU per cycle: no other locks", "ours", cpu, micros),
            ("CPU per cycle: other locks held", "held", cpu, micros),
            ("CPU per cycle: other locks waiting", "waiting", cpu, micros),
            ("share of a core while they only wait", "idle", "client_cpu_percent", unit("%")),
            ("heap per held lock", "held", heap, unit("bytes", whole)),
            ("heap per waiting lock", "waiting", heap, unit("bytes", whole)),
        )
        if testbed.can_run(who)
    ]
    print_table(["Other locks", *(whole(int(level)) for level in levels)], rows)
    length.print_caption()


def peers(args: argparse.Namespace, testbed: Testbed) -> None:
    libraries(args, testbed)
    if args.mode == "peers":  # The report has a separate section for this table.
        etcd(args, testbed)


def picture(args: argparse.Namespace, _testbed: Testbed) -> None:
    outage_timeline.draw(2 if args.quick else 10, manual_path(args, "pictures/timeline.svg"))
    print("![The slowest cycle in each 50 ms, while servers fail](pictures/timeline.svg)\n")


# ---- The command line ----------------------------------------------------------------------------

# The sections of the report, with their titles.
TABLES: dict[str, tuple[Callable[..., None], str]] = {
    "latency": (latency, "Acquire latency"),
    "features": (features, "Every feature through every interface"),
    "rate": (fixed_rate, "At a fixed rate"),
    "compose": (compose, "The compose cluster"),
    "tls": (tls, "The cost of TLS"),
    "conditions": (conditions, "Servers that fail or are far away"),
    "picture": (picture, "Latency during an outage"),
    "minority": (minority, "A slow or frozen minority"),
    "contend": (contend, "Many clients, one lock"),
    "saturation": (saturation, "Saturated locks and semaphores"),
    "transfers": (transfers, "Locks on several names"),
    "growth": (growth, "Many locks in one client"),
    "peers": (peers, "Other libraries"),
    "etcd": (etcd, "etcd"),
    "busy": (busy, "Go beside busy goroutines"),
    "python": (python, "Python"),
    "waiting": (waiting, "Many waiters in Python"),
    "groups": (groups, "Sentinel and Cluster"),
    "shards": (shards, "The work per shard"),
    "failover": (failover, "The wait after a crash"),
    "resharding": (resharding, "The wait after resharding"),
    "traffic": (traffic, "Polling and broadcasts"),
}
MODES = {
    each.__name__: each
    for each in (summary, load, features, tls, contend, transfers, growth, peers, python)
}
GROUP_MODES = {each.__name__: each for each in (groups, shards, failover, traffic, resharding)}


def open_testbed(args: argparse.Namespace) -> contextlib.AbstractContextManager[Testbed]:
    if args.nodes is not None:
        return contextlib.nullcontext(given_testbed(args.nodes))
    if args.cluster or "compose" in args.tables:
        return contextlib.nullcontext(Testbed(CLUSTER, what="in the compose cluster"))
    return local_testbed()


def report(args: argparse.Namespace, testbed: Testbed, machine: str) -> None:
    page = manual_path(args, "benchmark-results.md")
    titles = [title for _, title in TABLES.values()]
    options = [word for word in sys.argv[1:] if word not in ("report", *args.tables)]
    load = output.document["machine"]["load"]
    for name in args.tables or [each for each in TABLES if each != "compose"]:
        print_tables, title = TABLES[name]
        print(f"## {title}\n")
        with contextlib.redirect_stdout(results_page.Recorder()) as printed:
            if name in GROUP_MODES:
                with restart_guard("off"):
                    print_tables(args)
            else:
                print_tables(args, testbed)
        if printed.getvalue():  # Otherwise, it could not be measured here.
            command = " ".join(["./dev bench report", name, *options])
            source = f"From `{command}` on {datetime.date.today()}, at load {load:.1f}."
            results_page.update(page, titles, title, f"{printed.getvalue()}\n\n{source}", machine)
            output.note(f"the tables are also written to {page}")


def run(args: argparse.Namespace) -> None:
    if args.mode in GROUP_MODES:
        with local_testbed() as testbed:  # Only to learn the version of the servers.
            describe(testbed, "on this machine, without persistence")
        output.document["servers"] = []
        GROUP_MODES[args.mode](args)
        return
    # Only the benchmark's own servers can be prepared for the guard, so only they turn it on.
    with restart_guard("off"), open_testbed(args) as testbed:
        machine = describe(testbed, f"{len(testbed.nodes)} {testbed.what}")
        if args.mode == "report":
            report(args, testbed, machine)
        else:
            MODES[args.mode](args, testbed)


def main() -> None:
    args = command_line.parse([*MODES, *GROUP_MODES], TABLES, CONDITIONS)
    try:
        with contextlib.redirect_stdout(io.StringIO() if args.json else sys.stdout):
            run(args)
    except Failure as failure:
        output.erase_progress()
        sys.exit(f"error: {failure}")
    except KeyboardInterrupt:
        sys.exit(130)
    if args.json:
        print(json.dumps(output.document, indent=2))


if __name__ == "__main__":
    main()
