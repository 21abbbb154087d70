"""`held` is never true after a release, and a client that the program drops closes itself."""

import pytest

from marks import only_with_a_collector
from processes import until
from program import fails
from releases import await_release
from servers import count, renewed


def connections(servers):
    return sum("name=libredlock" in line
               for server in servers for line in server.ask("CLIENT", "LIST").splitlines())


def collected(program, condition):
    until(lambda: program.ask("collect") and condition())


@pytest.mark.parametrize("how", ["release", "leave", "close"])
def test_a_lock_is_not_held_once_it_is_given_up(client, how):
    lock = client.acquire("job", fence=True, renew=True)
    getattr(client if how == "close" else lock, how)()
    state = lock.state(with_token=True)
    assert (state.held, float(state.validity), state.fence, state.token) == ("0", 0, "0", "")


@pytest.mark.parametrize("how", ["release", "close"])
def test_a_lock_is_not_held_when_the_first_server_has_released_it(connect, servers, how):
    client = connect(node_timeout=20000)
    lock = client.acquire("job", ttl=60000)
    until(lambda: count(servers, "job") == 3)
    for server in servers[1:]:
        server.freeze()
    (client if how == "close" else lock).start(how)
    until(lambda: count(servers, "job") == 0)
    assert not lock.held


@pytest.mark.not_in(c="exit() releases nothing", go="os.Exit releases nothing")
def test_a_lock_is_not_held_after_the_release_at_exit(client, rival):
    lock = client.acquire("job", ttl=60000)
    lock.start("exit")
    if lock.event("exiting").held == "1":  # Python releases after the handlers of the program.
        with fails("ETIMEDOUT"):
            rival.acquire("job", wait=500)
    else:
        assert rival.acquire("job", wait=20000).held


@pytest.mark.parametrize("options", [{}, {"on_quorum": True, "trace": True}], ids=len)
@only_with_a_collector
def test_a_dropped_client_that_holds_nothing_closes_itself(program, connect, servers, options):
    client = connect(**options)
    lock = client.acquire("job")
    lock.release()
    assert connections(servers) > 0
    client.drop()
    lock.drop()
    collected(program, lambda: connections(servers) == 0)


@only_with_a_collector
def test_a_dropped_client_keeps_its_lock_renewed(program, client, servers):
    lock = client.acquire("job", ttl=3000, renew=True)
    until(lambda: count(servers, "job") == 3)
    client.drop()
    lock.drop()
    for _ in range(2):
        program.ask("collect")
        assert renewed(servers[0], "job")


@only_with_a_collector
def test_a_dropped_client_closes_itself_when_its_last_lease_is_over(program, client, servers):
    lock = client.acquire("job", ttl=1500)
    client.drop()
    lock.drop()
    collected(program, lambda: connections(servers) == 0)
    assert count(servers, "job") == 0


@only_with_a_collector
def test_a_lock_keeps_working_after_its_client_was_dropped(program, client, servers):
    lock = client.acquire("job")
    client.drop()
    program.ask("collect")
    lock.extend()
    lock.release()
    await_release(servers, "job")
