#!/usr/bin/env python3
"""Write the version into the files that cannot read it from REDLOCK_VERSION when they are built.

usage: generate_version.py            update the files
       generate_version.py --check    change nothing, and fail if a file is stale

These are the numeric macros in redlock.h, the first heading of CHANGELOG.md, and debian/changelog.
The last one has an entry for each heading, with the date from the line "Released on YYYY-MM-DD."
below it. A version without that line is unreleased.
"""

import datetime
import email.utils
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
HEADER = "include/redlock/redlock.h"
SECTION = re.compile(r"^## (\S+)\n(?:\nReleased on (\d{4}-\d\d-\d\d)\.$)?", re.MULTILINE)
ENTRY = """libredlock ({version}-1) {distribution}; urgency=medium

  * Upstream version {version}. See CHANGELOG.md.

 -- {maintainer}  {date}
"""


def read(name: str) -> str:
    return (ROOT / name).read_text(encoding="utf-8")


def find(pattern: str, name: str) -> str:
    found = re.search(pattern, read(name), re.MULTILINE)
    if not found:
        sys.exit(f"{name}: no line matches {pattern}")
    return found[1]


def header(version: str) -> str:
    text = read(HEADER)
    for part, number in zip(("MAJOR", "MINOR", "PATCH"), version.split(".")):
        line = find(rf"^(#define REDLOCK_VERSION_{part} \d+\n)", HEADER)
        text = text.replace(line, f"#define REDLOCK_VERSION_{part} {number}\n")
    return text


def changelog(version: str) -> str:
    """A new version gets a new section, or takes over the one that is still unreleased."""
    text = read("CHANGELOG.md")
    newest = next(SECTION.finditer(text))
    if newest[1] == version:
        return text
    if version in dict(SECTION.findall(text)):
        sys.exit(f"{HEADER} has version {version}, but CHANGELOG.md already has {newest[1]}")
    if newest[2]:
        return f"{text[:newest.start()]}## {version}\n\n{text[newest.start():]}"
    return text[:newest.start(1)] + version + text[newest.end(1):]


def debian_changelog(markdown: str) -> str:
    maintainer = find(r"^Maintainer: (.*)$", "debian/control")
    entries = []
    day = ""
    for version, released in reversed(SECTION.findall(markdown)):
        # An unreleased version repeats the date before it, so the file does not change daily.
        day = released or day
        date = email.utils.format_datetime(datetime.datetime.fromisoformat(f"{day}T00:00+00:00"))
        distribution = "unstable" if released else "UNRELEASED"
        entries.append(
            ENTRY.format(
                version=version, distribution=distribution, maintainer=maintainer, date=date
            )
        )
    return "\n".join(reversed(entries))


def main() -> None:
    if sys.argv[1:] not in ([], ["--check"]):
        sys.exit(__doc__)
    version = find(r'^#define REDLOCK_VERSION "(\d+\.\d+\.\d+)"$', HEADER)
    markdown = changelog(version)
    wanted = {
        HEADER: header(version),
        "CHANGELOG.md": markdown,
        "debian/changelog": debian_changelog(markdown),
    }
    stale = [name for name, text in wanted.items() if read(name) != text]
    if stale and sys.argv[1:]:
        sys.exit(f"stale: {', '.join(stale)}; run ./dev generate")
    for name in stale:
        (ROOT / name).write_text(wanted[name], encoding="utf-8")
        print(f"wrote {name}")


if __name__ == "__main__":
    main()
