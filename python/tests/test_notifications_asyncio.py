"""Notifications that tasks of asyncio get about their lease, and while they wait."""

import asyncio
import unittest

import redlock
import redlock.asyncio
from support import URLS


class Loop(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.client = redlock.asyncio.Client(URLS)
        self.addAsyncCleanup(self.client.close)

    async def test_a_callback_may_begin_a_task(self):
        tasks = []
        lock = self.client.lock(
            "kept", ttl=1.5,
            on_at_risk=lambda lock: tasks.append(asyncio.create_task(lock.extend())),
        )  # fmt: skip
        await lock.acquire()
        await asyncio.sleep(2.5)
        self.assertTrue(lock.held)
        self.assertEqual(await asyncio.gather(*tasks), [None] * len(tasks))

    async def test_a_callback_that_raises_stops_no_other(self):
        told = []

        def fail(_, why):
            told.append(why)
            raise ZeroDivisionError

        with self.assertLogs("redlock"):
            async with self.client.lock("raises", ttl=30):
                first = self.client.lock("raises", on_waiting=fail)
                second = self.client.lock("raises", on_waiting=fail)
                await asyncio.gather(first.acquire(timeout=3.5), second.acquire(timeout=3.5))
        self.assertGreaterEqual(len(told), 4)

    async def test_work_stops_when_the_lease_is_lost(self):
        lock, steps = self.client.lock("work", ttl=2), []

        async def work(seconds):
            steps.append("begun")
            await asyncio.sleep(seconds)
            return "done"

        await lock.acquire()
        self.assertEqual(await lock.while_held(work(0)), "done")
        with self.assertRaises(redlock.Lost):
            await lock.while_held(work(30))
        with self.assertRaises(redlock.Lost):
            await lock.while_held(work(0))  # It does not begin.
        self.assertEqual(steps, ["begun"] * 2)
        await asyncio.sleep(0)  # This task was not cancelled for good.
        if hasattr(asyncio.current_task(), "cancelling"):
            self.assertEqual(asyncio.current_task().cancelling(), 0)

    async def test_work_that_cleans_up_leaves_its_task_as_it_was(self):
        async def stubborn(end):
            try:
                await asyncio.sleep(30)
            except asyncio.CancelledError:
                return end()

        for end, kind in ((lambda: "saved", redlock.Lost), (lambda: 1 // 0, ZeroDivisionError)):
            lock = self.client.lock("cleans up", ttl=0.5)
            await lock.acquire()
            with self.assertRaises(kind) as caught:
                await lock.while_held(stubborn(end))
            if kind is ZeroDivisionError:
                self.assertIsInstance(caught.exception.__context__, redlock.Lost)
            if hasattr(asyncio.current_task(), "cancelling"):
                self.assertEqual(asyncio.current_task().cancelling(), 0)

    async def test_work_can_be_cancelled(self):
        async def hold():
            async with self.client.lock("cancelled", ttl=30) as lock:
                await lock.while_held(asyncio.sleep(30))

        task = asyncio.create_task(hold())
        await asyncio.sleep(0.3)
        task.cancel()
        with self.assertRaises(asyncio.CancelledError):
            await task
        self.assertIs(await self.client.lock("cancelled").acquire(timeout=20), True)

    async def test_lost_returns_when_the_lease_is_over(self):
        lock = self.client.lock("lost", ttl=1)
        await lock.acquire()
        await asyncio.wait_for(asyncio.gather(lock.lost(), lock.lost()), 20)
        self.assertFalse(lock.held)
        await asyncio.wait_for(lock.lost(), 20)

    async def test_a_long_lease_gathers_nothing(self):
        """Each step of a job may ask to be stopped."""
        async with self.client.lock("leader", ttl=10, renew=True) as lock:
            completions = lock._host.completions()
            for _ in range(100):
                await lock.while_held(asyncio.sleep(0))
                lost = asyncio.create_task(lock.lost())
                await asyncio.sleep(0)
                lost.cancel()
                await asyncio.gather(lost, return_exceptions=True)
            self.assertLess(len(completions.operations), 10)
