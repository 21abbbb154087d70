"""Client processes, each with a journal, and what the judge says of them: for soak, the suite
cluster and the neighbours."""

import subprocess
import threading
import time

from judge import judge
from servers import now_us, start

LATE_S = 20  # A client that has not ended by then does not end.
QUIET_S = 60  # A queue is kept for 30 s longer than its key.


class Journal:
    """Lines with a time, from any thread."""

    def __init__(self, path):
        self.file = open(path, "a", encoding="utf-8", buffering=1)
        self.lock = threading.Lock()

    def say(self, text, at_us=None):
        with self.lock:
            self.file.write(f"{at_us or now_us()} {text}\n")


class Cast:
    def __init__(self, out, prefix):
        """The names of all resources begin with the prefix."""
        self.out, self.prefix = out, prefix
        self.journal = Journal(out / "faults.log")
        self.clients = {}

    def log(self, name):
        return self.out / f"{name}.log"

    def launch(self, name, command, **options):
        with open(self.out / "stderr", "ab") as errors:
            self.clients[name] = start(command, stderr=errors, **options)

    def kill(self, name):
        self.journal.say(f"kill {name}")
        client = self.clients.pop(name)
        client.kill()
        client.wait()

    def end(self, names=None):
        """Tell them to end, or all, and wait for that."""
        ending = {name: self.clients.pop(name) for name in list(names or self.clients)}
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
        for client in self.clients.values():
            client.kill()
            client.wait()

    def leftovers(self, servers):
        """Keys of locks and queues when all is over, or has had the time to be."""
        end = time.monotonic() + QUIET_S
        while left := servers.leftovers(self.prefix):
            if time.monotonic() > end or any(ttl_ms == -1 for *_, ttl_ms in left):
                break
            time.sleep(0.2)
        return left

    def verdict(self, servers):
        return judge(self.out, self.leftovers(servers))
