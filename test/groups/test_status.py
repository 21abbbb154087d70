"""What `redlock status` shows about groups."""

import pytest

from command import NO_QUORUM, TAGGED, attempt, redlock, start, status, warnings
from groups import TAGS, accepts, facts
from processes import until
from servers import INCARNATION


@pytest.fixture
def group(new_sentinels):
    group = new_sentinels(password="sesame", sentinel_password="mellon")
    group.vote_at_once()
    return group


def answers(url):
    """In the order of the ports, because either address of a witness may be the one shown."""
    witnesses = status(url)["nodes"][0]["group"]["witnesses"]
    witnesses.sort(key=lambda witness: int(witness["address"].rpartition(":")[2]))
    return [witness["answered"] for witness in witnesses]


def test_it_shows_the_master_and_what_each_sentinel_says(group):
    master = group.master().address
    said = {"answered": True, "master": master, "epoch": 0, "error": ""}
    assert status(group.url())["nodes"][0]["group"] == {
        "kind": "sentinel",
        "master": master,
        "has_replica": True,
        "total": 3,
        "needed": 2,
        "agree": 3,
        "witnesses": [{"address": sentinel.address, **said} for sentinel in group.sentinels],
    }
    text = redlock("status", group.url()).out
    assert f"the master is {master}; 3 of 3 Sentinels agree, 2 needed" in text
    assert all(f"  {each.address}  {master}, epoch 0\n" in text for each in group.sentinels)
    assert text.count("warning:") == 1 and "one voter: every failover" in text
    assert "sesame" not in text and "mellon" not in text


def test_a_witness_with_two_addresses_is_shown_once_even_if_it_is_dead(group):
    url = group.url().replace("127.0.0.1", "localhost")
    assert answers(url) == [True, True, True]
    max(group.sentinels, key=lambda sentinel: sentinel.port).end()
    assert answers(url) == [True, True, False]
    assert "1 of 3 Sentinels does not answer" in warnings(url)
    assert "loss of no further witness" in warnings(url)


def test_it_waits_for_a_slow_witness(group):
    master = group.master()
    group.sentinels[2].freeze()
    command = start("status", group.url())
    until(lambda: master.ask("EXISTS", f"{INCARNATION}:lives"))
    assert command.runs_on()
    group.sentinels[2].thaw()
    assert "3 of 3 Sentinels agree" in command.wait().out


@pytest.mark.parametrize("fault, cause", [("end", "refused"), ("freeze", "no answer")])
def test_it_explains_why_a_group_without_a_majority_cannot_vote(group, fault, cause):
    for sentinel in group.sentinels[1:]:
        getattr(sentinel, fault)()
    result = redlock("status", group.url())
    assert result.code == NO_QUORUM and "still connecting" not in result.out
    assert "no master is confirmed; 1 of 3 Sentinels agree, 2 needed" in result.out
    assert sum(line.startswith("  ") and cause in line for line in result.out.splitlines()) == 2


def test_the_error_of_an_unreachable_master_has_its_address(new_sentinels):
    group = new_sentinels(timeout_ms=60000)
    master = group.master()
    master.end()
    cause = f"its master at the announced address {master.address}: Connection refused"
    assert cause in redlock("status", group.url()).out
    assert cause in redlock("run", group.url(), "-n job true").err


def test_it_shows_that_the_sentinels_reject_the_password(group):
    text = redlock("status", group.url(sentinel_password="friend")).out
    assert "none of the Sentinels answers" in text and "WRONGPASS" in text
    assert "friend" not in text and "SENTINEL RESET" not in text


def test_it_names_a_master_that_is_down(group):
    master = group.master()
    master.end()
    node = status(group.url())["nodes"][0]
    assert (node["state"], node["group"]["master"]) == ("down", master.address)
    assert "no replica" not in warnings(group.url())


def test_it_gives_a_group_no_advice_about_durability(group):
    group.master().ask("ACL", "SETUSER", "default", "-config")
    assert "disk" not in warnings(group.url())
    assert "disk" in warnings(f"redis://:sesame@{group.master().address}")


def test_three_voters_need_distinct_masters_with_replicas(new_cluster):
    cluster = new_cluster(3, 1)
    cluster.vote_at_once()
    url, masters = cluster.url(cluster.servers[:1], voters=3), list(map(cluster.master, TAGS))
    shown = [node["group"]["master"] for node in status(url)["nodes"]]
    assert shown == [master.address for master in masters]
    text = redlock("status", url).out
    assert text.count("\n  127.0.0.1") == 6 and "warning" not in text
    cluster.move_slot(masters[0], TAGS[2])
    cluster.replica_of(masters[1]).end()
    text = redlock("status", url).out
    assert "/cluster-3: has the same master" in text and "slot of {redlock3}" in text
    assert "/cluster-2: its master has no replica" in text
    assert text.count("1 of 6 Cluster servers does not answer") == 1


def test_it_warns_of_a_cluster_that_needs_all_its_servers(new_cluster):
    text = warnings(new_cluster(1, 1).url())
    assert "tolerates the loss of no witness" in text and "its master is newly confirmed" in text
    assert "cluster mode" not in text


def open_slot(cluster, tag=TAGS[0]):
    """Leaves the slot as an interrupted resharding does."""
    source = cluster.master(tag)
    target = next(server for server in cluster.servers if server is not source)
    target.ask("CLUSTER", "SETSLOT", cluster.slot(tag), "IMPORTING", source.id)
    source.ask("CLUSTER", "SETSLOT", cluster.slot(tag), "MIGRATING", target.id)


def move_keys_only(cluster):
    source = cluster.master()
    open_slot(cluster)
    target = next(server for server in cluster.servers if server is not source)
    source.ask("MIGRATE", target.host, target.port, "", 0, 5000, "KEYS", *source.ask("KEYS", "*"))


def drop_slot(cluster, tag=TAGS[0]):
    def is_dropped(server):
        accepts(server, "CLUSTER", "DELSLOTS", cluster.slot(tag))
        return facts(server, "CLUSTER", "INFO")["cluster_state"] == "fail"

    until(lambda: is_dropped(cluster.servers[0]))
    until(lambda: all([is_dropped(server) for server in cluster.servers]))


SLOT_FAULTS = {
    "open": (open_slot, "ASK 2639"),
    "keys moved": (move_keys_only, "ASK 2639"),
    "unowned": (drop_slot, "slot 2639 has no owner"),
    "another unowned": (lambda cluster: drop_slot(cluster, "b"), "CLUSTERDOWN"),
}


@pytest.mark.parametrize("name", SLOT_FAULTS)
def test_it_fails_as_an_acquire_does_while_the_slot_is_unavailable(new_cluster, name):
    fault, cause = SLOT_FAULTS[name]
    cluster = new_cluster()
    cluster.vote_at_once()
    assert attempt(cluster.url()).code == 0
    fault(cluster)
    for result in (attempt(cluster.url()), redlock("status", cluster.url())):
        text = result.out + result.err
        assert result.code == NO_QUORUM and "--cluster check" in text
        assert f"the slot of the locks is unavailable: {cause}" in text


def test_it_sees_an_open_slot_with_any_url_and_options(new_cluster):
    cluster = new_cluster()
    cluster.vote_at_once()
    url, master = cluster.url(), cluster.master()
    forms = [(url, "-q"), (url, "job"), (url, TAGGED), (url, "--node-may-change")]
    forms += [(master.url, TAGGED), (master.url, f"{TAGGED} --node-may-change")]
    assert {redlock("status", *form).code for form in forms} == {0}
    open_slot(cluster)
    assert {redlock("status", *form).code for form in forms} == {NO_QUORUM}
    master.ask("CLUSTER", "SETSLOT", cluster.slot(TAGS[0]), "STABLE")
    assert {redlock("status", *form).code for form in forms} == {0}


def test_three_voters_tolerate_one_open_slot_but_not_two(new_cluster):
    cluster = new_cluster()
    cluster.vote_at_once()
    url = cluster.url(voters=3)
    assert status(url)["voters"] == 3
    for tag, voters, code in ((TAGS[1], 2, 0), (TAGS[2], 1, NO_QUORUM)):
        open_slot(cluster, tag)
        result = redlock("status", url)
        assert result.code == attempt(url).code == code
        assert f"{voters} of 3 nodes can vote" in result.out
        assert f"ASK {cluster.slot(tag)}" in result.out
