#!/usr/bin/env python3
"""A group of clients goes from three servers to five others while it works. Each client has first
both lists of servers, and then the new one, and changes at a moment of its own: in place, with a
new start, or with its next command. One of the old servers dies on the way, and one of the new ones
hangs.

Two clients lead: each has one lock from the beginning to the end, which others want, too. One is a
program in C, the other a command under `redlock run`. The judge of the soak reads what all clients
write down.

usage: check_migration.py BUILD [--plant]

With --plant some clients leave out the step with both lists, and the judge has to notice.
"""

import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time

from client_processes import ClientProcesses
from servers import Servers, now_us, program

HERE = pathlib.Path(__file__).resolve().parent
OLD, NEW = 3, 5
MAX_TTL_MS = 2000
LEASES_OVER_S = 2.1  # The longest TTL, and what clocks may differ.
PATIENCE_S = 60
EXIT_SKIPPED = 77


def wait_for(what, is_so, patience_s=PATIENCE_S):
    end = time.monotonic() + patience_s
    while not is_so():
        if time.monotonic() > end:
            sys.exit(f"not ok - {what}")
        time.sleep(0.05)
    print(f"ok - {what}", flush=True)


def write_settings(path, nodes):
    """As an editor does: no program sees half a file."""
    text = f"nodes = {nodes}\nmax-ttl = {MAX_TTL_MS}ms\nttl = {MAX_TTL_MS}ms\n"
    path.with_suffix(".new").write_text(text, encoding="ascii")
    path.with_suffix(".new").rename(path)


class Client:
    """On a machine of its own: it has a settings file."""

    def __init__(self, clients, name, command, changes):
        """The command is one for a journal. It changes its nodes "on HUP", "by itself", or "anew";
        "killed": it has no time to release what it holds."""
        self.clients, self.name, self.command, self.changes = clients, name, command, changes
        self.settings, self.lives = clients.out / f"{name}.conf", 0
        self.process, self.log = "", pathlib.Path()

    def launch(self, nodes):
        write_settings(self.settings, nodes)
        self.lives += 1
        self.process = f"client-{self.name}-{self.lives}"
        self.log = self.clients.log(self.process)
        env = dict(os.environ, REDLOCK_CONFIG=str(self.settings))
        self.clients.launch(self.process, self.command(self.log), env=env)

    def change(self, nodes):
        if self.changes == "anew":
            self.clients.end([self.process])
        elif self.changes == "killed":
            self.clients.kill(self.process)
        if self.changes in ("anew", "killed"):
            self.launch(nodes)
            return
        write_settings(self.settings, nodes)
        if self.changes == "on HUP":
            before = self.count("changed")
            self.clients.processes[self.process].send_signal(signal.SIGHUP)
            wait_for(f"{self.name} has other servers", lambda: self.count("changed") > before)

    def lines(self):
        """What it has written down: when, which word, and which of its workers."""
        if self.log.exists():
            for line in self.log.read_text(encoding="utf-8").splitlines():
                at_us, word, worker, *_ = [*line.split(), ""]
                yield int(at_us), word, worker

    def count(self, looked_for):
        return sum(word == looked_for for _, word, _ in self.lines())

    def wins_from(self, since_us):
        """Has it got a lock that it has asked for since then?"""
        asked = set()
        for at_us, word, worker in self.lines():
            if word == "try" and at_us > since_us:
                asked.add(worker)
            elif word == "won" and worker in asked:
                return True
        return False


class Group:
    def __init__(self, out, build):
        self.clients, self.tool = ClientProcesses(out, "move:"), build / "cli/redlock"
        os.environ["REDLOCK_LIBRARY"] = str(build / "lib/libredlock.so.0")
        options = ["--prefix", self.clients.prefix, "--max-ttl", MAX_TTL_MS]
        in_c = [build / "test/soak/chaos_client", *options]
        in_python = [sys.executable, HERE / "client.py", *options]
        shell = HERE / "client.sh"

        def client(name, changes, *command):
            return Client(self.clients, name, lambda log: [*command, log], changes)

        self.workers = [
            client("c", "on HUP", *in_c, "--seed", 1, "--log"),
            client("python", "on HUP", *in_python, "--seed", 3, "--log"),
            client("python-anew", "anew", *in_python, "--seed", 4, "--log"),
            client("shell", "by itself", shell, self.tool, self.clients.prefix),
            client("shell-anew", "anew", shell, self.tool, self.clients.prefix),
            client("c-killed", "killed", *in_c, "--seed", 2, "--log"),
        ]
        chief = [self.tool, "run", f"{self.clients.prefix}chief", "--", shell, "--work", 10**6]
        self.leaders = [
            client("leader", "on HUP", *in_c, "--lead", "--log"),
            client("chief", "by itself", *chief),
        ]
        self.tokens = {}  # What their keys have as a value.

    def begin(self, servers):
        nodes = list_of(servers)
        for leader in self.leaders:
            leader.launch(nodes)
            wait_for(f"{leader.name} leads", lambda: leader.count("won"))
            self.tokens[leader] = servers.ask(OLD - 1, "GET", self.key(leader))
        for worker in self.workers:
            worker.launch(nodes)
        self.clients.journal.say("begin")
        for worker in self.workers:
            wait_for(f"{worker.name} gets locks", lambda: worker.count("won"))

    def change(self, clients, nodes, what):
        """One after the other: in between, some have these nodes, and some those before."""
        for client in clients:
            client.change(nodes)
            if client in self.workers:
                self.work([client], what)

    def work(self, workers, what):
        now = now_us()
        for worker in workers:
            wait_for(f"{worker.name} gets locks {what}", lambda: worker.wins_from(now))

    def lead_on(self):
        """Has each of the leaders one lock, and had it all the time?"""
        return all(leader.count("won") == 1 and not leader.count("release") + leader.count("lost")
                   for leader in self.leaders)

    def has_mismatch(self):
        """Has any client in C been told that its servers do not fit those of others?"""
        return any(" mismatch " in log.read_text(encoding="utf-8")
                   for log in self.clients.out.glob("client*.log"))

    def count_keys(self, servers, nodes):
        """For each leader, how many of these nodes have the key of its lease."""
        return [
            sum(servers.ask(node, "GET", self.key(leader)) == self.tokens[leader] for node in nodes)
            for leader in self.leaders
        ]

    def key(self, leader):
        return f"{self.clients.prefix}{leader.name}"


def list_of(servers):
    return ", ".join(map(servers.url, servers.nodes))


def serve_out(group, new):
    """New servers do not vote until a lease is over that they could have forgotten. They count from
    the first client that asks."""
    settings = group.clients.out / "status.conf"
    write_settings(settings, list_of(new))
    env = dict(os.environ, REDLOCK_CONFIG=str(settings))

    def can_vote():
        status = [group.tool, "status"]
        return subprocess.run(status, env=env, capture_output=True, check=False).returncode == 0

    wait_for("the new servers can vote", can_vote)


def move(group, old, new):
    both = f"{list_of(old)} | {list_of(new)}"
    old.kill(0)
    new.pause(NEW - 1)
    group.change([*group.leaders, *group.workers], both, "from both lists")
    wait_for("the leaders have their keys on new servers",
             lambda: min(group.count_keys(new, new.nodes[:-1])) > NEW / 2)
    time.sleep(LEASES_OVER_S)
    group.change([*group.leaders, *group.workers], list_of(new), "from the new list")
    wait_for("the leaders have left the old servers",
             lambda: max(group.count_keys(old, old.nodes[1:])) == 0)
    time.sleep(LEASES_OVER_S)
    old.down()
    new.unpause(NEW - 1)
    group.work(group.workers, "while the old servers are gone")
    time.sleep(LEASES_OVER_S)
    wait_for("the leaders have led all the time", group.lead_on, 0)
    wait_for("nobody is told that its servers do not fit", lambda: not group.has_mismatch(), 0)


def leave_out_the_middle(group, old, new):
    """One server is in both lists, and a majority of each does without it."""
    nodes = ", ".join([old.url(OLD - 1), new.url(0), new.url(1)])
    group.change(group.workers[-2:], nodes, "from a list that does not fit")
    wait_for("the library says so", group.has_mismatch)


def play(out, build, room, plant):
    group = Group(out, build)
    old = Servers(f"{room}/old", durable=False, count=OLD)
    new = Servers(f"{room}/new", durable=False, count=NEW)
    try:
        with old, new:
            old.make_old()
            group.begin(old)
            serve_out(group, new)
            (leave_out_the_middle if plant else move)(group, old, new)
            group.clients.journal.say("end")
            group.clients.end()
            return group.clients.verdict(new)
    finally:
        group.clients.down()


def main():
    build, plant = pathlib.Path(sys.argv[1]).resolve(), "--plant" in sys.argv
    if not program():
        print("skipped: there is no redis-server")
        sys.exit(EXIT_SKIPPED)
    out = build / ("soak/test-move-planted" if plant else "soak/test-move")
    shutil.rmtree(out, ignore_errors=True)
    out.mkdir(parents=True)
    with tempfile.TemporaryDirectory(prefix="rl-move-", dir="/tmp") as room:
        verdict = play(out, build, room, plant)
    violations = verdict["violations"]
    for at_s, text in violations[:20]:
        print(f"{'planted' if plant else 'not ok'} - {at_s:.3f} s: {text}")
    print(f"{verdict['grants']} grants, {len(violations)} violations in {verdict['seconds']:.1f} s")
    overlaps = [text for _, text in violations if text.endswith("at once")]
    sys.exit(0 if (overlaps if plant else not violations) else 1)


if __name__ == "__main__":
    main()
