"""What mypy refuses: each line with a comment, with these words. See test_types.py."""

from __future__ import annotations

import redlock
import redlock.asyncio


def lost(lock: redlock.asyncio.Lock) -> None:
    print(lock)


client = redlock.Client(["redis://a"])
redlock.Client(tll=5)  # Unexpected keyword argument "tll"
redlock.Client(ttl="5")  # Argument "ttl"
redlock.Client([5])  # List item 0
redlock.Client(credentials="password")  # Argument "credentials"
redlock.Client("redis://a", 10, 60, True, True)  # Too many positional arguments
client.lock("a", renwe=True)  # Unexpected keyword argument "renwe"
client.lock("a", ttl="5")  # Argument "ttl"
client.lock("a", wait="5")  # Argument "wait"
client.lock(5)  # Argument 1
client.lock([5])  # List item 0
client.lock("a", token=5)  # Argument "token"
client.lock("a", permits=1.5)  # Argument "permits"
client.lock("a", on_lost=lost)  # Argument "on_lost"
client.lock("a").aquire()  # "Lock" has no attribute "aquire"
client.lock("a").acquire(timeout="5")  # Argument "timeout"
client.set_nodes([5])  # List item 0
client.peek("a").remaining  # has no attribute "remaining"
client.lock("a").held = True  # read-only


async def tasks() -> None:
    lock = redlock.asyncio.Client().lock("a")
    with lock:  # "Lock" has no attribute "__enter__"
        pass
    lock.release()  # Value of type "Coroutine[Any, Any, None]" must be used
    one: str = await lock.acquire()  # Incompatible types in assignment
    print(one)


@client.lock("a", renew=True)
def double(number: int) -> int:
    return 2 * number


@redlock.asyncio.Client().lock("a", renew=True)
async def negate(number: int) -> int:
    return -number


double("1")  # Argument 1 to "double"
negate(1)  # Value of type "Coroutine[Any, Any, int]" must be used
