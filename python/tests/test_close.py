"""close() stops the work of a running block, and leaves the release to the end of that block.

The leases last for a minute, so a test fails if anything waits for one to expire.
"""

import asyncio
import concurrent.futures
import contextlib
import gc
import os
import signal
import threading
import unittest
from typing import Any, Callable

import redlock
import redlock.asyncio
from support import URLS, count, needs, run_python, until

OPTIONS: Any = {"ttl": 60, "node_timeout": 5}


class Closing(unittest.TestCase):
    def setUp(self) -> None:
        self.rival = redlock.Client(URLS, **OPTIONS)
        self.addCleanup(self.rival.close)

    def expect_taken(self, name: str) -> None:
        self.assertFalse(self.rival.lock(name).acquire(timeout=0.1), name)

    def expect_released(self, name: str) -> None:
        self.assertTrue(self.rival.lock(name).acquire(timeout=20), name)


class Threads(Closing):
    def test_a_block_in_another_thread_keeps_its_lock_until_it_ends(self) -> None:
        def work(name: str, **options: Any) -> None:
            with client.lock(name, on_lost=lambda _: told.set(), **options) as lock:
                entered.set()
                assert told.wait(20) and not lock.held and may_end.wait(20)

        for options in {}, {"token": "own"}, {"shared": True}, {"permits": 1}:
            name = f"thread {options}"
            key = name + ("#0" if "permits" in options else "")
            entered, told, may_end = (threading.Event() for _ in range(3))
            with self.subTest(name), concurrent.futures.ThreadPoolExecutor() as pool:
                with redlock.Client(URLS, **OPTIONS) as client:
                    job = pool.submit(work, name, **options)
                    self.assertTrue(entered.wait(20))
                    client.lock(f"bare {name}").acquire()
                self.assertIsNone(self.rival.peek(f"bare {name}"))
                self.expect_taken(key)
                may_end.set()
                self.assertRaises(redlock.Cancelled, job.result)
                self.expect_released(key)

    def test_a_block_can_close_its_client(self) -> None:
        def in_helper(close: Callable[[], None]) -> None:
            with concurrent.futures.ThreadPoolExecutor() as pool:
                pool.submit(close).result()

        def in_signal_handler(close: Callable[[], None]) -> None:
            before = signal.signal(signal.SIGUSR1, lambda *_: close())
            self.addCleanup(signal.signal, signal.SIGUSR1, before)
            os.kill(os.getpid(), signal.SIGUSR1)

        def directly(close: Callable[[], None]) -> None:
            close()
            close()

        for way in directly, in_helper, in_signal_handler:
            client, name = redlock.Client(URLS, **OPTIONS), way.__name__
            with self.subTest(name):
                with self.assertRaises(redlock.Cancelled), client.lock(name) as lock:
                    way(client.close)
                    until(lambda: not lock.held)
                    self.expect_taken(name)
                self.expect_released(name)

    def test_a_block_with_keep_leaves_its_lock(self) -> None:
        client = redlock.Client(URLS, **OPTIONS)
        with self.assertRaises(redlock.Cancelled), client.lock("kept", keep=True):
            client.close()
        self.expect_taken("kept")

    def test_the_client_is_gone_when_its_last_block_has_ended(self) -> None:
        def use(**options: Any) -> None:
            client = redlock.Client(URLS, **OPTIONS, **options)
            with contextlib.suppress(redlock.Cancelled), client.lock("leak"):
                client.close()

        def is_gone() -> bool:
            gc.collect()
            return not redlock._mutex._end().dropped

        use()
        until(is_gone)
        files = count("fd")
        use(trace=id)
        use()
        until(is_gone)
        self.assertLessEqual(count("fd"), files)
        self.assertFalse(redlock._callbacks._known)


class Tasks(Closing):
    def test_a_block_in_another_task_keeps_its_lock_until_it_ends(self) -> None:
        async def work(client: Any, entered: asyncio.Event, may_end: asyncio.Event) -> None:
            async with client.lock("task") as lock:
                entered.set()
                with self.assertRaises(redlock.Lost):
                    await lock.while_held(asyncio.sleep(20))
                await may_end.wait()

        async def main() -> None:
            entered, may_end = asyncio.Event(), asyncio.Event()
            async with redlock.asyncio.Client(URLS, **OPTIONS) as client:
                task = asyncio.create_task(work(client, entered, may_end))
                await entered.wait()
            self.expect_taken("task")
            may_end.set()
            with self.assertRaises(redlock.Cancelled):
                await task

        asyncio.run(main())
        self.expect_released("task")

    def test_a_block_can_wait_for_a_task_that_closes_its_client(self) -> None:
        async def main() -> None:
            client = redlock.asyncio.Client(URLS, **OPTIONS)
            async with client.lock("child task"):
                await asyncio.create_task(client.close())
                self.expect_taken("child task")

        self.assertRaises(redlock.Cancelled, asyncio.run, main())
        self.expect_released("child task")

    @needs("trio")
    def test_trio(self) -> None:
        import redlock.trio
        import trio

        async def main() -> None:
            client = redlock.trio.Client(URLS, **OPTIONS)
            async with client.lock("trio") as lock:
                async with trio.open_nursery() as nursery:
                    nursery.start_soon(lock.lost)
                    await client.close()
                self.expect_taken("trio")

        self.assertRaises(redlock.Cancelled, trio.run, main)
        self.expect_released("trio")


DAEMON = """
import threading, time
def work():
    with client.lock(sys.argv[1], keep="keep" in sys.argv[1]):
        entered.set()
        time.sleep(600)
client = redlock.Client(ttl=60, trace=id if "trace" in sys.argv[1] else None)
entered = threading.Event()
threading.Thread(target=work, daemon=True).start()
entered.wait()
if "closed" in sys.argv[1]:
    client.close()
"""
# This function is registered before the import, so it runs after those of the package.
LAST = """
import atexit
atexit.register(lambda: print(redlock.Client().peek(sys.argv[1]) is not None))
"""


class Exit(Closing):
    def test_it_releases_the_lock_of_a_block_once_its_thread_cannot_run(self) -> None:
        for name in "open", "open keep", "closed", "closed trace":
            with self.subTest(name):
                self.assertEqual(run_python(DAEMON, name, first=LAST), (0, "True\n", ""))
                if "trace" not in name:  # Nothing can call Python by then, so that one may expire.
                    self.expect_released(name)
