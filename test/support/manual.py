"""Reads the code blocks of the manual, so that tests run exactly what it shows.

A page is a path from the root of the source tree, such as "docs/python.md". A label is the text
after the opening fence, such as "sh" or "c lock.c".
"""

import re
from typing import NamedTuple

from project import ROOT

HEADING_OR_BLOCK = re.compile(
    r"^(?P<level>#+) (?P<title>[^\n]*)$|^```(?P<label>[^\n]*)\n(?P<code>.*?)^```$",
    re.MULTILINE | re.DOTALL)


class Block(NamedTuple):
    label: str
    code: str
    heading: str  # The nearest heading above the block.
    offset: int  # Where the opening fence is in the page's text.


def text(page):
    return (ROOT / page).read_text(encoding="utf-8")


def parse(page):
    """Yields each Block of a page."""
    heading = ""
    for match in HEADING_OR_BLOCK.finditer(text(page)):
        if match["level"]:
            heading = match["title"]
        else:
            yield Block(match["label"], match["code"], heading, match.start())


def blocks(page, label=None, heading=None, containing=""):
    """The code of the blocks that match. Fails if there is none, as nothing would be tested."""
    found = [
        each.code for each in parse(page)
        if label in (None, each.label) and heading in (None, each.heading)
        and containing in each.code
    ]
    assert found, f"{page} has no block with {label=}, {heading=}, {containing=}"
    return found


def block(page, label=None, heading=None, containing=""):
    """The code of the first block that matches."""
    return blocks(page, label, heading, containing)[0]


def prose(page):
    """The text of a page without its code blocks."""
    return HEADING_OR_BLOCK.sub(lambda match: match[0] if match["level"] else "", text(page))
