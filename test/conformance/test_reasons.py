"""Every notice that a lease is at risk or lost says why, and what to do."""

import re
import signal
import time

import pytest

from marks import only_with_work
from processes import until
from program import fails
from servers import count

pytestmark = pytest.mark.parametrize("permits", [None, 1], ids=["lock", "permit"])


@pytest.fixture
def client(connect, servers):
    """A client that has logged in to all servers, and not just to a quorum."""
    opened = connect()

    def reaches_all():
        lock = opened.acquire("connected")
        copies = count(servers, "connected")
        lock.release()
        return copies == len(servers)

    until(reaches_all)
    return opened


def warning(lock):
    """Python passes no message to on_at_risk, and logs it instead."""
    return lock.event("alarm").text or lock.program.warnings("expires soon")[0]


def loss(lock):
    until(lambda: not lock.held)
    with fails("EEXPIRED", "ELOST") as caught:
        lock.release()
    return caught.value.text


def test_servers_that_refuse_a_renewal_are_named(client, servers, permits):
    lock = client.acquire("job", ttl=1500, renew=True, alarms=True, permits=permits)
    for server in servers:
        server.ask("ACL", "SETUSER", "default", "-evalsha", "-eval", "-set")
    reason = r", because too few nodes renewed it; .*:\d+, .* permission \+.*\. Next: grant"
    assert re.search("the lease expires soon" + reason, warning(lock))
    assert re.search("the lease ran out" + reason, loss(lock))


def test_servers_that_have_not_answered_a_renewal_are_named(client, servers, permits):
    lock = client.acquire("job", ttl=1500, renew=True, alarms=True, permits=permits)
    for server in servers[1:]:
        server.freeze()
    for text in warning(lock), loss(lock):
        assert f"; {servers[1].address}, {servers[2].address}: " in text
        assert re.search("no answer.* Next: check that the server is not stuck", text)


def test_a_lease_without_renewal_does_not_blame_the_servers(client, servers, permits):
    servers[0].end()
    text = loss(client.acquire("job", ttl=300, renew=False, permits=permits))
    assert "ran out, because it was not renewed. Next: turn on automatic renewal" in text


def test_a_lease_that_has_reached_max_hold_names_that_option(client, family, permits):
    option = {"c": "max_hold_ms", "python": "max_hold", "nodejs": "maxHold", "go": "MaxHold"}
    text = loss(client.acquire("job", max_hold=300, renew=True, permits=permits))
    assert f"ran out, because {option[family]} allows no further renewal. Next: " in text


def test_a_paused_process_is_named_as_the_reason(client, program, permits):
    lock = client.acquire("job", ttl=600, renew=True, permits=permits)
    program.process.send_signal(signal.SIGSTOP)
    time.sleep(0.8)
    program.process.send_signal(signal.SIGCONT)
    assert re.search("this process was paused .* Next: use a TTL", loss(lock))


def test_deleted_keys_are_named_as_the_reason(client, servers, permits):
    lock = client.acquire("job", ttl=1500, renew=True, permits=permits)
    key, = until(lambda: servers[0].ask("KEYS", "job*"))
    until(lambda: count(servers, key) == 3)
    for server in servers:
        server.ask("DEL", key)
    assert re.search("no longer has this lease; .*: missing. Next: check whether", loss(lock))


@only_with_work
def test_interrupted_work_fails_with_the_reason(client, servers, permits):
    work = client.run("job", ttl=900, permits=permits)
    for server in servers:
        server.end()
    work.event("interrupted")
    with fails("EEXPIRED", "EATRISK") as caught:
        work.finish()
    assert "because too few nodes renewed it" in caught.value.text
