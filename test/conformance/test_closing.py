"""Closing a client stops the work of a running scope, but never releases the lock under it.

The leases outlast PATIENCE_S, so a scenario fails if the client waits for one to expire.
"""

from typing import Any

import pytest

from processes import until
from program import Client, fails
from releases import await_release
from servers import Server, count

KINDS = [{}, {"token": "own"}, {"shared": True}, {"permits": 1}]


def interruption(client: Client) -> list[str]:
    """The errors of work whose client was closed. Python's while_held() always raises Lost."""
    return ["ECLOSED", "EEXPIRED"] if client.program.language == "python-asyncio" else ["ECLOSED"]


@pytest.mark.parametrize("kind", KINDS, ids=["lock", "token", "reader", "permit"])
def test_the_lock_of_a_scope_is_released_only_when_it_ends(
    client: Client, rival: Client, servers: list[Server], family: str, kind: dict[str, Any]
) -> None:
    work = client.run("job", ttl=60000, **kind)
    client.acquire("bare", ttl=60000)
    closing = client.start("close")
    work.event("interrupted")
    await_release(servers, "bare")
    assert not work.held
    with fails("EHELD", "ETIMEDOUT"):
        rival.acquire("job", wait=300, permits=kind.get("permits"))
    assert not closing.done or family == "python"  # There, close() does not wait for blocks.

    with fails(*interruption(client)):
        work.finish()
    closing.result()
    await_release(servers, "job", "job#0")


def test_the_lease_of_a_scope_that_does_not_end_expires(client: Client, rival: Client) -> None:
    work = client.run("job", ttl=2000)
    client.close()
    work.event("interrupted")
    lock = rival.acquire("job", ttl=60000)
    with fails("ECLOSED", "EEXPIRED"):
        work.finish()
    lock.release()


def test_a_scope_can_close_its_own_client(
    client: Client, servers: list[Server], family: str
) -> None:
    work = client.run("job", ttl=60000)
    client.acquire("bare", ttl=60000)
    until(lambda: count(servers, "job") == 3)
    with fails(*interruption(client)):
        work.finish("close")
    await_release(servers, "bare")
    assert count(servers, "job") == 3 or family == "python"  # Its block can still release them.


def test_closing_neither_waits_for_a_scope_with_keep_nor_releases_its_lock(
    client: Client, servers: list[Server]
) -> None:
    work = client.run("job", ttl=60000, keep=True)
    until(lambda: count(servers, "job") == 3)
    client.close()
    work.event("interrupted")
    with fails(*interruption(client)):
        work.finish()
    assert count(servers, "job") == 3
