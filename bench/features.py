"""Times every feature through every interface, relative to a plain asynchronous cycle in C."""

import argparse
import itertools
import statistics
from collections.abc import Callable

import compare_libraries
import compare_python
from spread import ratio_of, spread_of
from tables import Length, Rows, add, digits, in_turns, micros, print_table
from testbed import BENCH, PEERS, Failure, Testbed, converse, have_peers, hosts

INTERFACES = {
    "async": "C async",
    "blocking": "C blocking",
    "threads": "Python threads",
    "asyncio": "asyncio",
    "nodejs": "Node.js",
    "go": "Go",
}
# For each feature: the title of its row, and what the drivers are told. c/workload.h explains that.
Features = dict[str, tuple[str, dict[str, int]]]
# A driver's command line, for the URLs, the number of callers, and its words NAME=NUMBER.
Driver = Callable[[list[str], str, list[str]], list[str]]


def all_features(names: int = 2, permits: int = 3) -> Features:
    return {
        "plain": ("plain", {}),
        "fixed": ("not renewed", {"fixed": 1}),
        "fenced": ("fenced", {"fence": 1}),
        "shared": ("shared", {"shared": 1}),
        "names": (f"{names} names", {"extra_names": names - 1}),
        "most-names": ("16 names", {"extra_names": 15}),
        "permits": (f"one of {permits} permits", {"permits": permits}),
        "extend": ("extend", {"step": 2}),
        "peek": ("peek", {"step": 1}),
        "handover": ("handover in a client", {"rivals": 1}),
        "contended": ("handover to another client", {"rivals": 2}),
    }


def chosen(names: list[str], only: list[str] | None, always: str) -> list[str]:
    """The names that --only selects, or all if it has none of them. @always is the reference."""
    wanted = set(names) & set(only or [])
    return [name for name in names if not wanted or name in wanted or name == always]


def drivers(names: list[str], testbed: Testbed, seconds: float) -> dict[str, Driver]:
    """Return the drivers of those interfaces that can run here."""

    def in_c(workload: str) -> Driver:
        absent = len(testbed.nodes) - len(testbed.available)
        common = f"ms={int(1000 * seconds)}", f"absent={absent}"
        return lambda urls, callers, words: [
            BENCH, workload, *urls, f"in_flight={callers}", *common, *words
        ]  # fmt: skip

    def in_python(style: str) -> Driver:
        return lambda urls, callers, words: [
            *compare_python.command("redlock", style, int(callers), seconds), *urls, *words
        ]  # fmt: skip

    def in_nodejs(urls: list[str], callers: str, words: list[str]) -> list[str]:
        return [*compare_libraries.script("libredlock", callers, seconds), *urls, *words]

    def in_go(urls: list[str], callers: str, words: list[str]) -> list[str]:
        load = "-in-flight", callers, "-warmup", f"{seconds / 2}s", "-measured", f"{seconds}s"
        flags = (f"-{word}" for word in words)
        return [str(PEERS), "-peer", "redlock", "-nodes", hosts(urls), *load, *flags]

    found = {"async": in_c("ours"), "blocking": in_c("blocking")}
    found |= {style: in_python(style) for style in ("threads", "asyncio")}
    if "nodejs" in names and testbed.is_plain and "libredlock" in compare_libraries.scripts():
        found["nodejs"] = in_nodejs
    if "go" in names and testbed.is_plain and have_peers():
        found["go"] = in_go
    return {name: found[name] for name in names if name in found}


def play(testbed: Testbed, command: list[str]) -> float:
    """Return the time per cycle of all callers together, in µs."""
    result = converse(command, {}, env=compare_python.environment())
    testbed.flush()
    if result["errors"]:
        raise Failure(result["first_error"])
    return 1e6 / float(result["figures"]["cycles_per_s"])


def print_ratios(found: Rows, rows: Features, columns: list[str]) -> None:
    table = []
    for load in dict.fromkeys(key[:2] for key in found):
        plain = found[(*load, "plain", "async")]["cycle_us"]
        first = [*load, micros(statistics.median(filter(None, plain)))]
        for name, (title, _) in rows.items():
            ratios = (ratio_of(found[(*load, name, each)]["cycle_us"], plain) for each in columns)
            table.append([*first, title, *(digits(each.median) for each in ratios if each)])
            first = [""] * 3
    titles = (INTERFACES[each] for each in columns)
    print_table(["Servers", "Callers", "1.00 is", "Feature", *titles], table)


def features(args: argparse.Namespace, testbed: Testbed) -> None:
    length = Length(args, 5, 0.15)
    known = all_features(args.names, args.permits)
    rows = {name: known[name] for name in chosen(list(known), args.only, "plain")}
    columns = drivers(chosen(list(INTERFACES), args.only, "async"), testbed, length.seconds)
    lists = {str(len(testbed.nodes)): testbed.urls}
    if testbed.servers:
        lists["1"] = testbed.urls[:1]
    loads = itertools.product(lists, args.in_flight or ["1", "64"], columns)
    groups = [[(nodes, callers, name, column) for name in rows] for nodes, callers, column in loads]
    found: Rows = {}
    for key in in_turns(length, groups):
        nodes, callers, name, column = key
        numbers = {"ttl_ms": args.ttl, "name_bytes": args.name_bytes, **rows[name][1]}
        words = [f"{word}={value}" for word, value in numbers.items()]
        add(found, key, {"cycle_us": play(testbed, columns[column](lists[nodes], callers, words))})
    length.record("features", ("servers", "callers", "feature", "interface"), found)
    print_ratios(found, rows, list(columns))
    print("\nEach figure is the time per cycle, divided by that of a plain cycle in C async.")
    if length.rounds > 1:
        spreads = filter(None, (spread_of(row["cycle_us"]) for row in found.values()))
        usual = statistics.median(each.deviation / each.median for each in spreads)
        print(f"The median spread of a cell is ±{usual:.0%}.")
    length.print_caption()
