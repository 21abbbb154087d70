"""Locks for asyncio, used as in redis-py. released/test_package.py has the basic tests.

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
            async with self.nodes.lock("told", wait=5, ttl=2) as lock:
                await lock.extend()
                await lock.lost()
                self.assertFalse(lock.held)
