"""Looks at the queue of a lock on the servers."""

from processes import until
from servers import Server


def arrivals(server: Server, key: str) -> int:
    """The number of waiters in the queue of a lock. A waiter that queues again has two tickets for
    a moment, but they have the same time of arrival."""
    return len(set(server.ask("ZRANGE", f"{key}:line", 0, -1, "WITHSCORES")[1::2]))


def await_waiters(servers: list[Server], key: str, number: int) -> None:
    until(lambda: all(arrivals(server, key) == number for server in servers))
