"""examples/shards.c divides its names evenly, always in the same way, and without a warning."""

import pytest

from example_support import example
from groups import Cluster, facts
from processes import until
from servers import INCARNATION

TAGS = [f"{{locks{number}}}" for number in (2, 6, 3, 0, 8, 1)]
NAMES = [f"account:{number}" for number in range(600)]
# A test vector of FNV-1a.
NAME, HASH = "foobar", 0xBF9CF968


@pytest.fixture(scope="module")
def cluster():
    with Cluster(shards=3) as started:
        started.vote_at_once(*(tag + INCARNATION for tag in TAGS))
        yield started


def releases(server):
    return int(facts(server, "INFO", "commandstats")["cmdstat_evalsha"].split(",")[0][6:])


def test_each_shard_gets_a_third_of_the_names(cluster):
    done = example("shards", cluster.url(), *NAMES).wait()
    assert (done.code, done.err) == (0, "")
    assert done.out.splitlines() == [f"working on {name}" for name in NAMES]
    counts = list(map(releases, cluster.servers))
    assert all(170 <= count <= 230 for count in counts), counts


def test_a_name_waits_for_the_key_that_its_hash_selects(cluster):
    key = TAGS[HASH % len(TAGS)] + NAME
    master = cluster.master(key)
    master.ask("SET", key, "another owner", "PX", 60000)
    waiter = example("shards", cluster.url(), NAME)
    until(lambda: master.ask("EXISTS", f"{key}:line") or waiter.code is not None)
    assert waiter.code is None
    master.ask("DEL", key)
    assert (waiter.wait().code, waiter.err) == (0, "")
