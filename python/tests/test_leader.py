"""The guide's program for leader election, unchanged."""

import signal
import threading
import unittest

import manual
from support import start_python, until

PROGRAM = manual.block("docs/python.md", "python leader.py")


class Candidate:
    def __init__(self, test):
        self.process, self.lines = start_python(PROGRAM, PYTHONUNBUFFERED="1"), []
        self.reader = threading.Thread(target=self.read)
        self.reader.start()
        test.addCleanup(self.crash)

    def read(self):
        with self.process:
            for line in self.process.stdout:
                self.lines.append(line.strip())

    def crash(self):
        self.process.kill()
        self.reader.join()

    def terms(self):
        return sorted({int(line.split()[-1]) for line in self.lines if line != "stepped down"})

    def await_steps(self):
        wanted = len(self.lines) + 3
        until(lambda: len(self.lines) >= wanted)


class Election(unittest.TestCase):
    def test_candidates_lead_in_turn(self):
        candidates = [Candidate(self), Candidate(self)]
        until(lambda: any(each.lines for each in candidates))
        first, second = sorted(candidates, key=lambda each: not each.lines)
        first.await_steps()
        self.assertEqual(second.lines, [])

        first.process.send_signal(signal.SIGSTOP)  # It loses its lease.
        until(lambda: second.lines)
        steps = len(first.lines)
        first.process.send_signal(signal.SIGCONT)
        until(lambda: "stepped down" in first.lines)
        second.await_steps()
        # The pause may have come just before a step.
        self.assertIn(first.lines[steps:], (["stepped down"], [first.lines[0], "stepped down"]))

        second.crash()
        until(lambda: len(first.terms()) == 2)
        (before, after), (between,) = first.terms(), second.terms()
        self.assertTrue(before < between < after)
