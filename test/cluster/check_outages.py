#!/usr/bin/env python3
"""The quorum on five containers, which are stopped, killed, frozen and partitioned. While two are
away, clients get their locks; without a majority they are told so, and none gets a lock; when the
nodes are back, all goes on. The judge of the soak reads what the clients write down: no two of them
hold a lock at once, no wait is without an end, nothing is left behind.

usage: check_outages.py BUILD          after ./dev cluster up

Without the containers there is nothing to run: that is exit code 77, or a failure where
REDLOCK_CLUSTER_REQUIRED says that they ought to be there.
"""

import contextlib
import os
import pathlib
import sys
import tempfile
import time

from client_processes import ClientProcesses
from isolated_servers import Containers
from servers import NODES, run

CLIENTS = 3
PATIENCE_S = 60
ENOUGH = 30  # More grants than were on their way.
OUTAGES = {
    "stopped": (Containers.stop, Containers.start),
    "killed": (Containers.kill, Containers.start),
    "frozen": (Containers.pause, Containers.unpause),
    "partitioned": (Containers.disconnect, Containers.reconnect),
}
passed = []


def make_good(nodes):
    """Whatever was done to them; a step is refused where there is nothing to make good."""
    for node in range(NODES):
        for heal in (Containers.unpause, Containers.reconnect, Containers.start):
            with contextlib.suppress(RuntimeError):
                heal(nodes, node)
        nodes.wait_up(node)


def count(clients, words):
    return sum(clients.log(name).read_text().count(words) for name in clients.processes)


def report(what, holds):
    print("ok -" if holds else "not ok -", what, flush=True)
    if not holds:
        sys.exit(1)
    passed.append(what)


def wait_for(clients, words, what):
    """Until the clients have written that often enough from now on."""
    before, end = count(clients, words), time.monotonic() + PATIENCE_S
    while count(clients, words) < before + ENOUGH and time.monotonic() < end:
        time.sleep(0.1)
    report(what, count(clients, words) >= before + ENOUGH)


def play(clients, nodes):
    for name, (hurt, heal) in OUTAGES.items():
        for node in (0, 1):
            hurt(nodes, node)
        wait_for(clients, " won ", f"nodes 1 and 2 {name}: clients still acquire locks")
        hurt(nodes, 2)
        clients.journal.say("away")
        what = f"node 3 {name} too: clients report no quorum"
        wait_for(clients, "status=REDLOCK_ENOQUORUM", what)
        clients.journal.say("back")
        heal(nodes, 2)
        wait_for(clients, " won ", "node 3 back: clients acquire locks again")
        for node in (0, 1):
            heal(nodes, node)
        # Those that were away are needed.
        for node in (3, 4):
            hurt(nodes, node)
        wait_for(clients, " won ", f"nodes 1 and 2 back, 4 and 5 {name}: the recovered nodes vote")
        for node in (3, 4):
            heal(nodes, node)


def delete_keys(nodes, prefix):
    """The test's fencing tokens would otherwise stay on the cluster for a day."""
    for node in range(NODES):
        with nodes.words(node) as words:
            for key in words.ask("KEYS", f"{prefix}*"):
                words.ask("DEL", key)


def main():
    build, nodes, begin = pathlib.Path(sys.argv[1]), Containers(""), time.monotonic()
    try:
        run("docker", "inspect", *map(nodes.container, range(NODES)))
    except (OSError, RuntimeError):
        print("skipped: the compose cluster is not up (./dev cluster up)")
        sys.exit(1 if os.environ.get("REDLOCK_CLUSTER_REQUIRED") else 77)
    with tempfile.TemporaryDirectory(prefix="redlock-cluster-") as place:
        clients = ClientProcesses(pathlib.Path(place), f"cluster:{os.getpid()}:")
        make_good(nodes)
        try:
            for number in range(CLIENTS):
                command = [build / "test/soak/chaos_client"]
                command += ["--log", clients.log(f"client{number}")]
                command += ["--prefix", clients.prefix, "--seed", number + 1, "--max-ttl", 2000]
                clients.launch(f"client{number}", [*command, *map(nodes.url, range(NODES))])
            clients.journal.say("begin")
            play(clients, nodes)
            clients.journal.say("end")
            clients.end()
            verdict = clients.verdict(nodes)
        finally:
            clients.down()
            make_good(nodes)
            delete_keys(nodes, clients.prefix)
    for at_s, text in verdict["violations"]:
        print(f"not ok - {at_s:.3f} s: {text}")
    what = "no two holders at once, no endless wait, no key left behind"
    report(f"{verdict['grants']} grants: {what}", not verdict["violations"])
    print(f"{len(passed)} passed in {time.monotonic() - begin:.0f}s")


main()
