"""`redlock admit` on groups."""

import pytest

from command import NO_QUORUM, TAGGED, attempt, redlock, start, status
from groups import TAGS
from processes import until
from servers import INCARNATION

KINDS = {"sentinel": None, "cluster": (1, 1), "three shards": (3, 0), "three on one shard": (1, 0)}


@pytest.fixture
def group(kind, new_sentinels, new_cluster):
    return new_cluster(*KINDS[kind]) if KINDS[kind] else new_sentinels()


@pytest.fixture
def url(kind, group):
    return group.url(voters=3 if kind.startswith("three") else None)


def incarnation(group):
    return INCARNATION if group.kind == "sentinel" else TAGS[0] + INCARNATION


@pytest.mark.parametrize("kind", KINDS)
def test_it_waits_three_seconds_and_then_the_next_command_gets_its_lock(group, url):
    assert redlock("admit", url).code == 0
    since_us = int(group.master().ask("GET", f"{incarnation(group)}:term").split()[1])
    seconds, micros = map(int, group.master().ask("TIME"))
    assert seconds * 10**6 + micros >= since_us + 3 * 10**6
    assert attempt(url, "--fence").code == 0
    assert redlock("admit", url).code == 0


@pytest.mark.parametrize("kind", ["sentinel", "three shards"])
def test_a_waiting_client_notices(url):
    waiter = start("run", url, "job true")
    until(lambda: "waiting" in waiter.err)
    assert redlock("admit", url).code == 0
    assert waiter.wait().code == 0


@pytest.mark.parametrize("kind", ["sentinel", "cluster"])
def test_after_a_failover_it_refuses_and_the_full_delay_applies(group, url):
    assert redlock("admit", url).code == 0
    group.failover()
    for _ in range(2):  # As the new master's first client, and after another one.
        result = redlock("admit", url)
        assert result.code == NO_QUORUM and "unchanged: has a new or restarted master" in result.out
        assert status(url)["nodes"][0]["guard_ms"] > 30000


@pytest.mark.parametrize("kind", ["sentinel", "cluster", "three shards"])
def test_it_refuses_a_master_that_is_in_use_with_a_plain_url(group, url):
    plain = group.master().url, TAGGED if group.kind == "cluster" else ""
    group.master().vote_at_once(incarnation(group))
    result = redlock("admit", url)
    assert result.code == NO_QUORUM and "already in use" in result.out
    assert all(node["guard_ms"] > 30000 for node in status(url)["nodes"])
    assert attempt(*plain).code == 0
