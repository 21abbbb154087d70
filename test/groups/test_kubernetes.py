"""The manual's recipe for Kubernetes. A pod is a host of a private network, and a hosts file stands
in for DNS."""

import pathlib
import re
import shutil
import time

import pytest

import manual
from groups import REPLICATION, facts, fields, follows, is_master, usable_replicas
from processes import shell, until
from servers import Sentinel, Server, supports
from test_planned_failovers import start_planned_failover
from workers import Commands, assert_kept

EXPORT, CONFIGURE = manual.blocks("docs/sentinel-and-cluster.md", "sh", "Kubernetes")
URL, SERVICE = re.search(r"=(\S+://(\S+)/main)", EXPORT).groups()
SENTINELS = [f"sentinel-{number}.{SERVICE}" for number in range(3)]
FIRST, SECOND = (f"redis-{number}.redis.default.svc.cluster.local" for number in range(2))
REACHABLE = "bind 0.0.0.0", "protected-mode no"


class Pods(dict):
    """The servers and Sentinels by name. Each has a directory of that name as its volume."""

    def __init__(self, network):
        super().__init__()
        self.network, self.addresses = network, {}
        self.hosts = pathlib.Path("hosts").absolute()
        self.hosts.touch()

    def schedule(self, name):
        """Gives the name a new address, and returns the wrapper of a program that runs there."""
        self.addresses[name] = self.network.add_host()
        with self.hosts.open("r+") as file:  # Readers must never find it empty.
            for pod, address in self.addresses.items():
                file.write(f"{address:15} {pod} {SERVICE if pod in SENTINELS else ''}\n")
        mount = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"']
        return [*self.network.entrance(self.addresses[name]), *mount, str(self.hosts)]

    def create(self, kind, name, port, *lines):
        path = str(pathlib.Path(name.split(".")[0]).absolute())
        self[name] = kind(name, *REACHABLE, *lines, port=port, path=path,
                          wrapper=self.schedule(name))

    def create_server(self, name, *lines):
        self.create(Server, name, 6379, f"replica-announce-ip {name}", *REPLICATION, *lines)

    def create_sentinel(self, name, master):
        script = f"mkdir $0; cd $0; POD=$0 MASTER=$1\n{CONFIGURE}cat sentinel.conf"
        self.create(Sentinel, name, 26379, shell(script, name, master).wait().out)

    def replace(self, name):
        self[name].end()
        self[name].wrapper = self.schedule(name)
        self[name].start()

    def views(self):
        return [fields(self[name].ask("SENTINEL", "MASTER", "main")) for name in SENTINELS]


@pytest.fixture
def pods(network):
    if not supports("Sentinel host names"):
        pytest.skip("Sentinel groups need Redis 6.2")
    running = Pods(network)
    yield running
    for pod in running.values():
        pod.end()


def test_a_holder_keeps_its_lock_through_a_rolling_update(pods):
    def all_agree():
        time.sleep(1)  # The holder gets as much time to reconnect as a readiness probe would give.
        known = {view["num-other-sentinels"] for view in pods.views()}
        return known == {"2"} and "3 of 3 Sentinels agree" in commands.run("status").out

    pods.create_server(FIRST)
    pods.create_server(SECOND, f"replicaof {FIRST} 6379")
    until(lambda: follows(pods[SECOND], pods[FIRST]))
    for name in SENTINELS:
        pods.create_sentinel(name, FIRST)
    commands = Commands(URL, 15, wrapper=pods.schedule("client"))
    until(all_agree)
    assert commands.run("admit").code == 0
    fence = commands.fence()
    workers = commands.worker("alice").wait_for_lock(), commands.worker("bob")

    for name in SECOND, *SENTINELS:
        pods.replace(name)
        until(all_agree)
    run_id, sentinel = facts(pods[SECOND], "INFO", "server")["run_id"], pods[SENTINELS[0]]
    until(lambda: run_id in usable_replicas(sentinel))
    start_planned_failover(pods[FIRST], sentinel)
    until(lambda: not is_master(pods[FIRST]))
    pods.replace(FIRST)
    assert {view["ip"] for view in pods.views()} == {SECOND}
    assert commands.fence() > fence

    # Without their volumes, the Sentinels still have the same IDs, and no new term begins.
    term = pods[SECOND].ask("GET", "redlock:incarnation:term")
    for name in SENTINELS:
        before = pods[name].ask("SENTINEL", "MYID")
        pods[name].end()
        shutil.rmtree(name)
        pods.create_sentinel(name, SECOND)
        until(all_agree)
        assert pods[name].ask("SENTINEL", "MYID") == before
    assert_kept(*workers)
    assert pods[SECOND].ask("GET", "redlock:incarnation:term") == term
