"""The metrics that the manual's alerts use mean the same in every language."""

import re
from typing import Optional

import pytest

from processes import until
from program import Client, fails


def metric(client: Client, name: str) -> float:
    samples = re.findall(rf"^redlock_{name}(?:{{.*}})? (\S+)$", client.metrics(), re.MULTILINE)
    return sum(map(float, samples))


def leases(client: Client) -> list[float]:
    names = "grants_total", "releases_total", "losses_total", "locks_held"
    return [metric(client, name) for name in names]


def test_grants_add_up_after_a_handover_and_a_leave(client: Client) -> None:
    first = client.acquire("job", ttl=60000)
    waiter = client.start_acquire("job", ttl=60000)
    until(lambda: metric(client, "locks_waiting") == 1)
    first.release()
    second = waiter.result()
    assert leases(client) == [2, 1, 0, 1]
    second.leave()
    assert leases(client) == [2, 2, 0, 0]


@pytest.mark.parametrize("permits", [None, 2], ids=["lock", "permit"])
def test_a_timeout_shows_in_the_waits_and_in_the_age_of_the_lease(
    client: Client, rival: Client, permits: Optional[int]
) -> None:
    held = [rival.acquire("job", ttl=60000, permits=permits) for _ in range(permits or 1)]
    with fails("ETIMEDOUT"):
        client.acquire("job", wait=700, permits=permits)
    assert (metric(client, "wait_timeouts_total"), metric(client, "waits_total")) == (1, 1)
    assert metric(client, "wait_seconds_total") >= 0.3
    assert metric(rival, "oldest_lease_age_seconds") >= 0.6
    for lock in held:
        lock.release()
    assert metric(rival, "oldest_lease_age_seconds") == 0
