"""A Cluster master's epoch rises with any slot that it imports. Its term must end if that slot is
the one with the locks, even though the slot brings the old term back. Only a client that was
watching can tell the difference."""

import pytest
from groups import TAGS, accepts
from processes import hold, redlock, until
from servers import renewed

KEY = "{redlock}job"
UNAVAILABLE = 69


def admitted(cluster):
    """Returns a function that tries to acquire a lock, and leaves no client connected."""
    nodes = f"--node {cluster.url()}"
    assert redlock(f"admit {nodes}").code == 0
    assert redlock(f"run {nodes} -w 20s first true").code == 0
    return lambda name, wait="1s": redlock(f"lock {nodes} --ttl 60s -w {wait} {name}")


def assert_guarded(result):
    assert result.code == UNAVAILABLE and "new master, votes in" in result.err


def move_atomically(cluster, target):
    slot, source = cluster.slot(KEY), cluster.master()
    as_redis = (target, "CLUSTER", "MIGRATION", "IMPORT", slot, slot)
    as_valkey = (source, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", target.id)
    if not accepts(*as_redis) and not accepts(*as_valkey):
        pytest.skip("this server has no atomic slot migration")
    until(lambda: cluster.master() is target)
    cluster.settle()


@pytest.mark.parametrize("atomic", [False, True], ids=["MIGRATE", "atomic"])
def test_a_slot_that_lost_a_lock_on_another_shard_has_a_startup_delay(new_cluster, atomic):
    cluster = new_cluster(3)
    lock, home, away = admitted(cluster), cluster.master(), cluster.master(TAGS[1])
    move = (lambda target: move_atomically(cluster, target)) if atomic else cluster.move_slot
    assert lock("job").code == 0
    move(away)
    assert away.ask("DEL", KEY) == 1  # As in a failover to a replica that lags behind.
    move(home)
    assert_guarded(lock("job"))
    redlock(f"admit --node {cluster.url()}")
    assert_guarded(redlock(f"lock --node {cluster.url()} -w 4s job"))


def test_a_holder_renews_while_its_key_is_the_last_to_leave_the_slot(new_cluster):
    cluster = new_cluster(3)
    admitted(cluster)
    slot, home, away = cluster.slot(KEY), cluster.master(), cluster.master(TAGS[1])
    holder = hold(f"--node {cluster.url()} --ttl 3s job")
    away.ask("CLUSTER", "SETSLOT", slot, "IMPORTING", home.id)
    home.ask("CLUSTER", "SETSLOT", slot, "MIGRATING", away.id)
    others = set(home.ask("CLUSTER", "GETKEYSINSLOT", slot, 100)) - {KEY}
    migrate = ("MIGRATE", away.host, away.port, "", 0, 5000, "AUTH2", "keeper", "any")
    home.ask(*migrate, "KEYS", *others)
    for _ in range(4):
        assert renewed(home, KEY)
    assert holder.code is None


def test_other_slots_may_come_and_go_while_a_client_is_active(new_cluster):
    cluster = new_cluster(3)
    lock, home, away = admitted(cluster), cluster.master(), cluster.master(TAGS[1])
    holder = hold(f"--node {cluster.url()} resharding")
    for number, target in enumerate([home, away, home]):
        cluster.move_slot(target, TAGS[1])
        assert lock(f"job{number}", "20s").code == 0
    assert holder.code is None


def test_any_slot_that_arrives_while_no_client_is_connected_causes_a_startup_delay(new_cluster):
    cluster = new_cluster(3)
    lock = admitted(cluster)
    cluster.move_slot(cluster.master(), TAGS[1])
    assert_guarded(lock("job"))
