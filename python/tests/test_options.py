"""The types of Python in options, results and errors."""

import pickle
import unittest

import redlock
from support import URLS, run_python, start_server


class Locks(unittest.TestCase):
    def setUp(self):
        self.client = redlock.Client(URLS)
        self.addCleanup(self.client.close)

    def test_names_and_tokens_may_be_text_or_bytes(self):
        with self.client.lock(["several 1", b"several 2"], token="é") as lock:
            self.assertEqual((lock.name, lock.token), ("several 1, several 2", "é".encode()))
        self.assertIsNone(lock.token)

    def test_a_lock_that_was_kept_can_be_acquired_again(self):
        with self.client.lock("keep", ttl=2, keep=True) as lock:
            pass
        with self.assertRaises(redlock.NotHeld):
            lock.release()
        self.assertTrue(lock.acquire(timeout=20))

    def test_peek_tells_the_owner_of_a_lock(self):
        with self.client.lock("peek", ttl=30) as lock:
            owner = self.client.peek("peek")
            self.assertEqual(owner.token, lock.token)
            self.assertTrue(0 < owner.remaining <= 30)
            self.assertNotIn(lock.token.decode(), repr(owner))

    def test_peek_truncates_a_long_token_of_another_library(self):
        server = start_server("long")
        self.addCleanup(server.end)
        server.ask("SET", "long", "x" * 1000)
        with redlock.Client(server.url, restart_guard=False, node_timeout=3) as client:
            self.assertEqual(client.peek("long").token, b"x" * 64)

    def test_errors_name_the_lock_once(self):
        for name, shown in {
            "named": "named",
            b"named \xff": r"named \xff",
            ("named 2", "named 1"): "named 1, named 2",
            "named " * 50: ("named " * 50)[:100] + "...",
        }.items():
            with self.subTest(name=name), self.client.lock(name, ttl=30):
                other = self.client.lock(name, wait=0)
                with self.assertRaises(redlock.Held) as caught:
                    other.acquire()
                text = str(caught.exception)
                self.assertEqual(text.partition(": held by another owner")[0], f"lock '{shown}'")
                self.assertEqual(text.count("lock '"), 1)
                self.assertEqual(caught.exception.name, other.name)

    def test_errors_survive_pickle(self):
        with self.client.lock("pickled", ttl=30):
            with self.assertRaises(redlock.Held) as caught:
                self.client.lock("pickled", wait=0).acquire()
        for error in (caught.exception, redlock.NotHeld(-7, "words")):
            copy = pickle.loads(pickle.dumps(error))
            self.assertEqual(
                (type(copy), str(copy), copy.status, copy.name),
                (type(error), str(error), error.status, error.name),
            )


class Clients(unittest.TestCase):
    def test_the_key_format_is_utf_8_in_any_locale(self):
        options = {"restart_guard": False, "mismatch": "ignore"}  # The servers look new.
        text = f"""
client = redlock.Client(key_format="\\xe9:%s", **{options})
print(client.lock("format").acquire(timeout=0))
"""
        locale = {"LC_ALL": "POSIX", "PYTHONCOERCECLOCALE": "0", "PYTHONUTF8": "0"}
        with redlock.Client(URLS) as client, client.lock("é:format", ttl=30):
            self.assertEqual(run_python(text, **locale), (0, "False\n", ""))

    def test_nodes_may_be_a_tuple(self):
        with redlock.Client(tuple(URLS)) as client, client.lock("tuple", wait=20) as lock:
            self.assertTrue(lock.held)
