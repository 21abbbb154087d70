"""Servers for the tool: their data are in memory alone, and the tests can hurt them."""

import contextlib
import os
import pathlib
import re
import signal
import subprocess
import tempfile

from free_ports import free_ports
from program import until
from servers import Words, write_clock


def make_certs(place):
    """Fill a directory with the certificates of the TLS tests, and return it."""
    subprocess.run([pathlib.Path(__file__).parents[1] / "live/tls/make_certs.sh", place], check=True)
    return place


def tls_lines(port, cert):
    return [
        "port 0",
        f"tls-port {port}",
        f"tls-cert-file {cert}",
        f"tls-key-file {cert.with_suffix('.key')}",
        f"tls-ca-cert-file {cert.with_name('ca.crt')}",
        "tls-auth-clients no",
    ]


class Server:
    """The tests have a user of their own there, whatever passwords they set. With @cert, which
    make_certs() has made, the port speaks TLS."""

    def __init__(self, place, port, *configuration, cert=None):
        self.port, self.address = port, f"127.0.0.1:{port}"
        self.url = f"{'rediss' if cert else 'redis'}://{self.address}"
        self.place = pathlib.Path(place, str(port))
        self.place.mkdir()
        lines = [
            *(tls_lines(port, cert) if cert else [f"port {port}"]),
            "bind 127.0.0.1 -::1",
            "unixsocket socket",
            'save ""',
            "user keeper on nopass ~* &* +@all",
            *configuration,
        ]
        (self.place / "redis.conf").write_text("\n".join(lines), encoding="utf-8")
        self.start()

    def start(self, **environment):
        self.frozen = False
        program = os.environ.get("REDLOCK_TEST_SERVER", "redis-server")
        # The kernel ends it with the tests, even if they are killed.
        self.process = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", program, "redis.conf"],
            cwd=self.place,
            env={**os.environ, **environment},
            stdout=subprocess.DEVNULL,
        )
        until(self.answers)

    def answers(self):
        assert self.process.poll() is None, "the server has ended"
        try:
            return self.ask("PING")
        except OSError:
            return False

    @contextlib.contextmanager
    def connect(self):
        with Words(str(self.place / "socket")) as connection:
            connection.ask("AUTH", "keeper", "any")
            yield connection

    def ask(self, *words):
        with self.connect() as connection:
            return connection.ask(*words)

    def vote_at_once(self):
        """As if the server had been running for longer than any lease."""
        run_id = re.search(r"run_id:(\w+)", self.ask("INFO", "server"))[1]
        self.ask("SET", "redlock:incarnation", f"{run_id}:1:0")

    def end(self):
        self.process.kill()
        self.process.wait()

    def restart(self, **environment):
        """The server comes back empty."""
        self.end()
        self.start(**environment)

    def freeze(self):
        self.process.send_signal(signal.SIGSTOP)
        self.frozen = True

    def thaw(self):
        self.process.send_signal(signal.SIGCONT)
        self.frozen = False


def with_clock(ahead_s):
    """The environment of a server whose wall clock is wrong."""
    write_clock("clock", ahead_s)
    return {"LD_PRELOAD": os.environ["WALL_CLOCK"], "CHAOS_CLOCK": os.path.abspath("clock")}


def freeze(servers):
    """Suspend the servers. From now on the tool uses its default node timeout."""
    os.environ.pop("REDLOCK_PATIENCE", None)
    for server in servers:
        server.freeze()


def count(servers, key):
    """How many of the servers have the key? Frozen servers are not asked."""
    return sum(server.ask("EXISTS", key) for server in servers if not server.frozen)


def renewed(server, key):
    """Wait until the expiry of a key has been extended. Does it still have the same owner?"""
    owner, end = server.ask("GET", key), server.ask("PEXPIRETIME", key)
    until(lambda: server.ask("PEXPIRETIME", key) > end)
    return owner is not None and server.ask("GET", key) == owner


@contextlib.contextmanager
def running(count):
    """So many new servers, in a directory of their own."""
    first = free_ports(count)
    with tempfile.TemporaryDirectory(prefix="redlock-tool-") as name:
        servers = [Server(name, port) for port in range(first, first + count)]
        yield servers
        for server in servers:
            server.end()
