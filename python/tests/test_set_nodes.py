"""set_nodes() with a wrong type, in a program that forks, and in an event loop."""

import asyncio
import os
import pathlib
import unittest

import redlock
import redlock.asyncio
from support import IGNORE_FORK_WARNING, run_python, start_server

OLD, NEW = 3, 5


class Servers(unittest.TestCase):
    def setUp(self):
        self.servers = [start_server(f"nodes-{number}") for number in range(OLD + NEW)]
        self.addCleanup(lambda: [server.end() for server in self.servers])
        urls = [server.url for server in self.servers]
        self.old, self.new = urls[:OLD], urls[OLD:]
        self.both = [*self.old, "|", *self.new]

    def open(self, nodes, **options):
        client = redlock.Client(nodes, restart_guard=False, **options)
        self.addCleanup(client.close)
        return client


class Threads(Servers):
    def test_nodes_of_the_wrong_type_are_refused(self):
        why = "nodes: expected a string or a list of strings, got an int"
        with self.assertRaisesRegex(redlock.Error, why):
            self.open(self.old).set_nodes(5)

    def test_a_lock_that_waits_for_servers_that_are_gone_advises_a_restart(self):
        def on_waiting(lock, why):
            if "restart this process" in str(why):
                lock.cancel()

        for server in self.servers[:OLD]:
            server.end()
        client = self.open(self.old)
        with self.assertRaises(redlock.NoQuorum):
            client.set_nodes(self.both, timeout=0)
        with self.assertRaises(redlock.Cancelled):
            client.lock("standby", wait=10, on_waiting=on_waiting).acquire()

    def test_a_forked_child_asks_the_new_servers_for_the_same_keys(self):
        """Also if only its servers, or only its other options, are those of this machine."""
        settings = os.environ["TEST_DIR"] + "/nodes.conf"
        with open(settings, "w", encoding="utf-8") as file:
            file.write(f"nodes = {self.old[0]}\nkey-format = settings:%s\n")
        text = """
import os
first, then, *options = map(eval, sys.argv[1:])
client = redlock.Client(first, restart_guard=False, mismatch="ignore", **options[0])
client.set_nodes(then)
if os.fork() == 0:
    os.environ["REDLOCK_CONFIG"] = "/not/read/again"
    client.lock("child", ttl=30).acquire()
    os._exit(0)
sys.exit(os.wait()[1])
"""
        one, more = self.old[0], self.old[:2]
        for first, then, options, key in (
            ([one], more, {"key_format": "%s"}, "child"),
            (None, more, {}, "settings:child"),
            (None, more, {"key_format": "own:%s"}, "own:child"),
            (more, None, {"key_format": "%s"}, "child"),
        ):
            with self.subTest(first=first, then=then, options=options):
                given = map(repr, (first, then, options))
                end = run_python(text, *given, REDLOCK_CONFIG=settings, REDLOCK_NODES=None,
                                 PYTHONWARNINGS=IGNORE_FORK_WARNING)
                self.assertEqual(end, (0, "", ""))
                asked = self.servers[: len(then or [one])]
                for server in asked:
                    self.assertEqual(server.ask("DEL", key), 1)
                for server in self.servers:
                    self.assertEqual(server.ask("EXISTS", key), 0)

    def test_a_forked_child_takes_over_the_credentials_file_of_each_server(self):
        folder = pathlib.Path(os.environ["TEST_DIR"])
        lines = []
        for number, server in enumerate(self.servers[:OLD]):
            server.ask("CONFIG", "SET", "requirepass", f"secret{number}")
            (folder / f"password{number}").write_text(f"secret{number}\n")
            lines.append(f"node = {server.url}\ncredentials-file = {folder}/password{number}\n")
        settings = folder / "each.conf"
        settings.write_text("".join(lines[:-1]))
        text = """
import os, pathlib
client = redlock.Client(restart_guard=False)
settings = pathlib.Path(os.environ["REDLOCK_CONFIG"])
settings.write_text(sys.argv[1])
client.set_nodes()
settings.unlink()
if os.fork() == 0:
    client.lock("child", wait=20).acquire()
    print(sys.argv[2] in client.metrics(), flush=True)
    os._exit(0)
sys.exit(os.wait()[1])
"""
        given = "".join(lines), f"nodes-{OLD - 1}"
        end = run_python(text, *given, REDLOCK_CONFIG=str(settings), REDLOCK_NODES=None)
        self.assertEqual(end[:2], (0, "True\n"), end[2])


class Loop(Servers):
    def test_other_tasks_run_while_a_change_waits(self):
        for server in self.servers[OLD:]:
            server.end()

        async def main():
            async with redlock.asyncio.Client(self.old, restart_guard=False) as client:
                async with client.lock("task", renew=True) as lock:
                    change = asyncio.create_task(client.set_nodes(self.both, timeout=1))
                    turns = 0
                    while not change.done():
                        await lock.extend()
                        turns += 1
                    with self.assertRaisesRegex(redlock.NoQuorum, "nodes-7: unreachable"):
                        await change
                    self.assertGreater(turns, 5)
                    with self.assertRaises(asyncio.TimeoutError):
                        await asyncio.wait_for(client.set_nodes(self.both), 0.1)
                    await client.set_nodes(self.old)
                    self.assertTrue(lock.held)

        asyncio.run(main())
