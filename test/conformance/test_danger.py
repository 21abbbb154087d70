"""Danger is logged by default, once, in the usual log of the language."""

from collections.abc import Callable

import pytest

from losses import set_limit
from processes import until
from program import Client, fails
from servers import Server


def cycle(client):
    client.acquire("job", wait=20000).release()


def logged(client, *words):
    """Wait for a warning. Python collects warnings together with the results of operations."""
    return until(lambda: cycle(client) or client.program.warnings(*words))


def reconnect(client, servers):
    """Let the client log in again, and use each of its new connections."""
    for server in servers:
        server.ask("CLIENT", "KILL", "TYPE", "normal")
    for server in servers:
        server.ask("CONFIG", "RESETSTAT")
        until(lambda: cycle(client) or "cmdstat_set" in server.ask("INFO", "commandstats"))


def closed_log(client):
    client.close()
    return client.program.log


def test_nothing_is_logged_while_all_is_well(client, servers, rival):
    cycle(rival)
    reconnect(client, servers)
    assert closed_log(client) == ""


@pytest.mark.parametrize("options, words", [
    ({"key_format": "lock:%s"}, "key format"), ({"max_ttl": 30000}, "TTL"),
], ids=["key format", "longest TTL"])
def test_other_settings_of_another_client_are_logged_once(connect, servers, rival, options, words):
    cycle(rival)
    client = connect(guard="off", **options)
    logged(client, words)
    reconnect(client, servers)
    client.close()
    assert len(client.program.warnings(words)) == 1


def test_another_list_of_servers_is_logged(program, urls, rival):
    cycle(rival)
    assert len(logged(program.open(urls[:1], node_timeout=5000), "list of nodes")) == 1


def test_a_mismatch_that_is_ignored_stays_silent(connect, servers, rival):
    cycle(rival)
    client = connect(guard="off", key_format="lock:%s", mismatch="ignore")
    reconnect(client, servers)
    assert closed_log(client) == ""


def test_a_server_that_could_evict_keys_is_not_logged(connect, servers):
    set_limit(servers[1], 2**30, "allkeys-lru")
    client = connect()
    reconnect(client, servers)
    assert closed_log(client) == ""


def test_an_expiring_key_of_another_type_is_a_holder_and_is_logged_once(
    connect: Callable[..., Client], servers: list[Server]
) -> None:
    for server in servers:
        server.ask("HSET", "theirs", "thread", 1)
        server.ask("PEXPIRE", "theirs", 120000)
    client = connect(node_timeout=1000)
    waiting = client.start_acquire("theirs")
    logged(client, "'theirs' has the type hash")
    assert client.peek("theirs") > 0
    assert not waiting.done
    for server in servers:
        server.ask("RENAME", "theirs", "once")
    assert waiting.result().held
    with fails("EHELD"):
        client.acquire("once", unless_held=True)
    client.close()
    assert len(client.program.warnings("'theirs' has the type")) == 1
