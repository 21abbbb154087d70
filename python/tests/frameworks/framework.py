"""What the tests of this folder share: programs that run meanwhile, and a lock that others want."""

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

import redlock
from free_ports import free_ports

# A signal that ends the tests ends what they have started, too. A shell may have the tests ignore
# signals in the background, and servers would inherit that.
for number in (signal.SIGINT, signal.SIGTERM):
    signal.signal(number, signal.default_int_handler)
started = set()


@atexit.register
def end_all():
    for program in list(started):
        end(program)


def end(program):
    """With its children, which are in its group."""
    with contextlib.suppress(ProcessLookupError):
        os.killpg(program.pid, signal.SIGKILL)
    program.wait()
    started.discard(program)


INVOICES = pathlib.Path(os.environ["LAST_INVOICE"])


class FrameworkTest(unittest.TestCase):
    def setUp(self):
        INVOICES.write_text("0", encoding="ascii")
        self.nodes = redlock.Client()
        self.addCleanup(self.nodes.close)

    @functools.cached_property
    def port(self):
        return free_ports(1)

    def start(self, *arguments, **environment):
        """Run a module of Python."""
        return self.start_program(sys.executable, "-m", *arguments, **environment)

    def start_program(self, *command, **environment):
        """What it says, and what its children say, is shown at the end."""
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
        self.addCleanup(self.clear_up, program)
        return program

    def clear_up(self, program):
        end(program)
        print(program.log.read_text(encoding="utf-8"), file=sys.stderr)

    def get(self, path):
        url = f"http://127.0.0.1:{self.port}{path}"
        with urllib.request.urlopen(url, timeout=60) as answer:
            return answer.read().decode()

    def get_many(self, path, count):
        """Over several connections at once."""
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
        """Until a client is in the queue for the lock."""
        command = [os.environ["REDLOCK_TOOL"], "status", "--json", name]
        while json.loads(subprocess.check_output(command))["in_line"] == 0:
            time.sleep(0.05)

    def check_free(self, name):
        """Or reserved for a client that waited, which lasts for a moment."""
        while (holder := self.nodes.peek(name)) is not None:
            self.assertLess(holder.remaining, 5)
            time.sleep(0.05)

    def check_invoices(self, path, count):
        """Each request is answered, and no two have had the lock at once."""
        numbers = sorted(int(number) for number in self.get_many(path, count))
        self.assertEqual(numbers, list(range(1, count + 1)))

    @contextlib.contextmanager
    def expect_no_answer(self, path):
        """To a request that is sent first, until the end of the block at the latest."""
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            request = pool.submit(self.get, path)
            yield
            with self.assertRaises(OSError):
                request.result()
