"""The options of clients and locks."""

import os
import pickle
import signal
import time
import unittest

import redlock
from support import NOBODY, URLS, play, start_server, until


class Locks(unittest.TestCase):
    def setUp(self):
        self.client = redlock.Client(URLS)
        self.addCleanup(self.client.close)

    def is_free(self, name, **options):
        other = self.client.lock(name, **options)
        free = other.acquire(blocking=False)
        if free:
            other.release()
        return free

    def test_permits(self):
        one, two, three = (self.client.lock("permits", permits=2) for _ in range(3))
        self.assertEqual(one.permit, -1)
        with one, two:
            self.assertEqual({one.permit, two.permit}, {0, 1})
            self.assertIs(three.acquire(blocking=False), False)
            with self.assertRaisesRegex(redlock.Held, "lock 'permits': "):
                self.client.lock("permits", permits=2, wait=0).acquire()
            one.extend()
        self.assertTrue(three.acquire(timeout=20))

    def test_readers_share_a_lock(self):
        with self.client.lock("read", shared=True), self.client.lock("read", shared=True) as one:
            self.assertTrue(one.held)
            self.assertFalse(self.is_free("read"))
            self.assertTrue(self.is_free("read", shared=True))
        with self.client.lock("read", wait=20):
            self.assertFalse(self.is_free("read", shared=True))

    def test_several_names_are_one_lock(self):
        with self.client.lock(["several 1", b"several 2"]) as lock:
            self.assertEqual(lock.name, "several 1, several 2")
            self.assertFalse(self.is_free("several 2"))
            self.assertTrue(self.is_free("several 3"))
            self.assertFalse(self.is_free(["several 3", "several 1"]))
        self.assertTrue(self.is_free(("several 2", "several 1")))

    def test_keep(self):
        with self.client.lock("keep", ttl=2, keep=True) as lock:
            pass
        self.assertFalse(lock.held)
        self.assertFalse(self.is_free("keep"))
        with self.assertRaises(redlock.NotHeld):
            lock.release()
        self.assertTrue(lock.acquire(timeout=20))

    def test_what_cannot_be_left_stays_held(self):
        for options in ({"shared": True}, {"permits": 1}):
            with self.subTest(options=options):
                lock = self.client.lock("not left", ttl=30, **options)
                lock.acquire()
                with self.assertRaisesRegex(redlock.Error, "lock 'not left': not supported"):
                    lock.leave()
                self.assertTrue(lock.held)
                lock.release()
                self.assertTrue(self.is_free("not left"))

    def test_unless_held(self):
        with self.client.lock("once", ttl=30):
            with redlock.Client(URLS) as others, self.assertRaises(redlock.Held):
                others.lock("once", unless_held=True).acquire()

    def test_max_hold_ends_a_renewed_lease(self):
        lock = self.client.lock("max hold", ttl=1, renew=True, max_hold=2.5)
        lock.acquire()
        begin = time.monotonic()
        until(lambda: not lock.held)
        self.assertGreater(time.monotonic() - begin, 1.1)
        self.assertTrue(self.client.lock("max hold").acquire(timeout=20))

    def test_tokens_hand_a_lock_to_another_client(self):
        for token in (None, b"a\0b", "é"):
            with self.subTest(token=token), redlock.Client(URLS) as others:
                lock = self.client.lock("token", ttl=30, token=token)
                lock.acquire()
                given = lock.token
                if token is not None:
                    self.assertEqual(given, token.encode() if token == "é" else token)
                self.assertEqual(others.peek("token").token, given)
                lock.leave()
                self.assertIsNone(lock.token)
                next_one = others.lock("token", token=given)
                next_one.extend()
                self.assertTrue(next_one.held)
                next_one.release()
                self.assertTrue(self.is_free("token"))

    def test_peek_tells_the_owner_of_a_lock(self):
        self.assertIsNone(self.client.peek("peek"))
        with self.client.lock("peek", ttl=30) as lock:
            owner = self.client.peek("peek")
            self.assertEqual(owner.token, lock.token)
            self.assertTrue(0 < owner.remaining <= 30)
            self.assertNotIn(lock.token.decode(), repr(owner))
        with self.assertRaisesRegex(redlock.Error, "resource"):
            self.client.peek("")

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
    def test_one_server_that_hangs_holds_up_nothing(self):
        servers = [start_server(f"hangs {number}") for number in range(3)]
        for server in servers:
            self.addCleanup(server.end)
        with redlock.Client([server.url for server in servers], restart_guard=False) as client:
            with client.lock("hangs", ttl=30, wait=20) as lock:
                os.kill(servers[1].process.pid, signal.SIGSTOP)
                for _ in range(3):
                    self.assertEqual(client.peek("hangs").token, lock.token)
                    self.assertIsNone(client.peek("free"))
                    with client.lock("free", wait=20):
                        pass
            self.assertIn("redlock_", client.metrics())
            with client.lock("done", ttl=30, wait=20):
                os.kill(servers[2].process.pid, signal.SIGSTOP)  # No trouble of work that is done.
            with self.assertRaises(redlock.NoQuorum):
                client.peek("hangs")

    def test_mismatch(self):
        server = start_server("mismatch")
        self.addCleanup(server.end)
        lines = []
        with redlock.Client(server.url, restart_guard=False) as client, client.lock("one"):
            for mismatch in "refuse", "ignore", "tell":
                options = {"mismatch": mismatch, "trace": lines.append, "restart_guard": False}
                with redlock.Client(server.url, max_ttl=90, **options) as other:
                    lock = other.lock("two", wait=0)
                    if mismatch == "refuse":
                        words = "uses a longest TTL of 60 s, and this client 90 s"
                        with self.assertRaisesRegex(redlock.Mismatch, words):
                            lock.acquire()
                        lines.clear()
                    else:
                        with lock:
                            pass
                told = [line for line in lines if line.startswith("mismatch: ")]
                self.assertEqual(len(told), mismatch == "tell")
        with self.assertRaisesRegex(redlock.Error, "mismatch: expected"):
            redlock.Client(server.url, mismatch="look")

    def test_key_format(self):
        # With other keys, these servers look new.
        options = {"key_format": "é:%s", "restart_guard": False, "mismatch": "ignore"}
        with redlock.Client(URLS, **options) as client:
            with client.lock("format", ttl=30), redlock.Client(URLS) as plain:
                self.assertIsNotNone(plain.peek("é:format"))
                self.assertIsNone(plain.peek("format"))
                # Machines with another locale ask for the same key.
                text = """
client = redlock.Client(key_format="\\xe9:%s", restart_guard=False, mismatch="ignore")
print(client.lock("format").acquire(timeout=0))
"""
                locale = {"LC_ALL": "POSIX", "PYTHONCOERCECLOCALE": "0", "PYTHONUTF8": "0"}
                self.assertEqual(play(text, **locale), (0, "False\n", ""))

    def test_metrics(self):
        with redlock.Client(URLS) as client:
            with client.lock("metrics", wait=20):
                text = client.metrics("of this test")
        self.assertIn('"of this test"', text)
        self.assertNotIn("of this test", redlock.Client(URLS).metrics())

    def play_one(self, client, **surroundings):
        text = f"with {client}.lock('nodes', wait=20) as lock: print(lock.held)"
        self.assertEqual(play(text, **surroundings), (0, "True\n", ""))

    def test_nodes_are_a_list_or_a_text_or_those_of_the_machine(self):
        for urls in (URLS, tuple(URLS), ",".join(URLS)):
            self.play_one(f"redlock.Client({urls!r})", REDLOCK_NODES=None)
        self.play_one("redlock.Client()", REDLOCK_NODES=" ".join(URLS))
        path = os.environ["TEST_DIR"] + "/redlock.conf"
        with open(path, "w", encoding="ascii") as file:
            file.write(f"nodes = {', '.join(URLS)}\nkey-format = set:%s\nmismatch = ignore\n")
        settings = {"REDLOCK_NODES": None, "REDLOCK_CONFIG": path}
        self.play_one("redlock.Client(restart_guard=False)", **settings)
        text = "print(redlock.Client(restart_guard=False).peek('nodes') is not None)"
        with redlock.Client(URLS) as client, client.lock("set:nodes", ttl=30):
            self.assertEqual(play(text, **settings), (0, "True\n", ""))
        status, _, trouble = play("redlock.Client()", REDLOCK_NODES=None)
        self.assertEqual(status, 1)
        self.assertIn("REDLOCK_NODES", trouble)

    def test_an_old_and_a_new_list_of_nodes_both_have_to_agree(self):
        new = URLS[1:]
        for old, agrees in ((URLS[0], True), (NOBODY[0], False)):
            for urls in ([old, "|", *new], f"{old} | {', '.join(new)}"):
                with self.subTest(urls=urls), redlock.Client(urls) as client:
                    if agrees:
                        self.assertTrue(client.lock("lists").acquire(timeout=20))
                    else:  # Two of three servers are no majority of the old list.
                        with self.assertRaises(redlock.NoQuorum):
                            client.lock("lists", quorum_wait=1).acquire()
        with self.assertRaisesRegex(redlock.Error, "expected nodes on both sides of '|'"):
            redlock.Client(f"{URLS[0]} |")


if __name__ == "__main__":
    unittest.main(verbosity=2)
