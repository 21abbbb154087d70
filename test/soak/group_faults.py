"""The crashes, partitions and failovers of soak_groups.py.

Each fault is a method that returns when its cause has been removed. A busy machine adds failovers
of its own, so nothing here relies on a particular server being promoted.
"""

import contextlib
import time

from groups import TAGS, Cluster, SentinelGroup, accepts, alive, catch_up, follows, is_master, lag
from servers import ServerError

PATIENCE_S = 60
OPTIONS = {"timeout_ms": 2000, "configuration": ["hz 10"]}


def wait_for(what, condition, pause_s=0.2):
    end = time.monotonic() + PATIENCE_S
    while time.monotonic() < end:
        with contextlib.suppress(ServerError):  # For example, a replica is loading its data.
            if condition():
                return
        time.sleep(pause_s)
    raise TimeoutError(f"waited {PATIENCE_S} s for {what}")


def order(server, command, is_done):
    """Repeats the command, because a group may refuse a manual failover, or abandon it."""
    accepted_s = float("-inf")

    def attempt():
        nonlocal accepted_s
        if time.monotonic() > accepted_s + 6 and accepts(server, *command):
            accepted_s = time.monotonic()
        return is_done()

    wait_for(" ".join(command), attempt)


class Faults:
    """Those of both kinds of group. @clients are the GroupClients of soak_groups.py."""

    def __init__(self, network, clients, random):
        self.network, self.clients, self.random = network, clients, random
        self.kinds = {
            "master crashes": self.crash_master,
            "master restarts": lambda: self.restart(self.master()),
            "witness restarts": lambda: self.restart(self.random.choice(self.witnesses)),
            "master is cut off": lambda: self.cut_off([self.master()]),
            "random partition": self.split,
        }

    def pause(self, longest_s):
        time.sleep(self.random.uniform(0, longest_s))

    def replicas(self, master):
        return [server for server in alive(self.group.servers) if follows(server, master)]

    @contextlib.contextmanager
    def losing_writes(self, replicas):
        """Half of the time, the replicas miss the master's last writes."""
        lagging = self.random.choice([replicas, []])
        for replica in lagging:
            lag(replica)
        self.pause(1)
        yield
        for replica in lagging:
            catch_up(replica)

    @contextlib.contextmanager
    def crashed(self, server):
        server.end()
        yield
        (server.place / "dump.rdb").unlink(missing_ok=True)
        server.start()

    @contextlib.contextmanager
    def partitioned(self, members):
        """One host of clients is with these members, and one reaches both sides. Yields the third,
        which is with the other members."""
        inside, between, outside = self.random.sample(self.clients.hosts, 3)
        hosts = [inside, *(member.host for member in members)]
        self.clients.journal.say(f"partition {','.join(hosts)} except from {between}")
        self.network.cut_off(hosts, except_from=[between])
        yield outside
        self.network.heal()

    def restart(self, server):
        with self.crashed(server):
            self.pause(2)

    def crash_master(self):
        master = self.master()
        replicas = self.replicas(master)
        with self.losing_writes(replicas), self.crashed(master):
            self.replace_master(replicas)
            self.clients.wait_for_grants(self.clients.hosts)

    def cut_off(self, masters):
        """The partition lasts until the other side grants locks again."""
        successors = [self.replicas(master) for master in masters]
        with self.partitioned(self.minority_with(masters)) as outside:
            for replicas in successors:
                self.replace_master(replicas, lost=len(masters))
            self.clients.replace(self.random.choice(self.clients.hosts))
            self.clients.wait_for_grants([outside])
            self.pause(3)

    def split(self):
        members = list(dict.fromkeys(self.group.servers + self.witnesses))
        with self.partitioned(self.random.sample(members, self.random.randrange(len(members)))):
            time.sleep(self.random.uniform(1, 8))


class SentinelFaults(Faults):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.group = SentinelGroup(replicas=2, network=self.network, **OPTIONS)
        self.url, self.witnesses = self.group.url(), self.group.sentinels
        self.kinds["SENTINEL FAILOVER"] = self.failover

    def master(self):
        return self.group.master()

    def minority_with(self, masters):
        return [*masters, self.random.choice(self.witnesses)]

    def replace_master(self, replicas, lost=1):
        wait_for("a promotion", lambda: self.master() in replicas)

    def failover(self):
        replicas, sentinel = self.replicas(self.master()), self.random.choice(self.witnesses)
        with self.losing_writes(replicas):
            command = ["SENTINEL", "FAILOVER", self.group.name]
            order(sentinel, command, lambda: self.master() in replicas)

    def has_recovered(self):
        master = self.master()
        agree = all(self.group.named_by(sentinel) is master for sentinel in self.witnesses)
        return agree and len(self.replicas(master)) == len(self.group.servers) - 1


class ClusterFaults(Faults):
    def __init__(self, *arguments, shards, replicas, voters=None):
        super().__init__(*arguments)
        self.group = Cluster(shards, replicas, network=self.network, **OPTIONS)
        self.url, self.witnesses = self.group.url(voters=voters), self.group.servers
        self.shards, self.tags = shards, TAGS[:voters or 1]
        self.kinds["CLUSTER FAILOVER"] = self.failover
        self.kinds["CLUSTER FAILOVER FORCE"] = lambda: self.failover("FORCE")
        self.kinds["CLUSTER FAILOVER TAKEOVER"] = lambda: self.failover("TAKEOVER")
        if shards > 1:
            self.kinds["slot moves"] = self.move_slot
            self.kinds["two masters are cut off"] = self.cut_off_two

    def master(self):
        return self.group.master(self.random.choice(self.tags))

    def masters(self):
        return list(filter(is_master, self.group.servers))

    def minority_with(self, masters):
        return masters

    def cut_off(self, masters):
        """With a long timeout, these masters accept writes throughout the partition."""
        for master in masters:
            master.ask("CONFIG", "SET", "cluster-node-timeout", 600000)
        super().cut_off(masters)
        for master in masters:
            master.ask("CONFIG", "SET", "cluster-node-timeout", self.group.timeout_ms)

    def cut_off_two(self):
        self.cut_off(self.random.sample(self.masters(), 2))

    def promote(self, replicas, *mode):
        replica = self.random.choice(replicas)
        order(replica, ["CLUSTER", "FAILOVER", *mode], lambda: is_master(replica))

    def replace_master(self, replicas, lost=1):
        """An election needs a majority of the masters, of which so many are @lost."""
        if 2 * lost > self.shards or self.random.random() < 0.3:
            self.promote(replicas, "TAKEOVER")
        wait_for("an election", lambda: any(map(is_master, replicas)))

    def failover(self, *mode):
        replicas = self.replicas(self.master())
        with self.losing_writes(replicas if mode else []):
            self.promote(replicas, *mode)

    def move_slot(self):
        tag = self.random.choice(self.tags)
        targets = [master for master in self.masters() if master is not self.group.master(tag)]
        self.group.move_slot(self.random.choice(targets), tag)

    def has_recovered(self):
        if not self.group.is_settled():
            return False
        flags = [words[2] for each in self.witnesses for words in self.group.view(each).values()]
        replicas = sum(len(self.replicas(master)) for master in self.masters())
        return "fail" not in "".join(flags) and self.shards + replicas == len(self.witnesses)
