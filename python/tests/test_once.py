"""The manual's program for a job that only one of several machines is to run."""

import asyncio
import re
import signal
import unittest

import redlock
import redlock.asyncio
from support import NOBODY, URLS, begin, end, play, recipe, start_server

RECIPE = recipe("Run a job on only one machine")
JOB = 'print("the job runs here")'
RAN = "the job runs here\n"


class Once(unittest.TestCase):
    def recipe(self, after_job="pass"):
        self.assertIn(JOB, RECIPE)
        text = re.sub(r"HEAD_START = \d+", "HEAD_START = 0", RECIPE)
        return text.replace("nightly", self.id()).replace(JOB, f"{JOB}; {after_job}")

    def test_one_machine_runs_it_and_the_others_say_nothing(self):
        machines = [begin(self.recipe()) for _ in range(4)]
        ends = sorted(map(end, machines))
        self.assertEqual(ends, [(0, "", "")] * 3 + [(0, RAN, "")])
        self.assertEqual(play(self.recipe()), (0, "", ""))

    def test_it_runs_on_a_server_whose_startup_delay_has_not_begun(self):
        """With node_may_change, the delay counts from the first connection. Times are a tenth."""
        text = RECIPE.replace("Client()", "Client(max_ttl=60, node_may_change=True)")
        text = re.sub(r"\d+", r"\g<0> / 10", text)
        server = start_server("restarted")
        self.addCleanup(server.end)
        machines = [begin(text, REDLOCK_NODES=server.url) for _ in range(2)]
        self.assertEqual(sorted(end(machine)[:2] for machine in machines), [(0, ""), (0, RAN)])

    def test_nothing_after_the_job_undoes_the_protection(self):
        ways = {
            "exception": "1 // 0",
            "exit": "sys.exit(3)",
            "Ctrl-C": "raise KeyboardInterrupt",
        }
        with redlock.Client(URLS) as client:
            for way, after_job in ways.items():
                with self.subTest(way):
                    name = f"{self.id()} {way}"
                    _, said, _ = play(self.recipe(after_job).replace(self.id(), name))
                    self.assertEqual(said, RAN)
                    self.assertIsNotNone(client.peek(name))

    def test_a_machine_without_servers_fails_before_the_protection_is_over(self):
        ttl, limit = (int(re.search(rf"{x}=(\d+)", RECIPE)[1]) for x in ("ttl", "quorum_wait"))
        self.assertLess(limit, ttl)
        text = self.recipe().replace(f"quorum_wait={limit}", "quorum_wait=0.5")
        hung = start_server("hung")
        self.addCleanup(hung.end)
        hung.process.send_signal(signal.SIGSTOP)
        for machine in [begin(text, REDLOCK_NODES=urls) for urls in (",".join(NOBODY), hung.url)]:
            status, said, complained = end(machine)
            self.assertEqual((status, said), (1, ""))
            self.assertIn("redlock.NoQuorum", complained)


class Unconfirmed(unittest.TestCase):
    """Two attempts have one server each, so nobody holds the lock."""

    def setUp(self):
        servers = [start_server(f"split{number}") for number in range(3)]
        for server in servers:
            self.addCleanup(server.end)
        for server, owner in zip(servers, ("one", "two")):
            server.ask("SET", "job", owner, "PX", "60000")
        self.options = dict(urls=[each.url for each in servers], restart_guard=False)
        self.client = redlock.Client(**self.options)
        self.addCleanup(self.client.close)

    def test_no_way_to_acquire_skips_the_job(self):
        async def in_task(wait):
            async with redlock.asyncio.Client(**self.options) as client:
                await client.lock("job", unless_held=True).acquire(timeout=wait)

        for wait in 0, 0.2:
            with self.subTest(wait=wait):
                lock = self.client.lock("job", unless_held=True, wait=wait)
                for call in lock.acquire, lock.__enter__, lock(self.fail):
                    self.assertRaises(redlock.NoQuorum, call)
                self.assertRaises(redlock.NoQuorum, lock.acquire, blocking=wait > 0, timeout=wait)
                self.assertRaises(redlock.NoQuorum, asyncio.run, in_task(wait))

    def test_on_waiting_does_not_report_a_holder(self):
        def give_up(lock, reason):
            reasons.append(type(reason))
            lock.cancel()

        reasons = []
        lock = self.client.lock("job", unless_held=True, wait=30, on_waiting=give_up)
        self.assertRaises(redlock.Cancelled, lock.acquire)
        self.assertEqual(set(reasons), {redlock.NoQuorum})


if __name__ == "__main__":
    unittest.main(verbosity=2)
