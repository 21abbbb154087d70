"""Clients with one voter and with three never share a lock, and compatible clients do not
warn of each other."""

import signal
import time

import pytest

from command import HELD, MISMATCH, TAGGED, attempt, hold, mismatches, redlock, start
from groups import TAGS, Cluster
from processes import until
from records import RECORDS, age_records, await_notices
from servers import INCARNATION, running

REFUSE, IGNORE = "--mismatch refuse", "--mismatch ignore"
SHORT = "--max-ttl 3s --ttl 3s"
ONE = "uses 1 of the 3 nodes of this client"
THREE = "uses 3 nodes, and this client 1 of them"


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


@pytest.mark.parametrize("mode", ["", IGNORE])
@pytest.mark.parametrize("first, second", [(None, 3), (3, None)])
def test_the_client_that_comes_second_gets_only_other_locks(cluster, first, second, mode):
    hold(cluster.url(voters=first), f"{SHORT} {mode}")
    url = cluster.url(cluster.servers[2:], voters=second)
    assert attempt(url, f"{SHORT} {mode}").code == HELD
    result = attempt(url, f"{SHORT} {mode}", "free")
    assert result.code == 0
    assert ((THREE if first else ONE) in result.err) == (mode != IGNORE)


@pytest.mark.parametrize("mode", ["", IGNORE])
def test_one_voter_does_not_take_a_lock_that_only_the_other_two_have_granted(cluster, mode):
    first = cluster.master()
    first.ask("SET", f"{TAGS[0]}job", "a third party", "PX", 60000)
    holder = hold(cluster.url(voters=3), mode)
    await_notices([first], TAGS[0] + RECORDS)
    holder.process.send_signal(signal.SIGSTOP)  # Otherwise it would add the missing key.
    first.ask("DEL", f"{TAGS[0]}job")
    result = attempt(cluster.url(), mode)
    assert result.code == MISMATCH and THREE in result.err


@pytest.mark.parametrize("first, second", [(None, 3), (3, None)])
def test_a_client_that_refuses_mismatches_gets_no_lock_at_all(cluster, first, second):
    hold(cluster.url(voters=first))
    result = attempt(cluster.url(cluster.servers[2:], voters=second), REFUSE, "free")
    assert result.code == MISMATCH and (THREE if first else ONE) in result.err


def test_the_refusal_names_the_voters_before_other_differences(cluster):
    hold(cluster.url(), "--max-ttl 70s")
    assert ONE in attempt(cluster.url(voters=3)).err


def test_three_voters_do_not_take_the_lock_of_a_plain_url(cluster):
    hold(cluster.master().url, TAGGED)
    assert attempt(cluster.url(voters=3)).code == HELD
    result = attempt(cluster.master().url, TAGGED, "free")
    assert result.code == 0 and THREE in result.err


def test_a_running_client_refuses_until_the_other_one_is_gone(cluster):
    three = cluster.url(voters=3)
    holder = hold(three, SHORT)
    waiter = start("run", three, f"{SHORT} {REFUSE} -vv job true")
    until(lambda: "1 in the queue" in redlock("status", three, "job").out)
    plain = hold(cluster.master().url, f"{SHORT} {TAGGED}", "other")
    until(lambda: ONE in waiter.err)
    assert holder.code is None
    holder.end()
    assert waiter.runs_on()
    plain.end()
    assert waiter.wait().code == 0


def test_a_waiter_that_knows_of_one_voter_does_not_do_without_the_first_shard(cluster):
    holder = hold(cluster.url())
    waiter = start("run", cluster.url(voters=3), "-vv job true")
    until(lambda: ONE in waiter.err)
    cluster.master().freeze()
    time.sleep(1)
    assert waiter.code is None
    cluster.master().thaw()
    holder.end()
    assert waiter.wait().code == 0


def test_the_first_lock_does_without_a_frozen_shard(cluster):
    cluster.master().freeze()
    assert attempt(cluster.url(voters=3)).code == 0


def test_status_reports_the_conflict_without_causing_one(cluster):
    hold(cluster.url())
    assert ONE in mismatches(cluster.url(voters=3))[0]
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
        age_records(cluster.master(), TAGS[0] + RECORDS)
        assert attempt(cluster.url(voters=3), REFUSE).code == MISMATCH


def test_a_failover_and_a_moved_slot_neither_cause_nor_hide_a_conflict(new_cluster):
    group = new_cluster(3, 1)
    group.vote_at_once()
    assert attempt(group.url(voters=3)).code == 0
    for change in (group.failover, lambda: group.move_slot(group.add_server())):
        change()
        assert attempt(group.url(group.servers[3:], voters=3), REFUSE).code == 0
        assert THREE in mismatches(group.url())[0]
