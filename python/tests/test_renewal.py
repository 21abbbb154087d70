"""Which leases renew themselves, and which ones expire while their program is still running."""

import asyncio
import contextlib
import os
import pathlib
import threading
import time
import unittest
from typing import Any
from unittest import mock

import redlock
import redlock.asyncio
from support import URLS, until

TTL = 1.5


def outlast_ttl() -> None:
    time.sleep(TTL * 1.2)


class Renewal(unittest.TestCase):
    """The TTL comes from the settings file, so the program has not chosen it."""

    def setUp(self) -> None:
        settings = pathlib.Path(os.environ["TEST_DIR"], "short.conf")
        settings.write_text(f"ttl = {TTL * 1000:.0f}ms\n")
        environment = mock.patch.dict(os.environ, REDLOCK_CONFIG=str(settings))
        environment.start()
        self.addCleanup(environment.stop)
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        self.client = self.open()

    def open(self, **options: Any) -> redlock.Client:
        return self.stack.enter_context(redlock.Client(node_timeout=0.5, **options))

    def acquired(self, lock: redlock.Lock) -> redlock.Lock:
        self.assertTrue(lock.acquire(timeout=20))
        return lock

    def test_work_keeps_its_lease(self) -> None:
        new, enter = self.client.lock, self.stack.enter_context
        used = self.acquired(new("block after acquire()", ttl=TTL))
        used.release()
        again = enter(new("acquire() in its block", ttl=TTL))
        again.release()
        adopted = enter(new("adopted in its block", token="own"))
        adopted.leave()
        adopted.extend()
        locks = [
            enter(new("block")), enter(new("block with a ttl", ttl=TTL)), enter(used),
            enter(new("block with a token", token="own")), self.acquired(again), adopted,
            enter(self.open(ttl=TTL).lock("block with the client's ttl")),
            enter(new("keep without a ttl", keep=True)),
            enter(new("keep and renew", keep=True, ttl=TTL, renew=True)),
            self.acquired(new("bare")), self.acquired(new("permit", permits=2)),
            self.acquired(self.open(max_ttl=1, mismatch="ignore").lock("limited by max_ttl")),
        ]  # fmt: skip
        new("dropped with renew", renew=True).acquire()
        new("decorator", ttl=TTL)(outlast_ttl)()
        self.assertEqual([lock.name for lock in locks if not lock.held], [])
        self.assertIsNotNone(self.client.peek("dropped with renew"))

    def test_a_task_keeps_its_lease(self) -> None:
        async def main() -> None:
            async with redlock.asyncio.Client() as client, client.lock("task", ttl=TTL):
                bare = client.lock("bare task")
                await bare.acquire()
                await client.lock("decorated task")(asyncio.sleep)(TTL * 1.2)
                await bare.release()

        asyncio.run(main())

    def test_a_lease_expires_if_the_program_chose_that(self) -> None:
        new = self.client.lock
        sender = self.acquired(new("extended for another process"))
        extender = new(sender.name, token=sender.token)
        sender.leave()
        extender.extend()
        with new("acquire() after a block", ttl=TTL) as reused, new("keep", keep=True) as kept:
            pass
        locks = [
            self.acquired(new("rate limit", ttl=TTL)), self.acquired(new("off", renew=False)),
            self.acquired(self.open(ttl=TTL).lock("the client's ttl equals the file's")),
            self.acquired(self.open(urls=URLS, ttl=TTL).lock("the client's ttl")),
            self.acquired(reused), extender, kept,
        ]  # fmt: skip
        new("dropped").acquire()
        contextlib.ExitStack().enter_context(new("dropped block"))
        names = [lock.name for lock in locks] + ["dropped", "dropped block", "block, off"]
        with self.assertRaises(redlock.Lost), new("block, off", renew=False):
            for name in names:
                with self.subTest(name):
                    until(lambda: self.client.peek(name) is None, seconds=10)

    def test_keep_with_a_ttl_expires_a_ttl_after_the_start(self) -> None:
        with self.client.lock("tick", ttl=3, keep=True):
            time.sleep(1.2)  # A renewal would be due after a second.
        holder = self.client.peek("tick")
        self.assertLessEqual(holder.remaining if holder else 0, 1.81)

    def test_keep_reports_a_loss(self) -> None:
        with self.assertRaises(redlock.Lost), self.client.lock("gone", ttl=60, keep=True) as lock:
            self.client.lock("gone", token=lock.token).release()
            self.assertTrue(lock.held)

    def test_leave_warns_if_its_block_has_renewed_a_chosen_ttl(self) -> None:
        with self.client.lock("left late", ttl=TTL) as lock, self.assertLogs("redlock") as logs:
            outlast_ttl()
            lock.leave()
        self.assertRegex(logs.output[0], "'left late' was renewed")

    def test_a_lease_outlives_its_thread_and_a_waiter_is_told(self) -> None:
        def give_up(*_: object) -> None:
            if logs.output or time.monotonic() > deadline:
                lock.cancel()

        lock, deadline = self.client.lock("orphan", on_waiting=give_up), time.monotonic() + 20
        thread = threading.Thread(target=lock.acquire)
        thread.start()
        thread.join()
        with self.assertLogs("redlock") as logs:
            self.assertRaises(redlock.Cancelled, lock.acquire)
        self.assertRegex(logs.output[0], "acquired it has ended")
        self.assertIsNotNone(self.client.peek("orphan"))

    def test_a_risk_is_a_warning_only_if_the_lease_is_renewed(self) -> None:
        for options, level in ({}, "WARNING"), ({"permits": 1}, "WARNING"), ({"ttl": 1}, "INFO"):
            with self.subTest(**options), self.assertLogs("redlock", "INFO") as logs:
                lock = self.acquired(self.client.lock(f"risk {options}", on_at_risk=id, **options))
                key = lock.name + ("#0" if "permits" in options else "")
                self.client.lock(key, token=lock.token).release()
                until(lambda: logs.records)
                self.assertEqual(logs.records[0].levelname, level)
