"""What a lock gets that has waited behind another lock of the same client."""

import re
import time
from typing import Any

import pytest

from processes import until
from program import Client, Lock, Request, fails
from servers import Server, count, renewed

Options = dict[str, Any]

KINDS = pytest.mark.parametrize("key, kind", [
    ("job", {}), ("job", {"fence": True}), ("job#0", {"permits": 1}),
], ids=["plain", "fenced", "permit"])
PERMITS = pytest.mark.parametrize("permits", [None, 1], ids=["lock", "permit"])


def metric(client: Client, name: str) -> int:
    return int(re.findall(rf"^redlock_{name}\S* (\d+)$", client.metrics(), re.MULTILINE)[0])


def enqueue(client: Client, **options: Any) -> Request:
    """Let another lock of the client wait behind the one that holds "job"."""
    request = client.start_acquire("job", **options)
    until(lambda: metric(client, "locks_waiting") == 1)
    client.acquire("later").release()  # A semaphore asks the servers once before it queues.
    return request


def succeed(holder: Lock, waiter: Request) -> Lock:
    holder.release()
    return waiter.result()


def ms_since(start: float) -> float:
    return (time.monotonic() - start) * 1000


# ---- A whole lease -------------------------------------------------------------------------------


@pytest.mark.parametrize("kind", [{}, {"fence": True}, {"permits": 1}, {"max_hold": 5800}], ids=str)
def test_the_next_waiter_gets_a_whole_lease(client: Client, kind: Options) -> None:
    first = client.acquire("job", ttl=6000, **kind)
    waiter = enqueue(client, ttl=6000, **kind)
    until(lambda: first.validity < 5400)
    start = time.monotonic()
    validity = succeed(first, waiter).validity
    drift = 6000 * 0.01 + 2
    assert validity >= 0.98 * kind.get("max_hold", 6000) - drift - ms_since(start)


@PERMITS
def test_a_short_hold_is_handed_over_without_the_servers(
        client: Client, servers: list[Server], permits: int | None) -> None:
    first = client.acquire("job", ttl=60000, permits=permits, renew=True, alarms=True)
    first.extend()
    assert first.held
    # With the shorter TTL, the hold counts as short however slow this machine is.
    waiter = enqueue(client, ttl=30000, permits=permits)
    for server in servers:
        server.freeze()
    assert succeed(first, waiter).held


# ---- No false alarm ------------------------------------------------------------------------------


def test_a_renewing_lease_is_not_at_risk_after_handovers(
        client: Client, servers: list[Server]) -> None:
    options = {"ttl": 4500, "renew": True, "alarms": True}
    locks = [client.acquire("job", **options)]
    for _ in range(2):
        waiter = enqueue(client, **options)
        time.sleep(0.9)  # Each hold ends before its renewal is due, but the two together do not.
        locks.append(succeed(locks[-1], waiter))
    until(lambda: count(servers, "job") == 3)
    time.sleep(0.2)  # The handover may still be extending the key.
    assert renewed(servers[0], "job")
    assert locks[-1].held and not any(lock.events("alarm") for lock in locks)


# ---- A released token is dead --------------------------------------------------------------------


@KINDS
def test_a_token_that_was_read_has_no_power_over_the_next_lease(
        client: Client, rival: Client, key: str, kind: Options) -> None:
    lock = client.acquire("job", ttl=60000, **kind)
    for extends in False, True:
        waiter = enqueue(client, ttl=60000, **kind)
        token = lock.token
        if extends:
            lock.extend()
        lock = succeed(lock, waiter)
        with fails("ELOST"):
            rival.adopt(key, token)
        assert lock.held


@KINDS
def test_a_token_cannot_be_read_after_it_was_handed_over(
        client: Client, rival: Client, key: str, kind: Options) -> None:
    first = client.acquire("job", ttl=60000, **kind)
    second = succeed(first, enqueue(client, ttl=60000, **kind))
    assert metric(client, "handed_on_total") == 1
    assert first.token == b""
    assert rival.adopt(key, second.token).held


def test_a_read_that_races_with_the_release_never_gets_the_next_token(client: Client) -> None:
    for turn in range(20):
        first = client.acquire("job", ttl=60000)
        waiter = enqueue(client, ttl=60000)
        reads = [first.start("state", with_token=True) for _ in range(turn % 2)]
        release = first.start("release")
        reads += [first.start("state", with_token=True) for _ in range(3)]
        release.result()
        second = waiter.result()
        assert second.token not in [each.result().fields["token"] for each in reads]
        second.release()
