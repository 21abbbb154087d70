"""Locks for asyncio, used as in redis-py.

test_pip.py and `./dev package wheel` also run this file, without pytest.
"""

import asyncio
import gc
import os
import unittest

import redlock
import redlock.asyncio

URLS = os.environ["REDLOCK_NODES"].split(",")


class Loop(unittest.IsolatedAsyncioTestCase):
    async def test_what_waits_is_awaited(self):
        async with redlock.asyncio.Client(URLS) as nodes:
            lock, other = nodes.lock("b"), nodes.lock("b")
            self.assertIs(await lock.acquire(), True)
            self.assertTrue(lock.locked())
            await lock.extend()
            self.assertIs(await other.acquire(timeout=0.05), False)
            with self.assertRaises(redlock.Held):
                async with nodes.lock("b", wait=0):
                    self.fail("it is held by another one")
            await lock.release()
            with self.assertRaises(redlock.NotHeld):
                await lock.release()
            lock = nodes.lock("b", wait=60, ttl=1, fence=True)
            await lock.acquire()
            self.assertGreater(lock.fence, 0)
            await lock.lost()
            self.assertFalse(lock.held)
            with self.assertRaises(redlock.Lost):
                await lock.release()

    async def test_a_cancelled_task_holds_nothing(self):
        async with redlock.asyncio.Client(URLS) as nodes:
            for pause in (0, 0.0005, 0.001, 0.002, 0.1):
                async with nodes.lock("c", wait=60):
                    task = asyncio.create_task(nodes.lock("c").acquire())
                    await asyncio.sleep(pause)
                    task.cancel()
                    with self.assertRaises(asyncio.CancelledError):
                        await task
                free = nodes.lock("c")
                task = asyncio.create_task(free.acquire())
                await asyncio.sleep(pause)
                task.cancel()
                await asyncio.gather(task, return_exceptions=True)
                self.assertEqual(free.locked(), not task.cancelled())
                if free.locked():
                    await free.release()

    async def test_a_lock_stays_held_though_no_task_refers_to_it(self):
        async with redlock.asyncio.Client(URLS) as nodes:
            await asyncio.create_task(nodes.lock("d", renew=True).acquire())
            gc.collect()
            self.assertIs(await nodes.lock("d").acquire(blocking=False), False)

    def test_a_task_that_is_destroyed_holds_nothing(self):
        nodes, loop = redlock.asyncio.Client(URLS), asyncio.new_event_loop()
        loop.set_exception_handler(lambda *trouble: None)
        with redlock.Client(URLS) as others:
            with others.lock("e"):
                task = loop.create_task(nodes.lock("e", renew=True).acquire())
                loop.run_until_complete(asyncio.sleep(0.1))
                loop.close()
                del task
            while not others.lock("e").acquire(timeout=0.1):
                gc.collect()


class Crowd(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.nodes = await redlock.asyncio.Client(URLS).__aenter__()

    async def asyncTearDown(self):
        await self.nodes.__aexit__()

    async def test_the_loop_goes_on_while_many_wait(self):
        counts = {"now": 0, "most": 0, "all": 0}

        async def one():
            async with self.nodes.lock("many", wait=60) as lock:
                counts["now"] += 1
                counts["most"] = max(counts["most"], counts["now"])
                await asyncio.sleep(0.005)
                self.assertTrue(lock.held)
                counts["now"] -= 1
                counts["all"] += 1

        # More of them than the loop's own pool has threads.
        await asyncio.gather(*(one() for _ in range(50)))
        self.assertEqual(counts, {"now": 0, "most": 1, "all": 50})

    async def test_a_lost_lease_is_told(self):
        with self.assertRaises(redlock.Lost):
            async with self.nodes.lock("told", wait=5, ttl=2, renew=False) as lock:
                await lock.extend()
                await lock.lost()
                self.assertFalse(lock.held)
