"""Five servers on this machine, for soak, neighbours and benchmarks, and what can be done to them.
Nodes are numbered from 0."""

import contextlib
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import time

from free_ports import free_ports

NODES = 5
START_S = 30
INCARNATION = "redlock:incarnation"
# A node that is made just now has forgotten nothing, and is told so.
SEED = f"*3\r\n$3\r\nSET\r\n$19\r\n{INCARNATION}\r\n$8\r\nseed:1:1\r\n"
DURABLE = "--appendonly yes --appendfsync always".split()
# What faults need: see faults.py.
HURTABLE = "--enable-debug-command yes --loading-process-events-interval-bytes 1024".split()


def program():
    """The server to run; None where there is none."""
    names = os.environ.get("REDLOCK_TEST_SERVER", ""), "redis-server", "valkey-server"
    return next(filter(None, map(shutil.which, names)), None)


def now_us():
    """The clock of all journals."""
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME) // 1000


def slept_us():
    """For how long the machine was suspended: other clocks stood still."""
    return now_us() - time.clock_gettime_ns(time.CLOCK_MONOTONIC) // 1000


def start(command, **options):
    """A process that does not outlive the thread that starts it, and does not hear of a Ctrl-C."""
    command = ["setpriv", "--pdeathsig", "KILL", *map(str, command)]
    return subprocess.Popen(command, start_new_session=True, **options)


def run(*command, check=True):
    done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    if check and done.returncode != 0:
        raise RuntimeError(f"{' '.join(command)}: {done.stderr.strip()}")
    return done.stdout


class ServerError(Exception):
    pass


class Words:
    """One connection to a server: to its unix socket, which no fault of a network reaches, or to
    host and port."""

    def __init__(self, where, timeout_s=5):
        self.socket = socket.socket(socket.AF_UNIX if isinstance(where, str) else socket.AF_INET)
        self.socket.settimeout(timeout_s)
        self.socket.connect(where)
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


class Servers:
    """Processes on loopback. Durable ones write each change to disk. With the library of
    wall_clock.c, each has a clock that can be set."""

    name = "local, without root (or ip, nft, nsenter, ss)"
    # Kinds of fault that it has not got, and why.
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
        for node in self.nodes:
            self.wait_up(node)

    def prepare(self):
        self.port = free_ports(len(self.nodes))

    def down(self):
        for server in filter(None, self.servers):
            server.kill()
            server.wait()

    def room(self, node):
        """The node's own directory: its control socket, and its clock."""
        return f"{self.home}/node{node}"

    def address(self, node):
        return "127.0.0.1", self.port + node

    def url(self, node):
        return "redis://%s:%d" % self.address(node)

    def entrance(self, _node):
        """What stands before the server's command line."""
        return []

    def launch(self, node):
        room, (host, port) = self.room(node), self.address(node)
        clock = {"LD_PRELOAD": self.clock_library, "CHAOS_CLOCK": f"{room}/clock"}
        clock = [f"{name}={value}" for name, value in clock.items()] if self.clock_library else []
        command = [*self.entrance(node), "env", *clock, program(), "--bind", host, "--port", port]
        command += ["--unixsocket", f"{room}/socket", "--dir", f"{room}/data", "--save", ""]
        command += ["--protected-mode", "no", *(DURABLE if self.durable else [])]
        command += HURTABLE if self.clock_library else []
        with open(f"{room}/log", "ab") as log:
            self.servers[node] = start(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    # ---- Questions -------------------------------------------------------------------------------

    def words(self, node):
        return Words(f"{self.room(node)}/socket")

    def ask(self, node, *command):
        with self.words(node) as words:
            return words.ask(*command)

    def wait_up(self, node):
        """Until it answers, and is not loading."""
        end = time.monotonic() + START_S
        while time.monotonic() < end:
            with contextlib.suppress(OSError, ServerError):
                if self.ask(node, "PING") == "PONG":
                    return
            time.sleep(0.02)
        raise RuntimeError(f"node {node} does not answer")

    def facts(self, node, section):
        """What INFO says there."""
        lines = self.ask(node, "INFO", section).splitlines()
        return dict(line.split(":", 1) for line in lines if ":" in line)

    def product(self):
        """Such as redis 7.0.15."""
        facts = self.facts(0, "server")
        name = facts.get("server_name", "redis")
        return f"{name} {facts.get(name + '_version', facts['redis_version'])}"

    def make_old(self, key=INCARNATION):
        """As if they had been up for longer than any lease: their votes are not withheld."""
        for node in self.nodes:
            self.ask(node, "SET", key, self.facts(node, "server")["run_id"] + ":1:0")

    def leftovers(self, prefix):
        """Keys of locks and queues: (node, key, type, ms it has to live)."""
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
        """See wall_clock.c; in place, since it is mapped."""
        write_clock(f"{self.room(node)}/clock", ahead_s)

    def kill(self, node):
        self.servers[node].kill()
        self.servers[node].wait()

    def restart(self, node, keep):
        if not keep:
            shutil.rmtree(f"{self.room(node)}/data")
            os.makedirs(f"{self.room(node)}/data")
        self.launch(node)
        self.wait_up(node)

    def pause(self, node):
        self.servers[node].send_signal(signal.SIGSTOP)

    def unpause(self, node):
        self.servers[node].send_signal(signal.SIGCONT)


def write_clock(path, ahead_s):
    with open(path, "r+b" if os.path.exists(path) else "w+b") as file:
        file.write(int(ahead_s * 1_000_000).to_bytes(8, "little", signed=True))


@contextlib.contextmanager
def volatile_servers():
    """They keep nothing on disk, and take part in votes at once."""
    with tempfile.TemporaryDirectory(prefix="redlock-servers-") as room:
        with Servers(room, durable=False) as servers:
            servers.make_old()
            yield servers


class Proxy:
    """A bad network in front of all nodes: see proxy.c."""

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
