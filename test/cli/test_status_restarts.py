"""`status` explains why a server that was in use does not vote, and does not suggest `admit`."""

import re

import pytest

from processes import hold, redlock
from rewriting_proxy import RewritingProxy
from servers import DURABLE, ServerError, supports

TAKE = "run -n job true"
HINT = "redlock admit"
MONITOR = "user monitor on >pw +info"


def reporting(version):
    """The edits that make any server pass for this version of Redis."""
    return {r"redis_version:\S+": f"redis_version:{version}", r"(server_name|valkey_\w+):.*\n": ""}


def put_into_service():
    assert redlock("admit").code == 0
    assert redlock(TAKE).code == 0


def restart_and_deny(server):
    server.restart()
    with server.connect() as connection, pytest.raises(ServerError, match="NOPERM"):
        connection.ask("AUTH", "monitor", "pw")
        connection.ask("CONFIG", "GET", "maxmemory")


def reason(status):
    [text] = re.findall("^warning: .*does not vote until .*", status, re.MULTILINE)
    return text


@pytest.mark.skipif(not supports("error statistics"), reason="needs INFO errorstats")
@pytest.mark.parametrize("version, waits", [("8.4.0", True), ("8.6.0", False)])
def test_a_denied_command_delays_only_a_server_that_may_have_skipped_locks(
    new_nodes, monkeypatch, version, waits
):
    [server] = new_nodes(1, *DURABLE, MONITOR)
    put_into_service()
    restart_and_deny(server)
    with RewritingProxy(server, reporting(version), {}) as proxy:
        monkeypatch.setenv("REDLOCK_NODES", proxy.url)
        assert redlock(TAKE).code == (69 if waits else 0)
        status = redlock("status").out
    assert HINT not in status
    if waits:
        assert re.search("NOPERM.*Redis 8.6", reason(status))


def test_a_denied_command_is_not_blamed_for_the_wait_of_a_new_server(new_nodes):
    [server] = new_nodes(1, *DURABLE, MONITOR)
    restart_and_deny(server)
    assert re.search(f"{HINT}.*never after an outage", reason(redlock("status").out))
    put_into_service()


def test_a_denied_command_is_not_blamed_if_the_server_is_not_durable(new_nodes):
    [server] = new_nodes(1, "appendonly yes", "appendfsync no", MONITOR)
    put_into_service()
    restart_and_deny(server)
    text = reason(redlock("status").out)
    assert "has restarted" in text and "NOPERM" not in text and HINT not in text


def test_a_rewritten_file_is_given_as_the_reason(new_nodes):
    [server] = new_nodes(1, *DURABLE)
    put_into_service()
    server.restart()
    server.ask("BGREWRITEAOF")
    assert "append-only file" in reason(redlock("status").out)


def test_admit_is_not_suggested_for_a_replacement(new_nodes):
    servers = new_nodes(3)
    put_into_service()
    servers[2].restart()
    assert HINT not in reason(redlock("status").out)


def test_admit_is_not_suggested_while_a_server_is_down(new_nodes):
    servers = new_nodes(3)
    servers[2].end()
    status = redlock("status").out
    assert "does not vote until" in status and HINT not in status


def test_admit_is_not_suggested_for_empty_servers_beside_one_that_has_restarted(new_nodes):
    servers = new_nodes(3)
    put_into_service()
    servers[0].ask("SAVE")
    for server in servers:
        server.restart()
    status = redlock("status").out
    assert status.count("does not vote until") == 3 and HINT not in status


def test_admit_is_not_suggested_after_a_flush(new_nodes):
    [server] = new_nodes(1)
    put_into_service()
    server.ask("FLUSHALL")
    text = reason(redlock("status").out)
    assert "flushed" in text and HINT not in text


def test_admit_is_not_suggested_beside_a_lock(new_nodes):
    new_nodes(1)
    hold("--no-restart-guard job")
    assert HINT not in reason(redlock("status job").out)
