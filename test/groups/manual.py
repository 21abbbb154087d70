"""Takes commands from the manual, so that tests run what it prints."""

import pathlib
import re

DOCS = pathlib.Path(__file__).resolve().parents[2] / "docs"
PAGE = "sentinel-and-cluster.md"


def find(page, pattern):
    return re.findall(pattern, (DOCS / page).read_text(encoding="utf-8"), re.MULTILINE)


def scripts(heading):
    """The shell blocks of a section."""
    (section,) = find(PAGE, rf"(?s)^#+ {heading}\n(.*?)^##")
    return re.findall(r"(?ms)^```sh\n(.*?)^```", section)


def start_planned_failover(master, sentinel):
    (script,) = scripts("A planned failover")
    for line in script.split("&&"):
        host, command = re.fullmatch(r"\s*redis-cli -h (\w+) (?:-p \d+ )?(.*)\s*", line).groups()
        {"master": master, "sentinel1": sentinel}[host].ask(*command.split())
