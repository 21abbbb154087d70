"""The benchmarks run on Sentinel groups and Clusters. These tests do not check any speed."""

import collections
import itertools
import json
import re

import pytest

from groups import Cluster, SentinelGroup
from project import BUILD, has
from servers import running, supports
from test_bench import BENCH, SECRET, bench, bounds, clients, converse, documented, tables

pytestmark = [
    pytest.mark.skipif(not supports("Sentinel users"), reason="Sentinel groups need Redis 6.2"),
    pytest.mark.skipif(not (has("cli") and (BUILD / "examples").exists()),
                       reason="needs a build with the redlock command and the examples"),
]


@pytest.fixture(scope="module")
def groups():
    with (
        SentinelGroup(password=SECRET, sentinel_password=f"{SECRET},2") as sentinels,
        Cluster(password=SECRET) as cluster,
    ):
        yield sentinels, cluster


def commands_in_cycles(group, count):
    """What the master receives from the connection that locks, after the warm-up."""
    master = group.master()
    with master.connect() as monitor:
        moments = {"begin": lambda: monitor.ask("MONITOR"), "end": lambda: master.ask("ECHO", "")}
        assert converse([BENCH, "ours", group.url(), f"cycles={count}"], moments)["errors"] == 0
        lines = itertools.takewhile(lambda line: '"ECHO"' not in line, iter(monitor.reply, None))
        sent = re.findall(r'\[0 (127\S+)\] "(\w+)"', "\n".join(lines))
    (client,) = {client for client, command in sent if command == "SET"}
    return collections.Counter(command for sender, command in sent if sender == client)


def test_an_acquire_and_a_release_are_one_command_each(groups):
    for group in groups:
        commands = commands_in_cycles(group, 200)
        # The client checks the master's role and term once a second.
        assert max(commands.pop("INFO", 0), commands.pop("GET", 0)) < 30, commands
        # The benchmark inspects the nodes after its last cycle.
        assert commands.pop("PING", 0) <= 1 and commands.pop("SET") in (200, 201), commands
        assert commands == {"EVALSHA": 200}, commands


def test_new_groups_are_measured_without_the_baseline(groups):
    with Cluster() as other:  # Clients with one voter and with three refuse each other.
        for url in (*(group.url() for group in groups), other.url(voters=3)):
            measured, notes = clients(url)
            assert measured == ["libredlock"] and "Sentinel or Cluster" in " ".join(notes)


def test_a_group_is_one_node_in_every_list_syntax(groups):
    with running(1) as (server,):
        urls = [*(group.url() for group in groups), server.url]
        for words in ([",".join(urls)], urls, [json.dumps(urls)]):
            said = bench("--quick", "--json", "--in-flight", "1", "--nodes", *words)
            assert [node["available"] for node in json.loads(said.stdout)["servers"]] == [True] * 3


def test_every_mode_for_given_nodes_accepts_a_group(groups):
    modes = "load", "features", "contend", "growth", "python"
    for group, mode in itertools.product(groups, modes):
        few = "--processes", "2", "--waiters", "4", "--only", "peek"
        said = bench(mode, "--quick", *few, "--nodes", group.url())
        assert said.returncode == 0 and "errors" not in said.stderr, mode


def test_a_torn_url_is_refused_without_its_passwords(groups):
    for group in groups:
        for words in (group.url().split(","), group.url().replace(",", ", ").split()):
            assert bench("--quick", "--nodes", *words).returncode != 0
    assert bench(groups[0].url().split(",")[-1]).returncode != 0


def test_group_urls_are_compared_with_plain_ones(groups):
    assert len(documented(bench("groups", "--quick"))) == 1
    assert "starts its own servers" in bench("groups", "--nodes", groups[0].url()).stderr


def test_the_commands_per_shard_fall_in_proportion():
    said = bench("shards", "--quick")
    assert len(documented(said)) == 1
    for row in next(tables(said.stdout))[1:]:
        assert 0.95 <= int(row[0]) * float(row[3]) <= 1.1, row


def test_a_crash_stops_locks_for_the_longest_ttl_and_three_seconds():
    said = bench("failover", "--quick")
    assert len(documented(said)) == 1
    for *_, max_ttl_s, wait, survived in next(tables(said.stdout))[1:]:
        assert bounds(wait)[1] > (int(max_ttl_s) + 3) * 1e6 and survived == "0 of 1"


def test_a_handover_costs_a_cluster_more_than_a_sentinel_group():
    said = bench("traffic", "--quick")
    assert len(documented(said)) == 1
    sentinel, cluster = (float(row[-1].split()[0]) for row in next(tables(said.stdout))[1:])
    assert cluster > sentinel > 0


def test_resharding_without_clients_costs_a_startup_delay():
    said = bench("resharding", "--quick")
    assert len(documented(said)) == 1
    for voters, importers, _, wait in next(tables(said.stdout))[1:]:
        assert voters != importers or bounds(wait)[1] > 8e6
