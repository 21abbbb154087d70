"""A lease that ends inside its block is logged while the block is still running."""

import asyncio
import contextlib
import logging
import threading
import unittest

import redlock
import redlock.asyncio
from support import IGNORE_FORK_WARNING, URLS, run_python, until


class Expiry(unittest.TestCase):
    def setUp(self):
        self.client = redlock.Client(URLS, ttl=60, node_timeout=5)
        self.addCleanup(self.client.close)
        self.lines = []
        handler = logging.Handler()
        handler.emit = lambda record: self.lines.append(record.getMessage())
        handler.addFilter(lambda record: "before the work had finished" in record.msg)
        logging.getLogger("redlock").addHandler(handler)
        self.addCleanup(logging.getLogger("redlock").removeHandler, handler)

    def work(self):
        until(lambda: self.lines, seconds=15)

    @contextlib.contextmanager
    def expect_one(self, pattern):
        with self.assertRaises(redlock.Lost):
            yield
        self.assertEqual(len(self.lines), 1, self.lines)
        self.assertRegex(self.lines[0], pattern)

    def test_a_decorated_function_is_watched(self):
        with self.expect_one(r"^lock 'two\\nlines': .*finished$"):
            self.client.lock("two\nlines", ttl=1, renew=False)(self.work)()

    def test_a_blocked_event_loop_does_not_delay_it(self):
        async def main():
            async with redlock.asyncio.Client(URLS) as client:
                async with client.lock("task", renew=True, max_hold=1):
                    self.work()

        with self.expect_one("'task'.*finished$"):
            asyncio.run(main())

    def test_a_permit_is_still_watched_after_a_refused_leave(self):
        permit = self.client.lock("permit", permits=2, ttl=1, renew=False)
        with self.expect_one("'permit'"), permit as lock:
            self.assertRaises(redlock.Error, lock.leave)
            self.work()

    def test_other_ends_of_a_lease_are_not_logged(self):
        locks = [self.client.lock(f"kept {keep}", keep=keep) for keep in (False, True)]
        with locks[0], locks[1]:
            pass
        outside = self.client.lock("outside", ttl=0.5)
        outside.acquire()
        with redlock.Client(URLS) as client:
            locks.append(client.lock("closed").__enter__())
        with self.expect_one("'last'"), self.client.lock("left") as left, locks[0]:
            left.leave()
            locks[0].release()
            with self.client.lock("last", ttl=1, renew=False):
                self.work()

    def test_a_block_can_wait_for_all_threads(self):
        before = threading.enumerate()
        with self.client.lock("threads"):
            self.assertEqual(threading.enumerate(), before)

    def test_a_block_can_wait_for_all_threads_after_an_expiry(self):
        status, _, log = run_python("""
import logging, threading, time
logged, client = threading.Event(), redlock.Client()
logging.getLogger("redlock").addFilter(lambda record: "had finished" in record.msg and logged.set())
with client.lock("outer", ttl=60):
    try:
        with client.lock("inner", ttl=1, renew=False):
            assert logged.wait(15)
    except redlock.Lost:
        end = time.monotonic() + 15
    while len(threading.enumerate()) > 1:
        assert time.monotonic() < end, threading.enumerate()
        time.sleep(0.01)
""")  # fmt: skip
        self.assertEqual((status, log), (0, ""))

    def test_a_forked_child_logs_only_its_own_lease(self):
        status, _, log = run_python("""
import logging, os, threading
logged, client = threading.Event(), redlock.Client()
logging.getLogger("redlock").addFilter(lambda record: print(record.args[0], file=sys.stderr)
                                       or logged.set())
with client.lock("parent", renew=True):
    if os.fork() == 0:
        with client.lock("child", ttl=1, renew=False):
            os._exit(not logged.wait(15))
    assert os.wait()[1] == 0
""", PYTHONWARNINGS=IGNORE_FORK_WARNING)  # fmt: skip
        self.assertEqual((status, log), (0, "'child'\n"))
