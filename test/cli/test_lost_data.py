"""Servers that lose data while they run, or cannot be checked for that, seen by the command."""

import json
import time

import pytest

import losses
from processes import redlock, take, until
from rewriting_proxy import RewritingProxy
from servers import DURABLE, INCARNATION

TAKE = "run -n job true"
SHORT = "--ttl 1s --max-ttl 1s"
NO_INFO = "user app on >pw ~* &* +@all -@dangerous"


def test_a_fencing_token_does_not_go_back_after_an_eviction(new_nodes):
    [server] = new_nodes(1, old=True)
    fenced = f"run -w 20s {SHORT} --fence job sh -c 'echo $REDLOCK_FENCE'"
    ahead = int(time.time() + 50) * 10**6  # A client whose clock is ahead has had the lock.
    assert redlock(fenced).code == 0
    server.ask("SET", "job:fence", ahead, "EX", 1000)
    first = int(redlock(fenced).out)
    losses.evict_locks(server)
    assert int(redlock(fenced).out) > first > ahead


def test_a_cache_that_is_always_full_grants_no_locks_and_the_error_says_why(new_nodes):
    [server] = new_nodes(1, old=True)
    assert redlock(f"run -n {SHORT} job true").code == 0
    for _ in range(3):
        losses.evict_a_page(server)
        result = redlock(f"run -n {SHORT} job true")
        assert result.code == 69 and "has evicted keys" in result.err
        assert "raise its maxmemory" in result.err and "restarted" not in result.err
    result = redlock("status --max-ttl 1s")
    assert "has evicted keys" in result.out and "redlock admit" not in result.out


def test_a_server_that_has_evicted_keys_since_its_first_use_is_not_admitted(new_nodes):
    [server] = new_nodes(1)
    assert redlock("admit").code == 0
    take("job")
    losses.evict_locks(server)
    redlock("admit")
    assert redlock(TAKE).code == 69


@pytest.mark.parametrize("evicted", ["redlock:incarnation:clients", f"app:{INCARNATION}:clients"])
def test_one_old_record_does_not_show_that_an_eviction_was_harmless(new_nodes, evicted):
    [server] = new_nodes(1)
    server.vote_at_once(f"app:{INCARNATION}")
    line = "run -n --key-format app:%s job true"
    assert redlock(line).code == 0
    for key in server.ask("KEYS", "*:clients"):
        first, seen, rest = server.ask("GET", key).split(" ", 2)
        server.ask("SET", key, f"{first} {int(seen) - 200_000_000} {rest}")
    losses.evict_a_page(server)
    assert server.ask("DEL", evicted) == 1
    assert "has evicted keys" in redlock(line).err


@pytest.mark.parametrize("policy", ["volatile-lru", "cache_mode"])
def test_only_status_mentions_a_policy_that_could_evict(new_nodes, monkeypatch, policy):
    [server] = new_nodes(1, old=True)
    losses.set_limit(server, 2**30, "volatile-lru")
    with RewritingProxy(server, {"volatile-lru": policy}, {}) as proxy:
        monkeypatch.setenv("REDLOCK_NODES", proxy.url)
        result = redlock(TAKE)
        assert (result.code, result.err) == (0, "")
        assert policy in redlock("status").out


# ---- Servers that cannot be checked --------------------------------------------------------------


@pytest.fixture
def blind(new_nodes, monkeypatch):
    [server] = new_nodes(1, NO_INFO, old=True)
    monkeypatch.setenv("REDLOCK_NODES", f"redis://app:pw@{server.address}")
    return server


@pytest.mark.parametrize("line", [TAKE, "lock -n job", "status"])
def test_a_server_that_denies_info_does_not_vote(blind, line):
    result = redlock(line)
    assert result.code == 69 and "+info" in result.out + result.err


def test_nor_does_one_that_denies_only_the_count_of_evictions(blind):
    blind.ask("ACL", "SETUSER", "app", "+info|server", "+info|replication")
    result = redlock(TAKE)
    assert result.code == 69 and "grant +info" in result.err


def test_every_verb_works_once_that_is_accepted(blind):
    result = redlock("run -n --unseen-failovers accept job true")
    assert (result.code, result.err) == (0, "")
    result = redlock("run -n --json --unseen-failovers accept job true")
    assert json.loads(result.err)["nodes"][0]["unseen_failovers"]
    token = redlock("lock -n --unseen-failovers accept job").out.strip()
    assert redlock(f"extend job {token}").code == 0
    assert redlock(f"unlock job {token}").code == 0


def test_a_server_votes_as_soon_as_it_allows_info(blind):
    assert redlock(TAKE).code == 69
    blind.ask("ACL", "SETUSER", "app", "+info")
    assert redlock(TAKE).code == 0


# ---- Persistence ---------------------------------------------------------------------------------


@pytest.fixture
def durable(new_nodes):
    [server] = new_nodes(1, *DURABLE)
    assert redlock("admit").code == 0
    assert server.ask("GET", INCARNATION).endswith(":1")
    return server


def test_a_server_whose_file_was_abandoned_grants_nothing_that_a_crash_would_lose(durable):
    durable.ask("CONFIG", "SET", "appendonly", "no")
    result = redlock(TAKE)
    assert result.code == 69 and "CONFIG SET appendonly yes" in result.err
    durable.ask("CONFIG", "SET", "appendonly", "yes")
    until(lambda: redlock(TAKE).code == 0)


def test_persistence_can_be_disabled_as_the_manual_describes(durable):
    durable.ask("CONFIG", "SET", "appendfsync", "everysec")
    assert redlock("status").code == 0
    durable.ask("CONFIG", "SET", "appendonly", "no")
    take("job")
    durable.restart()  # With its old configuration, from a file that lacks the lock.
    assert not durable.ask("EXISTS", "job")
    assert redlock(TAKE).code == 69


@pytest.mark.parametrize("limit, code", [(0, 0), (2**30, 69)])
def test_a_durable_server_votes_after_a_crash_unless_it_can_evict(new_nodes, limit, code):
    [server] = new_nodes(1, *DURABLE, "maxmemory-policy volatile-lru", f"maxmemory {limit}")
    assert redlock("admit").code == 0
    assert redlock(TAKE).code == 0
    server.restart()
    assert redlock(TAKE).code == code
