"""Crashes, failovers and partitions of real groups never give a lock two holders.

Alice holds the lock and Bob wants it. After a failover, fence() returns only when the new master's
startup delay is over, so a lease that is still held then has been renewed on the new master.
"""

import time

import pytest

from groups import TAGS, is_master, lag
from processes import until
from servers import ServerError, renewed
from workers import Commands, assert_in_turn, assert_kept

KEY = "{redlock}job"
UNAVAILABLE = 69


def compete(commands):
    return commands.worker("alice").wait_for_lock(), commands.worker("bob")


def on_new_host(network, group):
    host = network.add_host()
    return host, Commands(group.url(), 4, wrapper=network.entrance(host))


def assert_all_kinds_of_lock_work(commands):
    kinds = ["", "--fence", "--shared", "--also second", "--fence --also third", "--permits 2"]
    for number, kind in enumerate(kinds):
        assert commands.run(f"run -w 5s {kind} kind{number} true").code == 0


def test_a_lease_that_is_lost_in_a_crash_still_excludes_others(new_sentinels, certs):
    group = new_sentinels(host="localhost", cert=certs / "server.crt", timeout_ms=2000)
    group.vote_at_once()
    commands = Commands(group.url(), 10, f"--tls-ca={certs}/ca.crt")
    master, replica = group.servers
    lag(replica)
    fence, asked = commands.fence(), time.time()
    assert commands.run("lock -w 5s job").code == 0
    bob = commands.worker("bob")
    until(lambda: master.ask("EXISTS", "job:line"))
    assert not replica.ask("EXISTS", "job")
    master.end()
    until(lambda: is_master(replica))
    assert bob.wait_for_lock().times[0] >= asked + 10
    assert commands.fence() > fence


def test_a_lock_survives_sentinel_failover_to_a_replica_that_never_had_it(new_sentinels):
    group = new_sentinels(password="secret", sentinel_password="other")
    group.vote_at_once()
    commands = Commands(group.url(), 10)
    lag(group.servers[1])
    fence, workers = commands.fence(), compete(commands)
    assert not group.servers[1].ask("EXISTS", "job")
    group.failover()
    assert commands.fence() > fence
    assert_kept(*workers)


def test_a_holder_stops_when_it_is_cut_off_with_the_master_and_a_sentinel(network, new_sentinels):
    group = new_sentinels(network=network, timeout_ms=2000)
    group.vote_at_once()
    (host, inside), (_, outside) = on_new_host(network, group), on_new_host(network, group)
    (master, replica), sentinel = group.servers, group.sentinels[0]
    alice = inside.worker("alice").wait_for_lock()
    network.cut_off([host, master.host, sentinel.host])
    until(lambda: is_master(replica))
    assert_in_turn(alice, outside.worker("bob"))
    assert inside.run("run -n other true").code == UNAVAILABLE
    assert group.named_by(sentinel) is master and master.ask("SET", "writable", 1) == "OK"


def test_a_lone_sentinel_that_forgot_a_failover_is_not_believed(network, new_sentinels):
    group = new_sentinels(network=network)
    (host, inside), (_, outside) = on_new_host(network, group), on_new_host(network, group)
    old, sentinel = group.master(), group.sentinels[-1]
    group.failover()
    network.cut_off([host, old.host, sentinel.host])
    old.ask("REPLICAOF", "NO", "ONE")
    sentinel.ask("SENTINEL", "REMOVE", group.name)
    sentinel.ask("SENTINEL", "MONITOR", group.name, old.host, old.port, 2)
    bob = outside.worker("bob")
    assert inside.run("run -w 12s job true").code == UNAVAILABLE  # Longer than a startup delay.
    assert group.named_by(sentinel) is old and group.view(sentinel)["num-other-sentinels"] == "0"
    assert bob.wait_for_lock().finish() == 0


def test_any_server_of_a_cluster_leads_to_the_keys_that_a_plain_url_uses(new_cluster):
    cluster = new_cluster(3)
    cluster.vote_at_once()
    master = cluster.master()
    commands = Commands(cluster.url([cluster.master(TAGS[1])]), 10)
    assert_all_kinds_of_lock_work(commands)
    workers = compete(commands)
    until(lambda: master.ask("ZCARD", f"{KEY}:line") == 1)
    plain = Commands(master.url, 10, "--key-format={redlock}%s")
    assert plain.run("run -n other true").code == 0
    refused = plain.run("run -n -E 42 job true")
    assert refused.code == 42 and "format" not in refused.err
    assert_kept(*workers)


def test_a_lock_survives_each_kind_of_cluster_failover_there_and_back(new_cluster):
    cluster = new_cluster(3, 1)
    cluster.vote_at_once()
    commands = Commands(cluster.url(), 10)
    fence, workers = commands.fence(), compete(commands)
    for mode in None, "FORCE", "TAKEOVER":
        master = cluster.failover(mode)
        until(lambda: master.ask("EXISTS", KEY))
        assert renewed(master, KEY) and renewed(master, KEY)
    assert commands.fence() > fence
    assert_kept(*workers)


def test_the_arrival_of_an_unrelated_slot_causes_no_startup_delay(new_cluster):
    cluster = new_cluster(3)
    cluster.vote_at_once()
    commands, master = Commands(cluster.url(), 60), cluster.master()
    fence, workers = commands.fence(), compete(commands)
    epoch = cluster.view(master)[master.id][6]
    cluster.move_slot(master, TAGS[1])
    assert cluster.view(master)[master.id][6] != epoch
    assert commands.fence() > fence
    assert_kept(*workers)


def test_a_lock_survives_the_move_of_its_slot(new_cluster):
    cluster = new_cluster(3)
    cluster.vote_at_once()
    commands, old = Commands(cluster.url(), 10), cluster.master()
    fence, workers = commands.fence(), compete(commands)
    cluster.move_slot(cluster.master(TAGS[1]))
    with pytest.raises(ServerError, match="MOVED"):
        old.ask("GET", KEY)
    assert commands.fence() > fence
    assert_kept(*workers)


@pytest.mark.parametrize("shards, replicas", [(1, 2), (3, 1)], ids=["one shard", "three shards"])
def test_a_holder_stops_before_a_takeover_beyond_a_partition_grants_its_lock(
        network, new_cluster, shards, replicas):
    # The only master of a Cluster never stops. One of three does, but only after the timeout.
    timeout_ms = 2000 if shards == 1 else 300000
    cluster = new_cluster(shards, replicas, network=network, timeout_ms=timeout_ms)
    cluster.vote_at_once()
    (host, inside), (_, outside) = on_new_host(network, cluster), on_new_host(network, cluster)
    master = cluster.master()
    replica = cluster.replica_of(master)
    alice = inside.worker("alice").wait_for_lock()
    network.cut_off([host, master.host])
    replica.ask("CLUSTER", "FAILOVER", "TAKEOVER")
    assert_in_turn(alice, outside.worker("bob"))
    assert inside.run("run -n other true").code == UNAVAILABLE
    assert master.ask("SET", "{redlock}writable", 1) == "OK"


def test_with_three_voters_a_crash_costs_neither_a_lease_nor_a_startup_delay(new_cluster):
    cluster = new_cluster(3, 1, timeout_ms=3000)
    cluster.vote_at_once()
    commands = Commands(cluster.url(voters=3), 10, "--max-ttl=5m")
    assert_all_kinds_of_lock_work(commands)
    master = cluster.master()
    replica = cluster.replica_of(master)
    lag(replica)
    fence, workers = commands.fence(), compete(commands)
    master.end()
    until(lambda: is_master(replica))
    cluster.settle()
    assert commands.fence() > fence
    assert all(renewed(cluster.master(TAGS[1]), f"{TAGS[1]}job") for _ in range(3))
    assert_kept(*workers)
