"""Which leases renew themselves. A lease expires under a healthy program only if it chose that."""

import pathlib
import time
from collections.abc import Callable

import pytest

from processes import PATIENCE_S, until
from program import Client, Lock, Program, fails
from servers import Server, count, renewed

TTL = 2000
without_an_off = pytest.mark.not_in(go="false means not set, and a TTL asks for expiry")


@pytest.fixture
def program(start: Callable[..., Program], urls: list[str], place: pathlib.Path) -> Program:
    """A program whose settings file has a short TTL."""
    settings = place / "settings"
    settings.write_text(f"nodes = {', '.join(urls)}\nttl = {TTL}ms\n")
    return start(REDLOCK_CONFIG=settings)


@pytest.fixture
def client(program: Program) -> Client:
    return program.open(node_timeout=5000)


def expect_expiry(servers: list[Server], locks: dict[str, Lock]) -> None:
    until(lambda: not any(count(servers, name) for name in locks))
    assert not any(lock.held for lock in locks.values())


def test_a_lock_without_any_option_is_renewed(
    start: Callable[..., Program], urls: list[str], servers: list[Server]
) -> None:
    lock = start().open(urls).acquire("job")
    assert renewed(until(lambda: [each for each in servers if each.ask("EXISTS", "job")])[0], "job")
    lock.release()


def test_locks_outlive_the_ttl_of_the_settings_file(
    program: Program, client: Client, rival: Client
) -> None:
    locks = [
        client.acquire("waited"), client.acquire("tried", wait=0), client.acquire(["one", "two"]),
        client.acquire("reader", shared=True), client.acquire("permit", permits=1),
        client.acquire("fenced", fence=True), client.acquire("unset", ttl=None, renew=None),
    ]
    assert all(0 < lock.validity <= TTL for lock in locks)
    program.ask("collect")
    time.sleep(1.5 * TTL / 1000)
    for name in "waited", "tried", "two", "reader", "permit#0", "fenced", "unset":
        assert rival.peek(name) is not None
    for lock in locks:
        lock.release()


def test_a_scope_is_renewed_whatever_its_ttl_and_token(
    connect: Callable[..., Client], client: Client, rival: Client
) -> None:
    works = {
        "default": client.run("default"),
        "own ttl": client.run("own ttl", ttl=TTL),
        "client's ttl": connect(ttl=TTL).run("client's ttl"),
        "token": client.run("token", token="own"),
        "keep": client.run("keep", keep=True),
    }
    time.sleep(1.5 * TTL / 1000)
    for name, work in works.items():
        assert rival.peek(name) is not None
        work.finish()


def test_a_lock_with_a_chosen_ttl_or_a_token_expires(
    program: Program, connect: Callable[..., Client], client: Client, rival: Client,
    servers: list[Server]
) -> None:
    sender = rival.acquire("adopted", ttl=TTL)
    until(lambda: count(servers, "adopted") == 3)
    token = sender.token
    sender.leave()
    expect_expiry(servers, {
        "adopted": client.adopt("adopted", token),
        "token": client.acquire("token", token="own"),
        "own ttl": client.acquire("own ttl", ttl=TTL),
        "permit#0": client.acquire("permit", ttl=TTL, permits=1),
        "client's ttl": connect(ttl=TTL).acquire("client's ttl"),
        "the file's ttl again": program.open(ttl=TTL).acquire("the file's ttl again"),
    })


@without_an_off
def test_renewal_can_be_turned_off_even_in_a_scope(client: Client, servers: list[Server]) -> None:
    work = client.run("scope", renew=False)
    expect_expiry(servers, {"scope": work, "bare": client.acquire("bare", renew=False)})
    with fails("EEXPIRED", "EATRISK"):
        work.finish()


def test_a_lock_that_the_program_has_dropped_expires_with_a_warning(
    program: Program, client: Client, servers: list[Server], family: str
) -> None:
    client.acquire("asked", renew=True).drop()
    client.acquire("chosen", ttl=TTL).drop()
    client.acquire("job").drop()
    client.acquire("permit", permits=1).drop()
    for key in "job", "permit#0":
        until(lambda: program.ask("collect") and count(servers, key) == 0)
    assert renewed(servers[0], "asked")
    if family != "c":  # There, only a language binding detaches a lock.
        until(lambda: all(program.warnings(key, "no longer renewed") for key in ("job", "permit")))
        assert len(program.warnings("no longer renewed")) == 2


def test_renewal_by_default_keeps_no_process_alive(
    program: Program, client: Client, servers: list[Server]
) -> None:
    client.acquire("job")
    until(lambda: count(servers, "job") == 3)
    assert renewed(servers[0], "job") and program.process.stdin is not None
    program.process.stdin.close()
    assert program.process.wait(PATIENCE_S) == 0
