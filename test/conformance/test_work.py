"""Work under a lock: using() in Node.js, Do in Go, `with` and while_held() in Python.

Interrupted work is a failure, and no error hides another one.
"""

import pytest

from marks import only_with_work
from processes import until
from program import Client, Failure, fails
from releases import await_release
from servers import count, renewed

INTERRUPTED = "EATRISK", "EEXPIRED", "ELOST"
pytestmark = only_with_work
only_with_a_signal = pytest.mark.not_in(python="Python interrupts no work while the lease lasts")
only_with_a_context = pytest.mark.not_in(
    python="the work has no deadline", nodejs="the work has no deadline")


def interrupted_work(client, servers):
    """Work whose lease could not be renewed, because a majority of the servers is gone."""
    work = client.run("job", ttl=1500)
    for server in servers[:2]:
        server.end()
    work.event("interrupted")
    return work


def test_work_holds_the_lock_and_releases_it(client, servers, rival):
    work = client.run("job")
    assert work.held
    with fails("EHELD"):
        rival.acquire("job", wait=0)
    work.finish()
    assert not work.held
    await_release(servers, "job")


def test_the_lease_is_renewed_while_the_work_runs(client, servers):
    work = client.run("job", ttl=3000)
    until(lambda: count(servers, "job") == 3)
    assert renewed(servers[0], "job")
    work.finish()


def test_work_that_fails_releases_the_lock_and_keeps_its_own_error(client, servers):
    work = client.run("job")
    with pytest.raises(Failure, match="the work has failed") as caught:
        work.finish("throw")
    assert caught.value.has_work and not caught.value.codes
    await_release(servers, "job")


def test_interrupted_work_fails_though_it_returns_normally(client, servers):
    with fails(*INTERRUPTED) as caught:
        interrupted_work(client, servers).finish("return")
    assert "job" in caught.value.text


@pytest.mark.not_in(python="`with` reports nothing once the block has given up the lock")
@pytest.mark.parametrize("how", ["release", "leave"])
def test_interrupted_work_fails_though_it_gives_up_the_lock_afterwards(client, servers, how):
    with fails(*INTERRUPTED):
        interrupted_work(client, servers).finish(how)


def test_work_is_interrupted_when_its_lease_runs_out_on_healthy_servers(client: Client) -> None:
    work = client.run("job", ttl=60000, max_hold=1500)
    work.event("interrupted")
    with fails(*INTERRUPTED):
        work.finish("return")


@only_with_a_signal
def test_interrupted_work_fails_though_the_lease_is_renewed_after_all(connect, servers):
    work = connect(node_timeout=200).run("job", ttl=9000, at_risk=5500)
    for server in servers[:2]:
        server.freeze()
    assert work.event("interrupted").codes == {"EATRISK"}
    for server in servers:
        server.thaw()
    until(lambda: work.validity > 6000)
    with fails("EATRISK"):
        work.finish("return")
    await_release(servers, "job")


def test_work_fails_if_its_keys_were_deleted_even_before_it_is_told(client, servers):
    work = client.run("job", ttl=60000)
    until(lambda: count(servers, "job") == 3)
    for server in servers:
        server.ask("DEL", "job")
    with fails("ELOST"):
        work.finish("return")


def test_both_errors_are_visible_if_interrupted_work_fails_too(client, servers):
    with fails(*INTERRUPTED) as caught:
        interrupted_work(client, servers).finish("throw")
    assert caught.value.has_work


def test_both_errors_are_visible_if_the_release_finds_the_lock_of_failed_work_lost(client, servers):
    work = client.run("job", ttl=60000)
    until(lambda: count(servers, "job") == 3)
    for server in servers:
        server.ask("DEL", "job")
    with fails("ELOST") as caught:
        work.finish("throw")
    assert caught.value.has_work


@pytest.mark.not_in(python="as with threading.Lock, a block must not release its own lock")
def test_work_that_releases_the_lock_itself_succeeds(client, servers):
    client.run("job").finish("release")
    await_release(servers, "job")


def test_work_that_leaves_the_lock_succeeds_and_the_keys_stay(client, rival):
    client.run("job", ttl=60000).finish("leave")
    client.close()
    with fails("EHELD"):
        rival.acquire("job", wait=0)


def test_finished_work_succeeds_though_too_few_servers_answer_the_release(client, servers):
    work = client.run("job", ttl=60000)
    for server in servers[:2]:
        server.end()
    work.finish("return")


def test_work_never_begins_if_the_wait_is_over_first(client, rival):
    rival.acquire("job", ttl=60000)
    client.acquire("connected")
    work = client.start_run("job", wait=500)
    with fails("ETIMEDOUT"):
        work.request.result()
    assert not work.events("entered")


def test_the_wait_does_not_limit_the_work(client, servers):
    client.acquire("connected")
    work = client.run("job", wait=900, ttl=3000)
    until(lambda: count(servers, "job") == 3)
    assert renewed(servers[0], "job")
    assert not work.events("interrupted")
    work.finish()


@only_with_a_context
def test_a_deadline_before_the_lock_differs_from_one_during_the_work(client, rival):
    rival.acquire("taken", ttl=60000)
    client.acquire("connected")
    with fails("ETIMEDOUT") as before:
        client.run("taken", deadline=500)
    work = client.run("job", deadline=1500)
    work.event("interrupted")
    with fails("ETIMEDOUT") as during:
        work.finish("stop")
    assert "EHELD" in before.value.codes and "EHELD" not in during.value.codes
