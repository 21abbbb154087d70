"""A scope with keep leaves its lease to expire, and succeeds only if it was held to the end."""

import time
from collections.abc import Callable
from typing import Any

import pytest

from processes import until
from program import Client, Work, fails
from servers import Server, count, renewed

RENEWS = "using() and Do renew every lease"
if_leaving_waits = pytest.mark.not_in(
    c="redlock_mutex_keep() is the function that waits", python_asyncio="leave() is not awaited")


def begin(client: Client, servers: list[Server], **options: Any) -> Work:
    work = client.run("job", keep=True, **options)
    until(lambda: count(servers, "job") == 3)
    return work


def expiries(servers: list[Server]) -> list[int]:
    return [server.expiry("job") for server in servers]


@pytest.mark.not_in(nodejs=RENEWS, go=RENEWS)
@pytest.mark.parametrize("of_client", [False, True], ids=["lock", "client"])
def test_keep_with_a_ttl_means_at_most_once_in_that_time(
    connect: Callable[..., Client], servers: list[Server], of_client: bool
) -> None:
    work = begin(connect(ttl=3000), servers) if of_client else begin(connect(), servers, ttl=3000)
    ends = expiries(servers)
    time.sleep(1.3)  # A renewal would be due after a second.
    work.finish()
    assert expiries(servers) == ends


def test_keep_with_a_ttl_renews_if_asked(
    client: Client, servers: list[Server], family: str
) -> None:
    work = begin(client, servers, ttl=3000, renew=None if family in ("nodejs", "go") else True)
    assert renewed(servers[0], "job")
    work.finish()


def test_keep_does_not_lengthen_the_lease(client: Client, servers: list[Server]) -> None:
    work = begin(client, servers, ttl=60000)
    ends = expiries(servers)
    time.sleep(0.05)
    work.finish()
    client.close()
    assert expiries(servers) == ends


@pytest.mark.parametrize("owner", [None, "another"], ids=["deleted", "taken"])
def test_keep_reports_a_loss_that_no_renewal_has_found(
    client: Client, servers: list[Server], owner: str | None
) -> None:
    work = begin(client, servers, ttl=60000)
    for server in servers[:2]:
        server.ask(*(["SET", "job", owner] if owner else ["DEL", "job"]))
    with fails("ELOST") as caught:
        work.finish()
    assert not caught.value.has_work
    assert [server.ask("GET", "job") for server in servers[:2]] == [owner, owner]


@if_leaving_waits
@pytest.mark.parametrize("unless_held", [False, True])
def test_leaving_a_lock_reports_a_loss_too(
    client: Client, servers: list[Server], unless_held: bool
) -> None:
    lock = client.acquire("job", unless_held=unless_held, ttl=60000, wait=20000)
    until(lambda: count(servers, "job") == 3)
    for server in servers[:2]:
        server.ask("DEL", "job")
    with fails("ELOST"):
        lock.leave()


@if_leaving_waits
@pytest.mark.parametrize("how", ["leave", "release"])
def test_a_scope_fails_if_its_work_gives_up_a_lost_lock_and_ignores_the_error(
    client: Client, servers: list[Server], how: str
) -> None:
    work = client.run("job", ttl=60000)
    until(lambda: count(servers, "job") == 3)
    for server in servers[:2]:
        server.ask("DEL", "job")
    with fails("ELOST", "EEXPIRED"):  # A Python block finds that it no longer has the lock.
        work.finish(how)


def test_leaving_succeeds_though_too_few_servers_answer(
    client: Client, servers: list[Server]
) -> None:
    lock = client.acquire("job", ttl=60000)
    until(lambda: count(servers, "job") == 3)
    end = servers[2].expiry("job")
    for server in servers[:2]:
        server.end()
    lock.leave()
    client.close()
    assert servers[2].expiry("job") == end


def test_keep_succeeds_if_only_a_minority_has_lost_the_key(
    client: Client, servers: list[Server]
) -> None:
    work = begin(client, servers, ttl=60000)
    servers[0].ask("DEL", "job")
    work.finish()
    assert count(servers[1:], "job") == 2


@pytest.mark.not_in(c="redlock_mutex_keep() returns REDLOCK_ENOQUORUM, as an unlock does")
def test_keep_succeeds_though_too_few_servers_answer(client: Client, servers: list[Server]) -> None:
    work = begin(client, servers, ttl=60000)
    for server in servers[:2]:
        server.end()
    work.finish()
    client.close()
    assert count(servers[2:], "job") == 1
