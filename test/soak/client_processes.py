"""Starts and stops client processes, each of which writes a journal, and has the judge read
those. The suites soak, cluster and interop use it."""

import subprocess
import threading
import time

from judge import judge
from leftovers import find_leftovers
from servers import now_us, start

LATE_S = 20  # A client that has not ended by then does not end.


class Journal:
    """Lines with a time, from any thread."""

    def __init__(self, path):
        self.file = open(path, "a", encoding="utf-8", buffering=1)
        self.lock = threading.Lock()

    def say(self, text, at_us=None):
        with self.lock:
            self.file.write(f"{at_us or now_us()} {text}\n")


class ClientProcesses:
    def __init__(self, out, prefix):
        """The names of all resources begin with the prefix."""
        self.out, self.prefix = out, prefix
        self.journal = Journal(out / "faults.log")
        self.processes = {}

    def log(self, name):
        return self.out / f"{name}.log"

    def launch(self, name, command, **options):
        with open(self.out / "stderr", "ab") as errors:
            self.processes[name] = start(command, stderr=errors, **options)

    def kill(self, name):
        self.journal.say(f"kill {name}")
        client = self.processes.pop(name)
        client.kill()
        client.wait()

    def end(self, names=None):
        """Tell them to end, or all, and wait for that."""
        ending = {name: self.processes.pop(name) for name in list(names or self.processes)}
        for client in ending.values():
            client.terminate()
        end = time.monotonic() + LATE_S
        for name, client in ending.items():
            try:
                code = client.wait(max(0.1, end - time.monotonic()))
                if code != 0:
                    self.journal.say(f"failed {name} ended with {code}")
            except subprocess.TimeoutExpired:
                self.journal.say(f"failed {name} does not end")
                client.kill()

    def down(self):
        """However it went."""
        for client in self.processes.values():
            client.kill()
            client.wait()

    def verdict(self, servers):
        return judge(self.out, find_leftovers(servers, self.prefix))
