"""Locks of all kinds: one name or several, readers and permits. Also peek and metrics."""

import os

import pytest

from processes import until
from program import Failure, fails
from servers import count


def is_free(client, name, **options):
    try:
        client.acquire(name, wait=0, **options).release()
    except Failure as failure:
        assert failure.codes == {"EHELD"}, failure
        return False
    return True


def is_shared(client, name):
    return client.start("peek", name=name).result().shared == "1"


def test_a_lock_is_held_until_it_is_released(client, servers):
    lock = client.acquire("job", ttl=60000)
    assert lock.held and 30000 < lock.validity <= 60000
    assert (lock.fence, lock.permit) == (0, -1)
    until(lambda: count(servers, "job") == 3)
    assert {server.ask("GET", "job") for server in servers} == {lock.token.decode()}
    lock.release()
    assert not lock.held
    until(lambda: count(servers, "job") == 0)
    for operation in lock.release, lock.extend:
        with fails("EEXPIRED"):
            operation()


def test_one_attempt_fails_if_any_client_has_the_lock(client, connect, rival):
    client.acquire("ours", ttl=60000)
    rival.acquire("theirs", ttl=60000)
    for asking, name in (client, "ours"), (connect(), "ours"), (rival, "ours"), (client, "theirs"):
        with fails("EHELD") as caught:
            asking.acquire(name, wait=0)
        assert "held" in caught.value.text
        assert name in caught.value.text or asking.program.family == "c"
    assert is_free(client, "other")


def test_a_lock_gets_all_of_its_names_or_none(client, rival, family):
    lock = client.acquire(["a", "b"], ttl=60000)
    assert not is_free(rival, "a") and not is_free(rival, "b")
    with fails("ETIMEDOUT"):
        client.acquire(["c", "a"], wait=500)
    rival.acquire("c").release()
    lock.release()
    with fails("EEXPIRED") as caught:
        lock.extend()
    assert "a, b" in caught.value.text or family == "c"
    assert rival.acquire(["b", "a"]).held


def test_a_name_may_have_any_bytes(client, servers, rival):
    for name in "é ☃", b"a\0b\n\xff", "%s", "x" * 65536:
        lock = client.acquire(name, ttl=60000)
        until(lambda: count(servers, os.fsencode(name)) == 3)
        assert not is_free(client, name) and not is_free(rival, name)
        assert is_free(client, "a")
        lock.release()
        until(lambda: count(servers, os.fsencode(name)) == 0)


def test_readers_share_a_lock_and_exclude_writers(client, rival):
    readers = [each.acquire("job", shared=True, ttl=60000) for each in (client, client, rival)]
    assert not is_free(client, "job") and not is_free(rival, "job")
    assert is_shared(client, "job")
    writer = client.start_acquire("job", ttl=60000)
    for reader in readers:
        assert reader.held and not writer.done
        reader.release()
    assert writer.result().held
    assert not is_free(client, "job", shared=True) and not is_free(rival, "job", shared=True)
    assert not is_shared(client, "job")


def test_a_lock_with_permits_has_that_many_holders(client, rival):
    options = {"permits": 2, "ttl": 60000}
    ours, theirs = client.acquire("job", **options), rival.acquire("job", **options)
    assert {ours.permit, theirs.permit} == {0, 1}
    assert not is_free(client, "job", **options)
    ours.extend()
    number, waiter = ours.permit, client.start_acquire("job", **options)
    ours.release()
    assert (ours.permit, waiter.result().permit) == (-1, number)
    assert theirs.held


def test_fencing_tokens_grow_from_holder_to_holder(client, rival):
    last = 0
    for each in client, client, rival, client:
        lock = each.acquire("job", fence=True)
        assert last < lock.fence < 2**53
        last = lock.fence
        lock.extend()
        assert lock.fence == last
        lock.release()
    assert client.acquire("job").fence == 0


@pytest.mark.parametrize("key_format", ["%s", "lock:{%s}%%"])
def test_peek_calls_a_semaphore_held_while_any_permit_is(connect, servers, key_format):
    holder, client = (connect(key_format=key_format, guard="off") for _ in range(2))
    permits = [holder.acquire("pool", permits=2, ttl=ttl) for ttl in (60000, 40000)]
    assert 0 < client.peek("pool") <= 40000 and not is_shared(client, "pool")
    permits[1].release()
    assert 40000 < client.peek("pool") <= 60000
    permits[0].release()
    assert client.peek("pool") is None


def test_peek_needs_a_quorum_for_a_permit_and_no_more(connect, servers):
    client = connect(node_timeout=60000, ttl=60000)
    for server, owner in zip(servers, ["one", "another"]):
        server.ask("SET", "pool#63", owner, "PX", 60000)
    assert client.peek("pool") is None
    servers[1].ask("SET", "pool#63", "one", "PX", 60000)
    servers[2].freeze()
    assert client.peek("pool") > 0 and client.peek("other") is None
    servers[1].ask("DEL", "pool#63")
    servers[2].end()
    with fails("ENOQUORUM"):
        client.peek("pool")


def test_peek_shows_whether_a_lock_is_held_and_for_how_long(client, servers, rival):
    assert client.peek("job") is None
    rival.acquire("job", ttl=60000)
    until(lambda: count(servers, "job") == 3)
    assert 30000 < client.peek("job") <= 60000
    for server in servers:
        server.ask("PERSIST", "job")
    assert client.peek("job") == -1


def test_metrics_count_the_locks_and_can_have_a_label(client):
    lock = client.acquire("job", ttl=60000)
    waiter = client.start_acquire("job")
    until(lambda: "redlock_locks_waiting 1\n" in client.metrics())
    assert "# TYPE redlock_locks_held gauge\n" in client.metrics()
    assert 'redlock_locks_held{client="billing"} 1\n' in client.metrics("billing")
    lock.release()
    waiter.result().release()
    until(lambda: "redlock_locks_held 0\n" in client.metrics())


@pytest.mark.parametrize("fence", [False, True], ids=["plain", "fence"])
def test_programs_in_several_languages_take_turns(client, connect, rival, start, urls, fence):
    clients = [client] * 40 + [connect(), rival, start("python").open(urls, node_timeout=5000)] * 3
    requests = [each.start_acquire("job", fence=fence, ttl=60000) for each in clients]
    fences = []
    while requests:
        [request] = until(lambda: [each for each in requests if each.done])
        requests.remove(request)
        state = request.result().state()
        assert state.held == "1" and not any(each.done for each in requests)
        fences.append(int(state.fence))
        request.result().release()
    assert fences == (sorted(set(fences) - {0}) if fence else [0] * len(clients))
