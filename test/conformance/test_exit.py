"""A program that exits releases its locks, without waiting for their leases to expire."""

import pytest

from processes import PATIENCE_S, until
from servers import count

pytestmark = pytest.mark.not_in(c="exit() releases nothing", go="os.Exit releases nothing")


def exits_quietly(program):
    program.start("exit")
    assert program.process.wait(PATIENCE_S) == 0
    assert program.log == ""


def keys(servers, pattern):
    return [key for server in servers for key in server.ask("KEYS", pattern)]


def test_each_kind_of_lock_of_each_client_is_released(program, connect, servers):
    client, dropped = connect(ttl=60000), connect(ttl=60000)
    client.acquire("job:watched", renew=True)
    client.acquire(["job:several", "job:names"])
    client.acquire("job:reader", shared=True)
    client.acquire("job:permit", permits=2)
    client.acquire("job:dropped lock", renew=True).drop()
    dropped.acquire("job:dropped client", renew=True).drop()
    dropped.drop()
    client.run("job:work")
    program.ask("collect")
    assert len(set(keys(servers, "job:*"))) >= 8
    exits_quietly(program)
    until(lambda: not keys(servers, "job:*"))


def test_a_thousand_locks_are_released(program, client, servers):
    for number in range(1000):
        client.acquire(f"job:{number}", ttl=60000)
    exits_quietly(program)
    until(lambda: not keys(servers, "job:*"))


def test_waits_neither_delay_the_exit_nor_get_the_lock(program, client, rival):
    client.acquire("job", ttl=60000)
    for _ in range(3):
        client.start_acquire("job", ttl=60000)
    until(lambda: "redlock_locks_waiting 3" in client.metrics())
    exits_quietly(program)
    assert rival.acquire("job", wait=20000).held


@pytest.mark.parametrize("hung", [1, 3])
def test_servers_that_hang_do_not_prevent_the_exit(program, connect, servers, hung):
    connect(node_timeout=1000).acquire("job", ttl=60000)
    until(lambda: count(servers, "job") == 3)
    for server in servers[:hung]:
        server.freeze()
    exits_quietly(program)
    for server in servers:
        server.thaw()
    until(lambda: count(servers, "job") == 0)
