"""How a wait for a lock ends, and that it leaves nothing behind."""

import time

import pytest

from processes import until
from program import Failure, fails
from project import BUILD, has
from releases import await_release
from servers import Servers, count


@pytest.fixture
def holder(rival, servers):
    """The lock of another program. Its lease is longer than any scenario waits."""
    lock = rival.acquire("job", ttl=60000)
    until(lambda: count(servers, "job") == 3)
    return lock


each_number_of_names = pytest.mark.parametrize(
    "name", ["job", ["job", "job too"]], ids=["one name", "two names"])


def await_queue(servers, length):
    until(lambda: sum(server.ask("ZCARD", "job:line") >= length for server in servers) >= 2)


def await_waits(client, number):
    until(lambda: f"redlock_locks_waiting {number}\n" in client.metrics())


@pytest.mark.parametrize("wait", [None, 9 * 10**12], ids=["no limit", "centuries"])
def test_a_wait_ends_with_the_lock_when_that_is_released(client, servers, holder, wait):
    request = client.start_acquire("job", wait=wait)
    await_queue(servers, 1)
    assert not request.done
    holder.release()
    assert request.result().held
    request.result().release()
    await_release(servers, "job*")


def test_a_wait_ends_with_the_lock_when_the_other_lease_expires(client, connect):
    first = connect().acquire("job", ttl=1000)
    assert client.acquire("job").held
    assert not first.held


@pytest.mark.skipif(not has("cli"), reason="this needs a build with the command")
def test_a_place_in_the_queue_follows_the_servers_clock_after_drift(program, place):
    with Servers(place, f"{BUILD}/test/cli/tool_wall_clock.so", count=1) as own:
        own.wait_up(0)
        own.make_old()
        # The client reads the server's clock three times per max_ttl.
        client = program.open([own.url(0)], ttl=3000, max_ttl=3000, node_timeout=2000)
        client.acquire("first").release()
        own.ask(0, "SET", "job", "somebody else")
        own.clock(0, 50)

        def ticket_age_s():
            request = client.start_acquire("job")
            _, since_us = until(lambda: own.ask(0, "ZRANGE", "job:line", 0, 0, "WITHSCORES"))
            request.subject.cancel()
            until(lambda: not own.ask(0, "EXISTS", "job:line"))
            return int(own.ask(0, "TIME")[0]) - float(since_us) / 1e6

        until(lambda: abs(ticket_age_s()) < 5)


def test_each_client_in_the_queue_gets_its_turn(connect, servers, holder):
    requests = []
    for length in range(1, 5):
        requests.append(connect().start_acquire("job", ttl=60000))
        await_queue(servers, length)
    holder.release()
    while requests:
        [request] = until(lambda: [each for each in requests if each.done])
        requests.remove(request)
        request.result().release()
    await_release(servers, "job*")


def test_dead_waiters_neither_delay_a_live_one_nor_stay_in_the_queue(client, servers, holder):
    """The wait is shorter than the holder's lease, so a client that sleeps until then fails."""
    dead = [word for i in range(700) for word in (1, f"{'v' * 32}{'d' * 12}0100{i:016x}")]
    for server in servers:
        server.ask("ZADD", "job:line", *dead)
        server.ask("PEXPIRE", "job:line", 90000)
    request = client.start_acquire("job", wait=20000)
    until(lambda: all(server.ask("ZCARD", "job:line") == 1 for server in servers))
    holder.release()
    assert request.result().held


@each_number_of_names
def test_a_wait_fails_when_its_time_is_over_and_not_before(client, servers, holder, name):
    client.acquire("connected")
    begin = time.monotonic()
    with fails("ETIMEDOUT") as caught:
        client.acquire(name, wait=1000)
    assert time.monotonic() - begin >= 0.99
    assert "held" in caught.value.text
    await_release(servers, "job:line", "job too*")
    holder.release()
    await_release(servers, "job*")


def test_a_wait_reports_again_and_again_why_it_lasts(client, holder, family):
    lock = client.start_acquire("job", on_waiting=True).subject
    until(lambda: sum(why.codes == {"EHELD"} for why in lock.events("waiting")) >= 2)
    why = lock.events("waiting")[-1]
    assert "held" in why.text
    assert "job" in why.text or family == "c"


@each_number_of_names
def test_a_wait_can_be_cancelled(client, servers, holder, name):
    request = client.start_acquire(name, renew=True)
    await_waits(client, 1)
    await_queue(servers, 1)
    request.subject.cancel()
    with fails("ECANCELED"):
        request.result()
    await_waits(client, 0)
    await_release(servers, "job:line", "job too*")
    holder.extend()
    holder.release()
    await_release(servers, "job*")


def test_cancelling_a_wait_that_is_over_leaves_the_lock_alone(client):
    lock = client.acquire("job", ttl=60000, alarms=True)
    lock.cancel()
    lock.extend()
    assert lock.held and not lock.events("alarm")


@each_number_of_names
def test_waits_that_end_at_any_moment_leave_nothing(client, connect, servers, name):
    askers = (client, "job"), (connect(), name), (client, name)
    for turn in range(60):
        wait = 1 + turn % 5 if turn % 3 == 0 else None
        requests = [
            each.start_acquire(wanted, ttl=60000, renew=True, wait=wait) for each, wanted in askers]
        time.sleep(turn % 20 / 5000)
        for request in requests if wait is None else []:
            request.subject.start("cancel")
        while requests:
            request = until(lambda: [each for each in requests if each.done])[0]
            requests.remove(request)
            try:
                lock = request.result()
            except Failure as failure:
                assert failure.codes & ({"ETIMEDOUT", "ENOQUORUM"} if wait else {"ECANCELED"})
            else:
                lock.release()
    await_release(servers, "job*")
