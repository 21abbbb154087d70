"""Compares etcd's lock with libredlock, with equal durability and network delay."""

import argparse
import shutil

import etcd_cluster
from compare_libraries import cycle_cells
from output import note
from relay import delayed_urls
from tables import Length, Rows, add, in_turns, print_table
from testbed import PEERS, Failure, Testbed, converse, have_peers, hosts, local_testbed

# A program of its own, because gRPC would add to the memory and startup time of the other peers.
ETCD_PEERS = PEERS.with_name("peers-etcd")
ROUND_TRIPS_MS = 0, 10
IN_C, IN_GO = "libredlock", "libredlock in Go"
ROLES = {"etcd, via the leader": "leader", "etcd, via a follower": "follower"}
CLIENTS = IN_C, IN_GO, *ROLES
HEADING = ["Round trip", "In flight", "Client", "acquire p50", "p99", "cycles/s"]


def obstacle(testbed: Testbed) -> str | None:
    if not testbed.servers:
        return "it is compared only on the benchmark's own servers"
    if not shutil.which("etcd"):
        return "it is not installed"
    return None if have_peers(ETCD_PEERS, "etcd") else "its Go client cannot be built"


def measure(found: Rows, length: Length, levels: list[str], round_trip_ms: int) -> str:
    """Add the rows for one delay. Returns the version of etcd."""
    with (
        local_testbed(durable=True) as durable,
        delayed_urls(durable.urls, round_trip_ms) as urls,
        etcd_cluster.running(round_trip_ms) as members,
    ):
        redis = Testbed(urls)
        groups = [[(level, client) for client in CLIENTS] for level in levels]
        for level, client in in_turns(length, groups):
            if client == IN_C:
                figures = redis.play("ours", in_flight=int(level), ms=int(1000 * length.seconds))
            else:
                peer, nodes = "redlock", hosts(urls)
                if client in ROLES:  # The leader may have changed since the last turn.
                    peer, nodes = "etcd", etcd_cluster.roles(members)[ROLES[client]].address
                command = [str(ETCD_PEERS), "-peer", peer, "-nodes", nodes, "-in-flight", level]
                figures = converse([*command, "-measured", f"{length.seconds}s"], {})["figures"]
            add(found, (str(round_trip_ms), level, client), figures)
        return str(members[0].status().get("version", ""))


def print_rows(found: Rows) -> None:
    rows = []
    for (round_trip_ms, level, client), row in found.items():
        case = [f"{round_trip_ms} ms" if int(round_trip_ms) else "loopback", level]
        cells = cycle_cells(row, found[round_trip_ms, level, IN_C])
        rows.append([*(case if client == IN_C else ["", ""]), client, *cells][:len(HEADING)])
    print_table(HEADING, rows)


def etcd(args: argparse.Namespace, testbed: Testbed) -> None:
    if why := obstacle(testbed):
        note(f"etcd is left out: {why}")
        return
    length = Length(args, 5, 1)
    found: Rows = {}
    try:
        for round_trip_ms in ROUND_TRIPS_MS:
            version = measure(found, length, args.in_flight or ["1", "64"], round_trip_ms)
    except Failure as failure:  # The tables before this one have taken minutes, and are kept.
        note(f"etcd is left out: {failure}")
        return
    length.record("etcd", ("round_trip_ms", "in_flight", "client"), found)
    print(f"Five Redis servers and five members of etcd {version}, which all sync every write:\n")
    print_rows(found)
    print("\nThe round trip applies to every link, including those between etcd's members.")
    print("etcd gives stronger guarantees than Redlock: see docs/choosing-a-lock.md.")
    length.print_caption()
