"""The manual's program for a job that only one of several machines is to run."""

import pathlib
import re
import signal
import unittest

import redlock
from support import NOBODY, URLS, Server, begin, end, play

MANUAL = (pathlib.Path(__file__).parents[2] / "docs/python.md").read_text()
RECIPE = re.search(r"## Run a job on only one.*?```python\n(.*?)```", MANUAL, re.DOTALL).group(1)
JOB = 'print("the job runs here")'
RAN = "the job runs here\n"


class Once(unittest.TestCase):
    def recipe(self, after_job="pass"):
        self.assertIn(JOB, RECIPE)
        return RECIPE.replace("nightly", self.id()).replace(JOB, f"{JOB}; {after_job}")

    def test_one_machine_runs_it_and_the_others_say_nothing(self):
        machines = [begin(self.recipe()) for _ in range(4)]
        ends = sorted(map(end, machines))
        self.assertEqual(ends, [(0, "", "")] * 3 + [(0, RAN, "")])
        self.assertEqual(play(self.recipe()), (0, "", ""))

    def test_nothing_after_the_job_undoes_the_protection(self):
        ways = {
            "exception": "1 // 0",
            "exit": "sys.exit(3)",
            "close": "client.close()",
            "Ctrl-C": "raise KeyboardInterrupt",
            # It comes as the block ends, before the package can do anything about it.
            "late Ctrl-C": "sys.setprofile(lambda _, event, __: event == 'call' and sys.exit())",
        }
        with redlock.Client(URLS) as client:
            for way, after_job in ways.items():
                with self.subTest(way):
                    name = f"{self.id()} {way}"
                    _, said, _ = play(self.recipe(after_job).replace(self.id(), name))
                    self.assertEqual(said, RAN)
                    self.assertIsNotNone(client.peek(name))

    def test_nor_does_the_end_of_the_program_while_a_thread_is_in_the_block(self):
        text = """
import threading, time
done = threading.Event()
def job():
    with redlock.Client().lock("daemon", ttl=60, renew=True, keep=True):
        done.set()
        time.sleep(60)
threading.Thread(target=job, daemon=True).start()
done.wait()
"""
        self.assertEqual(play(text), (0, "", ""))
        with redlock.Client(URLS) as client:
            self.assertIsNotNone(client.peek("daemon"))

    def test_the_job_learns_that_its_client_is_closed(self):
        text = """
import threading
lost, client = threading.Event(), redlock.Client()
client.lock("closed", keep=True, on_lost=lambda _: lost.set()).__enter__()
client.close()
print(lost.wait(20))
"""
        self.assertEqual(play(text), (0, "True\n", ""))

    def test_a_machine_without_servers_fails_before_the_protection_is_over(self):
        ttl, limit = (int(re.search(rf"{x}=(\d+)", RECIPE)[1]) for x in ("ttl", "quorum_wait"))
        self.assertLess(limit, ttl)
        text = self.recipe().replace(f"quorum_wait={limit}", "quorum_wait=0.5")
        hung = Server("hung")
        self.addCleanup(hung.stop)
        hung.process.send_signal(signal.SIGSTOP)
        for machine in [begin(text, REDLOCK_NODES=urls) for urls in (",".join(NOBODY), hung.url)]:
            status, said, complained = end(machine)
            self.assertEqual((status, said), (1, ""))
            self.assertIn("redlock.NoQuorum", complained)


if __name__ == "__main__":
    unittest.main(verbosity=2)
