"""How a lease is extended, how it ends, and what the program is told."""

import os
import signal

import pytest

from processes import stat, until
from program import fails
from servers import count


def alarm(lock, code):
    return until(lambda: [each for each in lock.events("alarm") if code in each.codes])[0]


def change_keys(servers, command, key, *arguments):
    until(lambda: count(servers, key) == 3)
    for server in servers:
        server.ask(command, key, *arguments)


def assert_over(lock, code, state=None):
    state = state or lock.state(with_token=True)
    assert (state.held, float(state.validity), state.fence, state.token) == ("0", 0, "0", "")
    for operation in lock.extend, lock.release:
        with fails(code):
            operation()


def test_a_lease_is_at_risk_and_then_expires(client, family):
    lock = client.acquire("job", ttl=3000, at_risk=2000, fence=True, alarms=True)
    assert lock.event("alarm").codes == {"EATRISK"}
    assert lock.validity <= 2010
    until(lambda: not lock.held)
    if family in ("c", "python"):
        alarm(lock, "EEXPIRED")
    assert_over(lock, "EEXPIRED")


def test_a_lease_at_risk_is_still_held_and_can_be_extended(client, family):
    lock = client.acquire("job", ttl=60000, at_risk=57500, alarms=True)
    assert lock.event("alarm").codes == {"EATRISK"}
    assert 0 < lock.validity <= 57510
    lock.extend()
    if family in ("c", "python"):  # A signal or a context fires only once.
        assert lock.event("alarm", 1).codes == {"EATRISK"}
    assert lock.held


def test_a_risk_that_is_there_from_the_start_is_reported_once(client):
    lock = client.acquire("job", ttl=60000, max_hold=15000, at_risk=20000, alarms=True)
    assert lock.event("alarm").codes == {"EATRISK"}
    client.acquire("later").release()
    assert lock.held and len(lock.events("alarm")) == 1


def test_a_lease_outlasts_its_ttl_if_it_is_extended_or_renewed(client, rival):
    renewed = client.acquire("renewed", ttl=4000, at_risk=500, renew=True, alarms=True)
    extended = client.acquire("extended", ttl=4000)
    plain = client.acquire("plain", ttl=4000)
    until(lambda: extended.extend() or client.peek("plain") is None)
    assert renewed.held and extended.held and not plain.held
    assert not renewed.events("alarm")
    for name in "renewed", "extended":
        with fails("EHELD"):
            rival.acquire(name, wait=0)


def test_a_server_with_a_higher_fencing_token_votes_for_the_holder(client, servers):
    client.acquire("connected")
    until(lambda: count(servers, "connected") == 3)
    servers[2].ask("SET", "job", "loser")
    lock = client.acquire("job", ttl=60000, fence=True)
    higher = lock.fence + 10_000_000
    servers[2].ask("SET", "job:fence", higher, "PX", 86400000)
    servers[0].end()
    servers[2].ask("DEL", "job")

    lock.extend()
    assert int(lock.state().fence) == lock.fence
    assert [int(server.ask("GET", "job:fence")) for server in servers[1:]] == [lock.fence, higher]
    lock.release()
    assert client.acquire("job", fence=True).fence > higher


def test_max_hold_ends_a_lease_that_is_renewed(client, servers, rival):
    lock = client.acquire("job", ttl=3000, renew=True, max_hold=4500, alarms=True)
    until(lambda: count(servers, "job") == 3)
    first_end = servers[0].ask("PEXPIRETIME", "job")
    until(lambda: servers[0].ask("PEXPIRETIME", "job") > first_end)
    assert rival.acquire("job").held
    lock.event("alarm")
    assert_over(lock, "EEXPIRED")


def test_a_lease_that_expires_while_the_process_is_stopped_is_not_held(program, client, rival):
    lock = client.acquire("job", ttl=1000, renew=True, fence=True, alarms=True)
    program.process.send_signal(signal.SIGSTOP)
    rival.acquire("job")
    first_look = lock.start("state", with_token=True)
    program.process.send_signal(signal.SIGCONT)
    assert_over(lock, "EEXPIRED", first_look.result())
    lock.event("alarm")


def test_a_lease_that_was_released_or_left_raises_no_alarm(client):
    options = {"ttl": 3000, "at_risk": 100, "alarms": True}
    released = client.acquire("released", **options)
    released.release()
    left = client.acquire("left", **options)
    left.leave()
    until(lambda: client.peek("left") is None)
    assert not released.events("alarm") and not left.events("alarm")


@pytest.mark.parametrize("key, permits", [("job", None), ("job#0", 1)], ids=["lock", "permit"])
def test_a_lease_is_lost_as_soon_as_extend_finds_its_keys_deleted(client, servers, key, permits):
    lock = client.acquire("job", ttl=60000, permits=permits, alarms=True)
    change_keys(servers, "DEL", key)
    with fails("ELOST") as caught:
        lock.extend()
    assert "no longer has this lease" in caught.value.text
    assert_over(lock, "ELOST")
    alarm(lock, "ELOST")


@pytest.mark.not_in(**dict.fromkeys(
    ["nodejs", "go"], "the extension may be reported before the next reply is read"))
def test_a_loss_found_just_after_the_quorum_is_not_called_an_expiry(program, connect, servers):
    client = connect(guard="off")  # Otherwise a missing key costs another round trip.
    deleted, intact, repaired = servers
    repaired.ask("SET", "job", "loser")
    # With a supplied token, only an extension restores a missing key.
    lock = client.acquire("job", ttl=60000, token="mine")
    client.acquire("later")
    until(lambda: count(servers, "later") == 3)
    for server in deleted, repaired:
        server.ask("DEL", "job")
    for server in deleted, intact:
        server.freeze()
    extension = lock.start("extend")
    until(lambda: repaired.ask("EXISTS", "job"))

    # The client reads the reply that completes the quorum together with the one after it.
    program.process.send_signal(signal.SIGSTOP)
    threads = os.listdir(f"/proc/{program.process.pid}/task")
    until(lambda: all(stat(thread)[0] in "TX" for thread in threads))
    for server in intact, deleted:
        server.thaw()
        server.ask("PING")
    program.process.send_signal(signal.SIGCONT)
    with fails("ELOST"):
        extension.result()


def test_a_lease_is_lost_as_soon_as_a_renewal_finds_another_owner(client, servers):
    lock = client.acquire("job", ttl=6000, renew=True, alarms=True)
    change_keys(servers, "SET", "job", "another owner")
    alarm(lock, "ELOST")
    assert not lock.held
    for operation in lock.extend, lock.leave:
        with fails("ELOST"):
            operation()
    with fails("ELOST", "EEXPIRED"):
        lock.release()
    assert {server.ask("GET", "job") for server in servers} == {"another owner"}


def test_a_lease_is_over_when_its_client_is_closed(client):
    lock = client.acquire("job", ttl=60000)
    client.close()
    assert_over(lock, "ECLOSED")
