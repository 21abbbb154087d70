"""Servers that are killed, hang or come back: a minority of them costs nothing, and the program
learns in time that a majority is gone."""

import re
import signal
import time
from collections.abc import Callable

import pytest

from processes import stat, until
from program import Client, Failure, fails
from releases import await_release
from servers import Server, count, renewed

# A client that waits for a server with these timeouts takes longer than a scenario may.
FOR_EVER = {"node_timeout": 50000, "connect_timeout": 50000, "ttl": 60000}


def works(client, name):
    for _ in range(5):
        lock = client.acquire(name)
        lock.extend()
        assert lock.held and client.peek(name) is not None
        lock.release()


def is_queued(servers, name):
    return all(server.ask("KEYS", f"{name}?*") for server in servers)


def test_two_of_five_servers_may_be_killed_and_later_two_others(program, new_servers):
    servers = new_servers(5)
    options = {"ttl": 3000, "max_ttl": 3000, "node_timeout": 5000, "reconnect_max": 100}
    client = program.open([server.url for server in servers], **options)
    lock = client.acquire("held", renew=True, alarms=True)
    until(lambda: count(servers, "held") == 5)
    for server in servers[:2]:
        server.end()
    works(client, "killed")
    for server in servers[:2]:
        server.start()
    until(lambda: count(servers, "held") == 5)  # A renewal writes the key there again.
    for server in servers[:2]:
        program.open([server.url], **options).acquire("after the restart guard").release()
    lock.extend()
    for server in servers[2:4]:
        server.end()
    works(client, "others killed")
    assert renewed(servers[0], "held") and lock.held and not lock.events("alarm")
    lock.release()


def test_a_server_that_hangs_is_not_waited_for(connect, servers):
    client = connect(**FOR_EVER)
    lock = client.acquire("held", ttl=3000, renew=True, alarms=True)
    until(lambda: count(servers, "held") == 3)
    servers[1].freeze()
    works(client, "old client")
    works(connect(**FOR_EVER), "new client")
    assert renewed(servers[0], "held") and renewed(servers[0], "held")
    servers[1].thaw()
    assert lock.held and not lock.events("alarm")
    lock.release()
    # What the server grants late is released, too.
    await_release(servers, "held", "old client", "new client")


@pytest.mark.parametrize("fault", ["freeze", "end"])
def test_a_server_that_fails_holds_up_no_waiting_client(connect, servers, rival, fault):
    lock = rival.acquire("job", ttl=60000)
    until(lambda: count(servers, "job") == 3)
    wait = connect(**FOR_EVER).start_acquire("job")
    until(lambda: is_queued(servers, "job"))
    getattr(servers[0], fault)()
    lock.release()
    assert wait.result().held


def test_a_holder_is_warned_in_time_and_keeps_its_lock_if_the_majority_returns(client, servers):
    lock = client.acquire("job", ttl=8000, at_risk=5000, renew=True, alarms=True)
    until(lambda: count(servers, "job") == 3)
    for server in servers[:2]:
        server.freeze()
    assert "EATRISK" in lock.event("alarm").codes and lock.held
    servers[0].thaw()
    until(lambda: lock.validity > 5000)
    lock.release()


def test_a_majority_that_hangs_ends_leases_and_waits_until_it_returns(connect, servers):
    client = connect(node_timeout=1000, reconnect_max=100)
    lock = client.acquire("held", ttl=3000, renew=True, alarms=True)
    until(lambda: count(servers, "held") == 3)
    for server in servers[:2]:
        server.freeze()
    refused = client.start_acquire("refused", wait=2500)
    after = client.start_acquire("after", on_waiting=True)
    assert "EATRISK" in lock.event("alarm").codes
    until(lambda: not lock.held)
    with fails("ENOQUORUM") as caught:
        refused.result()
    assert "refused" in caught.value.text
    assert all(server.address in caught.value.text for server in servers[:2])
    after.subject.event("waiting")
    assert {each.code for each in after.subject.events("waiting")} == {"ENOQUORUM"}
    for server in servers[:2]:
        server.thaw()
    after.result().release()
    client.acquire("held").release()
    await_release(servers, "held", "refused", "after")


def test_a_canceled_wait_does_not_wait_for_servers_that_hang(connect, servers):
    client = connect(**FOR_EVER)
    works(client, "connected")
    for server in servers[:2]:
        server.freeze()
    wait = client.start_acquire("job")
    until(lambda: count(servers, "job") == 1)
    wait.subject.cancel()
    with fails("ECANCELED"):
        wait.result()
    for server in servers[:2]:
        server.thaw()
    await_release(servers, "job")


def test_each_operation_fails_without_a_majority_and_a_release_still_counts(client, servers):
    lock = client.acquire("job", ttl=60000)
    for server in servers[:2]:
        server.end()
    with fails("ENOQUORUM"):
        lock.extend()
    assert lock.held
    with fails("ENOQUORUM"):
        lock.release()
    assert not lock.held
    with fails("ENOQUORUM"):
        client.peek("job")
    with fails("ENOQUORUM"):
        client.acquire("job", wait=0)


def test_a_restarted_majority_grants_nothing_while_a_forgotten_lease_lasts(connect, servers):
    one, other = (connect(ttl=2000, max_ttl=2000, reconnect_max=100) for _ in range(2))
    lock = one.acquire("job")
    for server in servers[:2]:
        server.restart()
    other.acquire("job")
    assert not lock.held


def test_a_process_that_is_stopped_during_its_login_gets_a_whole_lease_and_no_outage(
    program, connect, servers
):
    for server in servers[1:]:
        server.freeze()  # This holds the login until the process is stopped.
    client = connect(node_timeout=1000, connect_timeout=1000, on_quorum=True)
    attempt = client.start_acquire("job", ttl=10000, wait=0)
    until(lambda: count(servers, "job") == 1)
    program.process.send_signal(signal.SIGSTOP)
    until(lambda: stat(program.process.pid)[0] == "T")
    for server in servers[1:]:
        server.thaw()
    time.sleep(1.1)
    resumed = time.monotonic()
    program.process.send_signal(signal.SIGCONT)
    # The lease has at least 98% of its TTL, less the drift allowance, and began after the stop.
    assert attempt.result().validity + (time.monotonic() - resumed) * 1000 > 9690
    assert not client.event("quorum").codes and len(client.events("quorum")) == 1
    assert not program.warnings("no answer")


@pytest.mark.not_in(c="the library has no log; on_waiting reports why a lock waits")
def test_an_outage_is_logged_once_and_other_waits_are_not(program, client, rival, place):
    rival.acquire("held", ttl=60000)
    client.start_acquire("held")
    missing = [f"{place}/missing-{number}" for number in range(3)]
    cut_off = program.open([f"unix://{path}" for path in missing])
    told = cut_off.start_acquire("told", on_waiting=True)
    for _ in range(50):
        cut_off.start_acquire("job")
    until(lambda: program.warnings("waiting for"))
    told.subject.event("waiting", len(told.subject.events("waiting")) + 1)
    line, = program.warnings("lock ")
    assert re.search("lock .job.: too few nodes can vote.*; waiting for [0-9]+ s$", line)
    assert f"{', '.join(missing)}: unreachable" in line
    assert {"nodejs": "RedlockWarning: ", "go": "redlock: "}.get(program.family, "") in line


def test_a_wait_behind_another_one_does_not_take_an_outage_for_a_holder(
    connect: Callable[..., Client], servers: list[Server]
) -> None:
    for server in servers:
        server.freeze()
    client = connect(node_timeout=300, connect_timeout=300)
    for request in [client.start_acquire("job", wait=100) for _ in range(2)]:
        with pytest.raises(Failure) as caught:
            request.result()
        assert "EHELD" not in caught.value.codes and "held" not in caught.value.text
