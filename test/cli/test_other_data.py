"""The command never changes an application's data, and still shares its helper keys with 1.0."""

import re
import time

import pytest

from processes import hold, redlock, start, take, until
from servers import INCARNATION, Server

TOKEN = "gggghhhhiiiijjjjkkkkllllmmmmnnnn"
SOON_MS = int(time.time()) * 1000 + 3600000


def plant(servers: list[Server], *commands: str) -> None:
    for server in servers:
        for command in commands:
            server.ask(*(word.strip("'") for word in command.split()))


def state(servers: list[Server], key: str) -> list[object]:
    """The value, and whether the key still has an hour to live or never expires."""
    script = """local ms = redis.call('PTTL', KEYS[1])
        return {redis.sha1hex(redis.call('DUMP', KEYS[1]) or ''), ms < 0 and ms or ms / 2e6}"""
    return [server.ask("EVAL", script, 1, key) for server in servers]


def calls(server: Server, command: str) -> int:
    found = re.search(rf"cmdstat_{command}:calls=(\d+)", server.ask("INFO", "commandstats"))
    return int(found[1]) if found else 0


def use(name: str, options: str, nodes: list[Server]) -> int:
    """Wait behind a holder, and return the exit status."""
    holder = hold(name)
    before = calls(nodes[0], "zrange")
    waiter = start(f"run {options} {name} true")
    until(lambda: calls(nodes[0], "zrange") > before)  # It has tried to join the queue.
    holder.end()
    return int(waiter.wait().code)


@pytest.mark.parametrize("expires", [False, True], ids=["lasting", "expiring"])
@pytest.mark.parametrize("options, command", [
    ("--shared", "ZADD job:readers 1700000000 alice 1700000500 bob"),
    ("--shared", f"ZADD job:readers 1 alice {SOON_MS} bob"),
    ("--shared", "SADD job:readers alice"),
    ("--fence", "SET job:fence 250"),
    ("--fence", "HSET job:fence height 2"),
    ("--fence --also other", "HSET other:fence height 2"),
])
def test_a_lock_that_needs_the_key_is_refused(
    nodes: list[Server], options: str, command: str, expires: bool
) -> None:
    key = command.split()[1]
    plant(nodes, command, *[f"PEXPIREAT {key} {SOON_MS}"] * expires)
    before = state(nodes, key)
    result = redlock(f"run {options} job echo ran")
    assert (result.code, result.out) == (65, "")
    assert f"the key '{key}' holds other data" in result.err
    assert state(nodes, key) == before


@pytest.mark.parametrize("options, commands", [
    ("", ["ZADD job:line 1 apples 2 pears", "EXPIRE job:line 3600"]),
    ("--shared", ["ZADD job:line 1 apples 2 pears"]),
    ("--fence", ["RPUSH job:line apples"]),
    ("", ["SET job:line:on '' EX 3600"]),
    ("--shared", [f"SET job:line:on {SOON_MS} EX 3600"]),
    ("--fence", ["SET job:line:on yes"]),
    ("--fence --also other", ["ZADD other:line 1 apples 2 pears"]),
])
def test_locks_work_beside_data_in_the_keys_of_the_queue(
    nodes: list[Server], options: str, commands: list[str]
) -> None:
    key = commands[0].split()[1]
    plant(nodes, *commands)
    before = state(nodes, key)
    assert redlock(f"run -n {options} job true").code == 0
    assert redlock("run -n --also other job true").code == 0
    assert use("job", options, nodes) == 0
    assert state(nodes, key) == before


@pytest.mark.parametrize("options, command", [
    ("--shared", "ZADD job:readers 1 alice"), ("--fence", "SET job:fence 250"),
])
def test_data_that_replaces_a_key_under_a_holder_stays(
    nodes: list[Server], options: str, command: str
) -> None:
    key = command.split()[1]
    holder = hold(f"--ttl 2s {options} job")
    until(lambda: all(server.ask("EXISTS", key) for server in nodes))
    replace = "redis.call('DEL', KEYS[1]) return redis.call(unpack(ARGV))"
    for server in nodes:
        server.ask("EVAL", replace, 1, key, *command.split())
    before = state(nodes, key)
    checks = calls(nodes[0], "pttl")
    until(lambda: calls(nodes[0], "pttl") > checks)  # It has tried to renew the lease.
    holder.end()
    assert state(nodes, key) == before


@pytest.mark.parametrize("command", ["SET {} data", "RPUSH {} data"])
@pytest.mark.parametrize("suffix", [":ran", ":clients"])
def test_a_login_leaves_data_in_the_optional_keys_of_the_client(
    nodes: list[Server], suffix: str, command: str
) -> None:
    key = f"new:{INCARNATION}{suffix}"
    plant(nodes, command.format(key), f"DEL {INCARNATION}:clients",
          command.format(f"{INCARNATION}:clients"))
    before = state(nodes, key), state(nodes, f"{INCARNATION}:clients")
    assert redlock("run -n --key-format new:%s --no-restart-guard job true").code == 0
    assert (state(nodes, key), state(nodes, f"{INCARNATION}:clients")) == before


@pytest.mark.parametrize("command", ["SET {} data", "SET {}:lives data", "RPUSH {}:lives data"])
def test_a_server_with_data_in_a_key_of_the_restart_guard_does_not_vote(
    nodes: list[Server], command: str
) -> None:
    command = command.format(f"new:{INCARNATION}")
    key = command.split()[1]
    plant(nodes, command)
    before = state(nodes, key)
    result = redlock("run -n --key-format new:%s job true")
    assert result.code == 69 and f"the key '{key}' holds other data" in result.err
    assert state(nodes, key) == before


@pytest.mark.parametrize("suffix", ["", ":clients", ":lives", ":ran", ":term", ":trial"])
def test_the_keys_of_the_client_are_no_names(nodes: list[Server], suffix: str) -> None:
    result = redlock(f"run -n {INCARNATION}{suffix} true")
    assert result.code == 64 and INCARNATION in result.err


def test_a_name_may_end_like_a_queue_and_is_told_when_it_is_one(nodes: list[Server]) -> None:
    assert redlock("run -n assembly:line true").code == 0
    take("assembly")
    start("lock assembly")
    until(lambda: all(server.ask("EXISTS", "assembly:line") for server in nodes))
    for line in "lock -n assembly:line", "status assembly:line":
        result = redlock(line)
        assert "is the queue of another lock" in result.err
        assert "another library" not in result.out + result.err


@pytest.mark.parametrize("token", [TOKEN, "supplied"])
def test_a_reader_of_version_1_shares_the_lock(nodes: list[Server], token: str) -> None:
    plant(nodes, f"ZADD job:readers {SOON_MS} {token}", "SET job redlock:shared",
          f"PEXPIREAT job {SOON_MS}", f"PEXPIREAT job:readers {SOON_MS}")
    assert redlock("run -n --shared job true").code == 0
    assert redlock("run -n job true").code == 75


def test_the_readers_of_a_deleted_lock_are_not_in_the_way(nodes: list[Server]) -> None:
    plant(nodes, f"ZADD a:readers {SOON_MS} {TOKEN}", f"ZADD b:readers {SOON_MS}.875 supplied",
          f"PEXPIREAT a:readers {SOON_MS}", f"PEXPIREAT b:readers {SOON_MS}")
    assert redlock("run -n --shared a true").code == redlock("run -n --shared b true").code == 0


def test_a_fencing_token_of_version_1_is_exceeded(nodes: list[Server]) -> None:
    stored = time.time_ns() // 1000 + 500000
    plant(nodes, f"SET job:fence {stored} PX 86400000")
    assert int(redlock("run --fence job sh -c 'echo $REDLOCK_FENCE'").out) > stored
