"""What the restart guard is for: three of five servers are killed and come back empty while a lock
is held, so a majority has forgotten it. The last test shows the hole that is there without it."""

import time

import pytest

from processes import hold, lives, redlock, until


@pytest.fixture
def servers(new_nodes):
    return new_nodes(5, old=True)


def forget_on_a_majority(servers):
    for server in servers[:3]:
        server.end()
    for server in servers[:3]:
        server.start()


def gets_in(ttl):
    """Does another client get the lock?"""
    result = redlock(f"run -n --ttl {ttl} --max-ttl {ttl} nightly true")
    assert result.code in (0, 69, 75)
    return result.code == 0


def test_a_holder_outlives_the_loss_of_a_majority_and_no_other_gets_in(servers):
    tool = hold("-w 20s --ttl 8s --max-ttl 8s nightly")
    forget_on_a_majority(servers)
    # The lease is renewed on the surviving servers, and restored on the others.
    end = time.monotonic() + 12
    while time.monotonic() < end:
        assert not gets_in("8s")
    assert lives(int(tool.out))
    tool.end()
    until(lambda: gets_in("8s"))


def test_an_admission_after_an_outage_of_all_servers_allows_two_holders(servers):
    """This is why the README warns against it."""
    tool = hold("-w 20s --ttl 60s --max-ttl 60s nightly")
    for server in servers:
        server.end()
        server.start()
    assert not gets_in("60s")
    assert redlock("admit").code == 0
    assert gets_in("60s") and lives(int(tool.out))


def test_without_the_guard_there_are_two_holders(servers):
    tool = hold("-w 20s --ttl 60s --max-ttl 60s nightly")
    forget_on_a_majority(servers)
    assert not gets_in("60s")
    result = redlock("run -n --no-restart-guard --ttl 60s nightly echo me too")
    assert (result.code, result.out) == (0, "me too\n")
    assert tool.code is None and lives(int(tool.out))
