"""Redis servers for the tests and benchmarks that are written in Python.

Server is one process, with or without TLS. Servers is a group of them, numbered from 0, with the
faults that the soak and the benchmarks need. Proxy puts a bad network in front of a group.

Write configurations and ACL SETUSER commands for Redis 7.0: Server translates them for older ones.
"""

import contextlib
import functools
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import time

from free_ports import free_ports
from processes import until

NODES = 5
START_S = 30
INCARNATION = "redlock:incarnation"
# An append-only file that lets a new durable server vote at once, since it has lost no locks.
SEED = f"*3\r\n$3\r\nSET\r\n$19\r\n{INCARNATION}\r\n$8\r\nseed:1:1\r\n"
DURABLE = ["appendonly yes", "appendfsync always"]
# The configuration that the faults of test/soak/faults.py need.
HURTABLE = ["enable-debug-command yes", "loading-process-events-interval-bytes 1024"]
# What the tests use, but Redis 6.0 does not have, and the version that introduced it.
FEATURES = {
    "optional bind addresses": (6, 2),
    "channel permissions": (6, 2),
    "CLIENT PAUSE WRITE": (6, 2),
    "error statistics": (6, 2),
    "Sentinel host names": (6, 2),
    "Sentinel users": (6, 2),
    "the event interval while loading": (7, 0),
    "denying a subcommand": (7, 0),
    "enable-debug-command": (7, 0),
    "PEXPIRETIME": (7, 0),
    "min-replicas-to-write in scripts": (7, 0),
}
# A pattern and its replacement for servers without the feature. On such servers, every address is
# optional, and all channels and DEBUG are allowed.
TRANSLATIONS = {
    "optional bind addresses": (r" -::", " ::"),
    "channel permissions": (r"(^| )(&\S+|allchannels|resetchannels)", ""),
    "Sentinel host names": (r"^sentinel resolve-hostnames no$", ""),
    "the event interval while loading": (r"^loading-process-events-interval-bytes .*", ""),
    "denying a subcommand": (r"((^| )-\w+)\|\w+", r"\1"),
    "enable-debug-command": (r"^enable-debug-command yes$", ""),
}
# PEXPIRETIME for older servers. The sum is exact if the clock has not ticked in between.
EXPIRY = """
local function now() local t = redis.call('TIME') return t[1] * 1000 + math.floor(t[2] / 1000) end
while true do
  local before, ttl = now(), redis.call('PTTL', KEYS[1])
  if ttl <= 0 then return ttl == -1 and -1 or -2 end
  if now() == before then return before + ttl end
end
"""


def program():
    """The path of the server executable, or None if none is installed."""
    names = os.environ.get("REDLOCK_TEST_SERVER", ""), "redis-server", "valkey-server"
    return next(filter(None, map(shutil.which, names)), None)


@functools.cache
def version():
    """The major and minor version of program()."""
    return tuple(map(int, re.search(r" v=(\d+)\.(\d+)", run(program(), "--version")).groups()))


def supports(feature):
    return version() >= FEATURES[feature]


def translate(text):
    """Rewrite configuration lines or ACL rules for the version of program()."""
    for feature, (pattern, replacement) in TRANSLATIONS.items():
        if not supports(feature):
            text = re.sub(pattern, replacement, text, flags=re.MULTILINE)
    return text


def now_us():
    """The time on the clock that the soak test's journals use."""
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME) // 1000


def slept_us():
    """How long the machine has been suspended, which CLOCK_MONOTONIC does not count."""
    return now_us() - time.clock_gettime_ns(time.CLOCK_MONOTONIC) // 1000


def start(command, **options):
    """Start a process that is killed when this thread exits, and that does not receive Ctrl-C."""
    command = ["setpriv", "--pdeathsig", "KILL", *map(str, command)]
    return subprocess.Popen(command, start_new_session=True, **options)


def run(*command, check=True):
    done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    if check and done.returncode != 0:
        raise RuntimeError(f"{' '.join(command)}: {done.stderr.strip()}")
    return done.stdout


class ServerError(Exception):
    pass


class Connection:
    """A connection to a server. @where is (host, port), or the path of a Unix socket, which
    network faults do not affect."""

    def __init__(self, where, timeout_s=5):
        self.socket = socket.socket(socket.AF_UNIX if isinstance(where, str) else socket.AF_INET)
        self.socket.settimeout(timeout_s)
        try:
            self.socket.connect(where)
        except OSError:
            self.socket.close()
            raise
        self.file = self.socket.makefile("rb")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.file.close()
        self.socket.close()

    def send(self, *words):
        parts = [word if isinstance(word, bytes) else str(word).encode() for word in words]
        head = b"*%d\r\n" % len(parts)
        return head + b"".join(b"$%d\r\n%s\r\n" % (len(part), part) for part in parts)

    def ask(self, *words):
        self.socket.sendall(self.send(*words))
        return self.reply()

    def reply(self):
        line = self.file.readline()
        if not line:
            raise ConnectionError("the server hung up")
        kind, rest = line[:1], line[1:-2]
        if kind == b"+":
            return rest.decode()
        if kind == b"-":
            raise ServerError(rest.decode())
        if kind == b":":
            return int(rest)
        if kind == b"$":
            return None if rest == b"-1" else self.file.read(int(rest) + 2)[:-2].decode("latin-1")
        return None if rest == b"-1" else [self.reply() for _ in range(int(rest))]


def make_certs(place):
    """Fill a directory with the certificates of the TLS tests, and return it."""
    script = pathlib.Path(__file__).resolve().parents[1] / "live/tls/make_certs.sh"
    subprocess.run([script, place], check=True)
    return place


def tls_settings(port, cert):
    """The settings for TLS on a port, with a certificate from make_certs(). CONFIG SET accepts them
    one by one in this order."""
    return {
        "tls-cert-file": cert,
        "tls-key-file": cert.with_suffix(".key"),
        "tls-ca-cert-file": cert.with_name("ca.crt"),
        "tls-auth-clients": "no",
        "tls-port": port,
    }


class Server:
    """One server process, which keeps its configuration, log and data in the directory @place.

    It listens on the Unix socket @path, and on @port if there is one: with TLS if there is a @cert.
    Without further lines of @configuration it saves nothing. ask() logs in as a user of its own, so
    it works whatever passwords a test sets. @wrapper comes before the server's command line.
    """

    arguments = ()

    def __init__(self, place, *configuration, port=0, cert=None, path=None, wrapper=()):
        self.place, self.wrapper = pathlib.Path(place).absolute(), wrapper
        self.path = path or str(self.place / "socket")
        self.port, self.address = port, f"127.0.0.1:{port}"
        scheme = "rediss" if cert else "redis"
        self.url = f"{scheme}://{self.address}" if port else f"unix://{self.path}"
        settings = {"port": 0, **tls_settings(port, cert)} if cert else {"port": port}
        lines = [
            *(f'{name} "{value}"' for name, value in settings.items()),
            "bind 127.0.0.1 -::1",
            f'unixsocket "{self.path}"',
            'save ""',
            "user keeper on nopass ~* &* +@all",
            *configuration,
        ]
        self.place.mkdir(exist_ok=True)
        (self.place / "redis.conf").write_text(translate("\n".join(lines)), encoding="utf-8")
        self.start()

    def start(self, **environment):
        """Returns when the server answers, and has loaded its data."""
        self.launch(**environment)
        until(self.answers)

    def launch(self, **environment):
        variables = [f"{name}={value}" for name, value in environment.items()]
        command = [*self.wrapper, "env", *variables, program(), "redis.conf", *self.arguments]
        with open(self.place / "log", "ab") as log:
            files = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
            self.process = start(command, cwd=self.place, **files)
        self.pid, self.frozen = self.process.pid, False

    def answers(self):
        if self.process.poll() is not None:
            log = (self.place / "log").read_text(encoding="utf-8", errors="replace")
            raise RuntimeError(f"the server has exited:\n{log[-1000:]}")
        try:
            return self.ask("PING")
        except (OSError, ServerError):
            return False

    def log_in(self, connection):
        connection.ask("AUTH", "keeper", "any")

    @contextlib.contextmanager
    def connect(self):
        with Connection(self.path) as connection:
            self.log_in(connection)
            yield connection

    def ask(self, *words):
        if words[:2] == ("ACL", "SETUSER"):
            words = (*words[:3], *filter(None, map(translate, words[3:])))
        with self.connect() as connection:
            return connection.ask(*words)

    def expiry(self, key):
        """The result of PEXPIRETIME, on any server."""
        if supports("PEXPIRETIME"):
            return self.ask("PEXPIRETIME", key)
        return self.ask("EVAL", EXPIRY, 1, key)

    def vote_at_once(self, key=INCARNATION):
        """As if the server had been running for longer than any lease."""
        run_id = re.search(r"run_id:(\w+)", self.ask("INFO", "server"))[1]
        self.ask("SET", key, f"{run_id}:1:0")

    def end(self):
        self.process.kill()
        self.process.wait()

    def restart(self, **environment):
        """Unless it is configured to save its data, the server comes back empty."""
        self.end()
        self.start(**environment)

    def freeze(self):
        self.process.send_signal(signal.SIGSTOP)
        self.frozen = True

    def thaw(self):
        self.process.send_signal(signal.SIGCONT)
        self.frozen = False


class Sentinel(Server):
    arguments = ("--sentinel",)

    def log_in(self, connection):
        """An older Sentinel has only the default user."""
        if supports("Sentinel users"):
            super().log_in(connection)
            return
        lines = (self.place / "redis.conf").read_text(encoding="utf-8")
        if password := re.search(r'^requirepass "?(\w+)', lines, re.MULTILINE):
            connection.ask("AUTH", password[1])


@contextlib.contextmanager
def running(count):
    """A list of @count new servers, in a temporary directory."""
    first = free_ports(count)
    with tempfile.TemporaryDirectory(prefix="redlock-servers-") as room:
        servers = [Server(f"{room}/{port}", port=port) for port in range(first, first + count)]
        yield servers
        for server in servers:
            server.end()


@contextlib.contextmanager
def holding_writes(servers):
    """Delay all writes until the block is left. Older servers delay other commands too."""
    with contextlib.ExitStack() as undo:
        for server in servers:
            if supports("CLIENT PAUSE WRITE"):
                server.ask("CLIENT", "PAUSE", 60000, "WRITE")
                undo.callback(server.ask, "CLIENT", "UNPAUSE")
            else:
                server.freeze()
                undo.callback(server.thaw)
        yield


def count(servers, key):
    """The number of servers that have the key. Frozen servers are not asked."""
    return sum(server.ask("EXISTS", key) for server in servers if not server.frozen)


def renewed(server, key):
    """Wait until the expiry of a key has been extended. Returns whether its owner is the same."""
    owner, end = server.ask("GET", key), server.expiry(key)
    until(lambda: server.expiry(key) > end)
    return owner is not None and server.ask("GET", key) == owner


class Servers:
    """Servers on the loopback interface. If they are @durable, they sync each write to disk. If
    @clock is the library built from wall_clock.c, each has a clock that can be set."""

    name = "local, without root (or ip, nft, nsenter, ss)"
    # The kinds of fault that this class cannot inject, and why.
    missing = {
        "drop": "packets are lost by a rule of the kernel's; the proxy holds bytes back instead",
        "reject": "as above; the proxy hangs up instead",
        "disconnect": "an interface is taken down; the proxy holds both ways instead",
        "reset": "connections are broken by the kernel; the proxy breaks them instead",
    }

    def __init__(self, room, clock=None, durable=True, count=NODES):
        self.home, self.clock_library, self.durable = str(room), clock, durable
        self.nodes, self.servers = range(count), [None] * count

    def __enter__(self):
        try:
            self.up()
        except BaseException:
            self.down()
            raise
        return self

    def __exit__(self, *_):
        self.down()

    # ---- Up and down -----------------------------------------------------------------------------

    def up(self):
        self.prepare()
        for node in self.nodes:
            os.makedirs(f"{self.room(node)}/data")
            self.clock(node, 0)
            if self.durable:
                seed = pathlib.Path(f"{self.room(node)}/data/appendonly.aof")
                seed.write_text(SEED, encoding="ascii", newline="")
            self.launch(node)

    def prepare(self):
        self.port = free_ports(len(self.nodes))

    def down(self):
        for server in filter(None, self.servers):
            server.end()

    def room(self, node):
        """The node's directory, which has its control socket and its clock file."""
        return f"{self.home}/node{node}"

    def address(self, node):
        return "127.0.0.1", self.port + node

    def url(self, node):
        return "redis://%s:%d" % self.address(node)

    def entrance(self, _node):
        """The prefix of the server's command line."""
        return []

    def launch(self, node):
        room, (host, port) = self.room(node), self.address(node)
        wrapper = self.entrance(node)
        lines = [f"bind {host}", "dir data", "protected-mode no"]
        lines += DURABLE if self.durable else []
        if self.clock_library:
            variables = {**preloading(self.clock_library), "CHAOS_CLOCK": f"{room}/clock"}
            wrapper += ["env", *map("=".join, variables.items())]
            lines += HURTABLE
        self.servers[node] = Server(room, *lines, port=port, wrapper=wrapper)

    # ---- Questions -------------------------------------------------------------------------------

    def words(self, node):
        return Connection(f"{self.room(node)}/socket")

    def ask(self, node, *command):
        with self.words(node) as words:
            return words.ask(*command)

    def wait_up(self, node):
        """Wait until the node answers, and has loaded its data."""
        end = time.monotonic() + START_S
        while time.monotonic() < end:
            with contextlib.suppress(OSError, ServerError):
                if self.ask(node, "PING") == "PONG":
                    return
            time.sleep(0.02)
        raise RuntimeError(f"node {node} does not answer")

    def facts(self, node, section):
        """The fields of a section of INFO."""
        lines = self.ask(node, "INFO", section).splitlines()
        return dict(line.split(":", 1) for line in lines if ":" in line)

    def product(self):
        """The name and version of the server, such as "redis 7.0.15"."""
        facts = self.facts(0, "server")
        name = facts.get("server_name", "redis")
        return f"{name} {facts.get(name + '_version', facts['redis_version'])}"

    def make_old(self, key=INCARNATION):
        """Let all servers vote at once, as if they had been running for longer than any lease."""
        for server in self.servers:
            server.vote_at_once(key)

    def leftovers(self, prefix):
        """The remaining keys of locks and queues, each as (node, key, type, TTL in ms)."""
        found = []
        for node in self.nodes:
            with self.words(node) as words:
                for key in words.ask("KEYS", f"{prefix}*"):
                    ttl_ms = words.ask("PTTL", key)
                    if ttl_ms != -2 and not key.endswith(":fence"):
                        found.append((node, key, words.ask("TYPE", key), ttl_ms))
        return found

    # ---- Faults ----------------------------------------------------------------------------------

    def clock(self, node, ahead_s):
        """Set the node's clock. The file is overwritten in place, because wall_clock.c maps it."""
        write_clock(f"{self.room(node)}/clock", ahead_s)

    def kill(self, node):
        self.servers[node].end()

    def restart(self, node, keep):
        if not keep:
            shutil.rmtree(f"{self.room(node)}/data")
            os.makedirs(f"{self.room(node)}/data")
        self.servers[node].start()

    def pause(self, node):
        self.servers[node].freeze()

    def unpause(self, node):
        self.servers[node].thaw()


def preloading(library):
    """The variables that preload a library. LD_PRELOAD cannot have a path with a space."""
    directory, name = os.path.split(library)
    path = filter(None, [directory, os.environ.get("LD_LIBRARY_PATH")])
    return {"LD_PRELOAD": name, "LD_LIBRARY_PATH": ":".join(path)}


def write_clock(path, ahead_s):
    with open(path, "r+b" if os.path.exists(path) else "w+b") as file:
        file.write(int(ahead_s * 1_000_000).to_bytes(8, "little", signed=True))


@contextlib.contextmanager
def volatile_servers():
    """Servers that keep nothing on disk, and vote at once."""
    with tempfile.TemporaryDirectory(prefix="redlock-servers-") as room:
        with Servers(room, durable=False) as servers:
            servers.make_old()
            yield servers


class Proxy:
    """Runs test/soak/proxy.c, which injects network faults in front of all nodes."""

    def __init__(self, path, servers):
        targets = ["%s:%d" % servers.address(node) for node in range(NODES)]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        self.process = start([path, *targets], **pipes)
        self.ports = [int(self.process.stdout.readline()) for _ in range(NODES)]
        self.lock = threading.Lock()

    def url(self, node):
        return f"redis://127.0.0.1:{self.ports[node]}"

    def say(self, line):
        with self.lock:
            self.process.stdin.write(line + "\n")
            self.process.stdin.flush()
            self.process.stdout.readline()

    def end(self):
        self.process.kill()
        self.process.wait()
