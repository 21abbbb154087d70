"""A master's term ends when another has been master meanwhile, whatever its address and epoch."""

import time

import pytest
import redlock
from clients import refusal
from command import NO_QUORUM, attempt
from groups import TAGS, facts, follows, is_master
from processes import until
from servers import INCARNATION, Server
from workers import Commands, assert_in_turn

GUARDED = "new master, votes in"
TERM = f"{INCARNATION}:term"
TRUST_S = 3


@pytest.fixture
def group(new_sentinels):
    started = new_sentinels()
    started.vote_at_once()
    return started


@pytest.fixture
def client(group):
    with redlock.Client(group.url(), node_timeout=5) as connected:
        assert not refusal(connected)
        yield connected


def repoint(group, master):
    for sentinel in group.sentinels:
        sentinel.ask("SENTINEL", "REMOVE", group.name)
        sentinel.ask("SENTINEL", "MONITOR", group.name, master.host, master.port, group.quorum)


def test_a_quiet_client_notices_a_switchover_that_was_undone(group, client):
    master, replica = group.servers
    replica.ask("REPLICAOF", "NO", "ONE")
    master.ask("REPLICAOF", replica.host, replica.port)
    master.ask("REPLICAOF", "NO", "ONE")
    time.sleep(TRUST_S)
    assert refusal(client)
    until(lambda: GUARDED in refusal(client))


def test_the_first_replica_of_a_master_does_not_interrupt_a_client(new_sentinels):
    group = new_sentinels(replicas=0)
    master = group.master()
    group.vote_at_once()
    with redlock.Client(group.url(), node_timeout=5) as client:
        assert not refusal(client)
        logins = facts(master, "INFO", "commandstats")["cmdstat_hello"]
        replica = group.launch_server(f"replicaof {master.host} {master.port}")
        until(lambda: follows(replica, master))
        time.sleep(TRUST_S)
        assert not refusal(client)
        assert facts(master, "INFO", "commandstats")["cmdstat_hello"] == logins


def test_a_client_that_returns_to_a_master_begins_a_term_for_all(group, client):
    old, new = group.master(), group.launch_server()
    term = old.ask("GET", TERM)
    repoint(group, new)
    until(lambda: GUARDED in refusal(client))
    repoint(group, old)
    until(lambda: old.ask("GET", TERM) != term)
    assert GUARDED in attempt(group.url()).err


def test_a_holder_leaves_a_master_whose_address_has_passed_to_another(new_sentinels):
    group = new_sentinels(replicas=0)
    group.vote_at_once()
    old, spare = group.master(), group.launch(Server, None)
    commands = Commands(group.url(), 4)
    alice = commands.worker("alice").wait_for_lock()
    spare.end()
    with old.connect() as connection:
        connection.ask("CONFIG", "SET", "port", spare.port)
        (group.place / str(old.port)).rename(group.place / "old")
        group.launch(Server, None, port=old.port)
        connection.ask("CLIENT", "KILL", "USER", "keeper")
    bob = commands.worker("bob")
    commands.fence()
    time.sleep(1)  # Time for Bob to get the lock, unless Alice has moved it to the new master.
    alice.finish()
    assert_in_turn(alice, bob)


def test_a_cluster_master_that_wins_a_tie_of_epochs_begins_a_term(network, new_cluster):
    cluster = new_cluster(2, 1, network=network)
    if cluster.master().id > cluster.replica_of(cluster.master()).id:
        cluster.failover()  # The lower ID wins.
    cluster.failover(key=TAGS[1])  # The other shard now has the highest epoch.
    old = cluster.master()
    new = cluster.replica_of(old)
    cluster.vote_at_once()
    commands = Commands(cluster.url(), 60, wrapper=network.entrance(network.add_host()))
    assert commands.run("run -n job true").code == 0
    network.cut_off([old.host])
    old.ask("CLUSTER", "BUMPEPOCH")  # As an arriving slot does. Valkey would wait for its replica.
    new.ask("CLUSTER", "FAILOVER", "TAKEOVER")
    assert len({facts(each, "CLUSTER", "INFO")["cluster_my_epoch"] for each in (old, new)}) == 1
    network.heal()
    cluster.introduce()
    until(lambda: not is_master(new))
    cluster.settle()
    assert cluster.master() is old and GUARDED in commands.run("run -w 1s job true").err


def test_a_stale_login_leaves_a_later_term_alone(new_cluster):
    cluster = new_cluster(1)
    cluster.vote_at_once()
    master, key = cluster.master(), TAGS[0] + TERM
    later = master.ask("GET", key).replace(":1 ", ":2 ")
    master.ask("SET", key, later)
    assert attempt(cluster.url()).code == NO_QUORUM
    assert master.ask("GET", key) == later


def test_sentinels_whose_epoch_was_reset_are_not_taken_for_stale(group):
    master = group.master()
    master.ask("SET", TERM, master.ask("GET", TERM).replace(":0 ", ":5 "))
    assert GUARDED in attempt(group.url()).err


def test_no_script_asks_for_the_nodes_of_a_cluster(new_cluster):
    """That crashes Valkey 8.0.0."""
    cluster = new_cluster(1)
    cluster.vote_at_once()
    master = cluster.master()
    with master.connect() as monitor:
        monitor.ask("MONITOR")
        assert attempt(cluster.url()).code == 0
        master.ask("ECHO", "the end")
        seen = []
        while "the end" not in (line := monitor.reply()):
            seen += [line.lower()] if " lua] " in line else []
    assert seen and not [line for line in seen if '"cluster"' in line]
