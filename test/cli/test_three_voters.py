"""One URL that stands for three nodes. The suite "groups" has the slower tests of this."""

import pytest

from built import CLIENT
from groups import Cluster
from processes import Program, redlock


@pytest.fixture(scope="module")
def cluster():
    with Cluster(1) as group:
        group.vote_at_once()
        yield group


def test_three_voters_refuse_a_lock_that_one_voter_holds(cluster):
    assert redlock(f"lock -n --ttl 60s --node {cluster.url()} job").code == 0
    result = redlock(f"lock -n --node {cluster.url(voters=3)} job")
    assert result.code == 75 and "uses 1 of the 3 nodes of this client" in result.err


def test_status_shows_each_voter_and_warns_that_they_share_a_master(cluster):
    text = redlock(f"status --node {cluster.url(voters=3)}").out
    assert text.count(f"the master is {cluster.master().address}") == 3
    assert text.count("WITNESS") == 1 and text.count("has the same master") == 2


def test_a_blocking_inspection_has_its_own_copy_of_the_witnesses(cluster, monkeypatch):
    monkeypatch.setenv("MALLOC_PERTURB_", "85")
    words = [CLIENT, "job", "10000", "5000", cluster.url(voters=3)]
    address = cluster.master().address
    line = f"cluster {address}: {address} names {address}\n"
    assert Program(*words, feed="groups\n").wait().out == line * 3 + "REDLOCK_OK\n"
