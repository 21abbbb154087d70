"""The work that the package does for its most frequent calls. Nothing is timed here."""

import asyncio
import contextlib
import gc
import os
import sys
import threading
import unittest
import weakref

import redlock
import redlock.asyncio
from support import URLS, count, until

ROUNDS = 5


@contextlib.contextmanager
def counting(counts):
    """Append the number of Python functions that this thread has called or resumed. Those of the
    event loop are left out, because they depend on the timing and on the version of Python."""

    def profile(frame, event, _):
        path = frame.f_code.co_filename
        is_of_loop = path.startswith(os.path.dirname(asyncio.__file__)) or "selectors" in path
        if event == "call" and not is_of_loop and path not in (__file__, contextlib.__file__):
            calls.append(frame.f_code.co_name)

    calls = []
    sys.setprofile(profile)
    try:
        yield
    finally:
        sys.setprofile(None)
    counts.append(len(calls))


class Calls(unittest.TestCase):
    def setUp(self):
        self.client = redlock.Client(URLS, node_timeout=5)
        self.addCleanup(self.client.close)

    def cycle(self, names):
        counts = []
        for _ in range(ROUNDS):
            with counting(counts), self.client.lock(names, ttl=30):
                pass
        return min(counts)

    def test_a_block_in_a_thread(self):
        self.assertLessEqual(self.cycle("thread"), 105)

    def test_a_block_in_a_task(self):
        async def main():
            async with redlock.asyncio.Client(URLS, node_timeout=5) as client:
                for _ in range(ROUNDS):
                    with counting(counts):
                        async with client.lock("task", ttl=30):
                            pass

        counts = []
        asyncio.run(main(), debug=False)
        self.assertLessEqual(min(counts), 110)

    def test_a_further_name_costs_one_call(self):
        names = [f"name {number}" for number in range(16)]
        self.assertLessEqual(self.cycle(names) - self.cycle(names[:2]), 14)

    def test_a_block_after_a_pause_costs_little_more(self):
        """It starts the thread that watches the leases of blocks."""
        counts, usual = [], self.cycle("pause")
        until(lambda: count("task") <= 2)
        with counting(counts), self.client.lock("pause", ttl=30):
            pass
        self.assertLessEqual(counts[0], usual + 20)

    def test_held_does_not_identify_the_caller_of_an_unshared_lock(self):
        counts, lock = [], self.client.lock("held", ttl=30)
        with lock as bound:
            for each in lock, bound:
                with counting(counts):
                    held = each.held
                self.assertTrue(held)
        self.assertLessEqual(max(counts), 3)

    def test_a_shared_lock_forgets_the_threads_that_have_used_it(self):
        def use():
            with lock:
                pass

        def dead_references():
            gc.collect()
            return sum(type(each) is weakref.ref and each() is None for each in gc.get_objects())

        lock, before = self.client.lock("many callers", ttl=30), dead_references()
        for _ in range(100):
            thread = threading.Thread(target=use)
            thread.start()
            thread.join()
        self.assertLess(dead_references() - before, 20)
