"""A failover that follows the manual stops no holder, whenever the lock last changed hands."""

import re

import pytest

import manual
from groups import is_master, usable_replicas
from processes import until
from servers import renewed
from workers import Commands, assert_kept

TTL_S = 15  # The default leaves a busy machine only a second to spare.


def start_planned_failover(master, sentinel):
    (script,) = manual.blocks("docs/sentinel-and-cluster.md", "sh", "A planned failover")
    for line in script.split("&&"):
        host, command = re.fullmatch(r"\s*redis-cli -h (\w+) (?:-p \d+ )?(.*)\s*", line).groups()
        {"master": master, "sentinel1": sentinel}[host].ask(*command.split())


@pytest.mark.parametrize("kind", ["sentinel", "cluster"])
def test_old_and_new_holders_keep_their_locks(kind, new_sentinels, new_cluster):
    group, tag = (new_sentinels(), "") if kind == "sentinel" else (new_cluster(3, 1), "{redlock}")
    group.vote_at_once()
    commands, master = Commands(group.url(), TTL_S), group.master()
    replica, fence = group.replica_of(master), commands.fence()
    locks = "before", "during", "after"  # When each one passes from Alice to Bob.
    alice = {lock: commands.worker(f"alice-{lock}", lock).wait_for_lock() for lock in locks}
    bob = {lock: commands.worker(f"bob-{lock}", lock) for lock in locks}
    until(lambda: all(master.ask("EXISTS", f"{tag}{lock}:line") for lock in locks))

    assert alice["before"].finish() == 0
    bob["before"].wait_for_lock()
    if kind == "sentinel":
        until(lambda: usable_replicas(group.sentinels[0]))
        start_planned_failover(master, group.sentinels[0])
        until(lambda: is_master(replica))
    else:
        group.failover()
    assert alice["during"].finish() == 0

    assert commands.fence() > fence
    for lock in "during", "before":
        assert bob[lock].wait_for_lock().times[0] > alice[lock].times[-1]
        assert bob[lock].program.code is None and renewed(replica, tag + lock)
        assert bob[lock].finish() == 0
    assert_kept(alice["after"], bob["after"])
