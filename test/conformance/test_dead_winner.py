"""unless_held reports a job as running elsewhere only if it is done or alive."""

from collections.abc import Callable
from typing import Any

import pytest

from processes import until
from program import Client, Program, fails
from servers import Server, count

JOB: dict[str, Any] = {"ttl": 3000, "renew": True, "unless_held": True}


@pytest.fixture
def late(start: Callable[..., Program], language: str, urls: list[str]) -> Client:
    """Another machine with the same program."""
    return start(language).open(urls, node_timeout=500)


def expect_skip(client: Client, **options: Any) -> None:
    with fails("EHELD"):
        client.acquire("job", **JOB, **options)


@pytest.mark.parametrize("wait", [{}, {"wait": 0}], ids=str)
def test_a_dead_winner_is_an_error(client: Client, late: Client, wait: dict[str, int]) -> None:
    client.run("job", keep=True, **JOB)
    client.program.process.kill()
    with fails("ENOQUORUM") as caught:
        late.acquire("job", **JOB, **wait)
    assert "EHELD" not in caught.value.codes
    assert "its lease expired before the job was done" in caught.value.text


@pytest.mark.parametrize("wait", [{}, {"wait": 0}, {"wait": 1500}], ids=str)
def test_a_winner_that_renews_is_skipped(
    client: Client, late: Client, wait: dict[str, int]
) -> None:
    client.run("job", keep=True, **{**JOB, "ttl": 7500})
    expect_skip(late, **wait)


@pytest.mark.parametrize("how", ["keep", "leave"])
def test_a_job_that_is_done_is_skipped_without_its_winner_and_its_token_still_works(
    client: Client, late: Client, servers: list[Server], how: str
) -> None:
    options = {**JOB, "ttl": 60000}
    lock = client.run("job", keep=True, **options) if how == "keep" else client.acquire(
        "job", **options)
    until(lambda: count(servers, "job") == 3)
    token = lock.token
    getattr(lock, "finish" if how == "keep" else "leave")()
    client.close()
    client.program.process.kill()
    expect_skip(late)
    late.adopt("job", token).release()
    until(lambda: count(servers, "job") == 0)


def test_a_winner_that_does_not_renew_is_skipped(client: Client, late: Client) -> None:
    client.acquire("job", ttl=60000, renew=False, unless_held=True)
    expect_skip(late)


def test_a_cache_entry_is_an_error_for_a_job_that_keeps_its_lock(
    late: Client, servers: list[Server]
) -> None:
    for server in servers:
        server.ask("SET", "job", '{"rows":3}', "EX", 3600)
    with fails("ETIMEDOUT", "ENOQUORUM") as caught:
        late.run("job", keep=True, **JOB)
    assert "EHELD" not in caught.value.codes and "holds other data" in caught.value.text
