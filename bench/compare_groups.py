"""What the URL of a Sentinel group or a Cluster costs, and how work divides among shards."""

import argparse
import contextlib
import os
import re
import subprocess
from typing import Any

from group_testbed import calls, cpu_us, skip_startup_delay, start_cluster, start_sentinels
from tables import Length, Rows, add, compared, in_turns, micros, print_table, whole
from testbed import BUILD, ROOT, Failure, Figures, Testbed

FIGURES = {
    "acquire p50": "acquire_p50_us",
    "acquire p99": "acquire_p99_us",
    "client CPU per cycle": "client_cpu_us_per_cycle",
}
URLS = "group", "plain"
SHARDS = "1", "2", "3", "6"
NAMES = [f"account:{number}" for number in range(6000)]
TAGS = re.findall(r'"(\{\w+\})%s"', (ROOT / "examples/shards.c").read_text())


def testbed_of(group: Any, url: str) -> Testbed:
    """Both URLs use the same keys on the same master. A Cluster's URL inserts the tag itself."""
    settings = group.place / f"{url}.conf"
    needs_tag = url == "plain" and group.kind == "cluster"
    settings.write_text("key-format = {redlock}%s\n" if needs_tag else "")
    nodes = group.url() if url == "group" else group.master().url
    return Testbed([], env={**os.environ, "REDLOCK_NODES": nodes, "REDLOCK_CONFIG": str(settings)})


def groups(args: argparse.Namespace) -> None:
    """A turn is as long as the interval between two polls of the witnesses, so it includes one."""
    length, levels = Length(args, 21, 1), args.in_flight or ["1"]
    found: Rows = {}
    with start_sentinels() as sentinels, start_cluster(3, 1) as cluster:
        kinds = {"Sentinel": sentinels, "Cluster": cluster}
        testbeds = {(kind, url): testbed_of(kinds[kind], url) for kind in kinds for url in URLS}
        cases = [(kind, level) for kind in kinds for level in levels]
        pairs = [[(kind, level, url) for url in URLS] for kind, level in cases]
        for kind, level, url in in_turns(length, pairs):
            testbed, ms = testbeds[kind, url], int(1000 * length.seconds)
            add(found, (kind, level, url), testbed.play("ours", in_flight=int(level), ms=ms))
    length.record("groups", ("group", "in_flight", "url"), found)
    rows = [
        [*case, words, *compared(found[(*case, "group")][key], found[(*case, "plain")][key])]
        for case in cases
        for words, key in FIGURES.items()
    ]
    print_table(["Group", "In flight", "Figure", "group URL", "plain URL", "ratio"], rows)
    length.print_caption()


def client_of(name: str) -> int:
    """Return the index of the client that examples/shards.c uses for this name."""
    value = 2166136261
    for byte in name.encode():
        value = (value ^ byte) * 16777619 % 2**32
    return value % len(TAGS)


def run_example(cluster: Any) -> Figures:
    """Returns the work of the busiest shard. The names are ordered by client, because the shards
    share processors here, and switching between them would count as their work."""
    def work() -> list[tuple[int, float]]:
        return [(calls(each, "set", "eval", "evalsha"), cpu_us(each)) for each in cluster.servers]

    command = [BUILD / "examples/shards", cluster.url(), *sorted(NAMES, key=client_of)]
    before = work()
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Failure(done.stderr.strip())
    pairs = list(zip(before, work()))
    return {
        "commands": max(new[0] - old[0] for old, new in pairs),
        "server_cpu_us": max(new[1] - old[1] for old, new in pairs),
    }


def shards(args: argparse.Namespace) -> None:
    """examples/shards.c locks the same names on Clusters of several sizes."""
    length = Length(args, 9, 0)
    found: Rows = {}
    with contextlib.ExitStack() as stack:
        clusters = {size: stack.enter_context(start_cluster(int(size), 0)) for size in SHARDS}
        for tag in TAGS:
            for cluster in clusters.values():
                skip_startup_delay(cluster, tag)
        for size in in_turns(length, [list(SHARDS)]):
            add(found, (size,), run_example(clusters[size]))
    length.record("shards", ("shards",), found)
    rows = []
    for size in SHARDS[1:]:
        rows.append([size])
        for key, form in (("commands", whole), ("server_cpu_us", micros)):
            rows[-1] += compared(found[size,][key], found["1",][key], form)
    print_table(["Shards", "commands", "one shard", "ratio", "CPU", "one shard", "ratio"], rows)
    length.print_caption()
