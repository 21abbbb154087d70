"""An address in the URL, or one that the group announces, passes to a server of another group."""

import pytest
import redlock
from clients import refusal
from command import HELD, NO_QUORUM, attempt, hold
from groups import SLOTS, TAGS
from processes import until
from servers import INCARNATION

STRANGER = "another group"


@pytest.fixture
def clusters(new_cluster):
    """Ours, and a larger one whose master also votes."""
    both = new_cluster(3), new_cluster(4)
    for cluster in both:
        cluster.vote_at_once()
    return both


def test_a_new_client_takes_the_group_that_has_most_of_its_addresses(clusters):
    ours, other = clusters
    hold(ours.url())
    for _ in range(20):
        assert attempt(ours.url([other.servers[0], *ours.servers[:2]])).code == HELD


def test_a_new_client_refuses_a_tie_and_names_the_stranger(clusters):
    ours, other = clusters
    result = attempt(ours.url([ours.servers[0], other.servers[0]]))
    assert result.code == NO_QUORUM
    assert f"{other.servers[0].address} belongs to {STRANGER}" in result.err


@pytest.mark.parametrize("failure", ["end", "freeze"])
def test_a_dead_address_does_not_stop_a_new_client(new_cluster, failure):
    cluster = new_cluster(3)
    cluster.vote_at_once()
    getattr(cluster.servers[2], failure)()
    assert attempt(cluster.url(cluster.servers[1:])).code == 0


def test_a_running_client_stays_when_a_listed_server_joins_another_cluster(clusters, caplog):
    ours, other = clusters
    leaver = ours.add_server()
    with redlock.Client(ours.url([leaver, *ours.servers[:2]]), node_timeout=5) as client:
        assert not refusal(client)
        hold(ours.url())
        ours.servers.remove(leaver)
        for server in ours.servers:
            server.ask("CLUSTER", "FORGET", leaver.id)
        leaver.ask("CLUSTER", "RESET", "SOFT")
        other.servers.append(leaver)
        other.settle()
        until(lambda: refusal(client) and f"{leaver.address} belongs to {STRANGER}" in caplog.text)
        assert "held by another owner" in refusal(client)
        assert not refusal(client, "free")


def test_a_sentinel_that_comes_to_know_both_groups_is_named(new_sentinels):
    ours, other = new_sentinels(), new_sentinels()
    ours.vote_at_once()
    other.vote_at_once()
    url, former = ours.url(), ours.sentinels[2]
    with redlock.Client(url, node_timeout=5) as client:
        assert not refusal(client)
        ours.master().ask("SET", "job", "alice")
        ours.remove_sentinel(former)
        stranger = other.add_sentinel(former.port)
        until(lambda: other.view(stranger)["num-other-sentinels"] == "5")
        until(lambda: f"{former.address} belongs to {STRANGER}" in refusal(client))
        assert attempt(url).code in (HELD, NO_QUORUM)


def test_a_rebuilt_cluster_is_followed(new_cluster):
    cluster = new_cluster(1)
    server = cluster.master()
    cluster.vote_at_once()
    with redlock.Client(cluster.url(), max_ttl=2, node_timeout=1) as client:
        assert not refusal(client)
        with server.connect() as connection:
            for command in ("MULTI", "FLUSHALL", "CLUSTER RESET HARD", "EXEC"):
                connection.ask(*command.split())
        server.id = server.ask("CLUSTER", "MYID")
        server.ask("CLUSTER", "ADDSLOTS", *range(SLOTS))
        until(lambda: "new master, votes in" in refusal(client))
        until(lambda: not refusal(client))


def test_the_master_of_another_cluster_does_not_vote_at_an_announced_address(clusters):
    ours, other = clusters
    master, key = ours.master(), f"{TAGS[0]}{INCARNATION}:term"
    term, address = other.master().ask("GET", key), other.master().address
    master.ask("CONFIG", "SET", "cluster-announce-bus-port", master.port + 10000)
    master.ask("CONFIG", "SET", "cluster-announce-port", other.master().port)
    for server in ours.servers[1:]:
        until(lambda server=server: ours.view(server)[master.id][1].startswith(address))
    result = attempt(ours.url(ours.servers[1:]))
    assert result.code == NO_QUORUM and "does not agree on this master" in result.err
    assert other.master().ask("GET", key) == term


def test_a_client_warns_once_if_its_url_lacks_some_of_five_sentinels(new_sentinels):
    group = new_sentinels(sentinels=5)
    group.vote_at_once()
    for listed, warnings in ((3, 1), (5, 0)):
        result = attempt(group.url(group.sentinels[:listed]))
        assert result.code == 0 and result.err.count("list all of them") == warnings
