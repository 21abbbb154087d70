"""unless_held skips a job only for a confirmed holder, however a program acquires the lock."""

import asyncio
import unittest

import redlock
import redlock.asyncio
from support import start_server


class Unconfirmed(unittest.TestCase):
    """Two attempts have one server each, so nobody holds the lock."""

    def setUp(self):
        servers = [start_server(f"split{number}") for number in range(3)]
        for server in servers:
            self.addCleanup(server.end)
        for server, owner in zip(servers, ("one", "two")):
            server.ask("SET", "job", owner, "PX", "60000")
        self.options = dict(urls=[each.url for each in servers], restart_guard=False)
        self.client = redlock.Client(**self.options)
        self.addCleanup(self.client.close)

    def test_no_way_to_acquire_skips_the_job(self):
        async def in_task(wait):
            async with redlock.asyncio.Client(**self.options) as client:
                await client.lock("job", unless_held=True).acquire(timeout=wait)

        for wait in 0, 0.2:
            with self.subTest(wait=wait):
                lock = self.client.lock("job", unless_held=True, wait=wait)
                for call in lock.acquire, lock.__enter__, lock(self.fail):
                    self.assertRaises(redlock.NoQuorum, call)
                self.assertRaises(redlock.NoQuorum, lock.acquire, blocking=wait > 0, timeout=wait)
                self.assertRaises(redlock.NoQuorum, asyncio.run, in_task(wait))

    def test_on_waiting_does_not_report_a_holder(self):
        def give_up(lock, reason):
            reasons.append(type(reason))
            lock.cancel()

        reasons = []
        lock = self.client.lock("job", unless_held=True, wait=30, on_waiting=give_up)
        self.assertRaises(redlock.Cancelled, lock.acquire)
        self.assertEqual(set(reasons), {redlock.NoQuorum})
