"""A lease passes to another process by its token. Nothing deletes keys that it does not own."""

import os
import signal
import subprocess
import time

import pytest

from marks import only_with_work
from processes import PATIENCE_S, until
from program import Client, Failure, fails
from project import COMMAND, has
from releases import await_release
from servers import Server, count, renewed

BY_TOKEN = "a lock with a token of the program adopts the lease again when it is extended"
FREED = "closing frees the client, which the other thread may not have used yet"
SENDER_TTL_S = 4


def acquire_everywhere(client, servers, name="job", **options):
    lock = client.acquire(name, ttl=60000, **options)
    until(lambda: count(servers, name) == 3)
    return lock


@pytest.mark.parametrize("peer", ["c", "python"])
def test_a_lease_passes_to_another_program_and_back(client, servers, start, urls, peer):
    other = start(peer).open(urls, node_timeout=5000)
    lock = acquire_everywhere(client, servers)
    token = lock.token
    for heir in other, client:
        lock.leave()
        with fails("EHELD"):
            heir.acquire("job", wait=0)
        lock = heir.adopt("job", token, ttl=60000, alarms=True)
        assert lock.held and lock.token == token and lock.validity > 30000
    assert not lock.events("alarm")
    lock.release()
    await_release(servers, "job")


@pytest.mark.parametrize("supplied", [None, "own"])
@pytest.mark.parametrize("mishap", ["paused", "closed", "exiting"])
def test_a_sender_that_leaves_first_cannot_disturb_the_receiver(
        program, client, servers, start, urls, rival, mishap, supplied):
    """The rule of docs/leases.md: read the token, leave the lock, and only then send the token."""
    receiver = start().open(urls, node_timeout=5000)
    lock = client.acquire("job", ttl=SENDER_TTL_S * 1000, renew=True, fence=True, token=supplied)
    until(lambda: count(servers, "job") == 3)
    token, fence = lock.token, lock.fence
    lock.leave()
    adopted = receiver.adopt("job", token, ttl=60000, renew=True, fence=True)
    assert fence > 0 and adopted.fence == 0

    if mishap == "paused":
        program.process.send_signal(signal.SIGSTOP)
        time.sleep(SENDER_TTL_S)
        program.process.send_signal(signal.SIGCONT)
        client.acquire("other").release()  # Any release of "job" would precede these commands.
    elif mishap == "closed":
        client.close()
    else:
        program.process.stdin.close()
        assert program.process.wait(PATIENCE_S) == 0

    with fails("EHELD"):
        rival.acquire("job", wait=0)
    assert adopted.held and count(servers, "job") == 3
    adopted.release()
    assert rival.acquire("job", fence=True).fence > fence


def test_a_lease_that_has_expired_cannot_be_left(client):
    lock = client.acquire("job", ttl=2000)
    until(lambda: not lock.held)
    with fails("EEXPIRED"):
        lock.leave()


def test_a_lease_passes_between_a_program_and_the_command(client, servers, urls):
    def command(*words):
        variables = {"REDLOCK_CONFIG": os.devnull, "REDLOCK_NODES": ",".join(urls)}
        return subprocess.run(
            [COMMAND, words[0], "--node-timeout=5s", *words[1:]], env=variables,
            stdout=subprocess.PIPE, timeout=PATIENCE_S, check=True).stdout.strip()

    if not has("cli"):
        pytest.skip("the redlock command is not built")
    token = command("lock", "--ttl=60s", "theirs")
    with fails("EHELD"):
        client.acquire("theirs", wait=0)
    client.adopt("theirs", token, ttl=60000).leave()
    command("unlock", "theirs", token)
    lock = acquire_everywhere(client, servers, "ours")
    token = lock.token
    lock.leave()
    command("extend", "ours", token)
    command("unlock", "ours", token)
    until(lambda: count(servers, "theirs") + count(servers, "ours") == 0)


def test_a_lease_is_adopted_only_with_its_token(client, servers, rival):
    for token in "é", "x" * 64:
        lock = acquire_everywhere(client, servers, token=token)
        assert lock.token == token.encode() == servers[0].ask("GET", "job").encode("latin-1")
        lock.leave()
        with fails("ELOST"):
            client.adopt("job", "another token")
        client.adopt("job", token).release()
        await_release(servers, "job")
        with fails("ELOST"):
            client.adopt("job", token)


@pytest.mark.parametrize("token", [
    None, pytest.param("own", marks=pytest.mark.not_in(c=BY_TOKEN, python=BY_TOKEN)),
])
def test_a_lock_that_was_left_cannot_touch_its_lease(client, servers, token):
    lock = acquire_everywhere(client, servers, token=token)
    lock.leave()
    for operation in lock.leave, lock.extend, lock.release:
        with fails("EEXPIRED"):
            operation()
    client.close()
    assert count(servers, "job") == 3


@pytest.mark.parametrize("supplied", [None, "own"])
def test_a_release_after_leave_does_not_delete_the_keys_of_the_receiver(
    client: Client, rival: Client, servers: list[Server], supplied: str | None
) -> None:
    lock = acquire_everywhere(client, servers, token=supplied)
    token = lock.token
    lock.leave()
    adopted = rival.adopt("job", token, ttl=60000)
    with fails("EEXPIRED"):
        lock.release()
    client.close()
    assert count(servers, "job") == 3
    adopted.release()


def test_a_lease_that_was_left_is_not_renewed(client, rival):
    client.acquire("job", ttl=3000, renew=True).leave()
    assert rival.acquire("job").held


@only_with_work
def test_work_that_leaves_a_lock_with_its_own_token_does_not_release_it(client, servers, rival):
    work = client.run("job", ttl=60000, token="own")
    until(lambda: count(servers, "job") == 3)
    heir = rival.adopt("job", "own", ttl=60000)
    work.finish("leave")
    client.close()
    heir.extend()


@pytest.mark.parametrize("options", [{"shared": True}, {"permits": 1}], ids=["reader", "permit"])
def test_readers_and_permits_cannot_be_left(client, options):
    lock = client.acquire("job", ttl=60000, **options)
    with fails("EUNSUPPORTED"):
        lock.leave()
    assert lock.held
    lock.release()


def test_an_adopted_lease_is_renewed_and_released_like_any_other(client, servers, rival):
    first = rival.acquire("job", ttl=3000, token="own")
    until(lambda: count(servers, "job") == 3)
    first.extend()
    first.leave()
    client.adopt("job", "own", ttl=4000, renew=True)
    assert renewed(servers[0], "job") and renewed(servers[0], "job")
    client.close()
    await_release(servers, "job")


@pytest.mark.parametrize("how, code", [("cancel", "ECANCELED"), ("close", "ECLOSED")])
def test_an_adoption_that_is_interrupted_leaves_the_keys(connect, servers, rival, how, code):
    holder = rival.acquire("job", ttl=30000)
    until(lambda: count(servers, "job") == 3)
    client = connect(node_timeout=20000)
    acquire_everywhere(client, servers, "connected").release()
    for server in servers[1:]:
        server.freeze()
    request = client.start_adopt("job", holder.token, ttl=60000)
    until(lambda: servers[0].ask("PTTL", "job") > 30000)
    ending = (client if how == "close" else request.subject).start(how)
    with fails(code):
        request.result()
    for server in servers:
        server.thaw()
    if how == "cancel":
        client.close()
    ending.result()
    assert count(servers, "job") == 3
    holder.extend()


@pytest.mark.parametrize("how, code", [
    ("cancel", "ECANCELED"), pytest.param("close", "ECLOSED", marks=pytest.mark.not_in(c=FREED)),
])
def test_an_adopted_lease_is_released_only_if_the_program_got_it(
        connect, servers, rival, how, code):
    delay = 0.0005  # It settles around the time that an adoption takes.
    for turn in range(15):
        name, client = f"job {turn}", connect()
        token = acquire_everywhere(rival, servers, name).token
        client.peek(name)
        request = client.start_adopt(name, token)
        time.sleep(delay)
        if how == "cancel":
            request.subject.cancel()
            until(lambda: request.done)
        client.close()
        try:
            request.result()
        except Failure as failure:
            assert code in failure.codes, failure
            assert count(servers, name) == 3
            delay *= 1.5
        else:
            until(lambda: count(servers, name) == 0)
            delay /= 2
