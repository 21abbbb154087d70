"""Does each fault do what it says? Seen from a connection such as the clients have.

If CHAOS_ROOM is set, the servers are the containers of ./dev soak: see isolated_servers.py.
"""

import ctypes
import os
import tempfile
import threading
import time
import types

import pytest

import faults
from client_processes import Journal
from isolated_servers import CLONE_NEWNET, Compose, local_servers
from project import BUILD
from servers import Connection, Proxy, ServerError, program
from soak import programs

NODE = 2
DEAF_S = 0.4  # So long silence is waited for, where it is expected.


def outcome(words, *command):
    """The answer, or what came instead of one."""
    try:
        return words.ask(*command)
    except ServerError as error:
        return str(error).split()[0]
    except TimeoutError:
        return "silence"
    except OSError:
        return "broken"


def reach(address):
    try:
        with Connection(address, DEAF_S) as words:
            return outcome(words, "PING")
    except TimeoutError:
        return "silence"
    except OSError:
        return "refused"


class Trial:
    """One fault: before, meanwhile and after."""

    def __init__(self, runner, kind):
        self.runner, self.late = runner, f"late:{kind}"
        self.hurt, self.heal = faults.KINDS[kind]

    def ask(self, *command):
        """What no fault of the network can keep away."""
        return self.runner.ground.ask(NODE, *command)

    def says(self, *command):
        return outcome(self.line, *command)

    def run(self, meanwhile):
        self.ask("SET", "before", 1)
        self.line = Connection(self.runner.entrance, 15)
        assert self.line.ask("PING") == "PONG"
        self.hurt(self.runner, NODE)
        try:
            meanwhile(self)
        finally:
            self.heal(self.runner, NODE)
        deadline = time.monotonic() + 20
        while reach(self.runner.entrance) != "PONG":
            assert time.monotonic() < deadline, "it is not made good"
            time.sleep(0.05)


def is_gone(trial):
    assert reach(trial.runner.entrance) in ("refused", "broken")
    assert trial.says("PING") == "broken"


def is_away(trial):
    """A container takes its address with it."""
    trial.line.socket.settimeout(DEAF_S)
    assert reach(trial.runner.entrance) in ("refused", "broken", "silence")
    assert trial.says("PING") in ("broken", "silence")


def is_silent(trial):
    trial.line.socket.settimeout(DEAF_S)
    assert trial.says("SET", trial.late, 1) == "silence"


def hears_nothing(trial):
    is_silent(trial)
    assert trial.ask("GET", trial.late) is None


def is_not_heard(trial):
    is_silent(trial)
    assert trial.ask("GET", trial.late) == "1"


def is_broken(trial):
    assert trial.says("PING") == "broken"
    assert trial.ask("GET", "before") == "1"


def is_slow(trial):
    with Connection(("127.0.0.1", trial.runner.proxy.ports[NODE])) as line:
        begin = time.monotonic()
        assert line.ask("PING") == "PONG"
        assert time.monotonic() - begin > 0.05


def is_ahead_by(ahead_s):
    def check(trial):
        before = time.time()
        seconds, micros = map(int, trial.line.ask("TIME"))
        assert before + ahead_s - 0.01 <= seconds + micros / 1e6 <= time.time() + ahead_s + 0.01

    return check


def answers(expected, *command):
    def check(trial):
        assert trial.says(*command) == expected

    return check


EXPECTED = {
    "kill": is_away,
    "kill and lose the data": is_away,
    "freeze": is_silent,
    "disconnect": is_silent,
    "drop requests": hears_nothing,
    "drop answers": is_not_heard,
    "reject": is_gone,
    "reset": is_broken,
    "delay and jitter": is_slow,
    "clock forward": is_ahead_by(faults.CLOCK_S),
    "clock back": is_ahead_by(-faults.CLOCK_S),
    "OOM": answers("OOM", "SET", "x", 1),
    "READONLY": answers("READONLY", "SET", "x", 1),
    "FLUSHALL": answers(None, "GET", "before"),
    "SCRIPT FLUSH": answers("NOSCRIPT", "EVALSHA", "0" * 40, 0),
    "CLIENT KILL": is_broken,
    "hold requests": hears_nothing,
    "hold answers": is_not_heard,
    "hang up": is_gone,
}


@pytest.fixture(scope="module")
def ground():
    if room := os.environ.get("CHAOS_ROOM"):
        with Compose(room) as servers:
            yield servers
        return
    if not program():
        pytest.skip("needs redis-server")
    with (
        open("/proc/self/ns/net", "rb") as original_network,
        tempfile.TemporaryDirectory(prefix="rl-chaos-", dir="/tmp") as room,
        local_servers(room, programs(BUILD)["clock"]) as servers,
    ):
        yield servers
        ctypes.CDLL(None).setns(original_network.fileno(), CLONE_NEWNET)


@pytest.fixture
def runner(ground):
    """The parts of runner.Runner that faults use, and the address that a client connects to."""
    proxy = Proxy(programs(BUILD)["proxy"], ground)
    entrance = ("127.0.0.1", proxy.ports[NODE]) if ground.missing else ground.address(NODE)
    yield types.SimpleNamespace(
        ground=ground, proxy=proxy, journal=Journal(os.devnull), guard=True, entrance=entrance
    )
    proxy.end()


def test_a_node_answers_loading_and_keeps_its_data(runner):
    """It lasts as long as injecting it."""
    thread = threading.Thread(target=faults.KINDS["LOADING"][0], args=(runner, NODE))
    said = set()
    runner.ground.ask(NODE, "SET", "before", 1)
    thread.start()
    while thread.is_alive():
        with Connection(runner.entrance, 15) as line:
            said.add(outcome(line, "SET", "x", 1))
    thread.join()
    assert "LOADING" in said
    assert runner.ground.ask(NODE, "GET", "before") == "1"


@pytest.mark.parametrize("kind", [kind for kind in faults.KINDS if kind != "LOADING"])
def test_a_fault_takes_effect_and_is_undone(runner, kind):
    if kind in faults.NEEDS_ROOT and runner.ground.missing:
        pytest.skip("needs root, ip, nft, nsenter and ss")
    if kind in faults.WITHOUT_ROOT:
        runner.entrance = "127.0.0.1", runner.proxy.ports[NODE]
    trial = Trial(runner, kind)
    trial.run(EXPECTED[kind])
    kept = trial.ask("GET", "before") == "1"
    assert kept == (kind not in ("FLUSHALL", "kill and lose the data"))
