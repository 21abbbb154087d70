#!/usr/bin/env python3
"""In the installed manual, replace each link to a file that is not installed with the file's path.

usage: fix_installed_links.py SOURCE_ROOT INSTALLED_ROOT

meson install runs this. An installed file has the same path below both roots.
"""

import os
import pathlib
import re
import sys

LINK = re.compile(r"\[([^][]+)\]\(([\w./-]+)(?:#[\w-]+)?\)")


def fix_page(page: pathlib.Path, sources: pathlib.Path, installed: pathlib.Path) -> None:
    def fix_link(link: "re.Match[str]") -> str:
        path = os.path.relpath(page.parent / link[2], installed)
        # A target that is no source file is not a link, but code such as handlers[kind](event).
        if (installed / path).exists() or not (sources / path).exists():
            return link[0]
        return f"{link[1]} (`{path}` in the source tree)"

    page.write_text(LINK.sub(fix_link, page.read_text(encoding="utf-8")), encoding="utf-8")


def main() -> None:
    installed = pathlib.Path(os.environ.get("DESTDIR", "") + sys.argv[2])
    for page in installed.rglob("*.md"):
        fix_page(page, pathlib.Path(sys.argv[1]), installed)


main()
