"""What the Python programs of the benchmarks share: connecting, and reporting to bench.py.

Without bench.py, as under a profiler, give them /dev/null as input.
"""

import functools
import importlib
import json
import sys
from collections.abc import Callable
from typing import Any

PATIENCE_S = 20  # For those that wait, after the lock was released.


def wait(moment: str) -> None:
    """As driver_wait() of c/driver_protocol.h."""
    print(moment, flush=True)
    sys.stdin.readline()


def tell(cycles: int, errors: list[str], **figures: float) -> None:
    first = errors[0] if errors else ""
    told = {"cycles": cycles, "errors": len(errors), "first_error": first, "figures": figures}
    print(json.dumps(told), flush=True)


def connect(
    library: str, urls: list[str], is_async: bool = False, lease_s: int = 10
) -> tuple[Any, Callable[..., Any]]:
    """A client, and what makes a lock from its name. A machine need not have both libraries."""
    if library == "redis-py":
        # By its name, since mypy would ask for the types of redis-py.
        redis = importlib.import_module("redis.asyncio" if is_async else "redis")
        client: Any = redis.Redis.from_url(*urls)
        return client, functools.partial(client.lock, timeout=lease_s)
    import redlock.asyncio

    # Without URLs, the nodes are those of REDLOCK_NODES. c/library_session.h explains the options.
    package = redlock.asyncio if is_async else redlock
    client = package.Client(urls or None, restart_guard=False, mismatch="ignore")
    return client, functools.partial(client.lock, ttl=lease_s)
