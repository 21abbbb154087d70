"""The base class of these tests, which starts applications and sends them requests."""

import atexit
import concurrent.futures
import contextlib
import functools
import json
import os
import pathlib
import signal
import subprocess
import sys
import time
import unittest
import urllib.request

import invoices
import redlock
from free_ports import free_ports

started = set()


@atexit.register
def kill_all():
    """unittest runs no cleanups when a signal interrupts a test."""
    for program in list(started):
        kill(program)


def kill(program):
    """Kill the program and its children, which are in its process group."""
    with contextlib.suppress(ProcessLookupError):
        os.killpg(program.pid, signal.SIGKILL)
    program.wait()
    started.discard(program)


class FrameworkTest(unittest.TestCase):
    def setUp(self):
        invoices.LAST_NUMBER.write_text("0", encoding="ascii")
        self.nodes = redlock.Client()
        self.addCleanup(self.nodes.close)

    @functools.cached_property
    def port(self):
        return free_ports(1)

    def start(self, *arguments, **environment):
        """Start a Python module as a program."""
        return self.start_program(sys.executable, "-m", *arguments, **environment)

    def start_program(self, *command, **environment):
        """Start a program. Its output, and that of its children, is shown if the test fails."""
        log = pathlib.Path(os.environ["TEST_DIR"], f"{self.id()}-{time.monotonic_ns()}.log")
        with open(log, "wb") as file:
            program = subprocess.Popen(
                command,
                stdout=file,
                stderr=subprocess.STDOUT,
                start_new_session=True,
                env={**os.environ, **environment},
            )
        program.log = log
        started.add(program)
        self.addCleanup(self.clean_up, program)
        return program

    def clean_up(self, program):
        kill(program)
        print(program.log.read_text(encoding="utf-8"), file=sys.stderr)

    def get(self, path):
        url = f"http://127.0.0.1:{self.port}{path}"
        with urllib.request.urlopen(url, timeout=60) as answer:
            return answer.read().decode()

    def get_many(self, path, count):
        """Send the requests concurrently, and return the responses."""
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            return list(pool.map(self.get_one, [path] * count))

    def get_one(self, path):
        return self.get(path)

    def await_answer(self, path):
        while True:
            try:
                return self.get(path)
            except OSError:
                time.sleep(0.05)

    def await_waiting(self, name):
        """Wait until a client is in the queue for the lock."""
        command = [os.environ["REDLOCK_TOOL"], "status", "--json", name]
        while json.loads(subprocess.check_output(command))["in_line"] == 0:
            time.sleep(0.05)

    def check_free(self, name):
        """Check that the lock is free, or only briefly reserved for a client that was waiting."""
        while (holder := self.nodes.peek(name)) is not None:
            self.assertLess(holder.remaining, 5)
            time.sleep(0.05)

    def check_invoices(self, path, count):
        """Check that each request is answered, and that no two held the lock at the same time."""
        numbers = sorted(int(number) for number in self.get_many(path, count))
        self.assertEqual(numbers, list(range(1, count + 1)))

    @contextlib.contextmanager
    def expect_no_answer(self, path):
        """Send a request before the block, and check afterwards that the request fails."""
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            request = pool.submit(self.get, path)
            yield
            with self.assertRaises(OSError):
                request.result()
