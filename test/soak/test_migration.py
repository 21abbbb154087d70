"""Running clients move from three servers to five others. Each client first uses both lists of
servers, and then only the new one. They change one after another: in place, by restarting, or with
their next command. Meanwhile one old server is killed, and one new server is frozen.

Two clients are leaders, which hold a contended lock throughout. One is a C program, and the other
a command under `redlock run`. The soak test's judge checks the logs of all clients, which are kept
in BUILD/soak/.
"""

import os
import pathlib
import shutil
import signal
import subprocess
import sys
import time

import pytest

from client_processes import ClientProcesses
from project import BUILD, COMMAND, has
from servers import Servers, now_us, program

pytestmark = [
    pytest.mark.skipif(not has("cli"), reason="needs the redlock command"),
    pytest.mark.skipif(not program(), reason="needs redis-server"),
]

HERE = pathlib.Path(__file__).resolve().parent
OLD, NEW = 3, 5
MAX_TTL_MS = 2000
LEASES_OVER_S = 2.1  # The longest TTL, plus the clock drift.
PATIENCE_S = 60


def wait_for(what, condition):
    end = time.monotonic() + PATIENCE_S
    while not condition():
        assert time.monotonic() < end, f"timed out: {what}"
        time.sleep(0.05)


def write_settings(path, nodes):
    """Replace the file atomically, so that no program reads half of it."""
    text = f"nodes = {nodes}\nmax-ttl = {MAX_TTL_MS}ms\nttl = {MAX_TTL_MS}ms\n"
    path.with_suffix(".new").write_text(text, encoding="ascii")
    path.with_suffix(".new").rename(path)


class Client:
    """A client with its own settings file, as if it ran on a separate machine."""

    def __init__(self, clients, name, command, changes):
        """@command returns the command line for a log file. @changes is how the client gets new
        nodes: "on HUP", "by itself", "restarted", or "killed" without releasing its locks."""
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
        if self.changes == "restarted":
            self.clients.end([self.process])
        elif self.changes == "killed":
            self.clients.kill(self.process)
        if self.changes in ("restarted", "killed"):
            self.launch(nodes)
            return
        write_settings(self.settings, nodes)
        if self.changes == "on HUP":
            before = self.count("changed")
            self.clients.processes[self.process].send_signal(signal.SIGHUP)
            wait_for(f"{self.name} has other servers", lambda: self.count("changed") > before)

    def lines(self):
        """Yields the time, the event and the worker of each line in the log."""
        if self.log.exists():
            for line in self.log.read_text(encoding="utf-8").splitlines():
                at_us, word, worker, *_ = [*line.split(), ""]
                yield int(at_us), word, worker

    def count(self, looked_for):
        return sum(word == looked_for for _, word, _ in self.lines())

    def wins_from(self, since_us):
        """Whether the client has both requested and acquired a lock since that time."""
        asked = set()
        for at_us, word, worker in self.lines():
            if word == "try" and at_us > since_us:
                asked.add(worker)
            elif word == "won" and worker in asked:
                return True
        return False


class Group:
    def __init__(self, out):
        self.clients = ClientProcesses(out, "move:")
        options = ["--prefix", self.clients.prefix, "--max-ttl", MAX_TTL_MS]
        in_c = [BUILD / "test/soak/chaos_client", *options]
        in_python = [sys.executable, HERE / "client.py", *options]
        shell = HERE / "client.sh"

        def client(name, changes, *command):
            return Client(self.clients, name, lambda log: [*command, log], changes)

        self.workers = [
            client("c", "on HUP", *in_c, "--seed", 1, "--log"),
            client("python", "on HUP", *in_python, "--seed", 3, "--log"),
            client("python-restarted", "restarted", *in_python, "--seed", 4, "--log"),
            client("shell", "by itself", shell, COMMAND, self.clients.prefix),
            client("shell-restarted", "restarted", shell, COMMAND, self.clients.prefix),
            client("c-killed", "killed", *in_c, "--seed", 2, "--log"),
        ]
        chief = [COMMAND, "run", f"{self.clients.prefix}chief", "--", shell, "--work", 10**6]
        self.leaders = [
            client("leader", "on HUP", *in_c, "--lead", "--log"),
            client("chief", "by itself", *chief),
        ]
        self.tokens = {}  # The owner token of each leader.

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
        """Change one client at a time, so that old and new settings are in use together."""
        for client in clients:
            client.change(nodes)
            if client in self.workers:
                self.work([client], what)

    def work(self, workers, what):
        now = now_us()
        for worker in workers:
            wait_for(f"{worker.name} gets locks {what}", lambda: worker.wins_from(now))

    def leaders_kept_their_locks(self):
        """Whether each leader has held a single lease throughout."""
        return all(leader.count("won") == 1 and not leader.count("release") + leader.count("lost")
                   for leader in self.leaders)

    def has_mismatch(self):
        """Whether a C client has reported that other clients use different servers."""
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

    def violations(self, servers):
        """Stop the clients, and return what the judge finds."""
        self.clients.journal.say("end")
        self.clients.end()
        return self.clients.verdict(servers)["violations"]


def list_of(servers):
    return ", ".join(map(servers.url, servers.nodes))


def wait_for_restart_guard(group, new):
    """New servers do not vote until any lease that they could have forgotten has expired. That
    period starts when the first client contacts them."""
    settings = group.clients.out / "status.conf"
    write_settings(settings, list_of(new))
    env = dict(os.environ, REDLOCK_CONFIG=str(settings))

    def can_vote():
        status = [COMMAND, "status"]
        return subprocess.run(status, env=env, capture_output=True, check=False).returncode == 0

    wait_for("the new servers can vote", can_vote)


@pytest.fixture
def old(place):
    with Servers(place / "old", durable=False, count=OLD) as servers:
        servers.make_old()
        yield servers


@pytest.fixture
def new(place):
    with Servers(place / "new", durable=False, count=NEW) as servers:
        yield servers


@pytest.fixture
def group(old, new, request):
    """The clients at work on the old servers, once the new servers can vote."""
    out = BUILD / "soak" / request.node.name
    shutil.rmtree(out, ignore_errors=True)
    out.mkdir(parents=True)
    group = Group(out)
    request.addfinalizer(group.clients.down)
    group.begin(old)
    wait_for_restart_guard(group, new)
    return group


def test_a_move_through_both_lists_is_safe(group, old, new):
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
    assert group.leaders_kept_their_locks()
    assert not group.has_mismatch()
    assert not group.violations(new)


def test_a_move_in_one_step_is_reported_and_gives_no_two_holders(group, old, new):
    """One server is in both lists, and a majority of each does without it."""
    nodes = ", ".join([old.url(OLD - 1), new.url(0), new.url(1)])
    group.change(group.workers[-2:], nodes, "from a list that does not fit")
    wait_for("the library reports the mismatch", group.has_mismatch)
    group.work(group.workers, "beside clients with another list")
    assert not group.violations(new)
