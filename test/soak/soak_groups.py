#!/usr/bin/env python3
"""Clients compete for locks on real Sentinel groups and Clusters, through random crashes,
partitions and failovers.

The run fails if two leases overlap, if a fencing token does not grow, or if clients get no lock
once a fault is over. Several groups run side by side, each in a private network.
"""

import argparse
import collections
import concurrent.futures
import functools
import math
import os
import pathlib
import random
import shutil
import sys
import threading
import traceback

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from client_processes import ClientProcesses  # noqa: E402
from group_faults import ClusterFaults, SentinelFaults, wait_for  # noqa: E402
from judge import judge  # noqa: E402
from network import Network, obstacle  # noqa: E402
from servers import supports  # noqa: E402

TOPOLOGIES = {
    "sentinel": SentinelFaults,
    "one-shard": functools.partial(ClusterFaults, shards=1, replicas=2),
    "three-shards": functools.partial(ClusterFaults, shards=3, replicas=1),
    "three-voters": functools.partial(ClusterFaults, shards=3, replicas=1, voters=3),
}
# With the first, a new master soon grants locks. With the second, leases survive failovers.
MAX_TTLS_S = (2, 8)
SKIPPED = 77


class GroupClients(ClientProcesses):
    """On each of three hosts, one client takes short leases, and another keeps a long one."""

    def __init__(self, out, network, command):
        super().__init__(out, "soak:")
        self.network, self.command = network, [*command, "--prefix", self.prefix]
        self.hosts = [network.add_host() for _ in range(3)]
        self.url, self.workers, self.count = None, {}, 0

    def start(self, url):
        self.url = url
        for host in self.hosts:
            self.workers[host] = self.launch_on(host)
            self.launch_on(host, "--lead")

    def launch_on(self, host, *options):
        self.count += 1
        name = f"client{self.count}@{host}"
        self.log(name).touch()
        options += ("--log", self.log(name), "--seed", self.count, self.url)
        self.launch(name, [*self.network.entrance(host), *self.command, *options])
        return name

    def replace(self, host):
        """The new client knows nothing of earlier masters."""
        self.kill(self.workers[host])
        self.workers[host] = self.launch_on(host)

    def wait_for_grants(self, hosts):
        """Until the client on each host has acquired another lock."""
        logs = [self.log(self.workers[host]) for host in hosts]
        for log, size in [(log, log.stat().st_size) for log in logs]:
            with open(log, "rb") as file:
                file.seek(size)
                wait_for(f"{log.stem} to get a lock", lambda: b" won " in file.read())


def shuffled_forever(kinds, generator):
    while True:
        yield from generator.sample(list(kinds), len(kinds))


def inject(faults, clients, budget):
    """A third of the faults do not wait for locks, and so may hit a master during its guard."""
    clients.wait_for_grants(clients.hosts)
    for kind in shuffled_forever(faults.kinds, faults.random):
        wait_for("the group to recover", faults.has_recovered, 0.5)
        if not budget.acquire(blocking=False):
            break
        clients.journal.say(f"inject group {kind}")
        faults.kinds[kind]()
        clients.journal.say(f"heal group {kind}")
        if faults.random.randrange(3):
            clients.wait_for_grants(clients.hosts)
            faults.pause(2)
    clients.wait_for_grants(clients.hosts)


def soak(options, budget, topology, max_ttl_s):
    """Runs one group until the @budget of faults is used up. Returns its name and its verdict."""
    name = f"{topology}-{max_ttl_s}s"
    out = options.out / name
    shutil.rmtree(out, ignore_errors=True)
    out.mkdir(parents=True)
    command = [options.build / "test/soak/chaos_client", "--max-ttl", max_ttl_s * 1000]
    with Network() as network:
        clients = GroupClients(out, network, command)
        faults = TOPOLOGIES[topology](network, clients, random.Random(f"{options.seed} {name}"))
        with faults.group as group:
            clients.start(faults.url)
            clients.journal.say("begin")
            try:
                inject(faults, clients, budget)
            except Exception as problem:  # The leases so far must still be judged.
                traceback.print_exc()
                clients.journal.say(f"failed {problem!r}")
            clients.journal.say("end")
            clients.end()
            for member in {*group.servers, *faults.witnesses}:
                shutil.copy(member.place / "log", out / f"server@{member.host}.log")
    return name, judge(out)


def soak_all(options):
    """Each topology gets the same number of faults."""
    names = options.only or TOPOLOGIES
    budgets = {name: threading.Semaphore(math.ceil(options.faults / len(names))) for name in names}
    runs = [(budget, name, ttl_s) for name, budget in budgets.items() for ttl_s in MAX_TTLS_S]
    with concurrent.futures.ThreadPoolExecutor(len(runs)) as threads:
        try:
            return dict(threads.map(lambda run: soak(options, *run), runs))
        finally:  # After Ctrl-C, each group only finishes its current fault.
            while any(budget.acquire(blocking=False) for budget in budgets.values()):
                pass


def report(verdicts):
    row, kinds = "{:<18}{:>8}{:>9}{:>17}{:>15}{:>12}".format, collections.Counter()
    print(row("group", "faults", "leases", "tokens compared", "longest stall", "violations"))
    for name, verdict in verdicts.items():
        kinds.update(verdict["healed"])
        counts = sum(verdict["healed"].values()), verdict["grants"], verdict["tokens_compared"]
        print(row(name, *counts, f"{verdict['stall_ms'] / 1000:.1f} s", len(verdict["violations"])))
    print()
    for kind, count in kinds.most_common():
        print(f"{count:>4}  {kind}")
    for name, verdict in verdicts.items():
        for at_s, text in verdict["violations"][:5]:
            print(f"VIOLATION in {name} at {at_s:.1f} s: {text}")


def read_options():
    parser = argparse.ArgumentParser(prog="./dev soak groups", description=__doc__)
    parser.add_argument("--faults", type=int, default=200, help="in total (default: 200)")
    parser.add_argument("--only", action="append", choices=TOPOLOGIES)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 31))
    parser.add_argument("--build", type=pathlib.Path, default="build", help="the build directory")
    parser.add_argument("--out", type=pathlib.Path, help="for logs (default: BUILD/soak/groups)")
    options = parser.parse_args()
    if options.faults < 1:
        parser.error("--faults must be at least 1")
    options.out = options.out or options.build / "soak/groups"
    return options


def main():
    options = read_options()
    os.environ["REDLOCK_CONFIG"] = "/dev/null"
    if reason := obstacle() if supports("Sentinel users") else "Sentinel groups need Redis 6.2":
        print(f"skipped: {reason}")
        return SKIPPED
    print(f"{options.faults} faults with --seed {options.seed}; logs in {options.out}", flush=True)
    verdicts = soak_all(options)
    report(verdicts)
    return int(any(verdict["violations"] for verdict in verdicts.values()))


if __name__ == "__main__":
    sys.exit(main())
