"""Clients with different lists of servers, or different maximum TTLs, never share a lock. Where
their settings differ for a good reason, or one of them is idle, all of them still get locks.

A list is written as the numbers of its servers, such as "012", or "012|034" for two lists."""

import signal

import pytest

from connections import PERSISTENT, listening
from processes import PATIENCE_S, until
from program import fails
from records import BOUND, RECORDS, age_records, await_notices, notices, now_ms, records
from relay import Relay
from servers import INCARNATION, count

# Such a client reads the notices of the others every second.
SHORT = {"max_ttl": 3000, "ttl": 3000}
LONG = {"ttl": 60000, "wait": 20000}
SAME_LIST = "give all clients the same list of nodes"


@pytest.fixture
def servers(new_servers):
    return new_servers(5)


def pick(servers, numbers):
    return [servers[int(number)] for number in numbers if number != "|"]


def urls_of(servers, numbers):
    return [number if number == "|" else servers[int(number)].url for number in numbers]


@pytest.fixture
def join(program, servers):
    """Opens a client with new settings, and waits until it has read the records of all its servers.
    Otherwise, a busy machine could make one of them too slow to be waited for."""

    def open_client(numbers, program=program, **options):
        before = {server: len(records(server)) for server in pick(servers, numbers)}
        client = program.open(urls_of(servers, numbers), **PERSISTENT, **options)
        until(lambda: all(len(records(server)) > old for server, old in before.items()))
        return client

    return open_client


def hold_without(server, client, **options):
    """Acquire "job" while a third party has that key on @server, so that the lease lacks it."""
    server.ask("SET", "job", "a third party", "PX", 60000)
    return client.acquire("job", **{**LONG, **options})


def refusal(client, name, *codes):
    """The message with which a single attempt fails."""
    with fails(*codes) as caught:
        client.acquire(name, wait=0)
    return caught.value.text


def names(text, program):
    return f"process {program.process.pid} " in text


# ---- One holder ----------------------------------------------------------------------------------


@pytest.mark.parametrize("hers, his", [
    ("0", "012"), ("012", "01234"), ("012", "013"), ("012", "234"),
])
def test_majorities_that_do_not_overlap_do_not_share_a_lock(join, servers, hers, his):
    lock = hold_without(servers[1], join(hers))
    await_notices(pick(servers, hers))
    bob = join(his)
    servers[1].ask("DEL", "job")
    refusal(bob, "job", "EHELD")
    assert lock.held
    lock.release()
    assert bob.acquire("job", wait=20000).held


def test_the_error_for_a_held_lock_names_the_client_with_the_other_list(join, servers, start):
    other = start("c")
    join("012", other).acquire("job", **LONG)
    until(lambda: count(servers, "job") == 3)
    text = refusal(join("234"), "job", "EHELD")
    assert names(text, other) and SAME_LIST in text


def refusal_after_own_guard(client):
    """Try for "job" until the client's own restart guard is no longer the reason for the failure.
    Returns the codes."""

    def attempt():
        with fails("EHELD", "EMISMATCH", "ENOQUORUM", "EEXPIRED") as caught:
            client.acquire("job", wait=0)
        return "uses a maximum TTL of 60 s" in caught.value.text and caught.value.codes

    return until(attempt)


def test_a_shorter_maximum_ttl_does_not_shorten_the_guard_of_a_single_server(join, servers):
    lock = join("0").acquire("job", **LONG)
    servers[0].restart()
    await_notices(servers[:1])
    assert "EMISMATCH" in refusal_after_own_guard(join("0", max_ttl=500, ttl=500))
    assert lock.held


def test_a_shorter_maximum_ttl_does_not_shorten_the_guard_of_one_of_three(join, servers, start):
    holder = start("c")
    hold_without(servers[2], join("012", holder))
    holder.process.send_signal(signal.SIGSTOP)  # Otherwise it would restore the lost key.
    servers[0].restart()
    servers[2].ask("DEL", "job")
    assert "EHELD" in refusal_after_own_guard(join("012", max_ttl=500, ttl=500))


def test_a_holder_that_adds_a_server_keeps_a_waiter_with_another_list_out(
    join, servers, new_servers
):
    servers.extend(new_servers(1))
    alice = join("012", **SHORT)
    lock = alice.acquire("job", wait=20000, renew=True)
    until(lambda: count(servers, "job") == 3)
    bob = join("234", **SHORT)
    waiting = bob.start_acquire("job", wait=25000)
    until(lambda: BOUND in dict(notices(servers[2])))
    alice.set_nodes(urls_of(servers, "0125"))
    lock.extend()
    refusal(join("234", max_ttl=2999, ttl=2999), "job", "EHELD")
    assert lock.held and not waiting.done
    lock.release()
    assert waiting.result().held


def test_a_named_user_and_the_default_user_see_each_other(join, servers, program):
    for server in servers:
        server.ask("ACL", "SETUSER", "alice", "on", ">secret", "~lock:*", "&*", "+@all")
        server.vote_at_once(f"lock:{INCARNATION}")
    hers = [url.replace("//", "//alice:secret@") for url in urls_of(servers, "012")]
    lock = program.open(hers, key_format="lock:%s", **PERSISTENT).acquire("job", **LONG)
    until(lambda: count(servers, "lock:job") == 3)
    assert SAME_LIST in refusal(join("234", key_format="lock:%s"), "job", "EHELD")
    assert lock.held


def test_clients_with_conflicting_lists_can_hold_different_locks(join, servers):
    alice = join("012", **SHORT)
    hers = alice.acquire("a", wait=20000, renew=True)
    until(lambda: count(servers, "a") == 3)
    bob = join("234", **SHORT)
    his = bob.acquire("b", wait=20000, renew=True)
    assert BOUND in dict(notices(servers[2]))
    refusal(alice, "b", "EHELD")
    refusal(bob, "a", "EHELD")
    for lock in hers, his:
        lock.extend()
        assert lock.held


# ---- Clients that cannot reply to a notice -------------------------------------------------------


def kill_holder(join, servers, program, **options):
    join("012", program, **options).acquire("hers", wait=20000)
    await_notices(servers[:3])
    program.process.kill()
    program.process.wait()


def test_a_killed_holder_stops_only_clients_that_lack_a_majority_of_its_list(join, servers, start):
    killed = start("c")
    kill_holder(join, servers, killed)
    assert join("0134").acquire("job", wait=0).held
    text = refusal(join("24"), "free", "EMISMATCH")
    assert names(text, killed) and SAME_LIST in text


def test_a_killed_holder_stops_nobody_once_its_notice_has_expired(join, servers, start):
    kill_holder(join, servers, start("c"), max_ttl=600, ttl=600)
    (_, end_ms), = notices(servers[2])
    assert join("234").acquire("job", wait=20000).held
    assert now_ms(servers[2]) >= end_ms


def write_record(server, position, idle_s=0):
    """The record of a client that has this server as the last of three."""
    seen_us = (now_ms(server) - 1000 * idle_s) * 1000
    server.ask("SET", RECORDS, f"{seen_us} {seen_us} {position} 60000 %25s a:1,b:1,c:1 "
               "host=web2/pid=4711/user=bob/for=backup.sh/id=ghijklmnop")


def test_beside_a_client_of_version_1_the_shared_server_must_grant_the_lock(join, servers):
    write_record(servers[2], "3")
    servers[2].ask("SET", "job", "its token", "PX", 60000)
    client = join("234")
    assert "web2 (backup.sh, process 4711 of bob)" in refusal(client, "job", "EHELD")
    assert client.acquire("free", wait=0).held


@pytest.mark.parametrize("position, idle_s", [("3", 100), ("03", 0)],
                         ids=["version 1, long gone", "version 2, without a notice"])
def test_the_record_of_a_client_without_leases_leaves_a_majority_enough(
    join, servers, position, idle_s
):
    write_record(servers[2], position, idle_s)
    servers[2].ask("SET", "job", "a third party", "PX", 60000)
    assert join("234").acquire("job", wait=0).held


# ---- Nobody is locked out ------------------------------------------------------------------------


@pytest.mark.parametrize("hers, her_options, his, his_options", [
    pytest.param("012", {"key_format": "a:%s", **SHORT}, "0", {"key_format": "b:%s"},
                 id="two applications"),
    pytest.param("012", SHORT, "012", {}, id="a longer maximum TTL"),
    pytest.param("012", {}, "012", SHORT, id="a shorter maximum TTL"),
    pytest.param("012", SHORT, "012|034", SHORT, id="two lists"),
    pytest.param("012", SHORT, "0123", SHORT, id="a fourth server"),
    pytest.param("012", SHORT, "0", SHORT, id="a stray client"),
])
def test_old_and_new_clients_get_locks_beside_each_other(
    join, servers, program, hers, her_options, his, his_options
):
    for server in servers:
        for prefix in "a:", "b:":
            server.vote_at_once(prefix + INCARNATION)
    alice = join(hers, **her_options)
    alice.acquire("a", ttl=2000, wait=20000, renew=True)
    # Only the stray client needs anything of Alice: that she binds her notice.
    wait = 20000 if his == "0" and his_options == SHORT else 0
    assert join(his, **his_options).acquire("b", wait=wait, renew=True).held
    # For a longer TTL, Alice posts a new notice, and so reads his.
    assert alice.acquire("c", ttl=3000, wait=0).held
    restarted = program.open(urls_of(servers, hers), **PERSISTENT, **her_options)
    assert restarted.acquire("d", wait=0).held


@pytest.mark.parametrize("change", ["a longer maximum TTL", "a fourth server", "a restart"])
def test_an_idle_stray_client_does_not_stop_a_service_that_changes(join, servers, change):
    service = join("012", **SHORT)
    service.acquire("before", wait=20000).release()
    join("0", **SHORT)
    if change == "a longer maximum TTL":
        service.close()
        service = join("012", max_ttl=4000, ttl=3000)
    elif change == "a fourth server":
        service.set_nodes(urls_of(servers, "0123"))
    else:
        servers[0].restart()
        until(lambda: len(records(servers[0])) == 2)
    # With this key in the way, the service would fail if it needed the stray client's server.
    servers[0].ask("SET", "job", "a third party", "PX", 60000)
    assert service.acquire("job", wait=0).held


@pytest.mark.parametrize("relayed", [True, False], ids=["other names", "the same names"])
def test_a_client_that_is_cut_off_from_one_server_stops_nobody(join, servers, program, relayed):
    with Relay(servers[0]) as first, Relay(servers[1]) as second, listening(id) as dead_end:
        hers = [first.url, second.url] if relayed else urls_of(servers, "01")
        alice = program.open([*hers, f"redis://127.0.0.1:{dead_end}"], **PERSISTENT)
        alice.acquire("a", ttl=30000, wait=20000)
        for server in servers[:2]:
            age_records(server)
        bob = join("012")
        assert bob.acquire("b", wait=0).held
        assert alice.acquire("c", ttl=60000, wait=0).held
        refusal(bob, "a", "EHELD")
        refusal(alice, "b", "EHELD")


@pytest.mark.parametrize("logs_in", [False, True], ids=["before the login", "after the login"])
def test_the_first_lock_does_not_wait_for_a_hung_minority(program, servers, logs_in):
    """The timeouts are longer than a scenario waits for the reply of its program."""
    timeout = 2000 * PATIENCE_S
    if not logs_in:
        servers[2].freeze()
    client = program.open(urls_of(servers, "012"), node_timeout=timeout, connect_timeout=timeout,
                          max_ttl=10 * timeout, ttl=10 * timeout)
    if logs_in:
        until(lambda: records(servers[2]))
        servers[2].freeze()
    assert client.acquire("job", wait=0).held
