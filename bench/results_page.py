"""Writes the output of ./dev bench report to the manual's page of results.

A run replaces only the sections that it measures, so each section names its own run. The machine of
most sections is described once, at the top.
"""

import io
import pathlib
import re
import statistics
import sys
import textwrap
from collections.abc import Iterable

from tables import LEGEND, TURNS

INTRODUCTION = """# Benchmark results

`./dev bench report` writes this page, so do not edit it. [Benchmarks](benchmarks.md) has the
conclusions, the terms and [the meaning of `±` and `~`](benchmarks.md#the-spread-between-rounds).
Unless a section names another machine, it was measured on this one:
"""
MACHINE = "\nMachine: "


class Recorder(io.StringIO):
    """Passes text on to standard output, and keeps a copy."""

    def __init__(self) -> None:
        super().__init__()
        self.stdout = sys.stdout

    def write(self, text: str) -> int:
        print(text, end="", file=self.stdout, flush=True)
        return super().write(text)

    def isatty(self) -> bool:
        return self.stdout.isatty()


def as_markdown(paragraph: str) -> str:
    if paragraph.startswith(("|", "![")):
        return re.sub(" +", " ", paragraph)  # Columns are padded for a terminal.
    return textwrap.fill(paragraph, 100, break_on_hyphens=False)


def read_sections(page: pathlib.Path) -> dict[str, tuple[str, str]]:
    """Map each title to the text and the machine of its section."""
    top, *rest = (page.read_text(encoding="utf-8") if page.exists() else "").split("\n## ")
    sections = {}
    for title, body in (section.split("\n\n", 1) for section in rest):
        text, _, machine = body.partition(MACHINE)
        sections[title] = text, " ".join((machine or top.partition(MACHINE)[2]).split())
    return sections


def machine_paragraph(machine: str) -> str:
    return f"\n{as_markdown(MACHINE.lstrip() + machine)}\n"


def update(
    page: pathlib.Path, titles: Iterable[str], title: str, printed: str, machine: str
) -> None:
    """Replace or add one section. The titles give the order of all sections."""
    sections = read_sections(page)
    paragraphs = re.split(r"\n\n+", printed.replace(LEGEND, "").replace(TURNS, "").strip())
    anchor = title.lower().replace(",", "").replace(" ", "-")
    link = f"See [what is measured](../bench/README.md#{anchor})."
    sections[title] = "\n\n".join([link, *map(as_markdown, paragraphs)]) + "\n", f"{machine}."
    usual = statistics.mode(used for _, used in sections.values())
    parts = [INTRODUCTION, machine_paragraph(usual)]
    for each in titles:
        if each in sections:
            text, used = sections[each]
            parts += [f"\n## {each}\n\n{text}", "" if used == usual else machine_paragraph(used)]
    page.write_text("".join(parts), encoding="utf-8")
