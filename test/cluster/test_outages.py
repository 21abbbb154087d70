"""The quorum on five containers, which are stopped, killed, frozen and partitioned. While two are
unavailable, clients acquire locks. Without a majority they report that there is no quorum, and they
recover when the nodes return. The soak test's judge then checks the clients' logs for overlapping
leases, endless waits and leftover keys. It shares no code with the library.

A stopped node closes its connections cleanly, and a killed one breaks them and restarts from its
disk. A frozen node keeps them open without answering, and a partitioned one cannot be reached.

The test is skipped, and leaves the containers alone, unless REDLOCK_TEST_CLUSTER is set, as
./dev test cluster does. With pytest's -s, it prints each check as it passes. If
REDLOCK_TEST_CLUSTER_USER is set, the servers must run as that user.
"""

import concurrent.futures
import contextlib
import os
import re
import shutil
import sys
import time

import pytest

from processes import until
from project import BUILD, ROOT
from servers import NODES, run

sys.path.append(str(ROOT / "test/soak"))
from client_processes import ClientProcesses  # noqa: E402
from isolated_servers import Containers  # noqa: E402
from leftovers import provoke_partial_grants  # noqa: E402

CLIENTS = 3
PATIENCE_S = 60
ENOUGH = 30  # More results than can have been in flight before an outage.
# Killing comes last because it also discards requests that a partition has delayed, which could
# otherwise set a key after the clients have exited.
OUTAGES = {
    "stopped": (Containers.stop, Containers.start),
    "frozen": (Containers.pause, Containers.unpause),
    "partitioned": (Containers.disconnect, Containers.reconnect),
    "killed": (Containers.kill, Containers.start),
}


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


def count(clients, text):
    return sum(clients.log(name).read_text().count(text) for name in clients.processes)


def report(what):
    print("ok -", what, flush=True)


def user_of(nodes, node):
    process = f"/proc/{nodes.facts(node, 'server')['process_id']}"
    return run("docker", "exec", nodes.container(node), "stat", "-c", "%U", process).strip()


def check_user(nodes, when):
    if expected := os.environ.get("REDLOCK_TEST_CLUSTER_USER"):
        assert {user_of(nodes, node) for node in range(NODES)} == {expected}
        report(f"{when}, the servers run as the user {expected}")


def wait_for(clients, text, what):
    """Wait until the clients have logged the text another ENOUGH times."""
    target, end = count(clients, text) + ENOUGH, time.monotonic() + PATIENCE_S
    while count(clients, text) < target:
        assert time.monotonic() < end, f"timed out: {what}"
        time.sleep(0.02)
    report(what)


def run_outages(clients, nodes):
    for name, (fail, heal) in OUTAGES.items():
        in_parallel(fail, nodes, (0, 1))
        wait_for(clients, " won ", f"nodes 1 and 2 {name}: clients still acquire locks")
        fail(nodes, 2)
        clients.journal.say("away")
        what = f"node 3 {name} too: clients report no quorum"
        wait_for(clients, "status=REDLOCK_ENOQUORUM", what)
        clients.journal.say("back")
        heal(nodes, 2)
        wait_for(clients, " won ", "node 3 back: clients acquire locks again")
        in_parallel(heal, nodes, (0, 1))
        # Now a quorum needs the nodes that have recovered.
        in_parallel(fail, nodes, (3, 4))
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


@pytest.fixture
def nodes():
    if not os.environ.get("REDLOCK_TEST_CLUSTER"):
        pytest.skip("needs the compose cluster (./dev test cluster)")
    nodes = Containers("")
    run("docker", "inspect", *map(nodes.container, range(NODES)))
    in_parallel(restore, nodes, range(NODES))
    return nodes


@pytest.fixture
def clients(nodes, place):
    clients = ClientProcesses(place, f"cluster:{os.getpid()}:")
    yield clients
    clients.down()
    in_parallel(restore, nodes, range(NODES))
    delete_keys(nodes, clients.prefix)


def test_locks_need_only_a_majority_and_stay_exclusive_through_all_outages(clients, nodes):
    check_user(nodes, "before the outages")
    for number in range(CLIENTS):
        command = [BUILD / "test/soak/chaos_client", "--log", clients.log(f"client{number}")]
        command += ["--prefix", clients.prefix, "--seed", number + 1, "--max-ttl", 2000]
        # A closing client waits only one node timeout, and a disk can stall a node for longer.
        command.append("--settle")
        clients.launch(f"client{number}", [*command, *map(nodes.url, range(NODES))])
    clients.journal.say("begin")
    run_outages(clients, nodes)
    clients.journal.say("end")
    clients.end()
    verdict = clients.verdict(nodes)
    check_user(nodes, "after their restarts")
    if verdict["violations"]:
        kept = shutil.copytree(clients.out, BUILD / "meson-logs" / clients.out.name)
        pytest.fail("\n".join([*map(str, verdict["violations"]), f"The logs are in {kept}."]))
    what = "no two holders at once, no endless wait, no key left behind"
    report(f"{verdict['grants']} grants: {what}")
