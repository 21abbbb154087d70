"""A generator releases its lock when the garbage collector closes it."""

import contextlib
import gc
import unittest

import redlock
import redlock.asyncio
from support import URLS


def with_block(lock):
    with lock:
        yield


def with_stack(lock):
    with contextlib.ExitStack() as stack:
        stack.enter_context(lock)
        yield


def with_calls(lock):
    lock.acquire()
    try:
        yield
    finally:
        lock.release()


async def with_async_block(lock):
    async with lock:
        yield


async def with_async_stack(lock):
    async with contextlib.AsyncExitStack() as stack:
        await stack.enter_async_context(lock)
        yield


async def with_async_calls(lock):
    await lock.acquire()
    try:
        yield
    finally:
        await lock.release()


class Collected(unittest.IsolatedAsyncioTestCase):
    async def check(self, module, generator):
        options = {"ttl": 60, "node_timeout": 5}
        async with redlock.asyncio.Client(URLS, **options) as rival:
            for client in module.Client(URLS, **options), None:  # None: it is collected too.
                name = f"{generator.__name__} {client is None}"
                lock = (client or module.Client(URLS, **options)).lock(name, renew=True)
                cycle = [generator(lock)]
                cycle.append(cycle)
                if module is redlock:
                    next(cycle[0])
                else:
                    await cycle[0].__anext__()
                self.assertIsNotNone(await rival.peek(name))
                del cycle, lock
                gc.collect()
                self.assertTrue(await rival.lock(name).acquire(timeout=20), name)

    async def test_a_plain_generator_releases_its_lock(self):
        for generator in with_block, with_stack, with_calls:
            await self.check(redlock, generator)

    async def test_an_async_generator_releases_its_lock(self):
        for generator in with_async_block, with_async_stack, with_async_calls:
            await self.check(redlock.asyncio, generator)
