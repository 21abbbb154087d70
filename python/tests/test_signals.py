"""The package's threads leave signals to the threads of the program."""

import unittest

from support import run_python


class Signals(unittest.TestCase):
    def test_a_signal_that_is_blocked_under_a_lock_stays_pending(self):
        for number, options in enumerate(("", "on_lost=print")):
            with self.subTest(options):
                status, _, log = run_python(f"""
import os, signal
signal.pthread_sigmask(signal.SIG_SETMASK, [signal.SIGUSR1])
with redlock.Client() as client, client.lock("step {number}", ttl=60, {options}) as lock:
    assert signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM]) == {{signal.SIGUSR1}}
    lock.extend()  # This gives new threads time to start.
    os.kill(os.getpid(), signal.SIGTERM)
    assert signal.sigwait([signal.SIGTERM]) == signal.SIGTERM
""")  # fmt: skip
                self.assertEqual(status, 0, log)

    def test_on_lost_runs_with_the_signal_mask_of_the_program(self):
        """A child process inherits that mask, and raise_signal() depends on it."""
        status, _, log = run_python("""
import queue, signal
signal.pthread_sigmask(signal.SIG_SETMASK, [signal.SIGUSR1])
masks = queue.Queue()
lock = redlock.Client().lock(
    "lost", ttl=1, on_lost=lambda _: masks.put(signal.pthread_sigmask(signal.SIG_BLOCK, [])))
lock.acquire()
assert masks.get(timeout=30) == {signal.SIGUSR1}
""")  # fmt: skip
        self.assertEqual(status, 0, log)
