"""A client moves to other servers while its program runs, and keeps its locks."""

import pathlib

import pytest

from processes import until
from program import fails
from servers import count, renewed

OPTIONS = {"node_timeout": 5000, "reconnect_max": 100}
RESTART = "restart this process"


def lists(old, new):
    return [*(server.url for server in old), "|", *(server.url for server in new)]


def why_not(client, servers):
    """The text of a change that times out. Python has no error of its own for timeouts."""
    with fails("ENOQUORUM" if client.program.family == "python" else "ETIMEDOUT") as caught:
        client.set_nodes(servers, timeout=100)
    return caught.value.text


@pytest.fixture
def pair(new_servers):
    return new_servers(2)


def test_a_leader_moves_from_three_servers_to_five_others(program, start, new_servers):
    old, new = new_servers(3), new_servers(5)
    both = lists(old, new)
    client, rival = program.open(both[:3], **OPTIONS), start("c").open(both[:3], **OPTIONS)
    leader = client.acquire("leader", ttl=4000, renew=True, alarms=True)
    wait = rival.start_acquire("leader")
    as_text = f"{','.join(both[:3])} | {','.join(both[4:])}"
    client.set_nodes(both if program.family == "go" else as_text)  # Go takes only a slice.
    rival.set_nodes(both)
    until(lambda: count(new, "leader") == 5)  # By the next renewal.
    for each in client, rival:
        each.set_nodes(both[4:])
    last_end = max(server.ask("PEXPIRETIME", "leader") for server in old)
    for server in old:
        server.end()
    until(lambda: int(new[0].ask("TIME")[0]) * 1000 > last_end)
    assert renewed(new[0], "leader")
    leader.extend()
    assert leader.held and not leader.events("alarm") and not wait.done
    leader.release()
    assert wait.result().held


def test_a_refused_change_says_why_and_changes_nothing(program, pair):
    first, second = pair
    client = program.open([first.url], **OPTIONS)
    lock = client.acquire("job", ttl=60000)
    for servers, words in [
        ([second.url], "share no majority"),
        ([second.url], "give both lists first, 'old | new'"),
        ([first.url, "|"], "on both sides"),
        ([first.url, first.url], "it would vote twice"),
        (["nobody"], "URL of"),
    ]:
        with fails("EINVAL") as caught:
            client.set_nodes(servers)
        assert words in caught.value.text
    lock.extend()


@pytest.mark.not_in(c="an empty list stands for the settings", go="so does an empty slice")
def test_a_change_to_no_servers_is_refused(client):
    with fails("EINVAL"):
        client.set_nodes([])


def test_a_change_that_times_out_says_why_and_goes_on(program, pair):
    first, second = pair
    second.end()
    client = program.open([first.url], guard="off", **OPTIONS)
    lock = client.acquire("job", ttl=60000)
    until(lambda: f"{second.address}: unreachable" in why_not(client, lists([first], [second])))
    lock.extend()
    assert RESTART not in why_not(client, lists([first], [second]))
    client.acquire("meanwhile").release()
    assert second.address not in client.metrics()
    second.start()
    until(lambda: second.address in client.metrics())
    client.acquire("later")
    assert count(pair, "later") == 2 and lock.held


def test_a_client_whose_servers_are_gone_says_that_it_must_be_restarted(program, new_servers):
    dead, demoted, new = new_servers(3)
    dead.end()
    demoted.ask("REPLICAOF", "127.0.0.1", dead.port)
    clients = {old: program.open([old.url], **OPTIONS) for old in (dead, demoted)}
    for old, client in clients.items():
        with fails("EINVAL") as caught:
            client.set_nodes([new.url])
        assert RESTART in caught.value.text
        until(lambda: RESTART in why_not(client, lists([old], [new])))
        client.start("set_nodes", servers=lists([old], [new]))  # It has no timeout.

    def both_have_warned():
        for client in clients.values():  # Python logs a warning when an operation completes.
            with fails("ENOQUORUM"):
                client.acquire("job", wait=250)
        return len(program.warnings(RESTART)) == 2

    until(both_have_warned)


def test_a_change_ends_with_the_next_one_or_with_the_client(program, pair):
    first, second = pair
    second.end()
    client = program.open([first.url], **OPTIONS)
    changes = [client.start("set_nodes", servers=lists([first], [second])) for _ in range(2)]
    replaced, = until(lambda: [change for change in changes if change.done])
    with fails("ECANCELED"):
        replaced.result()
    changes.remove(replaced)
    client.close()
    with fails("ECLOSED"):
        changes[0].result()


def test_a_server_that_is_added_may_have_a_host_name_and_a_password(program, new_servers):
    first, second = new_servers(2, "requirepass secret")
    names = [first.address, f"localhost:{second.port}"]
    old, new = (f"redis://{name}" for name in names)
    pathlib.Path("login").write_text("\nsecret\n", encoding="utf-8")
    client = program.open([old], credentials="login", **OPTIONS)
    lock = client.acquire("job", ttl=60000)
    client.set_nodes([old, "|", new])
    lock.extend()
    client.set_nodes([new])
    first.end()
    lock.extend()
    assert {each.server for each in client.events("credentials")} == set(names)


def test_a_client_goes_through_more_servers_than_it_can_have_at_once(program, pair, place):
    url = pair[0].url
    client = program.open([url], ttl=1000, max_ttl=1000, **OPTIONS)
    for turn in range(6):
        missing = [f"unix://{place}/missing-{turn}-{number}" for number in range(7)]
        with fails("ETIMEDOUT", "ENOQUORUM", "EINVAL") as caught:
            client.set_nodes([url, "|", *missing], timeout=50)
        assert "EINVAL" not in caught.value.codes or "room for" in caught.value.text
        assert client.peek("job") is None
        client.set_nodes([url])


def test_a_change_without_servers_reads_the_settings_again(start, pair, place):
    first, second = pair
    settings = place / "settings"
    settings.write_text(f"nodes = {first.url}\n")
    client = start(REDLOCK_CONFIG=settings).open(**OPTIONS)
    lock = client.acquire("job", ttl=60000)
    for _ in range(20):
        settings.write_text(f"nodes = {first.url} | {second.url}\n")
        client.set_nodes()
        lock.extend()
        assert count(pair, "job") == 2
        settings.write_text(f"nodes = {first.url}\n")
        client.set_nodes(timeout=20000)
    settings.write_text("nodes = redis://\n")
    with fails("EINVAL") as caught:
        client.set_nodes()
    assert str(settings) in caught.value.text
    lock.release()
