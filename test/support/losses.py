"""Ways in which a server loses data, or only seems to, while its connections stay open."""

import re

from processes import until
from servers import Server

PAGE_BYTES = 2_000_000


def info(server: Server, field: str) -> str:
    found = re.search(rf"^{field}:(\S*)", server.ask("INFO"), re.MULTILINE)
    assert found, field
    return found[1]


def set_limit(server: Server, limit: int, policy: str) -> None:
    server.ask("CONFIG", "SET", "maxmemory-policy", policy)
    server.ask("CONFIG", "SET", "maxmemory", limit)


def evict_locks(server: Server) -> None:
    """Evicts every key with a TTL. Afterwards, the server has no memory limit."""
    set_limit(server, 1, "volatile-random")
    until(lambda: re.search(r"expires=[1-9]", server.ask("INFO", "keyspace")) is None)
    set_limit(server, 0, "noeviction")


def evict_a_page(server: Server) -> None:
    """Evicts one cache entry, and no key that has more than half a second to live."""
    before = info(server, "evicted_keys")

    def overflow() -> bool:
        set_limit(server, int(info(server, "used_memory")) + PAGE_BYTES // 2, "volatile-ttl")
        server.ask("EVAL", "redis.call('SETRANGE', 'page', ARGV[1], 'x')"
                   "redis.call('PEXPIRE', 'page', 500)", 0, PAGE_BYTES)
        return info(server, "evicted_keys") != before

    server.ask("CONFIG", "SET", "maxmemory-samples", 64)
    until(overflow)
    set_limit(server, 0, "noeviction")


def flush(server: Server) -> None:
    server.ask("FLUSHDB")


def follow(replica: Server, master: Server) -> None:
    """Returns when the replica has the master's data."""
    master.ask("CONFIG", "SET", "repl-diskless-sync-delay", 0)
    replica.ask("REPLICAOF", "127.0.0.1", master.port)
    until(lambda: info(replica, "master_link_status") == "up")


def promote(replica: Server) -> None:
    replica.ask("REPLICAOF", "NO", "ONE")


def back_up(server: Server) -> None:
    """Does what redis-cli --rdb does, which gives the server a new replication ID."""
    before = info(server, "master_replid")
    with server.connect() as connection:
        connection.socket.sendall(connection.send("PSYNC", "?", -1))
        until(lambda: info(server, "master_replid") != before)
