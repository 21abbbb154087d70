"""Locks for threads: references at the end of a program, and times that Python can express."""

import math
import subprocess
import sys
import unittest

import redlock
from support import URLS


class Threads(unittest.TestCase):
    def setUp(self):
        self.nodes = redlock.Client(URLS)
        self.addCleanup(self.nodes.close)

    def test_the_end_of_a_program_releases_what_it_holds(self):
        programs = []
        for number, text in enumerate((
            "nodes = redlock.Client(urls); lock = nodes.lock(name, ttl=60); lock.acquire()",
            "nodes = redlock.Client(urls); nodes.lock(name, ttl=60).acquire()",
            "redlock.Client(urls).lock(name, ttl=60).acquire()",
            "nodes = redlock.Client(urls); nodes.lock(name, ttl=60).acquire(); nodes.me = nodes",
        )):  # fmt: skip
            text = f"import redlock, sys; name, *urls = sys.argv[1:]; {text}"
            command = [sys.executable, "-c", text, f"end {number}", *URLS]
            programs.append(subprocess.Popen(command, stderr=subprocess.PIPE))
        for number, program in enumerate(programs):
            self.assertEqual((program.communicate()[1], program.returncode), (b"", 0))
            with self.nodes.lock(f"end {number}", wait=30) as lock:  # Its lease would last longer.
                self.assertTrue(lock.held)

    def test_times_may_be_endless_but_not_senseless(self):
        for wait in (math.inf, 1e300):
            self.assertTrue(self.nodes.lock(f"wait {wait}", wait=wait).acquire())
        self.assertTrue(self.nodes.lock("wait").acquire(timeout=-2))  # As 0.
        with self.assertRaisesRegex(ValueError, "not a number"):
            self.nodes.lock("nan").acquire(timeout=math.nan)
        for ttl in (True, -1, math.nan, math.inf, 2**32 / 1000 + 10):
            with self.assertRaisesRegex(redlock.Error, "ttl: expected a number of seconds"):
                self.nodes.lock("ttl", ttl=ttl)
        with self.assertRaisesRegex(redlock.Error, "max_ttl: expected a number of seconds"):
            redlock.Client(URLS, max_ttl=math.inf)
