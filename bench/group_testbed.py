"""Sentinel groups and Clusters for a measurement, and the work that their servers have done."""

import pathlib
import sys
import unittest
from typing import Any

from testbed import ROOT, Failure

sys.path.append(str(ROOT / "test/support"))
from groups import TAGS, Cluster, SentinelGroup, facts  # noqa: E402
from servers import INCARNATION  # noqa: E402

# The tests' servers wake up more often than Redis does by default.
CONFIGURATION = ["hz 10"]


def start_sentinels(**options: int) -> Any:
    """A master, a replica and three Sentinels."""
    try:
        return SentinelGroup(configuration=CONFIGURATION, **options)
    except unittest.SkipTest as why:
        raise Failure(str(why)) from None


def start_cluster(shards: int, replicas: int, **options: int) -> Any:
    return Cluster(shards, replicas, configuration=CONFIGURATION, **options)


def skip_startup_delay(group: Any, prefix: str) -> None:
    """Let the group vote immediately for the key format that begins with `prefix`."""
    for tag in TAGS if group.kind == "cluster" and "{" not in prefix else [""]:
        group.vote_at_once(prefix + tag + INCARNATION)


def calls(server: Any, *commands: str) -> int:
    stats = facts(server, "INFO", "commandstats")
    counts = (stats.get(f"cmdstat_{name}", "0").split(",")[0] for name in commands)
    return sum(int(count.removeprefix("calls=")) for count in counts)


def cpu_us(server: Any) -> float:
    return int(pathlib.Path(f"/proc/{server.pid}/schedstat").read_text().split()[0]) / 1000


def totals(group: Any, *fields: str) -> list[int]:
    """Fields of INFO, summed over the servers and Sentinels."""
    infos = [facts(each, "INFO") for each in group.servers + getattr(group, "sentinels", [])]
    return [sum(int(info[field]) for info in infos) for field in fields]
