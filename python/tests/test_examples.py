"""The programs in examples/python do what their first lines say."""

import os
import socket
import subprocess
import sys
import unittest

import redlock
from support import NOBODY, URLS


class Programs(unittest.TestCase):
    def play(self, name, *arguments, **surroundings):
        return subprocess.Popen(
            [sys.executable, f"{os.environ['PROGRAMS']}/{name}", *arguments],
            env={**os.environ, **surroundings}, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.PIPE,
        )  # fmt: skip

    def test_accounts_that_are_locked_are_skipped(self):
        with redlock.Client(URLS) as nodes:
            with nodes.lock("account:bob", wait=5):
                worker = self.play("accounts.py", "alice", "bob", "carol")
                said, complained = worker.communicate()
            self.assertEqual((said, worker.returncode), ("alice\ncarol\n", 1))
            self.assertEqual(complained, "with others: bob\n")
        worker = self.play("accounts.py", "alice", "bob")
        self.assertEqual(worker.communicate(), ("alice\nbob\n", ""))
        self.assertEqual(worker.returncode, 0)

    def test_the_job_ends_or_says_why_it_cannot(self):
        job = self.play("nightly.py", "3")
        self.assertEqual(job.communicate(), ("step 1\nstep 2\nstep 3\n", ""))
        self.assertEqual(job.returncode, 0)
        job = self.play("nightly.py", REDLOCK_NODES=",".join(NOBODY))
        self.assertIn(": unreachable", job.communicate()[1])
        self.assertEqual(job.returncode, 69)

    def test_the_job_stops_when_its_lock_is_lost(self):
        job = self.play("nightly.py", "100000")
        self.assertEqual(job.stdout.readline(), "step 1\n")
        # Somebody takes it away behind our back.
        for url in URLS:
            with socket.create_connection(("127.0.0.1", url.rsplit(":", 1)[1])) as server:
                server.sendall(b"SET nightly-report thief\r\n")
                self.assertEqual(server.recv(16), b"+OK\r\n")
        self.assertNotIn("step 99999\n", job.communicate()[0])
        self.assertEqual(job.returncode, 79)
