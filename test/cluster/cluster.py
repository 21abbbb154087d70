#!/usr/bin/env python3
"""The quorum on five containers, which are stopped, killed, frozen and partitioned. While two are
away, clients get their locks; without a majority they are told so, and none gets a lock; when the
nodes are back, all goes on. The judge of the soak reads what the clients write down: no two of them
hold a lock at once, no wait is without an end, nothing is left behind.

usage: cluster.py BUILD          after ./dev cluster up

Without the containers there is nothing to run: that is exit code 77, or a failure where
REDLOCK_CLUSTER_REQUIRED says that they ought to be there.
"""

import contextlib
import os
import pathlib
import sys
import tempfile
import time

from cast import Cast
from ground import Containers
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


def count(cast, words):
    return sum(cast.log(name).read_text().count(words) for name in cast.clients)


def report(what, holds):
    print("ok -" if holds else "not ok -", what, flush=True)
    if not holds:
        sys.exit(1)
    passed.append(what)


def wait_for(cast, words, what):
    """Until the clients have written that often enough from now on."""
    before, end = count(cast, words), time.monotonic() + PATIENCE_S
    while count(cast, words) < before + ENOUGH and time.monotonic() < end:
        time.sleep(0.1)
    report(what, count(cast, words) >= before + ENOUGH)


def play(cast, nodes):
    for name, (hurt, heal) in OUTAGES.items():
        for node in (0, 1):
            hurt(nodes, node)
        wait_for(cast, " won ", f"nodes 1 and 2 {name}: clients still acquire locks")
        hurt(nodes, 2)
        cast.journal.say("away")
        wait_for(cast, "status=REDLOCK_ENOQUORUM", f"node 3 {name} too: clients report no quorum")
        cast.journal.say("back")
        heal(nodes, 2)
        wait_for(cast, " won ", "node 3 back: clients acquire locks again")
        for node in (0, 1):
            heal(nodes, node)
        # Those that were away are needed.
        for node in (3, 4):
            hurt(nodes, node)
        wait_for(cast, " won ", f"nodes 1 and 2 back, 4 and 5 {name}: the recovered nodes vote")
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
        cast = Cast(pathlib.Path(place), f"cluster:{os.getpid()}:")
        make_good(nodes)
        try:
            for number in range(CLIENTS):
                command = [build / "test/soak/chaos_client", "--log", cast.log(f"client{number}")]
                command += ["--prefix", cast.prefix, "--seed", number + 1, "--max-ttl", 2000]
                cast.launch(f"client{number}", [*command, *map(nodes.url, range(NODES))])
            cast.journal.say("begin")
            play(cast, nodes)
            cast.journal.say("end")
            cast.end()
            verdict = cast.verdict(nodes)
        finally:
            cast.down()
            make_good(nodes)
            delete_keys(nodes, cast.prefix)
    for at_s, text in verdict["violations"]:
        print(f"not ok - {at_s:.3f} s: {text}")
    what = "no two holders at once, no endless wait, no key left behind"
    report(f"{verdict['grants']} grants: {what}", not verdict["violations"])
    print(f"{len(passed)} passed in {time.monotonic() - begin:.0f}s")


main()
