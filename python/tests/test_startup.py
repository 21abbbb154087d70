"""The startup delay: servers that have run for long have none, and the log explains that of others.
"""

import asyncio
import concurrent.futures
import os
import re
import unittest

import redlock
import redlock.asyncio
from support import begin, end, start_server, until

# The time left, that it happens once, and a remedy without the redlock command.
EXPLANATION = r"votes in \d+ s.* once .*max-ttl"
KINDS = {
    "one name": ("a", {}),
    "several names": (["b", "c"], {}),
    "a permit": ("d", {"permits": 2}),
    "a reader": ("e", {"shared": True}),
}

# Several locks wait at the same time, and for long enough to be reported more than once.
THREADS = """
import contextlib, threading
def wait(client):
    with contextlib.suppress(redlock.NoQuorum), client.lock({name!r}, wait=4.5, **{options!r}):
        print("held")
with redlock.Client(sys.argv[1]) as client:
    threads = [threading.Thread(target=wait, args=(client,)) for _ in range(3)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
"""
TASKS = """
import asyncio, contextlib, redlock.asyncio
async def wait(client):
    with contextlib.suppress(redlock.NoQuorum):
        async with client.lock({name!r}, wait=4.5, **{options!r}):
            print("held")
async def main():
    async with redlock.asyncio.Client(sys.argv[1]) as client:
        await asyncio.gather(*(wait(client) for _ in range(3)))
asyncio.run(main())
"""


def uptime(server):
    script = "return 0 + redis.call('INFO', 'server'):match('uptime_in_seconds:(%d+)')"
    return server.ask("EVAL", script, 0)


class Startup(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.young = start_server("young")
        # These grow old while the other tests run.
        cls.unused = [start_server(f"unused{number}") for number in range(4)]

    @classmethod
    def tearDownClass(cls):
        for server in [cls.young, *cls.unused]:
            server.end()

    def test_a_program_that_waits_prints_one_explanation_by_default(self):
        programs = {
            (how, kind): begin(text.format(name=name, options=options), self.young.url)
            for how, text in {"threads": THREADS, "tasks": TASKS}.items()
            for kind, (name, options) in KINDS.items()
        }
        for which, program in programs.items():
            with self.subTest(which):
                status, said, complained = end(program)
                self.assertEqual((status, said), (0, ""))
                self.assertEqual(len(re.findall(EXPLANATION, complained)), 1, complained)

    def test_a_single_try_and_a_short_wait_have_the_explanation(self):
        with redlock.Client(self.young.url, connect_timeout=20, node_timeout=20) as client:
            for kind, (name, options) in KINDS.items():
                for wait in (0, 0.1):
                    with self.subTest(kind, wait=wait):
                        with self.assertRaisesRegex(redlock.NoQuorum, EXPLANATION):
                            client.lock(name, wait=wait, **options).acquire()

    def test_the_warning_of_an_outage_does_not_hide_the_delay_that_follows(self):
        url = f"unix://{os.environ['TEST_DIR']}/late"
        with self.assertLogs("redlock") as log:
            with concurrent.futures.ThreadPoolExecutor(1) as pool:
                with redlock.Client(url, reconnect_max=0.1) as client:
                    pool.submit(client.lock("late").acquire)
                    until(lambda: log.output)
                    self.addCleanup(start_server("late").end)
                    until(lambda: len(log.output) > 1)
        self.assertIn("unreachable", log.output[0])
        self.assertRegex(log.output[1], EXPLANATION)

    def test_unused_servers_that_have_run_for_max_ttl_grant_the_first_try(self):
        options = {"ttl": 2, "max_ttl": 2, "connect_timeout": 20, "node_timeout": 20}
        one, *three = [server.url for server in self.unused]
        until(lambda: all(uptime(server) >= 4 for server in self.unused))

        async def first_try():
            async with redlock.asyncio.Client(three, **options) as client:
                return await client.lock("first").acquire(blocking=False)

        with redlock.Client(one, **options) as client:
            self.assertTrue(client.lock("first").acquire(blocking=False))
        self.assertTrue(asyncio.run(first_try()))


if __name__ == "__main__":
    unittest.main(verbosity=2)
