#!/usr/bin/env python3
"""Does each fault do what it says? Seen from a connection such as the clients have.

usage: check_faults.py BUILD [--room ROOM]     with ROOM: in the containers, see isolated_servers.py
"""

import argparse
import os
import pathlib
import sys
import tempfile
import threading
import time
import types

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import faults  # noqa: E402
from client_processes import Journal  # noqa: E402
from servers import Connection, Proxy, ServerError, program  # noqa: E402
from soak import EXIT_SKIPPED, enter_namespace, ground_of, programs  # noqa: E402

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


def equal(found, expected):
    assert found == expected, f"{found!r} instead of {expected!r}"


def is_gone(trial):
    assert reach(trial.runner.entrance) in ("refused", "broken")
    equal(trial.says("PING"), "broken")


def is_away(trial):
    """A container takes its address with it."""
    trial.line.socket.settimeout(DEAF_S)
    assert reach(trial.runner.entrance) in ("refused", "broken", "silence")
    assert trial.says("PING") in ("broken", "silence")


def is_silent(trial):
    trial.line.socket.settimeout(DEAF_S)
    equal(trial.says("SET", trial.late, 1), "silence")


def hears_nothing(trial):
    is_silent(trial)
    equal(trial.ask("GET", trial.late), None)


def is_not_heard(trial):
    is_silent(trial)
    equal(trial.ask("GET", trial.late), "1")


def is_broken(trial):
    equal(trial.says("PING"), "broken")
    equal(trial.ask("GET", "before"), "1")


def is_slow(trial):
    with Connection(("127.0.0.1", trial.runner.proxy.ports[NODE])) as line:
        begin = time.monotonic()
        equal(line.ask("PING"), "PONG")
        assert time.monotonic() - begin > 0.05


def is_ahead_by(ahead_s):
    def check(trial):
        before = time.time()
        seconds, micros = map(int, trial.line.ask("TIME"))
        assert before + ahead_s - 0.01 <= seconds + micros / 1e6 <= time.time() + ahead_s + 0.01

    return check


def answers(expected, *command):
    return lambda trial: equal(trial.says(*command), expected)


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


def try_loading(runner):
    """It lasts as long as injecting it."""
    thread = threading.Thread(target=faults.KINDS["LOADING"][0], args=(runner, NODE))
    said = set()
    runner.ground.ask(NODE, "SET", "before", 1)
    thread.start()
    while thread.is_alive():
        with Connection(runner.entrance, 15) as line:
            said.add(outcome(line, "SET", "x", 1))
    thread.join()
    assert "LOADING" in said, f"it said {said}"
    equal(runner.ground.ask(NODE, "GET", "before"), "1")


def try_all(ground, proxy):
    entrance = ("127.0.0.1", proxy.ports[NODE]) if ground.missing else ground.address(NODE)
    journal = Journal(os.devnull)
    runner = types.SimpleNamespace(
        ground=ground, proxy=proxy, journal=journal, guard=True, entrance=entrance
    )
    for kind in faults.kinds_on(ground):
        if kind == "LOADING":
            try_loading(runner)
        else:
            trial = Trial(runner, kind)
            trial.run(EXPECTED[kind])
            kept = trial.ask("GET", "before") == "1"
            equal(kept, kind not in ("FLUSHALL", "kill and lose the data"))
        print(f"ok: {kind}", flush=True)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--room")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    options.programs = programs(options.build)
    if not options.room and not program():
        print("skipped: there is no redis-server")
        sys.exit(EXIT_SKIPPED)
    enter_namespace(options)
    with tempfile.TemporaryDirectory(prefix="rl-chaos-", dir="/tmp") as room:
        with ground_of(options, options.room or room) as ground:
            try_all(ground, Proxy(options.programs["proxy"], ground))


main()
