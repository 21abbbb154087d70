"""What the Python programs of the benchmarks share: connecting, and reporting to bench.py.

To run one without bench.py, for example under a profiler, redirect its input from /dev/null.
"""

import functools
import importlib
import json
import os
import sys
from collections.abc import Callable
from typing import Any

PATIENCE_S = 20  # How long the waiters have to get their turns after the lock is released.


def wait(moment: str) -> None:
    """Announce a phase and wait for bench.py, like driver_wait() in c/driver_protocol.h."""
    print(moment, flush=True)
    sys.stdin.readline()


def report(cycles: int, errors: list[str], **figures: float) -> None:
    first = errors[0] if errors else ""
    result = {"cycles": cycles, "errors": len(errors), "first_error": first, "figures": figures}
    print(json.dumps(result), flush=True)


def connect(
    library: str, urls: list[str], is_async: bool = False, lease_s: int = 10
) -> tuple[Any, Callable[..., Any]]:
    """Return a client, and a function that creates its locks. Imports only the chosen library."""
    if library == "redis-py":
        # Imported dynamically, because mypy would require type stubs for redis-py.
        redis = importlib.import_module("redis.asyncio" if is_async else "redis")
        client: Any = redis.Redis.from_url(*urls)
        return client, functools.partial(client.lock, timeout=lease_s)
    import redlock.asyncio

    # Without URLs, the nodes are those of REDLOCK_NODES. c/library_session.h explains the options.
    package = redlock.asyncio if is_async else redlock
    guard = os.environ.get("BENCH_GUARD") == "on"
    client = package.Client(urls or None, restart_guard=guard, mismatch="ignore")
    return client, functools.partial(client.lock, ttl=lease_s)
