"""Commands that compete for a lock, and record when they work under it."""

import os
import pathlib

from processes import Program, until

# It stops when the file NAME.done exists.
WORK = 'while date +%s.%N >>"$0" && [ ! -e "$0.done" ]; do sleep 0.1; done'


class Worker:
    def __init__(self, name, program):
        self.name, self.program = name, program
        pathlib.Path(name).touch()

    @property
    def times(self):
        return list(map(float, pathlib.Path(self.name).read_text(encoding="ascii").split()))

    def wait_for_lock(self):
        until(lambda: self.times or self.program.code is not None)
        assert self.times, f"{self.name} did not get the lock"
        return self

    def finish(self):
        """Returns the exit status, which is 0 if the lock was held to the end."""
        pathlib.Path(f"{self.name}.done").touch()
        return self.program.wait().code


class Commands:
    """Runs the redlock command on one URL. @wrapper comes before its command line, and @tool
    replaces the current version."""

    def __init__(self, url, ttl_s, *options, wrapper=(), tool=None):
        self.head = [*wrapper, "env", f"REDLOCK_NODES={url}", tool or os.environ["REDLOCK_TOOL"]]
        self.options = [f"--max-ttl={ttl_s}s", "--node-timeout=1s", *options]
        self.ttl_s = ttl_s

    def start(self, line, *words):
        verb, *rest = line.split()
        ttl = [] if verb in ("admit", "status") else [f"--ttl={self.ttl_s}s"]
        return Program(*self.head, verb, *ttl, *self.options, *rest, *words)

    def run(self, line):
        return self.start(line).wait()

    def fence(self):
        """Waits until locks are granted, and returns a new fencing token."""
        return int(self.run("run -w 25s --fence fenced printenv REDLOCK_FENCE").out)

    def worker(self, name, lock="job"):
        return Worker(name, self.start(f"run -w 5m {lock} sh -c", WORK, name))


def assert_in_turn(first, second):
    """The second worker gets the lock, but not before the first one has stopped."""
    second.wait_for_lock()
    until(lambda: len(second.times) > 5)  # Time for an overlap to show.
    assert second.finish() == 0
    assert first.times[-1] < second.times[0], "two holders"


def assert_kept(holder, waiter):
    """The holder still has the lock, which then passes to the waiter."""
    assert not waiter.times, "two holders, or a lost lock"
    assert holder.finish() == 0
    assert_in_turn(holder, waiter)
