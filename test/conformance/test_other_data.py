"""A lock never changes an application's data, even under the name of one of its helper keys."""

from collections.abc import Callable

import pytest

from processes import until
from program import Client, fails
from servers import Server

Connect = Callable[..., Client]


def plant(servers: list[Server], *command: object) -> None:
    for server in servers:
        server.ask(*command)


def state(servers: list[Server], key: str) -> list[object]:
    script = "return {redis.sha1hex(redis.call('DUMP', KEYS[1])), redis.call('PTTL', KEYS[1])}"
    return [server.ask("EVAL", script, 1, key) for server in servers]


@pytest.mark.parametrize("names, option, command", [
    (["book:7"], "shared", ("ZADD", "book:7:readers", 1700000000, "alice")),
    (["book:7"], "fence", ("SET", "book:7:fence", 250)),
    (["book:6", "book:7", "book:8"], "fence", ("SET", "book:7:fence", 250)),
])
def test_a_lock_that_needs_a_key_with_other_data_fails_and_names_it(
    client: Client, servers: list[Server], names: list[str], option: str, command: tuple[str, ...]
) -> None:
    plant(servers, *command)
    before = state(servers, command[1])
    with fails("EOTHERDATA") as caught:
        client.acquire(names, **{option: True})
    assert f"the key '{command[1]}' holds other data" in caught.value.text
    assert "Next: give all clients a key format" in caught.value.text
    assert all(server.ask("KEYS", "book:*") == [command[1]] for server in servers)
    client.acquire(names).release()
    client.close()
    assert state(servers, command[1]) == before


@pytest.mark.parametrize("command", [
    ("ZADD", "order:line", 1, "apples"), ("SET", "order:line:on", "yes"),
], ids=["queue", "marker"])
def test_a_waiter_gets_the_lock_beside_other_data(
    client: Client, rival: Client, servers: list[Server], command: tuple[str, ...]
) -> None:
    plant(servers, *command)
    before = state(servers, command[1])
    holder = rival.acquire("order")
    waiting = client.start_acquire("order", on_waiting=True)
    waiting.subject.event("waiting")
    holder.release()
    waiting.result().release()
    client.close()
    assert state(servers, command[1]) == before


@pytest.mark.parametrize("key_format", ["%s", "lock:%s", "%s:lock"])
def test_the_name_of_the_incarnation_is_refused(connect: Connect, key_format: str) -> None:
    with fails("EINVAL") as caught:
        connect(key_format=key_format, guard="off").acquire("redlock:incarnation", wait=0)
    assert "redlock:incarnation" in caught.value.text


def test_a_name_that_is_another_locks_queue_says_so_while_it_is(
    client: Client, rival: Client, servers: list[Server]
) -> None:
    holder = client.acquire("assembly")
    waiting = rival.start_acquire("assembly")
    until(lambda: all(server.ask("EXISTS", "assembly:line") for server in servers))
    with fails("EHELD") as caught:
        client.acquire("assembly:line", wait=0)
    assert "its key is the queue of the clients that wait for another lock" in caught.value.text
    holder.release()
    waiting.result().release()
    until(lambda: not any(server.ask("EXISTS", "assembly:line") for server in servers))
    rival.acquire("assembly:line")
    with fails("EHELD") as caught:
        client.acquire("assembly:line", wait=0)
    assert "queue" not in caught.value.text
    client.close()
    assert not client.program.warnings("another library")


def test_a_fenced_lock_is_refused_while_it_is_held_with_the_same_token(
    client: Client, rival: Client, servers: list[Server]
) -> None:
    holder = rival.acquire("invoice", token="job-17", fence=True)
    until(lambda: all(server.ask("EXISTS", "invoice") for server in servers))
    with fails("EHELD"):
        client.acquire("invoice", token="job-17", fence=True, wait=0)
    holder.extend()
