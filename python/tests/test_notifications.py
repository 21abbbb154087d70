"""Notifications that threads get about their lease, and while they wait."""

import time
import unittest

import redlock
from support import URLS, until


class Threads(unittest.TestCase):
    def setUp(self):
        self.client = redlock.Client(URLS)
        self.addCleanup(self.client.close)

    def test_callbacks_see_each_lease_of_a_lock_object(self):
        news = []
        lock = self.client.lock(
            "news", ttl=1, fence=True,
            on_at_risk=lambda lock: news.append(("at risk", lock.held, lock.fence > 0)),
            on_lost=lambda lock: news.append(("lost", lock.held, lock.fence > 0)),
        )  # fmt: skip
        for _ in range(2):
            self.assertTrue(lock.acquire(timeout=20))
            until(lambda: len(news) == 2)
            self.assertEqual(news, [("at risk", True, True), ("lost", False, False)])
            news.clear()

    def test_a_callback_may_extend(self):
        news = []

        def extend(lock):
            if len(news) < 3:
                lock.extend()
            news.append(lock.held)

        lock = self.client.lock("again", ttl=1.5, on_at_risk=extend)
        lock.acquire()
        until(lambda: len(news) == 4)
        self.assertEqual(news, [True] * 4)

    def test_a_callback_may_release(self):
        ends = []

        def release(lock):
            ends.append(lock.release())

        lock = self.client.lock("released", ttl=2, on_at_risk=release, on_lost=ends.append)
        lock.acquire()
        until(lambda: ends)
        with self.client.lock("released", wait=0) as other:
            self.assertTrue(other.held)
        time.sleep(1)
        self.assertEqual(ends, [None])

    def test_a_callback_that_raises_is_logged_and_harms_no_other(self):
        news = []

        def fail(lock, *_):
            news.append(lock.name)
            raise ZeroDivisionError

        with self.assertLogs("redlock") as log:
            for name in ("raises 1", "raises 2"):
                self.client.lock(name, ttl=0.5, on_lost=fail).acquire()
            with self.client.lock("raises 3", ttl=30):
                waiter = self.client.lock("raises 3", on_waiting=fail)
                self.assertIs(waiter.acquire(timeout=3.5), False)
            until(lambda: len(news) >= 4)
        self.assertEqual(news[:4], ["raises 1", "raises 2", "raises 3", "raises 3"])
        self.assertIn("ZeroDivisionError", log.output[0])

    def test_on_waiting_may_cancel_its_wait(self):
        told = []

        def give_up(lock, why):
            told.append(why)
            if len(told) == 2:
                lock.cancel()

        with self.client.lock("taken", ttl=30), redlock.Client(URLS) as others:
            with self.assertRaises(redlock.Cancelled):
                others.lock("taken", on_waiting=give_up).acquire()
        self.assertEqual([type(why) for why in told], [redlock.Held] * 2)
        self.assertRegex(str(told[0]), "lock 'taken': .*: held")
