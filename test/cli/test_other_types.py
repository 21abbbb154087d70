"""A key that is not a string is a holder if it expires, as Redisson's lock does."""

import json

import pytest

from processes import redlock, start, until
from servers import Server

WARNING = "warning: the key '{}' has the type hash and expires"


def plant(servers: list[Server], key: str) -> None:
    for server in servers:
        server.ask("HSET", key, "thread", 1)
        server.ask("PEXPIRE", key, 120000)


def test_each_kind_of_lock_warns_once_and_waits(nodes: list[Server]) -> None:
    kinds = {
        "a": "a",
        "b": "--fence b",
        "c": "--shared c",
        "d": "--also d free",
        "e#0": "--permits 1 e",
        "f": "--node-may-change f",
    }
    for key in kinds:
        plant(nodes, key)
    tools = {key: start(f"run {kind} echo ran") for key, kind in kinds.items()}
    until(lambda: all(WARNING.format(key) in tool.err for key, tool in tools.items()))
    assert not any(tool.out for tool in tools.values())
    for server in nodes:
        server.ask("DEL", *kinds)
    for tool in tools.values():
        tool.wait()
        assert (tool.code, tool.out) == (0, "ran\n")
        assert tool.err.count("warning") == 1
        assert "NAME" not in tool.err and "will not help" not in tool.err


@pytest.mark.parametrize("options", ["-n", "--once 1m --node-timeout 1s"])
def test_the_job_is_left_to_the_holder(nodes: list[Server], options: str) -> None:
    plant(nodes, "job")
    result = redlock(f"run {options} job echo ran")
    assert (result.code, result.out) == (75, "")
    assert WARNING.format("job") in result.err and "NAME" not in result.err


def test_status_shows_a_holder(nodes: list[Server]) -> None:
    plant(nodes, "job")
    result = redlock("status job")
    assert "job: held by another library on 5 of 5 nodes, " in result.out
    assert result.err.count(WARNING.format("job")) == 1 and "NAME" not in result.out
    plant(nodes, "pool#1")
    assert "1 of 2 permits held" in redlock("status --permits 2 pool").out


def test_a_key_that_never_expires_is_no_reason_to_skip_the_job(nodes: list[Server]) -> None:
    for server in nodes:
        server.ask("HSET", "job", "item", 1)
    result = redlock("run --once 1m job echo ran")
    assert (result.code, result.out) == (69, "")
    assert "cannot be locked" in result.err and "warning" not in result.err
    result = redlock("run --once 1m --json job echo ran")
    summary = json.loads(result.err.splitlines()[-1])
    assert (result.code, summary["status"]) == (69, "REDLOCK_EOTHERDATA")
    assert "its key never expires" in summary["message"]


def test_a_user_who_may_not_see_types_finds_the_holder_too(nodes: list[Server]) -> None:
    plant(nodes, "job")
    server = nodes[0]
    server.ask("ACL", "SETUSER", "limited", "on", ">secret", "~*", "+@all", "-type")
    result = redlock(f"status --node redis://limited:secret@{server.address} job")
    assert "job: held by another library" in result.out
    assert "the key 'job' is not a string and expires" in result.err and "+type" in result.err


def test_a_user_without_scripts_is_warned_and_waits(nodes: list[Server]) -> None:
    server = nodes[0]
    probe = "return redis.pcall('SET', KEYS[1], 1, 'IFEQ', 1) and 0 or 1"
    if server.ask("EVAL", probe, 1, "absent") == 0:
        pytest.skip("this server has no SET IFEQ")
    plant(nodes, "job")
    server.ask("ACL", "SETUSER", "plain", "on", ">secret", "~*", "+@all", "-@scripting")
    tool = start(f"run --node redis://plain:secret@{server.address} job true")
    until(lambda: WARNING.format("job") in tool.err)
    server.ask("DEL", "job")
    tool.wait()
    assert tool.code == 0
