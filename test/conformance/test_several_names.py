"""A lock on several names has one fencing token for all of them, and waits in their queues."""

import time
from collections.abc import Callable

import pytest

from processes import until
from program import Client, Lock, fails
from queues import await_waiters
from releases import await_release
from servers import Server, count

Connect = Callable[..., Client]
# Clients estimate the servers' time. Two that ask this far apart are in order by that time, too.
APART_S = 0.15
each_order = pytest.mark.parametrize("one, other", ["ab", "ba"])


def hold(client: Client, servers: list[Server], name: str, **options: object) -> Lock:
    """The lease is longer than any scenario waits."""
    lock = client.acquire(name, ttl=60000, **options)
    until(lambda: count(servers, name) == len(servers))
    return lock


def stored_fences(server: Server) -> set[int]:
    return {int(server.ask("GET", f"{name}:fence") or 0) for name in "ab"}


@each_order
def test_one_fencing_token_is_in_order_with_those_of_each_name(
    client: Client, connect: Connect, rival: Client, servers: list[Server], one: str, other: str
) -> None:
    # The tokens are ahead of the clock, which would otherwise put them in order by itself.
    ahead = int((time.time() + 30) * 1_000_000)
    for server in servers:
        server.ask("SET", f"{one}:fence", ahead, "PX", 86400000)
    earlier = rival.acquire(one, fence=True)
    before = earlier.fence
    earlier.release()
    both = client.acquire(["a", "b"], fence=True, ttl=60000)
    fence = both.fence
    assert ahead < before < fence
    assert sum(stored_fences(server) == {fence} for server in servers) >= 2
    both.extend()
    assert both.fence == fence
    both.release()
    assert connect().acquire(other, fence=True).fence > fence


@pytest.mark.parametrize("fence", [False, True], ids=["plain", "fence"])
def test_waiters_for_one_name_and_for_several_are_served_in_order_of_arrival(
    connect: Connect, rival: Client, servers: list[Server], fence: bool
) -> None:
    holder, requests = hold(rival, servers, "b"), []
    for names in ["b"], ["a", "b"], ["b"], ["c", "b"], ["b"]:
        requests.append(connect().start_acquire(names, fence=fence, ttl=60000))
        await_waiters(servers, "b", len(requests))
        time.sleep(APART_S)
    holder.release()
    while requests:
        assert until(lambda: [each for each in requests if each.done]) == requests[:1]
        requests.pop(0).result().release()
    await_release(servers, "?", "?:line")


@each_order
def test_a_waiter_gives_up_a_free_name_to_a_program_that_nests_single_locks(
    client: Client, rival: Client, servers: list[Server], one: str, other: str
) -> None:
    outer = hold(rival, servers, one)
    request = client.start_acquire(["a", "b"], ttl=60000)
    await_waiters(servers, one, 1)
    for _ in range(3):
        rival.acquire(other, ttl=60000).release()
    inner = rival.acquire(other, ttl=60000)
    outer.release()
    # The roles are now reversed: the waiter wakes up, and has to give up the first name.
    await_waiters(servers, other, 1)
    rival.acquire(one, ttl=60000).release()
    assert not request.done
    inner.release()
    assert request.result().held


def test_a_waiter_comes_after_earlier_readers_and_before_later_ones(
    client: Client, connect: Connect, rival: Client, servers: list[Server]
) -> None:
    reader = hold(rival, servers, "b", shared=True)
    request = client.start_acquire(["a", "b"], fence=True, ttl=60000)
    await_waiters(servers, "b", 1)
    time.sleep(APART_S)
    later = connect().start_acquire("b", shared=True, ttl=60000)
    await_waiters(servers, "b", 2)
    rival.acquire("a", shared=True).release()
    assert not request.done
    reader.release()
    both = request.result()
    with fails("EHELD"):
        rival.acquire("a", shared=True, wait=0)
    assert not later.done
    both.release()
    assert later.result().held
