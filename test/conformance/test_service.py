"""What a service needs: its health, waits that end during an outage, and an orderly end."""

import pytest

from marks import only_with_work
from processes import until
from program import fails
from records import records
from servers import count, renewed


def waiting(client, name, **options):
    """Start a wait for a lock that another client has, and return once it has been refused."""
    wait = client.start_acquire(name, on_waiting=True, **options)
    until(lambda: wait.done or wait.subject.events("waiting"))
    return wait


def is_drained(client):
    with fails("EHELD", "ECLOSED") as caught:
        client.acquire("job", wait=0)
    return "ECLOSED" in caught.value.codes


def test_on_quorum_reports_when_locks_can_be_acquired_and_why_not(connect, servers):
    client = connect(on_quorum=True, guard="off", reconnect_max=100)
    assert not client.event("quorum").codes
    # A server that ends during the login is reported with another error.
    until(lambda: all(records(server) for server in servers))
    for server in servers[:2]:
        server.end()
    why = client.event("quorum", 1)
    assert why.codes == {"ENOQUORUM"} and why.text.startswith("too few nodes can vote")
    assert any(f"{server.address}: unreachable" in why.text for server in servers[:2])
    servers[0].start()
    assert not client.event("quorum", 2).codes
    assert len(client.events("quorum")) == 3


def test_on_quorum_reports_servers_that_are_missing_from_the_start(program, place):
    why = program.open([f"unix://{place}/missing"], on_quorum=True).event("quorum")
    assert why.codes == {"ENOQUORUM"} and "missing: unreachable" in why.text


def test_quorum_wait_ends_a_wait_while_too_few_servers_can_vote(client, servers):
    for server in servers[:2]:
        server.end()
    for kind in {}, {"permits": 2}, {"shared": True}:
        for limit in 1, 200:
            with fails("ENOQUORUM"):
                client.acquire("job", quorum_wait=limit, **kind)


def test_quorum_wait_does_not_end_a_wait_for_another_client(client, rival):
    lock = rival.acquire("job", ttl=60000)
    wait = waiting(client, "job", quorum_wait=1)
    lock.release()
    assert wait.result().held


def test_a_drain_ends_waits_begins_nothing_and_lets_holders_finish(client, servers, rival):
    token = rival.acquire("other", ttl=60000).token
    lock = client.acquire("job", ttl=3000, renew=True, alarms=True)
    until(lambda: count(servers, "job") == 3)
    wait = waiting(client, "other")
    drain = client.start("drain")
    with fails("ECLOSED"):
        wait.result()
    with fails("ECLOSED"):
        client.acquire("new")
    with fails("ECLOSED"):
        client.adopt("other", token)
    assert renewed(servers[0], "job")
    lock.extend()
    assert lock.held and not lock.events("alarm") and not drain.done
    lock.release()
    drain.result()
    assert client.peek("job") is None
    client.drain()  # Nothing is left to wait for.


@only_with_work
def test_a_drain_waits_for_work_and_does_not_interrupt_it(client, rival):
    work = client.run("job")
    drain = client.start("drain")
    until(lambda: is_drained(client))
    work.extend()
    assert not drain.done and not work.events("interrupted")
    work.finish()
    drain.result()
    assert rival.peek("job") is None


def test_closing_a_client_ends_its_drain(client, servers, family):
    lock = client.acquire("job", ttl=60000, renew=True)
    drain = client.start("drain")
    until(lambda: is_drained(client))
    client.close()
    if family == "python":  # Its drain() answers whether nothing is held any more.
        drain.result()
    else:
        with fails("ECLOSED"):
            drain.result()
    assert not lock.held
    until(lambda: count(servers, "job") == 0)


def test_closing_a_client_releases_its_locks_and_ends_its_waits(client, servers, rival):
    rival.acquire("other", ttl=60000)
    lock = client.acquire("job", ttl=60000, renew=True, alarms=True)
    waits = [client.start_acquire("other") for _ in range(10)]
    until(lambda: "redlock_locks_waiting 10" in client.metrics())
    client.close()
    assert not lock.held and rival.peek("job") is None
    assert "ECLOSED" in lock.event("alarm").codes
    for wait in waits:
        with fails("ECLOSED") as caught:
            wait.result()
        assert "other" in caught.value.text
    until(lambda: count(servers, "job") == 0)


@pytest.mark.not_in(c="closing a client frees it")
def test_a_closed_client_says_so(client, urls, family):
    lock = client.acquire("job")
    client.close()
    client.close()
    of_a_lock = [
        client.start_acquire("job"), client.start_acquire("job", wait=0),
        client.start_adopt("job", "token"), client.start_run("job").request,
        client.start("peek", name="job"), lock.start("extend"),
    ]
    others = [client.start("set_nodes", servers=urls)]
    if family != "python":  # Its drain() answers whether nothing is held any more.
        others.append(client.start("drain"))
    for request in of_a_lock + others:
        with fails("ECLOSED") as caught:
            request.result()
        assert "the client is closed" in caught.value.text
        if request in of_a_lock and family != "python":  # There, the client itself refuses.
            assert "job" in caught.value.text


@pytest.mark.parametrize("hung", [1, 3])
def test_closing_a_client_does_not_wait_for_ever_for_servers_that_hang(connect, servers, hung):
    client = connect(node_timeout=1000)
    client.acquire("job", ttl=60000, renew=True)
    until(lambda: count(servers, "job") == 3)
    for server in servers[:hung]:
        server.freeze()
    client.close()
    for server in servers:
        server.thaw()
    until(lambda: count(servers, "job") == 0)
