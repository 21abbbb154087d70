"""SVG charts, drawn by gnuplot in colours that are readable on light and dark backgrounds."""

import math
import pathlib
import re
import subprocess

from testbed import Figures

INK = "#7d8590"
COLOURS = ("#2f81f7", "#d4761c", "#2da44e", "#a371f7", "#e5534b")
STYLE = f"""set border 3 lc rgb "{INK}"
set tics nomirror textcolor rgb "{INK}"
set grid lc rgb "#B07d8590" lt 1 lw 0.6
set key textcolor rgb "{INK}" outside bottom center horizontal Left reverse
set title textcolor rgb "{INK}"
set xlabel textcolor rgb "{INK}"
set logscale y
"""
# Such as acquire_p50_us, and acquire_p995_us for 99.5 %.
PERCENTILE = re.compile(r"acquire_p(\d\d?)(\d?)_us")


def render(script: str, height: int, path: pathlib.Path) -> None:
    terminal = f'set terminal svg size 820,{height} font "Helvetica,13" noenhanced\n'
    drawn = subprocess.run(
        ["gnuplot"], input=terminal + STYLE + script, stdout=subprocess.PIPE, encoding="utf-8",
        check=True,
    )  # fmt: skip
    svg = re.sub(r"<(desc|title)>.*?</\1>\s*", "", drawn.stdout, flags=re.DOTALL)
    lines = [line.rstrip() + "\n" for line in svg.splitlines() if line.strip()]
    path.write_text("".join(lines), encoding="utf-8")


def nines(percent: float) -> float:
    """The position of a percentile on the axis: 90 % is at 1, 99 % at 2, and 99.9 % at 3."""
    return -math.log10(1 - percent / 100)


def points(figures: Figures) -> list[tuple[float, float]]:
    found = ((PERCENTILE.fullmatch(name), value) for name, value in figures.items())
    return sorted((nines(float(f"{name[1]}.{name[2]}")), value) for name, value in found if name)


def latency_axis(latencies_us: list[float]) -> str:
    """Marks at 1, 2 and 5 times each power of ten, from just below the data to just above it."""
    marks = [step * 10**power for power in range(9) for step in (1, 2, 5)]
    low = max(mark for mark in marks if mark <= max(1, min(latencies_us)))
    high = min(mark for mark in marks if mark > max(latencies_us))
    names = (f'"{mark} µs" {mark}' if mark < 1000 else f'"{mark // 1000} ms" {mark}'
             for mark in marks)  # fmt: skip
    return f"set yrange [{low}:{high}]\nset ytics ({', '.join(names)})\n"


def distribution(title: str, pairs: dict[str, tuple[Figures, Figures]], path: pathlib.Path) -> None:
    """Acquire latency by percentile. Each pair has the figures of libredlock and of the baseline,
    which may be empty."""
    script, plots, latencies_us = "", list[str](), list[float]()
    for index, (name, pair) in enumerate(pairs.items()):
        colour = COLOURS[index % len(COLOURS)]
        for client, pen, figures in zip(("libredlock", "baseline"), ("lw 3", "lw 1.5 dt 2"), pair):
            curve, data = points(figures), f"$d{len(plots)}"
            if curve:
                latencies_us += [latency for _, latency in curve]
                script += f"{data} << END\n" + "".join(f"{x} {y}\n" for x, y in curve) + "END\n"
                plots.append(f'{data} with lines {pen} lc rgb "{colour}" title "{client}, {name}"')
    ranks = ", ".join(f'"p{rank}" {nines(rank)}' for rank in (10, 50, 75, 90, 95, 99, 99.9))
    script += f'set title "{title}, by percentile"\nset xtics ({ranks})\n'
    script += latency_axis(latencies_us)
    rows = 2 * math.ceil(len(pairs) / 3)  # The legend has at most three columns.
    script += f"set xrange [0:3]\nset rmargin 4\nset bmargin {3 + 1.25 * rows}\n"
    script += f"set key vertical maxrows {rows} spacing 1.2\n"
    render(f"{script}plot {', '.join(plots)}\n", 330 + 25 * rows, path)
