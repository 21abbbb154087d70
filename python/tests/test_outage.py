"""When too few servers can vote for three seconds, the log says why: once, whatever waits. And a
wait can have an end of its own then."""

import asyncio
import contextlib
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
                self.assertIn(f"{url[len('unix://'):]}: unreachable", line)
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

    def test_asyncio(self):
        async def wait(client):
            with self.assertRaises(redlock.NoQuorum):
                await client.lock("tasks").acquire(timeout=4.5)

        async def main():
            async with redlock.asyncio.Client(NOBODY) as client:
                await asyncio.gather(*(wait(client) for _ in range(500)))

        with self.assertLogs("redlock") as log:
            asyncio.run(main())
        self.check(log, "tasks")

    def test_other_waits_hide_no_outage(self):
        """Of a lock that is held, and of one whose program is told."""
        async def main():
            async with redlock.asyncio.Client(URLS) as well, redlock.asyncio.Client(NOBODY) as ill:
                async with well.lock("held", ttl=30):
                    told = []
                    waits = [
                        well.lock("held").acquire(timeout=4.5),
                        ill.lock("told", on_waiting=lambda _, why: told.append(why)).acquire(),
                        ill.lock("not told").acquire(),
                    ]
                    tasks = [asyncio.create_task(wait) for wait in waits]
                    await asyncio.sleep(4.5)
                    for task in tasks:
                        task.cancel()
                    await asyncio.gather(*tasks, return_exceptions=True)
                    self.assertGreater(len(told), 1)

        with self.assertLogs("redlock") as log:
            asyncio.run(main())
        self.check(log, "not told")

    def test_a_wait_can_end_while_too_few_servers_can_vote(self):
        async def wait(**options):
            async with redlock.asyncio.Client(NOBODY) as client:
                await client.lock("ended", **options).acquire()

        for options in ({"quorum_wait": 0}, {"quorum_wait": 0.1, "permits": 2}):
            with self.subTest(**options):
                with redlock.Client(NOBODY) as client, self.assertRaises(redlock.NoQuorum):
                    client.lock("ended", **options).acquire()
                with self.assertRaises(redlock.NoQuorum):
                    asyncio.run(wait(**options))

    def test_a_wait_for_another_owner_has_no_such_end(self):
        with redlock.Client(URLS) as client:
            client.lock("owned", ttl=2).acquire()
            self.assertIs(client.lock("owned", quorum_wait=0).acquire(), True)


class Health(unittest.TestCase):
    """A program is told when too few servers can vote, and when enough can."""

    def check(self, open_client, close):
        servers = [start_server(f"health {number}") for number in range(3)]
        self.addCleanup(lambda: [server.end() for server in servers])
        told = []

        def tell(why):
            told.append(why)
            raise ZeroDivisionError  # The client goes on.

        with self.assertLogs("redlock") as log:
            urls = [server.url for server in servers]
            client = open_client(urls, restart_guard=False, on_quorum=tell)
            until(lambda: told == [None])
            for server in servers[:2]:
                server.end()
            until(lambda: len(told) == 2)
            self.assertIsInstance(told[1], redlock.NoQuorum)
            self.assertRegex(str(told[1]), "^too few nodes can vote; .*health [01]: unreachable")
            self.assertIsNone(told[1].name)
            servers[0] = start_server("health 0")
            until(lambda: len(told) == 3)
            self.assertIsNone(told[2])
            close(client)
        self.assertIn("in the callback on_quorum of a client", log.output[0])
        self.assertIn("ZeroDivisionError", log.output[0])

    def test_threads(self):
        self.check(redlock.Client, redlock.Client.close)

    def test_asyncio(self):
        self.check(redlock.asyncio.Client, lambda client: asyncio.run(client.close()))


if __name__ == "__main__":
    unittest.main(verbosity=2)
