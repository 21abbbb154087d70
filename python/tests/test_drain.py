"""The timeout and the result of drain(), and drain() in a signal handler."""

import asyncio
import itertools
import os
import signal
import sys
import threading
import time
import unittest

import redlock
import redlock.asyncio
from support import URLS, result_of, start_python


class Threads(unittest.TestCase):
    def setUp(self):
        self.client = redlock.Client(URLS)
        self.addCleanup(self.client.close)

    def test_the_result_says_whether_the_locks_were_released_in_time(self):
        lock = self.client.lock("drained", renew=True)
        lock.acquire()
        self.assertIs(self.client.drain(timeout=0), False)
        self.assertIs(self.client.drain(timeout=0.1), False)
        release = threading.Timer(0.1, lock.release)
        release.start()
        self.assertIs(self.client.drain(), True)
        release.join()

    def test_a_client_that_holds_nothing_or_is_closed(self):
        self.assertIs(self.client.drain(timeout=0), True)
        self.client.close()
        self.assertIs(self.client.drain(), True)

    def test_a_signal_ends_a_wait_of_the_thread_that_it_interrupts(self):
        text = """
import signal
client = redlock.Client()
signal.signal(signal.SIGTERM, lambda *_: client.drain(timeout=0))
print("waits", flush=True)
try:
    client.lock("signal").acquire()
except redlock.Cancelled as trouble:
    print(trouble)
"""
        with self.client.lock("signal", ttl=30):
            program = start_python(text)
            self.assertEqual(program.stdout.readline(), "waits\n")
            time.sleep(0.2)
            program.send_signal(signal.SIGTERM)
            status, stdout, _ = result_of(program)
        self.assertEqual(status, 0)
        self.assertRegex(stdout, "^lock 'signal': the client is closed")

    def test_a_signal_may_come_at_any_moment(self):
        folder = os.path.dirname(redlock.__file__)

        def run_python(number):
            """Drain in this step of the package. Returns whether there is one."""
            client, steps = redlock.Client(URLS), itertools.count(1)

            def trace(frame, event, _):
                if not frame.f_code.co_filename.startswith(folder):
                    return None
                if event == "line" and next(steps) == number:
                    client.drain(timeout=0)
                return trace

            with client:
                sys.settrace(trace)
                try:
                    with client.lock("moment"):
                        pass
                except redlock.Cancelled:
                    pass
                finally:
                    sys.settrace(None)
                return next(steps) > number

        number = 1
        while run_python(number):
            number += 1
        self.assertGreater(number, 50)


class Loop(unittest.IsolatedAsyncioTestCase):
    async def test_the_result_says_whether_the_locks_were_released_in_time(self):
        async with redlock.asyncio.Client(URLS) as client:
            async with client.lock("drained tasks", renew=True):
                self.assertIs(await client.drain(timeout=0), False)
                drain = asyncio.create_task(client.drain())
            self.assertIs(await drain, True)
