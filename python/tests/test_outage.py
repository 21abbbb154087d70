"""An outage with many threads, and with callbacks that use the client or raise an exception."""

import asyncio
import contextlib
import re
import sys
import threading
import unittest

import redlock
import redlock.asyncio
from support import NOBODY, URLS, start_server, until


class Outage(unittest.TestCase):
    def check(self, log, *names):
        """One line for each of these clients, with the reason of each server."""
        self.assertEqual(len(log.output), len(names), log.output)
        for line, name in zip(log.output, names):
            self.assertRegex(line, f"^WARNING:redlock:lock '{name}': too few nodes can vote")
            for url in NOBODY:
                self.assertRegex(line, f"{re.escape(url[len('unix://'):])}[^;:]*: unreachable")
            self.assertRegex(line, "; waiting for [0-9] s$")

    def test_threads(self):
        self.addCleanup(sys.setswitchinterval, sys.getswitchinterval())
        sys.setswitchinterval(1e-6)
        with redlock.Client(URLS) as well, well.lock("held by a thread", ttl=30), \
                redlock.Client(NOBODY) as client, self.assertLogs("redlock") as log:

            def wait():
                with self.assertRaises(redlock.NoQuorum):
                    client.lock("threads").acquire(timeout=4.5)

            waits = [threading.Thread(target=wait) for _ in range(50)]
            held = well.lock("held by a thread")  # This is no outage.
            waits.append(threading.Thread(target=held.acquire, args=(True, 4.5)))
            for thread in waits:
                thread.start()
            for thread in waits:
                thread.join()
        self.check(log, "threads")

    def test_a_callback_that_uses_the_client_does_not_block_the_warning(self):
        """The waiting thread asks the client's thread why, while that one is in the callback."""
        clients = []

        def trace(_):
            with contextlib.suppress(redlock.Error):
                for client in clients:
                    client.metrics()

        def wait():
            with self.assertRaises(redlock.NoQuorum):
                clients[0].lock("traced").acquire(timeout=4.5)

        often = {"reconnect_min": 0.001, "reconnect_max": 0.001}
        clients.append(redlock.Client(NOBODY, trace=trace, **often))
        with self.assertLogs("redlock") as log:
            thread = threading.Thread(target=wait, daemon=True)
            thread.start()
            thread.join(60)
        self.assertFalse(thread.is_alive())
        clients.pop().close()
        self.check(log, "traced")

    def test_a_quorum_wait_of_zero_ends_a_wait_at_once(self):
        with redlock.Client(NOBODY) as client, self.assertRaises(redlock.NoQuorum):
            client.lock("ended", quorum_wait=0).acquire()


class Health(unittest.TestCase):
    """on_quorum gets an exception object, and may raise one itself."""

    def check(self, open_client, close):
        server = start_server("health")
        self.addCleanup(server.end)
        told = []

        def tell(why):
            told.append(why)
            raise ZeroDivisionError  # The client goes on.

        with self.assertLogs("redlock") as log:
            client = open_client([server.url], restart_guard=False, on_quorum=tell)
            until(lambda: told == [None])
            server.end()
            until(lambda: len(told) == 2)
            self.assertIsInstance(told[1], redlock.NoQuorum)
            self.assertIsNone(told[1].name)
            close(client)
        self.assertIn("exception in the client's on_quorum callback", log.output[0])
        self.assertIn("ZeroDivisionError", log.output[0])

    def test_threads(self):
        self.check(redlock.Client, redlock.Client.close)

    def test_asyncio(self):
        self.check(redlock.asyncio.Client, lambda client: asyncio.run(client.close()))
