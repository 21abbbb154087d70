"""Schedules the rounds of a measurement, collects their figures, and formats the tables."""

import argparse
import collections
import math
import sys
from collections.abc import Callable, Iterator
from typing import TypeVar

import output
from spread import Series, ratio_of, spread_of, within_spread
from testbed import Figures

Rows = dict[tuple[str, ...], dict[str, Series]]
Form = Callable[[float], str]
Block = TypeVar("Block")
# The names of contenders in JSON, where they differ from those of redlock-bench.
CLIENTS = {"floor": "baseline", "ours": "libredlock"}
LEGEND = """±: the spread; every round was this close to the median.
~: the difference is within the spread (the rounds of the two overlap), so it may be noise."""
TURNS = ", in which the clients take turns"


def digits(value: float) -> str:
    """Format a number with three significant digits, but at most two decimals."""
    return f"{value:,.{2 if value < 9.995 else 1 if value < 99.95 else 0}f}"


def whole(value: float) -> str:
    return f"{value:,.0f}"


def micros(value: float) -> str:
    for unit, size in (("µs", 1), ("ms", 1e3)):
        if value < 999.5 * size:
            return f"{digits(value / size)} {unit}"
    return f"{digits(value / 1e6)} s"


def unit(words: str, form: Form = digits) -> Form:
    return lambda value: f"{form(value)} {words}"


def medians(row: dict[str, Series]) -> Figures:
    return {name: each.median for name, series in row.items() if (each := spread_of(series))}


def ranges(row: dict[str, Series]) -> dict[str, dict[str, float]]:
    return {
        name: {"min": each.low, "max": each.high}
        for name, series in row.items()
        if (each := spread_of(series)) and each.rounds > 1
    }


def cell(series: Series, form: Form = digits) -> str:
    """The median, and the spread if the rounds differ."""
    spread = spread_of(series)
    if not spread:
        return ""
    if not spread.deviation:
        return form(spread.median)
    if not spread.median:
        return f"{form(0)} ±{form(spread.deviation)}"
    return f"{form(spread.median)} ±{math.ceil(100 * spread.deviation / spread.median)}%"


def mark(series: Series, reference: Series) -> str:
    return "~" if series is not reference and within_spread(series, reference) else ""


def beside(series: Series, reference: Series, form: Form = digits) -> str:
    """A figure that readers compare with another, although no ratio is printed."""
    return mark(series, reference) + cell(series, form)


def factor(value: float) -> str:
    if 0 < value < 0.1:
        return f"{value:.{1 - math.floor(math.log10(value))}f}"  # Two significant digits.
    return digits(value)


def ratio(ones: Series, others: Series) -> str:
    """Format the ratio of the two medians, which agrees with the figures printed beside it."""
    times = ratio_of(ones, others)
    if not times:
        return ""
    extremes = f" ({factor(times.low)}–{factor(times.high)})" if times.rounds > 1 else ""
    return mark(ones, others) + factor(times.median) + extremes


def with_ratio(series: Series, reference: Series) -> str:
    """A time and its ratio to one in another row. In a column of its own, that ratio would seem to
    be about its neighbours."""
    times = ratio_of(series, reference)
    suffix = f" ({mark(series, reference)}{factor(times.median)}×)" if times else ""
    return cell(series, micros) + suffix


def compared(ours: Series, baseline: Series, form: Form = micros) -> list[str]:
    """The cells under "libredlock", "baseline" and "ratio"."""
    return [cell(ours, form), cell(baseline, form), ratio(ours, baseline)]


def without_empty_columns(
    heading: list[str], rows: list[list[str]]
) -> tuple[list[str], list[list[str]]]:
    """For tables in which a client may have been left out."""
    kept = [index for index, column in enumerate(zip(*rows)) if any(column)]
    return [heading[index] for index in kept], [[row[index] for index in kept] for row in rows]


def print_table(heading: list[str], rows: list[list[str]]) -> None:
    """Print a Markdown table. On a terminal, its columns are aligned."""
    table = [heading, ["---"] * len(heading), *rows]
    widths = [0] * len(heading)
    if sys.stdout.isatty():
        widths = [max(map(len, column)) for column in zip(*table)]
    for row in table:
        print("| " + " | ".join(f"{text:>{size}}" for text, size in zip(row, widths)) + " |")


class Length:
    """The number of rounds, the length of each turn, and the rate of acquires if that is fixed."""

    def __init__(self, args: argparse.Namespace, rounds: int, seconds: float) -> None:
        self.rounds = args.rounds or (1 if args.quick else rounds)
        self.seconds = args.seconds or (0.1 if args.quick else seconds)
        self.rate: int | None = args.rate
        self.warnings: list[str] = []

    def in_flight(self, level: str) -> str:
        return f"up to {level}" if self.rate else level

    def record(self, table: str, labels: tuple[str, ...], found: Rows) -> None:
        """Keep the figures of a table for --json. The labels name the parts of a row's key."""
        results = []
        for key, row in found.items():
            parts = [int(part) if part.isdecimal() else CLIENTS.get(part, part) for part in key]
            if figures := medians(row):
                measured = ("figures", figures), ("spread", ranges(row))
                results.append(dict([*zip(labels, parts), *measured]))
        entry = {"rounds": self.rounds, "seconds": self.seconds, "results": results}
        if self.rate:
            entry["rate"] = self.rate
        output.document["tables"][table] = entry

    def print_caption(self) -> None:
        if self.rate:
            print(f"\nAcquires were due at {self.rate:,} per second, and are timed from then.")
        for warning in self.warnings:
            print(f"Warning: {warning}.")
        if self.rounds > 1:
            print(f"\nMedians of {self.rounds} rounds{TURNS}.")
            print(LEGEND, end="\n\n")
        else:
            print(f"\nOne round{TURNS}. The spread is unknown.\n")


def in_turns(length: Length, groups: list[list[Block]]) -> Iterator[Block]:
    """Yield the blocks of all rounds. Each group is rotated, so that no contender is always
    first."""
    for turn in range(length.rounds):
        blocks: list[Block] = []
        for group in groups:
            first = turn % len(group)
            blocks += group[first:] + group[:first]
        for index, block in enumerate(blocks):
            output.progress(turn, length.rounds, index, len(blocks))
            yield block
    output.erase_progress()


def add(rows: Rows, key: tuple[str, ...], figures: Figures) -> None:
    """Append one round's figures to a row. A figure that was never measured has an empty series."""
    row = rows.setdefault(key, collections.defaultdict(list))
    for name, value in figures.items():
        row[name].append(value)
