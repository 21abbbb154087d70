"""For how long the crash of a group's master stops new locks, and whether a holder survives it.

All settings meet the same crash, each under a key format of its own."""

import argparse
import concurrent.futures
import os
import subprocess
import threading
import time
from typing import Any, NamedTuple

from group_testbed import skip_startup_delay, start_cluster, start_sentinels
from tables import Length, Rows, add, cell, in_turns, micros, print_table
from testbed import BUILD, Failure, Figures

# The default of cluster-node-timeout. The Sentinels get it as down-after-milliseconds.
TIMEOUT_MS = 15000
PAUSE_S = 0.1
ENV = {**os.environ, "REDLOCK_CONFIG": os.devnull}


class Setting(NamedTuple):
    group: str
    voters: str
    ttl_s: str
    max_ttl_s: str


SETTINGS = [
    *(Setting(group, "1", *ttls) for group in ("Sentinel", "Cluster")
      for ttls in (("10", "60"), ("10", "10"), ("60", "60"))),
    Setting("Cluster", "3", "10", "60"),
]  # fmt: skip
QUICK_SETTINGS = [Setting("Sentinel", "1", "1", "1"), Setting("Cluster", "1", "1", "1")]


class Clients:
    """A holder, and a series of short jobs under another lock."""

    def __init__(self, group: Any, setting: Setting) -> None:
        prefix = ":".join(setting) + ":"
        skip_startup_delay(group, prefix)
        self.command = [
            str(BUILD / "cli/redlock"), "run", "-w", "200s", "--mismatch", "ignore",
            "--node", group.url(voters=3) if setting.voters == "3" else group.url(),
            "--key-format", f"{prefix}%s",
            "--ttl", f"{setting.ttl_s}s", "--max-ttl", f"{setting.max_ttl_s}s",
        ]  # fmt: skip
        self.holder = subprocess.Popen(
            [*self.command, "held", "sh", "-c", "echo; exec cat"], env=ENV,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
        )  # fmt: skip
        if not self.holder.stdout or not self.holder.stdout.readline():
            raise Failure(self.holder.communicate()[1].decode().strip())
        self.has_tried = threading.Event()

    def run_job(self) -> float:
        start = time.monotonic()
        command = [*self.command, "job", "true"]
        done = subprocess.run(command, capture_output=True, text=True, env=ENV, check=False)
        self.has_tried.set()
        if done.returncode != 0:
            raise Failure(done.stderr.strip())
        return time.monotonic() - start

    def watch(self, everyone: list["Clients"]) -> Figures:
        """Run jobs until the clients of all settings have had a lock since the crash."""
        longest_s = 0.0
        while not all(each.has_tried.is_set() for each in everyone):
            longest_s = max(longest_s, self.run_job())
            time.sleep(PAUSE_S)
        self.holder.communicate()
        return {"longest_wait_us": 1e6 * longest_s, "kept": int(self.holder.returncode == 0)}


def crash(settings: list[Setting], timeout_ms: int) -> list[Figures]:
    with (
        start_sentinels(timeout_ms=timeout_ms) as sentinels,
        start_cluster(3, 1, timeout_ms=timeout_ms) as cluster,
        concurrent.futures.ThreadPoolExecutor(len(settings)) as pool,
    ):
        groups = {"Sentinel": sentinels, "Cluster": cluster}
        everyone = [Clients(groups[setting.group], setting) for setting in settings]
        for group in groups.values():
            group.master().end()
        watches = [pool.submit(each.watch, everyone) for each in everyone]
        return [watch.result() for watch in watches]


def failover(args: argparse.Namespace) -> None:
    length = Length(args, 5, 0)
    settings, timeout_ms = (QUICK_SETTINGS, 2000) if args.quick else (SETTINGS, TIMEOUT_MS)
    found: Rows = {}
    for _ in in_turns(length, [["crash"]]):
        for setting, figures in zip(settings, crash(settings, timeout_ms)):
            add(found, setting, figures)
    length.record("failover", Setting._fields, found)
    rows = [
        [*key, cell(row["longest_wait_us"], micros), f"{row['kept'].count(1)} of {length.rounds}"]
        for key, row in found.items()
    ]
    heading = ["Group", "Voters", "TTL in s", "max-ttl in s", "longest wait", "holder survived"]
    print_table(heading, rows)
    print()
