"""The wheel with the C library inside, where nothing else is installed: see tools/wheel.sh."""

import os
import unittest

import redlock

URLS = os.environ["REDLOCK_NODES"].split(",")


class Wheel(unittest.TestCase):
    def test_a_lock_is_held_by_one_client(self):
        with redlock.Client(URLS) as nodes, redlock.Client(URLS) as others:
            with nodes.lock("wheel") as lock:
                self.assertTrue(lock.held)
                self.assertFalse(others.lock("wheel").acquire(blocking=False))
            self.assertTrue(others.lock("wheel").acquire(timeout=60))

    def test_tls_is_refused_with_what_to_do(self):
        with self.assertRaisesRegex(redlock.Error, "no TLS .*OpenSSL.* set REDLOCK_LIBRARY to"):
            redlock.Client("rediss://localhost")


if __name__ == "__main__":
    unittest.main()
