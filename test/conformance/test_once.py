"""A job that only one of several machines runs: unless_held and keep."""

from collections.abc import Callable

import pytest

from marks import only_with_work
from processes import until
from program import Client, Failure, fails
from servers import Server, count

ONCE = {"ttl": 60000, "unless_held": True, "keep": True}


@pytest.mark.parametrize("wait", [{}, {"wait": 0}, {"wait": 20000}], ids=str)
def test_unless_held_ends_the_wait_once_another_client_has_the_lock(connect, rival, wait):
    lock = rival.acquire("job", ttl=60000)
    with fails("EHELD"):
        connect(node_timeout=2000).acquire("job", unless_held=True, **wait)
    assert lock.held


def expect_no_skip(take: Callable[..., object], wait: int) -> None:
    with fails("ETIMEDOUT", "ENOQUORUM") as caught:
        take("job", unless_held=True, wait=wait)
    assert "EHELD" not in caught.value.codes


@pytest.mark.parametrize("verb, wait", [
    ("acquire", 0), ("acquire", 1200), pytest.param("run", 300, marks=only_with_work),
])
def test_a_split_vote_is_not_mistaken_for_a_job_that_runs_elsewhere(
    connect: Callable[..., Client], servers: list[Server], verb: str, wait: int
) -> None:
    for server, owner in zip(servers, ["one", "another"]):
        server.ask("SET", "job", owner, "PX", 60000)
    expect_no_skip(getattr(connect(node_timeout=500), verb), wait)


def test_a_wait_that_ends_before_the_holder_is_confirmed_is_an_error(
    connect: Callable[..., Client], rival: Client
) -> None:
    rival.acquire("job", ttl=60000)
    expect_no_skip(connect(node_timeout=20000).acquire, 300)


@pytest.mark.parametrize("wait", [0, 300])
def test_a_waiter_of_the_same_client_is_not_mistaken_for_a_holder(
    connect: Callable[..., Client], rival: Client, wait: int
) -> None:
    rival.acquire("job", ttl=60000, shared=True)
    client = connect(node_timeout=500)
    client.start_acquire("job")
    until(lambda: "redlock_locks_waiting 1" in client.metrics())
    expect_no_skip(client.acquire, wait)


@only_with_work
def test_one_of_several_clients_runs_the_job_and_a_late_one_does_not(connect):
    clients = [connect(node_timeout=2000) for _ in range(4)]
    # The losers may wait for a renewal.
    works = [client.start_run("job", **{**ONCE, "ttl": 9000}) for client in clients]
    until(lambda: all(work.request.done or work.events("entered") for work in works))
    winner, = [work for work in works if work.events("entered")]
    winner.finish()
    for work in works:
        if work is not winner:
            with fails("EHELD"):
                work.request.result()
    with fails("EHELD"):
        clients[works.index(winner)].run("job", **ONCE)


@only_with_work
def test_keep_leaves_the_lock_whether_the_work_succeeds_or_fails(client, servers):
    done, failed = client.run("done", **ONCE), client.run("failed", **ONCE)
    until(lambda: count(servers, "done") == count(servers, "failed") == 3)
    done.finish()
    with pytest.raises(Failure) as caught:
        failed.finish("throw")
    assert caught.value.has_work and not caught.value.codes
    assert not done.held and not failed.held
    client.close()
    assert count(servers, "done") == count(servers, "failed") == 3


@only_with_work
def test_keep_is_refused_for_locks_that_cannot_be_left(client):
    for kind in {"shared": True}, {"permits": 2}:
        with fails("EINVAL") as caught:
            client.run("job", keep=True, **kind)
        assert "keep" in caught.value.text.lower()


@pytest.mark.parametrize("fault", ["freeze", "end"])
def test_an_outage_is_not_mistaken_for_a_job_that_runs_elsewhere(connect, servers, fault):
    for server in servers[:2]:
        getattr(server, fault)()
    client = connect(node_timeout=300, connect_timeout=300)
    with fails("ENOQUORUM") as caught:
        client.acquire("job", unless_held=True, quorum_wait=500)
    assert "EHELD" not in caught.value.codes


def test_a_holder_that_cannot_be_read_is_an_error_that_names_the_cause(
    connect: Callable[..., Client], rival: Client, servers: list[Server]
) -> None:
    rival.acquire("job", ttl=60000)
    until(lambda: count(servers, "job") == 3)
    for server in servers:
        server.ask("ACL", "SETUSER", "default", "resetkeys", "~job", "~redlock:*")
    with fails("ENOQUORUM") as caught:
        connect(node_timeout=250).acquire("job", unless_held=True)
    assert "EHELD" not in caught.value.codes
    assert "NOPERM" in caught.value.text
