"""Clients with one voter and with three refuse each other, and compatible clients do not."""

import time

import pytest

from command import HELD, MISMATCH, TAGGED, attempt, hold, mismatches, redlock, start
from groups import TAGS, Cluster
from processes import until
from servers import INCARNATION, running

REFUSE = "--mismatch refuse"
SHORT = "--max-ttl 3s --ttl 3s"
RECORDS = f"{INCARNATION}:clients"


@pytest.fixture(scope="module")
def shards():
    with Cluster(3) as group:
        yield group


@pytest.fixture
def cluster(shards):
    for server in shards.servers:
        server.thaw()
        server.ask("FLUSHALL")
    shards.vote_at_once()
    return shards


def age_records(server, key):
    """As if the clients had had plenty of time to log in to all their servers."""
    lines = server.ask("GET", key).splitlines()
    server.ask("SET", key, "\n".join("1 " + line.split(" ", 1)[1] for line in lines))


@pytest.mark.parametrize("mode", ["", REFUSE, "--mismatch ignore"])
@pytest.mark.parametrize("first, second", [(None, 3), (3, None)])
def test_the_client_that_comes_second_refuses_in_every_mode(cluster, first, second, mode):
    hold(cluster.url(voters=first), mode)
    result = attempt(cluster.url(cluster.servers[2:], voters=second), mode, "free")
    assert result.code == MISMATCH
    assert ("uses three voters" if first else "uses one voter") in result.err
    assert "with or without voters=3" in result.err
    assert attempt(cluster.url(voters=second), mode).code in (MISMATCH, HELD)


def test_the_refusal_names_the_voters_before_other_differences(cluster):
    hold(cluster.url(), "--max-ttl 50s")
    assert "uses one voter" in attempt(cluster.url(voters=3)).err


def test_three_voters_refuse_a_plain_url_which_itself_only_warns(cluster):
    hold(cluster.master().url, TAGGED)
    assert attempt(cluster.url(voters=3)).code == MISMATCH
    result = attempt(cluster.master().url, TAGGED, "free")
    assert result.code == 0 and "uses three voters" in result.err


def test_a_running_client_refuses_until_the_other_one_is_gone(cluster):
    three = cluster.url(voters=3)
    holder = hold(three, SHORT)
    waiter = start("run", three, f"{SHORT} -vv job true")
    until(lambda: "1 in the queue" in redlock("status", three, "job").out)
    plain = hold(cluster.master().url, f"{SHORT} {TAGGED}", "other")
    until(lambda: "uses one voter" in waiter.err)
    assert holder.code is None
    holder.end()
    assert waiter.runs_on()
    plain.end()
    assert waiter.wait().code == 0


def test_the_first_lock_waits_for_a_slow_first_shard(cluster):
    hold(cluster.url())
    first, others = cluster.master(), {tag: cluster.master(tag) for tag in TAGS[1:]}
    first.freeze()
    rival = start("run", cluster.url(voters=3), "-n job true")
    until(lambda: all(server.ask("EXISTS", tag + RECORDS) for tag, server in others.items()))
    time.sleep(0.1)
    first.thaw()
    assert rival.wait().code == MISMATCH


def test_the_first_lock_does_without_a_frozen_shard(cluster):
    cluster.master().freeze()
    assert attempt(cluster.url(voters=3)).code == 0


def test_status_reports_the_conflict_without_causing_one(cluster):
    hold(cluster.url())
    assert "uses one voter" in mismatches(cluster.url(voters=3))[0]
    assert not mismatches(cluster.url(voters=3), "--mismatch ignore")
    assert attempt(cluster.url(), name="free").code == 0


def test_other_differences_follow_the_option(cluster):
    url = cluster.url()
    hold(url)
    result = attempt(url, "--max-ttl 50s --mismatch ignore", "free")
    assert (result.code, result.err, mismatches(url)) == (0, "", [])
    result = attempt(url, "--max-ttl 50s", "free")
    assert result.code == 0 and "maximum TTL of 60 s" in result.err
    assert attempt(url, f"--max-ttl 50s {REFUSE}", "free").code == MISMATCH


@pytest.mark.parametrize("prefix", ["", "app:", "%%s:", "x" * 152])
def test_the_implicit_tag_matches_the_same_tag_in_a_key_format(cluster, prefix):
    cluster.vote_at_once(prefix % () + TAGS[0] + INCARNATION)
    implicit, explicit = (f"--key-format {prefix}{tag}%s" for tag in ("", TAGS[0]))
    clients = [
        (cluster.url(), implicit),
        (cluster.url(cluster.servers[2:]), explicit),
        (cluster.master().url, explicit),
    ]
    for url, key_format in clients * 2:
        assert attempt(url, f"{key_format} {REFUSE}").code == 0
        assert not mismatches(url, key_format)


def test_three_voters_with_other_hosts_match_even_if_a_shard_lacks_the_record(cluster):
    assert attempt(cluster.url(cluster.servers[:1], voters=3)).code == 0
    age_records(cluster.master(), TAGS[0] + RECORDS)
    cluster.master(TAGS[1]).ask("DEL", TAGS[1] + RECORDS)
    assert not mismatches(cluster.url(cluster.servers[1:], voters=3))


def test_mixed_lists_match_in_any_order_but_not_with_other_keys(cluster, new_sentinels):
    group = new_sentinels()
    group.vote_at_once()
    with running(1) as (single,):
        single.vote_at_once()
        ours = f"{cluster.url()} {group.url()} {single.url}"
        other_hosts = cluster.url(cluster.servers[1:])
        assert attempt(ours, REFUSE).code == 0
        age_records(single, RECORDS)
        assert not mismatches(f"{group.master().url} {single.url} {other_hosts}")
        group.master().ask("DEL", RECORDS)
        assert not mismatches(f"{single.url} {group.url(group.sentinels[::-1])} {other_hosts}")
        assert "uses the key format" in "".join(mismatches(ours, TAGGED))
        assert attempt(cluster.url(voters=3)).code == MISMATCH


def test_a_failover_and_a_moved_slot_neither_cause_nor_hide_a_conflict(new_cluster):
    group = new_cluster(3, 1)
    group.vote_at_once()
    assert attempt(group.url(voters=3)).code == 0
    for change in (group.failover, lambda: group.move_slot(group.add_server())):
        change()
        assert attempt(group.url(group.servers[3:], voters=3), REFUSE).code == 0
        assert "uses three voters" in mismatches(group.url())[0]
