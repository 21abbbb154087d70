"""examples/shards.c divides its names evenly, always in the same way, and without a warning.

usage: test_shards.py PROGRAM
"""

import sys

from groups import Cluster, facts
from processes import Program, until
from servers import INCARNATION

TAGS = [f"{{locks{number}}}" for number in (2, 6, 3, 0, 8, 1)]
NAMES = [f"account:{number}" for number in range(600)]
# A test vector of FNV-1a.
NAME, HASH = "foobar", 0xBF9CF968


def releases(server):
    return int(facts(server, "INFO", "commandstats")["cmdstat_evalsha"].split(",")[0][6:])


def test_each_shard_gets_a_third_of_the_names(cluster):
    done = Program(sys.argv[1], cluster.url(), *NAMES).wait()
    assert (done.code, done.err) == (0, ""), done.err
    assert done.out.splitlines() == [f"working on {name}" for name in NAMES]
    counts = list(map(releases, cluster.servers))
    assert all(170 <= count <= 230 for count in counts), counts


def test_a_name_waits_for_the_key_that_its_hash_selects(cluster):
    key = TAGS[HASH % len(TAGS)] + NAME
    master = cluster.master(key)
    master.ask("SET", key, "another owner", "PX", 60000)
    waiter = Program(sys.argv[1], cluster.url(), NAME)
    until(lambda: master.ask("EXISTS", f"{key}:line") or waiter.code is not None)
    assert waiter.code is None
    master.ask("DEL", key)
    assert (waiter.wait().code, waiter.err) == (0, ""), waiter.err


with Cluster(shards=3) as started:
    started.vote_at_once(*(tag + INCARNATION for tag in TAGS))
    test_each_shard_gets_a_third_of_the_names(started)
    test_a_name_waits_for_the_key_that_its_hash_selects(started)
