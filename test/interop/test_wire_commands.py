"""Clients that are not here take and give back a lock in their own words, on all of five masters:
who was first has it, in our case with the key format that docs/protocol.md names for them.

Their words are those of their sources. What a quorum of masters does for them is not looked at:
each master has to answer as they expect it to.
"""

import pytest

import project
from processes import redlock, until
from servers import INCARNATION, NODES, ServerError, count, program

pytestmark = [
    pytest.mark.skipif(not project.has("cli"), reason="needs the redlock command"),
    pytest.mark.skipif(not program(), reason="needs redis-server"),
]

NAME = "wire:42"
TTL = "10000"
HELD = 75

# How keys are taken and given back. KEY, VALUE and TTL are put in their places.
SET = ("SET", "KEY", "VALUE", "NX", "PX", TTL)
GIVE_BACK = (
    "EVAL",
    "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0",
    "1", "KEY", "VALUE",
)  # fmt: skip
SET_IF_ABSENT = (
    "EVAL",
    "if redis.call('exists', KEYS[1]) == 1 then return 0 end "
    "return redis.call('set', KEYS[1], ARGV[1], 'PX', ARGV[2])",
    "1", "KEY", "VALUE", TTL,
)  # fmt: skip
SET_UNLESS_OTHERS = (
    "EVAL",
    "local v = redis.call('get', KEYS[1]) if v and v ~= ARGV[1] then return 0 end "
    "return redis.call('set', KEYS[1], ARGV[1], 'PX', ARGV[2])",
    "1", "KEY", "VALUE", TTL,
)  # fmt: skip
SET_MANY = (
    "EVAL",
    "if redis.call('msetnx', KEYS[1], ARGV[1]) == 0 then return 0 end "
    "redis.call('pexpire', KEYS[1], ARGV[2]) return 'OK'",
    "1", "KEY", "VALUE", TTL,
)  # fmt: skip
HASH = (
    "EVAL",
    "if redis.call('exists', KEYS[1]) == 0 or redis.call('hexists', KEYS[1], ARGV[1]) == 1 then "
    "redis.call('hincrby', KEYS[1], ARGV[1], 1) redis.call('pexpire', KEYS[1], ARGV[2]) "
    "return 'OK' end return 0",
    "1", "KEY", "VALUE", TTL,
)  # fmt: skip
DELETE_HASH = (
    "EVAL",
    "if redis.call('hexists', KEYS[1], ARGV[1]) == 0 then return 0 end "
    "return redis.call('del', KEYS[1])",
    "1", "KEY", "VALUE",
)  # fmt: skip

UUID = "9b2e3c50-93f7-4d0a-8d52-6b1c3a6f7e11"
# Key format, value, acquire, release.
CLIENTS = {
    "redsync": ("%s", "kq3lYy0eV0m1y5mZc9bq1g==", SET, GIVE_BACK),
    "redis-py Lock": ("%s", "0f5a1e4ccd3011f0b5a70242ac110002", SET, GIVE_BACK),
    "node-redlock 5": ("%s", "8f14e45fceea167a5a36dedd4bea2543", SET_IF_ABSENT, GIVE_BACK),
    "redlock-py": ("%s", "q8ZtR0x7LmN2cVb5Kp1WsD", SET, GIVE_BACK),
    "redlock-rb": ("%s", UUID, SET_UNLESS_OTHERS, GIVE_BACK),
    "aioredlock": ("%s", UUID, SET_UNLESS_OTHERS, GIVE_BACK),
    "RedLock.net": ("redlock:%s", UUID, SET, GIVE_BACK),
    "pottery": ("redlock:%s", UUID, SET, GIVE_BACK),
    "redis-semaphore": ("mutex:%s", UUID, SET, GIVE_BACK),
    "rslock": ("%s", b"\x01\xff\r\n 0123456789abcde", SET, GIVE_BACK),
    "redis-plus-plus": ("%s", "aZ09aZ09aZ09aZ09aZ09", SET, GIVE_BACK),
    "DistributedLock.Redis": ("%s", "host_4711_" + UUID, SET, GIVE_BACK),
    "bsm/redislock": ("%s", "aZ09aZ09aZ09aZ09aZ09aQ", SET_MANY, GIVE_BACK),
    "Redisson": ("%s", UUID + ":1", HASH, DELETE_HASH),
}


def succeeds(server, command):
    try:
        return server.ask(*command) in ("OK", 1)
    except ServerError:
        return False


@pytest.mark.parametrize("client", CLIENTS)
def test_whoever_is_first_has_the_lock(client, new_servers, monkeypatch):
    key_format, value, acquire, release = CLIENTS[client]
    key, servers = key_format % NAME, new_servers(NODES)
    monkeypatch.setenv("REDLOCK_NODES", ",".join(server.url for server in servers))
    for server in servers:
        server.vote_at_once(key_format % INCARNATION)

    def ours(verb, *arguments):
        return redlock(f"{verb} --key-format {key_format} --node-timeout 5s", NAME, *arguments)

    def theirs(template):
        """On how many nodes the other client's command succeeds."""
        command = [{"KEY": key, "VALUE": value}.get(each, each) for each in template]
        return sum(succeeds(server, command) for server in servers)

    assert theirs(acquire) == NODES
    assert ours("lock -n").code == HELD
    assert theirs(release) == NODES

    lock = ours("lock -n")
    assert lock.code == 0
    until(lambda: count(servers, key) == NODES)  # The command waits only for a quorum.
    assert theirs(acquire) == 0
    assert theirs(release) == 0
    assert ours("unlock", lock.out.strip()).code == 0
