#!/usr/bin/env python3
"""The quorum on five containers, which are stopped, killed, frozen and partitioned. While two are
away, clients get their locks; without a majority they are told so, and none gets a lock; when the
nodes are back, all goes on. The judge of the soak reads what the clients write down: no two of them
hold a lock at once, no wait is without an end, nothing is left behind.

usage: REDLOCK_TEST_CLUSTER=1 check_outages.py BUILD          after ./dev cluster up

Without that variable it leaves the containers alone, and exits with status 77. If
REDLOCK_TEST_CLUSTER_USER is set, the servers must run as that user.
"""

import concurrent.futures
import contextlib
import os
import pathlib
import re
import sys
import tempfile
import time

from client_processes import ClientProcesses
from isolated_servers import Containers
from leftovers import provoke_partial_grants
from processes import until
from servers import NODES, run

CLIENTS = 3
PATIENCE_S = 60
ENOUGH = 30  # More grants than were on their way.
# Killing comes last because it also discards requests that a partition has delayed, which could
# otherwise set a key after the clients have exited.
OUTAGES = {
    "stopped": (Containers.stop, Containers.start),
    "frozen": (Containers.pause, Containers.unpause),
    "partitioned": (Containers.disconnect, Containers.reconnect),
    "killed": (Containers.kill, Containers.start),
}
passed = []


def in_parallel(action, nodes, numbers):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda node: action(nodes, node), numbers))


def restore(nodes, node):
    """Undo any outage. Docker refuses the steps that are not needed."""
    for heal in (Containers.unpause, Containers.reconnect, Containers.start):
        with contextlib.suppress(RuntimeError):
            heal(nodes, node)
    nodes.wait_up(node)


def connected_clients(nodes, node):
    return len(set(re.findall(r" name=(chaos\S*) .* sub=0 ", nodes.ask(node, "CLIENT", "LIST"))))


def count(clients, words):
    return sum(clients.log(name).read_text().count(words) for name in clients.processes)


def report(what, holds):
    print("ok -" if holds else "not ok -", what, flush=True)
    if not holds:
        sys.exit(1)
    passed.append(what)


def user_of(nodes, node):
    process = f"/proc/{nodes.facts(node, 'server')['process_id']}"
    return run("docker", "exec", nodes.container(node), "stat", "-c", "%U", process).strip()


def check_user(nodes, when):
    if expected := os.environ.get("REDLOCK_TEST_CLUSTER_USER"):
        users = sorted({user_of(nodes, node) for node in range(NODES)})
        report(f"{when}, the servers run as the user {' or '.join(users)}", users == [expected])


def wait_for(clients, words, what):
    """Until the clients have written that often enough from now on."""
    before, end = count(clients, words), time.monotonic() + PATIENCE_S
    while count(clients, words) < before + ENOUGH and time.monotonic() < end:
        time.sleep(0.02)
    report(what, count(clients, words) >= before + ENOUGH)


def play(clients, nodes):
    for name, (hurt, heal) in OUTAGES.items():
        in_parallel(hurt, nodes, (0, 1))
        wait_for(clients, " won ", f"nodes 1 and 2 {name}: clients still acquire locks")
        hurt(nodes, 2)
        clients.journal.say("away")
        what = f"node 3 {name} too: clients report no quorum"
        wait_for(clients, "status=REDLOCK_ENOQUORUM", what)
        clients.journal.say("back")
        heal(nodes, 2)
        wait_for(clients, " won ", "node 3 back: clients acquire locks again")
        in_parallel(heal, nodes, (0, 1))
        # Those that were away are needed.
        in_parallel(hurt, nodes, (3, 4))
        wait_for(clients, " won ", f"nodes 1 and 2 back, 4 and 5 {name}: the recovered nodes vote")
        in_parallel(heal, nodes, (3, 4))
    # A client can release its keys on a restarted node only after it has reconnected.
    until(lambda: all(connected_clients(nodes, node) >= CLIENTS for node in range(NODES)))
    provoke_partial_grants(clients, nodes, "d")


def delete_keys(nodes, prefix):
    """The test's fencing tokens would otherwise stay on the cluster for a day."""
    for node in range(NODES):
        with nodes.words(node) as words:
            for key in words.ask("KEYS", f"{prefix}*"):
                words.ask("DEL", key)


def main():
    build, nodes, begin = pathlib.Path(sys.argv[1]), Containers(""), time.monotonic()
    if not os.environ.get("REDLOCK_TEST_CLUSTER"):
        print("skipped: it needs the compose cluster (./dev test cluster)")
        sys.exit(77)
    run("docker", "inspect", *map(nodes.container, range(NODES)))
    with tempfile.TemporaryDirectory(prefix="redlock-cluster-") as place:
        clients = ClientProcesses(pathlib.Path(place), f"cluster:{os.getpid()}:")
        in_parallel(restore, nodes, range(NODES))
        check_user(nodes, "before the outages")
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
            in_parallel(restore, nodes, range(NODES))
            delete_keys(nodes, clients.prefix)
    check_user(nodes, "after their restarts")
    for at_s, text in verdict["violations"]:
        print(f"not ok - {at_s:.3f} s: {text}")
    what = "no two holders at once, no endless wait, no key left behind"
    report(f"{verdict['grants']} grants: {what}", not verdict["violations"])
    print(f"{len(passed)} passed in {time.monotonic() - begin:.0f}s")


main()
