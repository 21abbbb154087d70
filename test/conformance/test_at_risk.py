"""A lease is reported to be at risk only when it is, and the warning gives the right reason."""

import re
import time
from collections.abc import Callable

import pytest

from marks import only_with_work
from processes import until
from program import Client, Program, fails
from servers import Server, count, renewed

MAX_HOLD = {"c": "max_hold_ms", "python": "max_hold", "nodejs": "maxHold", "go": "MaxHold"}
PERMITS = pytest.mark.parametrize("permits", [None, 1], ids=["lock", "permit"])


def test_a_renewing_lease_is_not_at_risk_in_a_rolling_restart(
        program: Program, new_servers: Callable[..., list[Server]]) -> None:
    servers = new_servers(3, "appendonly yes", "appendfsync always")
    client = program.open([each.url for each in servers], node_timeout=5000, guard="durable",
                          reconnect_min=60000, reconnect_max=60000)  # As after a long outage.
    lock = client.acquire("job", ttl=6000, renew=True, alarms=True)
    until(lambda: count(servers, "job") == 3)
    servers[0].end()
    time.sleep(0.3)  # An immediate attempt to reconnect fails.
    servers[0].start()
    servers[1].end()
    assert renewed(servers[0], "job")
    assert lock.held and not lock.events("alarm")


@PERMITS
def test_the_warning_comes_a_third_of_a_short_max_hold_before_the_end(
        client: Client, permits: int | None) -> None:
    start = time.monotonic()
    lock = client.acquire("job", ttl=60000, max_hold=3000, renew=True, permits=permits, alarms=True)
    assert lock.event("alarm").codes == {"EATRISK"}
    assert time.monotonic() - start >= 1.99


@only_with_work
def test_short_work_succeeds_under_a_short_max_hold(client: Client) -> None:
    work = client.run("job", ttl=60000, max_hold=15000)
    client.acquire("later").release()
    work.finish()
    assert not work.events("interrupted")


def test_an_explicit_at_risk_time_is_not_shortened_by_max_hold(client: Client) -> None:
    lock = client.acquire("job", ttl=60000, max_hold=30000, at_risk=29700, alarms=True)
    assert lock.event("alarm").codes == {"EATRISK"}
    assert 10000 < lock.validity <= 29710


@PERMITS
def test_the_warning_names_max_hold_only_if_that_is_the_reason(
        client: Client, family: str, permits: int | None) -> None:
    def warning(name: str, **options: int) -> list[str]:
        lock = client.acquire(name, at_risk=29500, permits=permits, alarms=True, **options)
        text = lock.event("alarm").text
        # Python passes no message to on_at_risk, and logs it instead.
        return re.findall(r"\w+", text or " ".join(client.program.warnings(name)))

    assert MAX_HOLD[family] in warning("capped", ttl=60000, max_hold=29600)
    assert MAX_HOLD[family] not in warning("unrenewed", ttl=30000, max_hold=60000)


@PERMITS
def test_a_max_hold_that_could_never_be_granted_is_refused(
        client: Client, family: str, permits: int | None) -> None:
    with fails("EINVAL") as caught:
        client.acquire("job", max_hold=2, permits=permits, wait=0)
    assert f"{MAX_HOLD[family]}: too short" in caught.value.text
