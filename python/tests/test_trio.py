"""Locks for Trio."""

import functools
import time
import unittest

import pytest

from support import NOBODY, URLS, count

trio = pytest.importorskip("trio")

import redlock.trio  # noqa: E402


def in_trio(test):
    """Run it with a client."""

    @functools.wraps(test)
    def run(self):
        async def main():
            async with redlock.trio.Client(URLS) as client:
                await test(self, client)

        trio.run(main)

    return run


class Trio(unittest.TestCase):
    @in_trio
    async def test_a_lock_decorates_an_async_function(self, client):
        peek = client.lock("trio decorator", wait=30, ttl=60)(client.peek)
        for _ in range(2):
            self.assertIsNotNone(await peek("trio decorator"))

    @in_trio
    async def test_a_block_binds_its_own_lease(self, client):
        shared = client.lock("trio blocks", ttl=60, permits=2)
        async with shared as late:
            with self.assertRaisesRegex(redlock.Error, "separate lock object"):
                await late.acquire(timeout=30)
        async with shared as lock:
            self.assertFalse(await trio.to_thread.run_sync(late.locked))
            self.assertTrue(await trio.to_thread.run_sync(lock.locked))

    @in_trio
    async def test_a_cancelled_adoption_leaves_the_keys(self, client):
        theirs = client.lock("trio adoption", ttl=50)
        await theirs.acquire()
        async with redlock.trio.Client(URLS) as adopter:
            lock = adopter.lock("trio adoption", ttl=50, token=theirs.token)
            async with trio.open_nursery() as nursery:
                nursery.start_soon(lock.extend)
                while not adopter._opened.spared:
                    await trio.sleep(0)
                time.sleep(0.1)  # The servers agree meanwhile.
                nursery.cancel_scope.cancel()
            was_adopted = lock.held  # The task may have been quicker.
        if not was_adopted:
            await theirs.extend()

    @in_trio
    async def test_work_that_catches_its_cancellation_is_not_done(self, client):
        async def stubborn(end):
            try:
                await trio.sleep_forever()
            except trio.Cancelled:
                return end()

        for end, kind in ((lambda: "saved", redlock.Lost), (lambda: 1 // 0, ZeroDivisionError)):
            lock = client.lock("trio stubborn", ttl=1)
            await lock.acquire()
            with self.assertRaises(kind) as caught:
                await lock.while_held(stubborn, end)
            if kind is ZeroDivisionError:
                self.assertIsInstance(caught.exception.__context__, redlock.Lost)

    @in_trio
    async def test_any_number_of_tasks_wait_without_threads(self, client):
        inside, most, threads = [], [], []

        async def one():
            async with client.lock("trio many") as lock:
                inside.append(1)
                most.append(len(inside))
                await trio.sleep(0)
                self.assertTrue(lock.held)
                inside.pop()

        async with trio.open_nursery() as nursery:
            async with client.lock("trio many", renew=True):
                before = count("task")
                for _ in range(300):
                    nursery.start_soon(one)
                await trio.sleep(0.2)
                threads.append(count("task") - before)
        self.assertEqual((len(most), max(most), threads), (300, 1, [0]))

    @in_trio
    async def test_a_lock_is_held_while_the_servers_change(self, client):
        async with client.lock("changes", renew=True) as lock:
            with trio.move_on_after(0.1) as limit:
                await client.set_nodes([*URLS, "|", *NOBODY])
            self.assertTrue(limit.cancelled_caught)
            await client.set_nodes([*URLS, "|", *URLS[1:]])
            await lock.extend()
            await client.set_nodes(URLS)
            self.assertTrue(lock.held)

    @in_trio
    async def test_a_time_limit_ends_a_wait_that_then_holds_nothing(self, client):
        for seconds in (0, 0.0005, 0.002, 0.1):
            async with client.lock("limit", ttl=60, wait=20):
                with trio.move_on_after(seconds) as limit:
                    await client.lock("limit", ttl=60, renew=True).acquire()
                self.assertTrue(limit.cancelled_caught)
            with trio.move_on_after(seconds) as limit:
                async with client.lock("limit", ttl=60, renew=True):
                    await trio.sleep(30)
        self.assertIs(await client.lock("limit").acquire(timeout=20), True)

    @in_trio
    async def test_the_end_of_a_lease_is_told(self, client):
        news = []

        def fail(lock):
            news.append(("lost", lock.held))
            raise ZeroDivisionError

        options = {"on_at_risk": lambda lock: news.append(("at risk", lock.held)), "on_lost": fail}
        lock = client.lock("trio news", ttl=1, **options)
        with self.assertLogs("redlock"):
            await lock.acquire()
            with trio.fail_after(20):
                await lock.lost()
                await trio.sleep(0.1)
        self.assertEqual(news, [("at risk", True), ("lost", False)])

    @in_trio
    async def test_what_waits_is_told_why(self, client):
        told = []

        def fail(_, why):
            told.append(type(why))
            raise ZeroDivisionError

        with self.assertLogs("redlock"):
            async with client.lock("trio taken", ttl=30):
                waiter = client.lock("trio taken", on_waiting=fail)
                self.assertFalse(await waiter.acquire(timeout=3.5))
        self.assertEqual(told[:2], [redlock.Held] * 2)

    @in_trio
    async def test_work_stops_when_the_lease_is_lost(self, client):
        lock = client.lock("trio work", ttl=2)
        await lock.acquire()

        async def add(a, b):
            return a + b

        self.assertEqual(await lock.while_held(add, 2, 3), 5)
        for _ in range(2):  # The second time it does not begin.
            with self.assertRaises(redlock.Lost):
                await lock.while_held(trio.sleep, 30)

    @in_trio
    async def test_work_goes_on_when_the_lock_is_released(self, client):
        lock = client.lock("trio released", ttl=30)
        await lock.acquire()

        async def work():
            await lock.release()
            await trio.sleep(0.1)
            return "done"

        self.assertEqual(await lock.while_held(work), "done")

    @in_trio
    async def test_another_task_may_release(self, client):
        lock = client.lock("trio handed", ttl=30)
        async with trio.open_nursery() as nursery:
            nursery.start_soon(lock.acquire)
        await lock.extend()
        await lock.release()
        self.assertIsNone(await client.peek("trio handed"))

    @in_trio
    async def test_a_lock_that_is_left_stays_held(self, client):
        lock = client.lock("trio left", ttl=30)
        await lock.acquire()
        lock.leave()
        self.assertFalse(lock.held)
        self.assertIsNotNone(await client.peek("trio left"))

    @in_trio
    async def test_a_drain_lets_what_is_held_go_on(self, client):
        async with trio.open_nursery() as nursery:
            async with client.lock("trio drained", renew=True) as lock:
                self.assertIs(await client.drain(timeout=0), False)
                nursery.start_soon(client.drain)
                await lock.extend()
                with self.assertRaises(redlock.Cancelled):
                    await client.lock("trio new").acquire()
        self.assertIs(await client.drain(), True)

    def test_one_client_in_several_runs(self):
        client = redlock.trio.Client(URLS)

        async def main():
            async with client.lock("runs", wait=20) as lock:
                return lock.held

        self.assertTrue(trio.run(main))
        before = count("fd")
        self.assertEqual([trio.run(main) for _ in range(20)], [True] * 20)
        self.assertLess(count("fd") - before, 5)
        trio.run(client.close)
