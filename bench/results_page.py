"""Writes the output of ./dev bench report to the manual's page of results.

A run replaces only the sections that it measures, so each section names its own run and machine.
"""

import io
import pathlib
import re
import sys
import textwrap
from collections.abc import Iterable

from tables import LEGEND

INTRODUCTION = """# Benchmark results

`./dev bench report` writes this page, so do not edit it. [Benchmarks](benchmarks.md) has the
conclusions, the terms and [the meaning of `±` and `~`](benchmarks.md#the-spread-between-rounds).
"""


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


def update(page: pathlib.Path, titles: Iterable[str], title: str, printed: str) -> None:
    """Replace or add one section. The titles give the order of all sections."""
    old = page.read_text(encoding="utf-8") if page.exists() else ""
    sections = dict(section.split("\n\n", 1) for section in old.split("\n## ")[1:])
    paragraphs = re.split(r"\n\n+", printed.replace(LEGEND, "").strip())
    anchor = title.lower().replace(",", "").replace(" ", "-")
    link = f"See [what is measured](../bench/README.md#{anchor})."
    sections[title] = "\n\n".join([link, *map(as_markdown, paragraphs)]) + "\n"
    body = "".join(f"\n## {each}\n\n{sections[each]}" for each in titles if each in sections)
    page.write_text(INTRODUCTION + body, encoding="utf-8")
