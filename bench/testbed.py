"""The nodes of a measurement: start them, inject faults, and run one contender on them."""

import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from typing import Any

from output import note

ROOT = pathlib.Path(__file__).resolve().parent.parent
sys.path.append(str(ROOT / "test/support"))  # Last, because it has a relay.py too.
from free_ports import free_ports  # noqa: E402
from servers import (  # noqa: E402
    NODES, Proxy, ServerError, Servers, make_certs, program, tls_settings, volatile_servers,
)  # fmt: skip

BUILD = pathlib.Path(os.environ.get("REDLOCK_BUILD", ROOT / "build"))
BENCH = str(BUILD / "bench/redlock-bench")
PEERS = BUILD / "bench/go/peers"
ON_DISK = "/var/tmp"  # /tmp is often in memory, where fsync costs nothing.
CLUSTER = [f"redis://127.0.0.1:{port}" for port in range(6401, 6406)]
# For each contender that does not use the library: the contender whose trial run shows whether it
# can run, and its name in notes.
BASELINES = {
    "floor": ("floor", "the baseline client"),
    "unchecked": ("floor", "the baseline client"),
    "polling": ("floor", "the baseline client"),
    "ping": ("ping", "the PING client"),
}
# How many nodes at the end of the list do not answer. The first nodes answer in every condition.
SILENT = {"hung1": 1, "hung2": 2, "dead1": 1}
# The one-way delay to and from each node.
DELAYS_MS = {"slow1": (0, 0, 0, 0, 50), "rtt": (1, 2, 3, 4, 5)}
# The commands that scripts call, and those that the benchmark itself sends.
NOT_COUNTED = set(
    "get del pexpire pttl psetex zadd zrem zrank zrange zpopmin publish exists info".split()
)
# Beyond this round trip, the usual warm-up would take longer than the measurement.
FAR_US = 2000
Figures = dict[str, float]
Moments = dict[str, Callable[[], None]]
Environment = dict[str, str] | None


class Failure(Exception):
    """A contender could not run. The text is its own explanation, which has no password."""


def converse(
    command: list[str], moments: Moments, quiet: bool = False, env: Environment = None
) -> dict[str, Any]:
    """Run a contender, and return the JSON result that it prints. When it announces a phase (see
    c/driver_protocol.h), call the matching function in `moments` before letting it continue."""
    result: dict[str, Any] = {}
    with tempfile.TemporaryFile("w+", errors="replace") as errors, subprocess.Popen(
        command, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, env=env
    ) as running:
        assert running.stdin and running.stdout
        for line in running.stdout:
            if line.startswith("{"):
                result = json.loads(line)
                continue
            moments.get(line.strip(), lambda: None)()
            with contextlib.suppress(BrokenPipeError):
                running.stdin.write("\n")
                running.stdin.flush()
        if running.wait() != 0 or not result:
            errors.seek(0)
            program = pathlib.Path(command[0]).name
            raise Failure(errors.read().strip() or f"{program} failed ({running.returncode})")
    if result["errors"] and not quiet:
        name = next(word for word in command[1:] if not word.startswith("-"))
        note(f"{name} had {result['errors']} errors; the first: {result['first_error']}")
    return result


class Testbed:
    """The nodes of a measurement. Only servers that the benchmark started are stopped or emptied.

    Without URLs, the nodes are those of REDLOCK_NODES, and the settings file applies."""

    def __init__(
        self, urls: list[str], servers: Any = None, what: str = "", env: Environment = None
    ) -> None:
        self.urls, self.servers, self.what, self.env = urls, servers, what, env
        self.proxy: Any = None
        self.usable: dict[str, bool] = {}
        with restart_guard("off"):
            found = converse([BENCH, "probe", *urls], {}, env=env)
        if found["warning"]:
            note(found["warning"])
        self.nodes: list[dict[str, Any]] = found["nodes"]
        self.available = [node for node in self.nodes if node["available"]]
        self.is_far = max(node["rtt_us"] for node in self.nodes) > FAR_US
        for node in self.nodes:
            if not node["available"]:
                note(f"{node['address']} is unavailable ({node['error'] or 'no answer'})")
        # Other lock libraries are given nothing but host and port.
        self.is_plain = found["plain"] and self.available == self.nodes
        if self.is_plain and not urls:
            self.urls = [f"redis://{node['address']}" for node in self.nodes]

    def can_run(self, who: str) -> bool:
        """A baseline client is left out where it lacks a feature, a permission or a node."""
        if self.servers or who not in BASELINES:
            return True
        trial, name = BASELINES[who]
        if trial not in self.usable:
            try:
                command = [BENCH, trial, *self.urls, "warmup=1", "cycles=1"]
                why = converse(command, {}, quiet=True, env=self.env)["first_error"]
            except Failure as failure:
                why = str(failure)
            self.usable[trial] = not why
            if why:
                note(f"{name} is left out: {why}")
        return self.usable[trial]

    def suits_other_libraries(self) -> bool:
        if not self.is_plain:
            note("other lock libraries are left out: they are set up only for nodes that are all "
                 "available, without a password, database, TLS, key format, Sentinel or "
                 "Cluster")  # fmt: skip
        return bool(self.is_plain)

    def urls_under(self, condition: str) -> list[str]:
        delays = DELAYS_MS.get(condition)
        if not delays:
            return self.urls
        if not self.proxy:
            self.proxy = Proxy(BUILD / "test/soak/chaos_proxy", self.servers)
        for node, delay_ms in enumerate(delays):
            self.proxy.say(f"delay {node} {delay_ms} 0")
        return [
            self.proxy.url(node) if delay_ms else self.urls[node]
            for node, delay_ms in enumerate(delays)
        ]

    def commands(self) -> int:
        """Return the number of commands that clients have sent to all nodes."""
        count = 0
        for node in range(NODES):
            for name, stats in self.servers.facts(node, "commandstats").items():
                if name.removeprefix("cmdstat_") not in NOT_COUNTED:
                    count += int(stats.split(",")[0].removeprefix("calls="))
        return count

    def cpu_ns(self) -> int:
        """Return the total CPU time of the servers, as the kernel reports it."""
        paths = [f"/proc/{server.pid}/schedstat" for server in self.servers.servers]
        return sum(int(pathlib.Path(path).read_text().split()[0]) for path in paths)

    def converse(self, command: list[str]) -> dict[str, Any]:
        """Like converse(), but adds the servers' cost per cycle if the benchmark started them."""
        seen: dict[str, int] = {}

        def on_begin() -> None:
            if self.servers:
                seen["commands"], seen["cpu_ns"] = -self.commands(), -self.cpu_ns()

        def on_end() -> None:
            if seen:  # This order keeps the cost of INFO out of the CPU time, as in on_begin().
                seen["cpu_ns"] += self.cpu_ns()
                seen["commands"] += self.commands()

        result = converse(command, {"begin": on_begin, "end": on_end}, env=self.env)
        if seen and result["cycles"]:
            result["figures"]["commands_per_cycle"] = seen["commands"] / result["cycles"]
            result["figures"]["server_cpu_us_per_cycle"] = seen["cpu_ns"] / result["cycles"] / 1000
        return result

    def play(self, who: str, condition: str = "healthy", **numbers: int) -> Figures:
        """One contender under one condition. There are no figures if it is left out."""
        if not self.can_run(who):
            return {}
        silent = range(NODES - SILENT.get(condition, 0), NODES)
        most = max(numbers.get("in_flight", 1), numbers.get("others", 0))
        harsh = condition != "healthy" or who in ("contend", "polling")
        numbers = {
            # Many concurrent requests queue up at the nodes, and need a longer timeout.
            "node_timeout_ms": 500 if harsh else max(5000, most // 4),
            "warmup": 20 if condition in DELAYS_MS or self.is_far and not self.servers else 200,
            "silent": len(silent),
            "absent": len(self.nodes) - len(self.available),
            "durable": int(self.available[0]["durable"]),
            "major": int(self.available[0]["version"].partition(".")[0] or 7),
            **numbers,
        }

        def on_hurt() -> None:
            for node in silent:
                (self.servers.kill if condition == "dead1" else self.servers.pause)(node)

        def on_heal() -> None:
            for node in silent:
                if condition != "dead1":
                    self.servers.unpause(node)

        words = [f"{name}={value}" for name, value in numbers.items()]
        command = [BENCH, who, *self.urls_under(condition), *words]
        if silent:
            result = converse(command, {"hurt": on_hurt, "heal": on_heal}, env=self.env)
        else:
            result = self.converse(command)
        for node in silent if condition == "dead1" else ():
            self.servers.restart(node, False)
        self.flush()
        figures: Figures = result["figures"]
        return figures

    def flush(self) -> None:
        """Empty the benchmark's own servers, because late commands may have left keys behind."""
        if self.servers:
            for node in range(NODES):
                self.servers.ask(node, "FLUSHALL")
            self.servers.make_old()


@contextlib.contextmanager
def restart_guard(mode: str) -> Iterator[None]:
    """Set the restart guard of the contenders that start meanwhile to "on" or "off". With it, they
    check a server behind each vote, as programs do by default."""
    before = os.environ.get("BENCH_GUARD", "off")
    os.environ["BENCH_GUARD"] = mode
    try:
        yield
    finally:
        os.environ["BENCH_GUARD"] = before


@contextlib.contextmanager
def durable_servers() -> Iterator[Any]:
    with tempfile.TemporaryDirectory(prefix="redlock-servers-", dir=ON_DISK) as directory:
        with Servers(directory) as servers:
            yield servers


@contextlib.contextmanager
def local_testbed(durable: bool = False) -> Iterator[Testbed]:
    """Start five servers on this machine, and yield their testbed."""
    if not program():
        raise Failure("redis-server is not installed")
    with durable_servers() if durable else volatile_servers() as servers, restart_guard("on"):
        what = "with appendfsync always" if durable else "without persistence"
        urls = [servers.url(node) for node in range(NODES)]
        yield Testbed(urls, servers, f"on this machine, {what}")


def certificates(servers: Any) -> pathlib.Path:
    """The directory with the certificates of the TLS tests, which is removed with the servers."""
    folder = pathlib.Path(servers.home, "certs")
    if not shutil.which("openssl"):
        raise Failure("the openssl command, which creates the certificates, is not installed")
    if not folder.exists():
        make_certs(folder)
    return folder


def add_tls_ports(servers: Any, certificate: str = "server") -> tuple[list[str], Environment]:
    """Give each server a TLS port beside its plain one. Returns their URLs, and an environment in
    which clients trust the certificate."""
    folder, first_port = certificates(servers), free_ports(NODES)
    for node in range(NODES):
        settings = tls_settings(first_port + node, folder / f"{certificate}.crt")
        for name, value in settings.items():
            try:
                servers.ask(node, "CONFIG", "SET", name, value)
            except ServerError as error:
                raise Failure(f"{program()} cannot turn TLS on: {error}") from None
    urls = [f"rediss://127.0.0.1:{first_port + node}" for node in range(NODES)]
    return urls, {**os.environ, "SSL_CERT_FILE": str(folder / "ca.crt")}


def given_testbed(nodes: str) -> Testbed:
    """Return a testbed for the user's servers. The list reaches the library through the
    environment, so that the passwords appear on no further command line."""
    os.environ["REDLOCK_NODES"] = nodes
    try:
        return Testbed([], what="given by --nodes")
    except Failure as failure:
        raise Failure(str(failure).replace("REDLOCK_NODES", "--nodes")) from None


# ---- Other libraries -----------------------------------------------------------------------------


def have_peers(path: pathlib.Path = PEERS, tags: str = "") -> bool:
    """Build the Go contenders. Returns False if Go or its modules are unavailable (status 77)."""
    command = [str(ROOT / "bench/go/build.sh"), str(path), tags]
    code = subprocess.run(command, check=False, stdout=sys.stderr).returncode
    if code not in (0, 77):
        sys.exit(code)
    return code == 0


def hosts(urls: list[str]) -> str:
    return ",".join(url.removeprefix("redis://") for url in urls)


def play_peer(name: str, urls: list[str], moments: Moments, *words: str) -> dict[str, Any]:
    return converse([str(PEERS), "-peer", name, "-nodes", hosts(urls), *words], moments)
