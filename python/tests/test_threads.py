"""Locks for threads: what the first version did not do yet. Its own tests are in released/."""

import gc
import math
import os
import subprocess
import sys
import time
import unittest

import redlock
from support import NOBODY, URLS


class Threads(unittest.TestCase):
    def setUp(self):
        self.nodes = redlock.Client(URLS)
        self.addCleanup(self.nodes.close)

    def test_what_is_dropped_stays_held(self):
        with redlock.Client(URLS) as nodes:
            nodes.lock("dropped", renew=True).acquire()
            gc.collect()
            self.assertFalse(self.nodes.lock("dropped").acquire(blocking=False))
        with self.nodes.lock("dropped", wait=60) as lock:  # Closing has released the lock.
            self.assertTrue(lock.held)
        self.nodes.lock("dropped lease", ttl=0.5).acquire()
        with self.nodes.lock("dropped lease", wait=60) as lock:
            self.assertTrue(lock.held)

    def test_what_a_dropped_client_holds_stays_held(self):
        redlock.Client(URLS).lock("dropped client", renew=True).acquire()
        gc.collect()
        self.assertFalse(self.nodes.lock("dropped client").acquire(blocking=False))

    @unittest.skipUnless(os.path.isdir("/proc/self/fd"), "cannot count open files here")
    def test_a_dropped_client_that_holds_nothing_is_closed(self):
        before = len(os.listdir("/proc/self/fd"))
        for _ in range(10):
            with redlock.Client(URLS).lock("closes", wait=60):
                pass
        while len(os.listdir("/proc/self/fd")) >= before + 10:
            time.sleep(0.01)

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

    def test_trouble_names_the_nodes(self):
        with redlock.Client(NOBODY) as nobody:
            with self.assertRaises(redlock.NoQuorum) as caught:
                nobody.lock("a", wait=0).acquire()
        self.assertEqual(caught.exception.status, -5)
        for url in NOBODY:
            self.assertIn(f"{url[len('unix://'):]}: unreachable", str(caught.exception))
        with self.assertRaisesRegex(redlock.Error, "URL of node 1: scheme"):
            redlock.Client([URLS[0].replace("redis:", "http:")])
        with self.assertRaisesRegex(redlock.Error, "resource: expected 1 to"):
            self.nodes.lock("")
        with self.assertRaisesRegex(redlock.Error, "ttl_ms: 120000 is above .* max_ttl_ms, 60000"):
            self.nodes.lock("a", ttl=120)
        with self.assertRaisesRegex(redlock.Error, "may not end in"):
            self.nodes.lock("a:fence")


if __name__ == "__main__":
    unittest.main(verbosity=2)
