"""Real Sentinel groups and Clusters for tests.

    with SentinelGroup(password="secret") as group:  # or Cluster(shards=3, replicas=1)
        group.vote_at_once()
        ... group.url() ...
        group.failover()

The members are the Server objects of servers.py: end() crashes one, start() brings it back without
its data, and freeze() stops it. Methods that change a group return when its running members agree.
By default a group takes a minute to notice a crash, so that a busy machine causes no failover.
"""

import contextlib
import itertools
import pathlib
import tempfile
import unittest
import urllib.parse

from free_ports import free_ports
from processes import until
from servers import INCARNATION, Sentinel, Server, ServerError, supports

SLOTS = 16384
TAGS = ("{redlock}", "{redlock2}", "{redlock3}")
# A replica synchronizes at once, and soon has an offset, without which it is never elected.
REPLICATION = ("repl-diskless-sync-delay 0", "repl-ping-replica-period 1", "hz 50")


def insist(server, *command):
    """Asks twice if necessary: a Sentinel disconnects the clients of a server it reconfigures."""
    with contextlib.suppress(ConnectionError):
        return server.ask(*command)
    return server.ask(*command)


def facts(server, *command):
    """The fields of INFO or CLUSTER INFO."""
    lines = insist(server, *command).splitlines()
    return dict(line.split(":", 1) for line in lines if ":" in line)


def fields(reply):
    return dict(zip(reply[::2], reply[1::2]))


def alive(servers):
    return [server for server in servers if server.process.poll() is None and not server.frozen]


def is_master(server):
    return facts(server, "INFO", "replication")["role"] == "master"


def follows(replica, master):
    info = facts(replica, "INFO", "replication")
    return info.get("master_port") == str(master.port) and info["master_link_status"] == "up"


def usable_replicas(sentinel, name="main"):
    """The run IDs of the replicas that the Sentinel reaches, and knows to be synchronized."""
    replicas = map(fields, sentinel.ask("SENTINEL", "REPLICAS", name))
    return {
        replica["runid"] for replica in replicas
        if (replica["flags"], replica["master-link-status"]) == ("slave", "ok")
    }


def accepts(server, *command):
    with contextlib.suppress(ServerError):
        return server.ask(*command)
    return False


def lag(replica):
    """The replica receives no more writes until catch_up(), but can still be promoted."""
    insist(replica, "CONFIG", "SET", "masteruser", "nobody")
    insist(replica, "CLIENT", "KILL", "TYPE", "master")


def catch_up(replica):
    insist(replica, "CONFIG", "SET", "masteruser", "keeper")
    insist(replica, "CONFIG", "REWRITE")  # A Sentinel may have saved the other user.


def backdate_term(master, key, epoch):
    master.ask("SET", f"{key}:lives", "seed 1 seed")  # This hides a promotion.
    master.vote_at_once(key)
    master.ask("SET", f"{key}:term", f"{facts(master, 'INFO', 'server')['run_id']}:1:{epoch} 1 0")


class Group:
    """The base of SentinelGroup and Cluster. @servers are the members that hold data.

    @configuration has further lines for these, and @password is that of their default user. With
    @cert, from make_certs(), all members speak TLS only. A member that is silent for @timeout_ms is
    considered down. In a @network, from network.py, each member has a host of its own.
    """

    kind, host = None, "127.0.0.1"

    def __init__(
        self, *, configuration=(), password=None, cert=None, timeout_ms=60000, network=None
    ):
        self.configuration, self.password, self.cert = configuration, password, cert
        self.timeout_ms, self.network = timeout_ms, network
        self.servers, self.ports = [], []
        self.cleanup = contextlib.ExitStack()
        room = tempfile.TemporaryDirectory(prefix="redlock-group-", ignore_cleanup_errors=True)
        self.place = pathlib.Path(self.cleanup.enter_context(room))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.end()

    def end(self):
        self.cleanup.close()

    def launch(self, kind, password, *lines, port=None):
        if not port and not self.ports:
            first = free_ports(5, self.cleanup)
            self.ports = list(range(first, first + 5))
        port = port or self.ports.pop(0)
        lines += (f'requirepass "{password}"',) if password else ()
        lines += ("tls-replication yes",) if self.cert else ()
        host, wrapper = self.host, ()
        if self.network:
            host = self.network.add_host()
            wrapper = self.network.entrance(host)
            lines += (f"bind {host}", "protected-mode no")
        lines += (f"{'sentinel ' if kind is Sentinel else 'replica-'}announce-ip {host}",)
        member = kind(self.place / str(port), *lines, port=port, cert=self.cert, wrapper=wrapper)
        member.host, member.address = host, f"{host}:{port}"
        self.cleanup.callback(member.end)
        return member

    def launch_server(self, *lines):
        lines += (*REPLICATION, "masteruser keeper", "masterauth any", *self.configuration)
        self.servers.append(self.launch(Server, self.password, *lines))
        return self.servers[-1]

    def server_at(self, port):
        return next(server for server in self.servers if server.port == int(port))

    def replica_of(self, master):
        """Waits until the master has a synchronized replica, and returns that replica."""
        return until(lambda: [each for each in alive(self.servers) if follows(each, master)])[0]

    def format_url(self, members, path, login, query):
        if login is None and self.password:
            login = ":" + urllib.parse.quote(self.password, safe="")
        scheme = f"{'rediss' if self.cert else 'redis'}+{self.kind}"
        hosts = ",".join(member.address for member in members)
        query = {name: value for name, value in query.items() if value is not None}
        query = urllib.parse.urlencode(query, quote_via=urllib.parse.quote)
        return f"{scheme}://{login + '@' if login else ''}{hosts}{path}{query and '?' + query}"


class SentinelGroup(Group):
    """A master, its replicas, and @sentinels. The test is skipped on servers that are too old.

    The Sentinels announce @host, which may be "localhost".
    """

    kind = "sentinel"

    def __init__(
        self, *, sentinels=3, replicas=1, name="main", host="127.0.0.1", sentinel_password=None,
        sentinel_configuration=(), **options
    ):
        if not supports("Sentinel users"):
            raise unittest.SkipTest("Sentinel groups need Redis 6.2")
        super().__init__(**options)
        self.name, self.host, self.quorum = name, host, sentinels // 2 + 1
        self.sentinel_password = sentinel_password
        self.sentinel_configuration = sentinel_configuration
        self.sentinels = []
        master = self.launch_server()
        for _ in range(replicas):
            self.launch_server(f"replicaof {master.host} {master.port}")
        until(lambda: all(follows(replica, master) for replica in self.servers[1:]))
        for _ in range(sentinels):
            self.launch_sentinel(master)
        self.introduce()

    def url(self, members=None, login=None, **query):
        """@login is "user:password", or "" for none. A parameter that is None is left out."""
        query = {"sentinel_password": self.sentinel_password, **query}
        return self.format_url(members or self.sentinels, f"/{self.name}", login, query)

    def launch_sentinel(self, master, *lines, port=None):
        """Starts a Sentinel with a new ID that knows only @master."""
        names = "no" if self.host[0].isdigit() else "yes"
        sentinel = self.launch(
            Sentinel,
            self.sentinel_password,
            f"sentinel resolve-hostnames {names}",
            f"sentinel announce-hostnames {names}",
            "sentinel sentinel-user keeper",
            "sentinel sentinel-pass any",
            f"sentinel monitor {self.name} {master.host} {master.port} {self.quorum}",
            f"sentinel auth-user {self.name} keeper",
            f"sentinel auth-pass {self.name} any",
            f"sentinel down-after-milliseconds {self.name} {self.timeout_ms}",
            f"sentinel failover-timeout {self.name} {2 * self.timeout_ms}",
            *self.sentinel_configuration,
            *lines,
            port=port,
        )
        self.sentinels.append(sentinel)
        return sentinel

    def view(self, sentinel):
        """The fields of SENTINEL MASTER."""
        return fields(sentinel.ask("SENTINEL", "MASTER", self.name))

    def named_by(self, sentinel):
        return self.server_at(sentinel.ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", self.name)[1])

    def epoch(self, sentinel):
        return int(self.view(sentinel)["config-epoch"])

    def master(self):
        """The master according to the running Sentinel with the latest configuration."""
        return self.named_by(max(alive(self.sentinels), key=self.epoch))

    def introduce(self):
        """Delivers the Sentinels' hello messages, which they only send every two seconds."""
        for sender in alive(self.sentinels):
            epoch, master = self.epoch(sender), self.named_by(sender)
            own = f"{sender.host},{sender.port},{sender.ask('SENTINEL', 'MYID')},{epoch}"
            hello = f"{own},{self.name},{master.host},{master.port},{epoch}"
            for receiver in alive(self.sentinels):
                if receiver is not sender:
                    receiver.ask("PUBLISH", "__sentinel__:hello", hello)

    def add_sentinel(self, port=None):
        sentinel = self.launch_sentinel(self.master(), port=port)
        self.introduce()
        return sentinel

    def remove_sentinel(self, sentinel):
        """The others remember it until SENTINEL RESET."""
        sentinel.end()
        self.sentinels.remove(sentinel)

    def replace_sentinel(self, sentinel, same_address=False):
        """Returns its successor, which has a new ID."""
        self.remove_sentinel(sentinel)
        return self.add_sentinel(sentinel.port if same_address else None)

    def vote_at_once(self, key=INCARNATION):
        """As if the master had been confirmed for longer than any lease."""
        backdate_term(self.master(), key, max(map(self.epoch, alive(self.sentinels))))

    def failover(self):
        """Returns the new master. The old one accepts writes for several more seconds."""
        old, sentinels = self.master(), alive(self.sentinels)
        until(lambda: accepts(sentinels[0], "SENTINEL", "FAILOVER", self.name))
        until(lambda: all(self.named_by(sentinel) is not old for sentinel in sentinels))
        return self.master()


class Cluster(Group):
    """@shards masters with @replicas each. In @servers, the initial masters come first."""

    kind = "cluster"

    def __init__(self, shards=3, replicas=0, **options):
        super().__init__(**options)
        for index in range(shards * (1 + replicas)):
            self.launch_member().ask("CLUSTER", "SET-CONFIG-EPOCH", index + 1)
        for index, master in enumerate(self.servers[:shards]):
            slots = range(SLOTS * index // shards, SLOTS * (index + 1) // shards)
            master.ask("CLUSTER", "ADDSLOTS", *slots)
        self.settle()  # No handshake should be under way when roles change.
        pairs = [(each, self.servers[n % shards]) for n, each in enumerate(self.servers)][shards:]
        for replica, master in pairs:
            replica.ask("CLUSTER", "REPLICATE", master.id)
        until(lambda: all(follows(*pair) for pair in pairs))
        self.settle()

    def url(self, members=None, login=None, **query):
        """@login is "user:password", or "" for none. For example, url(voters=3)."""
        return self.format_url(members or self.servers[:3], "", login, query)

    def launch_member(self):
        server = self.launch_server(
            "cluster-enabled yes",
            f"cluster-node-timeout {self.timeout_ms}",
            "cluster-replica-validity-factor 0",
            "cluster-migration-barrier 99",
            *(["tls-cluster yes"] if self.cert else []),
        )
        server.id = server.ask("CLUSTER", "MYID")
        return server

    def add_server(self):
        """Returns a new master without slots."""
        server = self.launch_member()
        self.settle()
        return server

    def view(self, server):
        """The lines of CLUSTER NODES by node ID, split into words."""
        return {line[:40]: line.split() for line in server.ask("CLUSTER", "NODES").splitlines()}

    def introduce(self):
        """Makes each server send its configuration to all others now, which gossip does slowly."""
        servers = alive(self.servers)
        for server, other in itertools.permutations(servers, 2):
            server.ask("CLUSTER", "MEET", other.host, other.port)
        ids = {server.id for server in servers}
        until(lambda: all(ids <= self.view(server).keys() for server in servers))

    def layout(self, server):
        """Who replicates whom, and who serves which slots in which epoch."""
        lines = self.view(server).values()
        return sorted((words[0], words[3], words[8:] and [words[6], *words[8:]]) for words in lines)

    def is_settled(self):
        servers = alive(self.servers)
        layouts = [self.layout(server) for server in servers]
        states = {facts(server, "CLUSTER", "INFO")["cluster_state"] for server in servers}
        agree = states == {"ok"} and all(layout == layouts[0] for layout in layouts)
        return agree and all(
            view[peer.id][7] == "connected" for view in map(self.view, servers) for peer in servers
        )

    def settle(self):
        self.introduce()
        try:
            until(self.is_settled)
        except AssertionError:
            views = [server.ask("CLUSTER", "NODES") for server in alive(self.servers)]
            raise AssertionError("\n".join(["the Cluster does not settle:", *views])) from None

    def slot(self, key):
        return alive(self.servers)[0].ask("CLUSTER", "KEYSLOT", key)

    def master(self, key=TAGS[0]):
        """The owner of the key's slot with the highest epoch that any running server knows."""
        slot, claims = self.slot(key), []
        for server in alive(self.servers):
            for words in self.view(server).values():
                ranges = [word.split("-") for word in words[8:] if not word.startswith("[")]
                if any(int(ends[0]) <= slot <= int(ends[-1]) for ends in ranges):
                    claims.append((int(words[6]), words[0]))
        return next(server for server in self.servers if server.id == max(claims)[1])

    def vote_at_once(self, *keys):
        """As if the masters had been confirmed for longer than any lease. By default, @keys are
        the incarnation keys of all three voters."""
        for key in keys or [tag + INCARNATION for tag in TAGS]:
            master = self.master(key)
            backdate_term(master, key, self.view(master)[master.id][6])

    def failover(self, mode=None, key=TAGS[0], replica=None):
        """Returns the new master of the key. @mode is None, "FORCE" or "TAKEOVER"."""
        old = self.master(key)
        replica = replica or self.replica_of(old)
        # Valkey reconnects after CLUSTER MEET, and meanwhile refuses a failover.
        until(lambda: accepts(replica, "CLUSTER", "FAILOVER", *filter(None, [mode])))
        until(lambda: is_master(replica) and not any(map(is_master, alive([old]))))
        self.settle()
        return replica

    def move_slot(self, target, key=TAGS[0]):
        """Migrates the key's slot to another master, as redis-cli does."""
        slot, source = self.slot(key), self.master(key)
        target.ask("CLUSTER", "SETSLOT", slot, "IMPORTING", source.id)
        source.ask("CLUSTER", "SETSLOT", slot, "MIGRATING", target.id)
        migrate = ("MIGRATE", target.host, target.port, "", 0, 5000, "AUTH2", "keeper", "any")
        while keys := source.ask("CLUSTER", "GETKEYSINSLOT", slot, 100):
            source.ask(*migrate, "KEYS", *keys)
        for server in (target, source):
            server.ask("CLUSTER", "SETSLOT", slot, "NODE", target.id)
        self.settle()
