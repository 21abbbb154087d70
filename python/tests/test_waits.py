"""A wait ends when the program says so, and then nothing is held."""

import asyncio
import collections
import ctypes
import itertools
import os
import random
import signal
import sys
import threading
import time
import unittest
import warnings

import redlock
import redlock.asyncio
from support import URLS, run_python, start_python

WAIT = """
import threading, time
client = redlock.Client()
print("waits", flush=True)
"""


class TimeIsOver(Exception):
    """As some job queues raise it in the thread of a job."""


def use(lock):
    with lock:
        pass


def interrupt(number, work, *arguments):
    """Raise an exception at this place of the package, if work gets there. Returns the place."""
    folder, places, found = os.path.dirname(redlock.__file__), itertools.count(1), []

    def trace(frame, event, _):
        code = frame.f_code
        if not code.co_filename.startswith(folder) or code.co_name == "__del__":
            return None
        if event in ("call", "return") and next(places) == number:
            found.append((code.co_name, event))
            sys.settrace(None)
            raise TimeIsOver
        return trace

    before = sys.gettrace()
    sys.settrace(trace)
    try:
        work(*arguments)
    except TimeIsOver:
        pass
    finally:
        sys.settrace(before)
    return found[0] if found else None


class Threads(unittest.TestCase):
    def setUp(self):
        self.client = redlock.Client(URLS, ttl=60)  # Outlasts each wait.
        self.addCleanup(self.client.close)

    def test_an_exception_from_another_thread_ends_a_wait(self):
        ends = []

        def job():
            try:
                with self.client.lock("job", renew=True):
                    ends.append("got it")
            except TimeIsOver:
                ends.append("over")

        with self.client.lock("job", ttl=30):
            thread = threading.Thread(target=job)
            thread.start()
            time.sleep(0.2)
            ctypes.pythonapi.PyThreadState_SetAsyncExc(
                ctypes.c_ulong(thread.ident), ctypes.py_object(TimeIsOver)
            )
            thread.join()
        self.assertEqual(ends, ["over"])
        self.assertTrue(self.client.lock("job").acquire(timeout=20))

    def test_an_exception_at_any_moment_leaves_nothing_held(self):
        """Python looks for Ctrl-C when a function begins, and when it has returned."""
        places, left = 0, []
        with redlock.Client(URLS) as others, warnings.catch_warnings():
            warnings.simplefilter("ignore")  # Coroutines that never begin.
            while places < 1000:
                places += 1
                name = f"moment {places}"
                place = interrupt(places, use, self.client.lock(name, renew=True))
                if place is None:
                    break
                if not others.lock(name).acquire(timeout=15):
                    left.append(place)
        self.assertGreater(places, 20)
        self.assertEqual(left, [])

    def test_ctrl_c_ends_a_program_that_waits(self):
        with self.client.lock("terminal", ttl=30):
            program = start_python(WAIT + "client.lock('terminal').acquire()")
            self.assertEqual(program.stdout.readline(), "waits\n")
            time.sleep(0.3)
            program.send_signal(signal.SIGINT)
            self.assertIn("KeyboardInterrupt", program.communicate(timeout=30)[1])
            self.assertEqual(program.returncode, -signal.SIGINT)

    def test_close_while_others_call(self):
        for _ in range(20):
            client, troubles = redlock.Client(URLS), []

            def work():
                try:
                    while True:
                        with client.lock("busy"):
                            client.peek("other")
                except redlock.Cancelled:
                    troubles.append("closed")

            threads = [threading.Thread(target=work) for _ in range(4)]
            for thread in threads:
                thread.start()
            time.sleep(0.02)
            client.close()
            for thread in threads:
                thread.join()
            self.assertEqual(troubles, ["closed"] * 4)

    def test_a_lock_is_released_though_there_are_no_more_files(self):
        text = """
import resource, threading, time
client = redlock.Client()
threading.Thread(target=int).start()  # The end of the first thread may need a file.
lock = client.lock("files", ttl=60, renew=True)
lock.acquire()
def wait():
    with client.lock("files", wait=20):
        print("the next one has it")
thread = threading.Thread(target=wait)
thread.start()
time.sleep(0.3)
resource.setrlimit(resource.RLIMIT_NOFILE, (50, 50))
files = []
try:
    while True:
        files.append(open("/dev/null"))
except OSError:
    pass
try:
    lock.release()
except redlock.Error as trouble:
    print(trouble)
thread.join()
"""
        status, stdout, _ = run_python(text)
        self.assertEqual(status, 0)
        self.assertIn("the next one has it", stdout)
        self.assertIn("too many open files", stdout)


class Loop(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.client = redlock.asyncio.Client(URLS, ttl=60)  # Outlasts each wait.
        self.addAsyncCleanup(self.client.close)

    async def test_tasks_cancelled_at_random_leave_nothing_held(self):
        random.seed(1)
        ends = collections.Counter()

        async def one():
            async with self.client.lock("random", renew=True):
                await asyncio.sleep(random.random() * 0.002)

        # On a busy machine, no task may finish in 200 turns. Further turns then give them longer.
        for turn in range(250):
            if turn >= 200 and ends[type(None)]:
                break
            tasks = [asyncio.create_task(one()) for _ in range(random.randint(1, 4))]
            delay = random.choice((0, random.random() * 0.001, random.random() * 0.01))
            await asyncio.sleep(delay * max(1, 10 * (turn - 199)))
            for task in tasks:
                task.cancel()
            if turn % 2:
                await asyncio.sleep(random.choice((0, 0.0003)))
                for task in tasks:
                    task.cancel()
            for end in await asyncio.gather(*tasks, return_exceptions=True):
                ends[type(end)] += 1
            async with self.client.lock("random", wait=20):
                pass
        self.assertEqual(set(ends), {type(None), asyncio.CancelledError})

    async def test_time_limits(self):
        async with self.client.lock("limit", ttl=30):
            with self.assertRaises(asyncio.TimeoutError):
                await asyncio.wait_for(self.client.lock("limit", renew=True).acquire(), 0.1)
            if hasattr(asyncio, "timeout"):
                with self.assertRaises(TimeoutError):
                    async with asyncio.timeout(0.1):
                        await self.client.lock("limit", renew=True).acquire()
        self.assertIs(await self.client.lock("limit").acquire(timeout=20), True)


class Programs(unittest.TestCase):
    def test_a_loop_that_stops_ends_its_program(self):
        text = """
import asyncio, redlock.asyncio, threading
async def wait():
    async with redlock.asyncio.Client() as client:
        await client.lock("leader").acquire()
loop = asyncio.new_event_loop()
task = loop.create_task(wait())
loop.call_later(0.3, loop.stop)
if "thread" in sys.argv:
    thread = threading.Thread(target=loop.run_forever, daemon=True)
    thread.start()
    thread.join()
else:
    loop.run_forever()
print("stopped")
"""
        with redlock.Client(URLS) as client, client.lock("leader", ttl=30):
            for where in ("main", "thread"):
                status, stdout, _ = run_python(text, where)
                self.assertEqual((status, stdout), (0, "stopped\n"))
