"""How `with`, while_held() and the callbacks report a lease whose keys were deleted."""

import asyncio
import contextlib
import unittest

import redlock
import redlock.asyncio
from support import start_server, until

REASON = "no longer has this lease"


class Lost(unittest.TestCase):
    def setUp(self):
        self.server = start_server("deletes")
        self.addCleanup(self.server.end)
        self.options = {"urls": [self.server.url], "restart_guard": False, "ttl": 50}

    def delete(self, key):
        self.assertEqual(self.server.ask("DEL", key), 1)

    def test_a_block_and_its_callbacks_learn_of_it(self):
        news = []
        callbacks = {
            "on_at_risk": lambda lock: news.append(("at risk", lock.held)),
            "on_lost": lambda lock: news.append(("lost", lock.held)),
        }
        for options in ({}, {"keep": True}):
            with self.subTest(options), redlock.Client(**self.options) as client:
                with self.assertRaisesRegex(redlock.Lost, REASON):
                    with client.lock("job", **callbacks, **options) as lock:
                        self.delete("job")
                        self.assertRaisesRegex(redlock.Lost, REASON, lock.extend)
                        news.append(("extended", lock.held))
                        until(lambda: len(news) == 3, seconds=20)
                news.remove(("extended", False))
                self.assertEqual(news, [("at risk", False), ("lost", False)])
                news.clear()

    def test_while_held_gives_the_reason(self):
        async def work(lock):
            self.delete("job")
            with contextlib.suppress(redlock.Lost):
                await lock.extend()
            await asyncio.sleep(20)

        async def main():
            async with redlock.asyncio.Client(**self.options) as client:
                lock = client.lock("job")
                await lock.acquire()
                for _ in range(2):  # The second time, the work does not begin.
                    with self.assertRaisesRegex(redlock.Lost, REASON):
                        await lock.while_held(work(lock))

        asyncio.run(main())

    def test_while_held_cancels_tasks_and_futures(self):
        async def main(wrap):
            async with redlock.asyncio.Client(**self.options) as client:
                lock = client.lock("job", ttl=1, wait=20)
                await lock.acquire()
                for _ in range(2):  # The second time, the lease has already expired.
                    task = asyncio.create_task(asyncio.sleep(20))
                    with self.assertRaises(redlock.Lost):
                        await lock.while_held(wrap(task))
                    self.assertTrue(task.cancelled())

        for wrap in asyncio.ensure_future, asyncio.gather:
            asyncio.run(main(wrap))
