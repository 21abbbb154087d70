"""A lease that passes to another process by its token: nothing deletes the keys of its holder."""

import asyncio
import gc
import threading
import time
import unittest
from unittest import mock

import redlock
import redlock.asyncio
from redlock._operations import Operation
from support import URLS, run_python, until


class Handover(unittest.TestCase):
    def setUp(self):
        self.name = self.id()
        self.others = redlock.Client(URLS)
        self.addCleanup(self.others.close)
        self.theirs = self.others.lock(self.name, ttl=50, token="of the job")

    def lock_of(self, client, ttl=50, **options):
        return client.lock(self.name, ttl=ttl, token="of the job", **options)

    def expect_still_theirs(self):
        self.theirs.extend()  # Raises Lost if the keys were deleted.


class Blocks(Handover):
    def test_the_end_of_a_block_does_nothing_if_another_thread_has_left_the_lease(self):
        with redlock.Client(URLS) as client, self.lock_of(client) as lock:
            self.theirs.extend()
            thread = threading.Thread(target=lock.leave)
            thread.start()
            thread.join()
        self.expect_still_theirs()

    def test_nor_after_leave_with_or_without_keep(self):
        for keep in (False, True):
            with self.others.lock(f"{self.name} {keep}", keep=keep) as lock:
                lock.leave()
            self.assertIsNotNone(self.others.peek(lock.name))

    def test_the_next_block_releases_again(self):
        with self.theirs:
            self.theirs.leave()
            self.theirs.extend()
        self.assertIsNone(self.others.peek(self.name))
        with self.assertRaises(redlock.NotHeld), self.theirs:
            self.theirs.release()

    def test_a_block_does_not_release_by_token_what_it_has_released(self):
        with self.assertRaises(redlock.NotHeld):
            with redlock.Client(URLS) as client, self.lock_of(client) as lock:
                lock.release()
                self.theirs.acquire()
        self.expect_still_theirs()

    def test_nor_what_has_expired(self):
        with self.assertRaises(redlock.Lost):
            with redlock.Client(URLS) as client, self.lock_of(client, ttl=1, renew=False) as lock:
                self.theirs.extend()
                until(lambda: not lock.held)
        self.expect_still_theirs()


class Left(Handover):
    def test_release_does_nothing_until_the_lock_has_a_lease_again(self):
        def after_acquire(lock):
            lock.acquire()
            lock.leave()

        def after_a_block(lock):
            with lock as bound:
                bound.leave()

        def after_keep(lock):
            with lock:
                pass

        def after_a_refused_acquire(lock):
            after_acquire(lock)
            self.assertFalse(lock.acquire(blocking=False))

        for leave in after_acquire, after_a_block, after_keep, after_a_refused_acquire:
            with self.subTest(leave.__name__), redlock.Client(URLS) as client:
                name = f"{self.name} {leave.__name__}"
                lock = client.lock(name, ttl=50, token="of the job", keep=leave is after_keep)
                leave(lock)
                receiver = self.others.lock(name, token="of the job")
                receiver.extend()
                for _ in range(2):
                    self.assertRaises(redlock.NotHeld, lock.release)
                receiver.extend()
                receiver.leave()
                lock.extend()
                lock.release()
                self.assertTrue(self.others.lock(name).acquire(timeout=20))


async def adoption(lock, is_collected):
    """A task whose extend() has succeeded, but which has not run since."""
    task = asyncio.ensure_future(lock.extend())
    await asyncio.sleep(0)
    completions = lock._host.completions()
    until(lambda: any(mutex.held for mutex in lock._client._opened.spared))
    while is_collected and completions.operations:
        time.sleep(0.001)
        completions.take()
    return task


class Adoptions(Handover):
    def setUp(self):
        super().setUp()
        self.theirs.acquire()

    def test_a_cancelled_task_leaves_the_keys(self):
        async def main(is_collected):
            async with redlock.asyncio.Client(URLS) as client:
                lock = self.lock_of(client)
                task = await adoption(lock, is_collected)
                task.cancel()
                with self.assertRaises(asyncio.CancelledError):
                    await task
                self.assertFalse(lock.held)
                self.assertTrue(await client.drain(timeout=0))

        for is_collected in (False, True):
            with self.subTest(is_collected=is_collected):
                asyncio.run(main(is_collected))
                self.expect_still_theirs()

    def test_closing_the_client_leaves_the_keys(self):
        async def main(is_collected):
            client = redlock.asyncio.Client(URLS)
            task = await adoption(self.lock_of(client), is_collected)
            client._close()  # The thread of close() may be that quick.
            with self.assertRaises(redlock.Cancelled):
                await task

        for is_collected in (False, True):
            with self.subTest(is_collected=is_collected):
                asyncio.run(main(is_collected))
                self.expect_still_theirs()

    def test_a_coroutine_that_is_dropped_leaves_the_keys(self):
        async def main():
            async with redlock.asyncio.Client(URLS) as client:
                steps = self.lock_of(client).extend()
                await asyncio.wait([steps.send(None)])
                del steps
                gc.collect()
                self.assertTrue(await client.drain(timeout=0))

        asyncio.run(main())
        self.expect_still_theirs()

    def test_ctrl_c_leaves_the_keys(self):
        with redlock.Client(URLS) as client:
            lock = self.lock_of(client)
            with mock.patch.object(Operation, "end", side_effect=KeyboardInterrupt):
                self.assertRaises(KeyboardInterrupt, lock.extend)
            self.assertFalse(lock.held)
        self.expect_still_theirs()

    def test_the_end_of_the_program_leaves_the_keys(self):
        text = """
import asyncio, redlock.asyncio
async def main():
    global steps
    steps = redlock.asyncio.Client().lock(sys.argv[1], token="of the job").extend()
    await asyncio.wait([steps.send(None)])
asyncio.run(main())
"""
        self.assertEqual(run_python(text, self.name), (0, "", ""))
        self.expect_still_theirs()

    def test_a_lease_that_is_adopted_again_is_watched_again(self):
        news = []
        with redlock.Client(URLS) as client:
            lock = client.lock(self.name, ttl=1, token="of the job", on_lost=news.append)
            for count in (1, 2):
                lock.extend()
                self.theirs.extend()
                until(lambda: len(news) == count)
