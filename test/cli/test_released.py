"""The latest release beside the current code, on the same servers.

Its example programs build from source, run unchanged on the current library and packages, and
exclude and are excluded by the other version. Its `redlock` command also runs beside the current
one during the restart guard and with fencing tokens. Stored data is tested with earlier releases
too, because their keys may still be on servers.
"""

import itertools
import json
import os
import pathlib
import shlex
import shutil
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

import pytest

import earlier_releases
import project
from free_ports import free_ports
from groups import Cluster, SentinelGroup
from processes import PATIENCE_S, Program, read, until
from queues import await_waiters
from servers import DURABLE, INCARNATION, Server, running

MAX_TTL_S = 4
# Logs when it begins and ends, with its fencing token.
JOB = 'note() { echo "$1 $REDLOCK_FENCE $(date +%s%6N)" >>log; }; note in; sleep "$0"; note out'
Command = list[str]
prefixes = (f"{number}:" for number in itertools.count())


class Version(NamedTuple):
    tree: pathlib.Path
    build: pathlib.Path

    @property
    def with_library(self) -> Command:
        """Runs a program on this library. Meson has put the current one on the path."""
        lib = self.build / "lib"
        return ["env", f"LD_LIBRARY_PATH={lib}", f"REDLOCK_LIBRARY={lib}/libredlock.so"]

    @property
    def command(self) -> Command:
        return [*self.with_library, str(self.build / "cli/redlock")]


CURRENT = Version(project.ROOT, project.BUILD)


@pytest.fixture
def release(request: pytest.FixtureRequest) -> Version:
    version = getattr(request, "param", earlier_releases.LATEST)
    return Version(earlier_releases.sources(version), earlier_releases.build(version))


@pytest.fixture(params=["released-first", "current-first"])
def pair(request: pytest.FixtureRequest, release: Version) -> tuple[Version, Version]:
    return (release, CURRENT) if request.param == "released-first" else (CURRENT, release)


# ---- The sample programs -------------------------------------------------------------------------


class Setup(NamedTuple):
    """How a sample of a release is built and run."""

    release: Version
    library: Version  # Whose headers, library and packages it uses.

    @property
    def rival(self) -> Command:
        """The command of the other version."""
        return (self.release if self.library == CURRENT else CURRENT).command


@pytest.fixture(name="setup", params=["rebuilt", "not-upgraded"])
def each_setup(request: pytest.FixtureRequest, release: Version) -> Setup:
    return Setup(release, CURRENT if request.param == "rebuilt" else release)


def needs(program: str) -> None:
    if not shutil.which(program):
        pytest.skip(f"{program} is not installed")


def compile_sample(source: pathlib.Path, library: Version) -> Command:
    compiler = ["c++", "-std=c++11"] if source.suffix == ".cpp" else ["cc"]
    needs(compiler[0])
    flags = subprocess.check_output(
        ["pkg-config", "--cflags", "--libs", "redlock", "libuv", "hiredis"],
        env={**os.environ, "PKG_CONFIG_PATH": str(library.build / "meson-uninstalled")},
        text=True,
    )
    command = [*compiler, source, "-o", "sample", *shlex.split(flags), "-pthread"]
    subprocess.run(command, check=True)
    return ["stdbuf", "-oL", "./sample"]


def install_node_sample(source: pathlib.Path, library: Version) -> Command:
    if not project.has("nodejs"):
        pytest.skip("the package for Node.js is not built")
    if library != CURRENT:
        earlier_releases.build_nodejs(earlier_releases.LATEST)
    shutil.copy(source, ".")
    os.mkdir("node_modules")
    os.symlink(library.build / "nodejs", "node_modules/libredlock")
    return ["node", source.name]


def compile_go_sample(source: pathlib.Path, library: Version) -> Command:
    needs("go")
    shutil.copy(source, ".")
    module = "module sample\ngo 1.19\nrequire redlock v0.0.0\n"
    module += f'replace redlock => "{library.tree}/go"\n'
    pathlib.Path("go.mod").write_text(module, encoding="utf-8")
    offline = ["env", "CGO_ENABLED=0", "GOTOOLCHAIN=local", "GOPROXY=off"]
    subprocess.run([*offline, "go", "build", "-buildvcs=false", "-o", "sample"], check=True)
    return ["./sample"]


def prepare(name: str, setup: Setup) -> Command:
    """Build a sample of the release in the current directory, and return its command."""
    source = setup.release.tree / name
    if source.suffix == ".py":
        words = [f"PYTHONPATH={setup.library.tree}/python", "python3", "-B", str(source)]
    else:
        builders = {".mjs": install_node_sample, ".go": compile_go_sample}
        words = builders.get(source.suffix, compile_sample)(source, setup.library)
    return [*setup.library.with_library, *words]


@pytest.fixture
def urls(nodes: list[Server]) -> list[str]:
    """They are in REDLOCK_NODES too."""
    return [server.url for server in nodes]


def hold(command: Command, *words: str) -> Program:
    holder = Program(*command, "run", "-w", "30s", *words, "sh", "-c", "echo held; exec sleep 600")
    until(lambda: holder.out)
    return holder


def wait_for_queue(sample: Program, name: str) -> None:
    def is_queued() -> bool:
        assert sample.code is None, "the sample did not wait for the lock"
        status = Program(*CURRENT.command, "status", "--json", name).wait().out
        return bool(json.loads(status)["in_line"] > 0)

    until(is_queued)


class Sample(NamedTuple):
    name: str
    lock: str
    takes_urls: bool
    # What it prints when it has first got the lock, and what it prints last under the lock.
    first: str
    last: str


ON_THE_LIBRARY = [
    Sample("examples/async.c", "report", True, "acquired", "step 5"),
    Sample("examples/epoll.c", "nightly-report", True, "acquired", "step 5"),
    Sample("examples/many.c", "account:0", True, "account:0: ok", "account:0: ok"),
    Sample("examples/threads.c", "reports", True, ": done", ": done"),
    Sample("examples/nightly.cpp", "nightly-report", False, "step 1", "step 5"),
    Sample("examples/python/nightly.py", "nightly-report", False, "step 1", "step 5"),
]
# These packages contain the library.
SELF_CONTAINED = [
    Sample("examples/nodejs/report.mjs", "report", False, "page 1", "page 15"),
    Sample("go/examples/nightly/main.go", "nightly-report", False, "step 1", "step 5"),
]


@pytest.mark.parametrize("sample", ON_THE_LIBRARY + SELF_CONTAINED, ids=lambda sample: sample.name)
def test_a_sample_takes_turns_with_the_other_version(
    sample: Sample, setup: Setup, urls: list[str]
) -> None:
    """The sample waits for the other version's command, and then that command waits for it."""
    command = prepare(sample.name, setup)
    holder = hold(setup.rival, sample.lock)
    program = Program(*command, *(urls if sample.takes_urls else []))
    wait_for_queue(program, sample.lock)
    assert sample.first not in program.out
    if sample not in SELF_CONTAINED:
        mapped = read(f"/proc/{program.pid}/maps")
        assert f"{setup.library.build}/lib/libredlock.so" in mapped
    holder.end()

    until(lambda: sample.first in program.out or program.code is not None)
    output = str(program.folder / "out")
    follower = Program(*setup.rival, "run", "-w", "30s", sample.lock, "cat", output).wait()
    assert sample.last in follower.out
    assert program.wait().code == 0


def test_the_service_waits_for_the_other_version_and_finishes_its_job(
    setup: Setup, urls: list[str]
) -> None:
    command = prepare("examples/service.c", setup)
    holder = hold(setup.rival, "job:1")
    service = Program(*command)
    wait_for_queue(service, "job:1")
    assert "job:1: started" not in service.out
    holder.end()
    until(lambda: "job:1: started" in service.out)
    assert service.end().code == 0
    assert "job:1: done" in service.out


def test_the_python_worker_skips_the_account_of_the_other_version(
    setup: Setup, urls: list[str]
) -> None:
    hold(setup.rival, "account:b")
    worker = Program(*prepare("examples/python/accounts.py", setup), "a", "b", "c").wait()
    assert (worker.code, worker.out.split()) == (1, ["a", "c"])
    assert "with others: b" in worker.err


def test_the_go_job_runs_only_if_the_other_version_does_not_hold_it(
    setup: Setup, urls: list[str]
) -> None:
    command = [*prepare("go/examples/once/main.go", setup), "-head-start=0s"]
    holder = hold(setup.rival, "nightly")
    skipped = Program(*command).wait()
    assert (skipped.code, skipped.out) == (0, "")
    holder.end()
    assert Program(*command).wait().out == "The job runs.\n"
    assert Program(*setup.rival, "run", "-n", "nightly", "true").wait().code == 75


def test_the_sharded_sample_waits_for_the_other_version_in_a_cluster(
    setup: Setup, settings: Callable[..., None]
) -> None:
    command = prepare("examples/shards.c", setup)
    tag = "{locks1}"  # The one that the sample chooses for this name.
    with Cluster() as cluster:
        cluster.vote_at_once(tag + INCARNATION)
        settings(f"nodes = {cluster.url()}", f"key-format = {tag}%s")
        holder = hold(setup.rival, "account:1")
        program = Program(*command, cluster.url(), "account:1")
        wait_for_queue(program, "account:1")
        assert not program.out
        holder.end()
        assert (program.wait().code, program.out) == (0, "working on account:1\n")


def test_the_transfer_waits_for_an_account_of_the_other_version(
    setup: Setup, urls: list[str]
) -> None:
    holder = hold(setup.rival, "account:b")
    program = Program(*prepare("examples/python/transfer.py", setup), "a", "b")
    wait_for_queue(program, "account:b")
    assert not program.out
    holder.end()
    assert (program.wait().code, program.out) == (0, "working on account:a account:b\n")


def test_a_request_to_the_server_waits_for_the_other_version(setup: Setup, urls: list[str]) -> None:
    command, port = prepare("examples/server.c", setup), free_ports(1)
    holder = hold(setup.rival, "account/alice")
    server = Program(*command, str(port), *urls)
    with socket.socket() as request:
        until(lambda: request.connect_ex(("127.0.0.1", port)) == 0)
        request.settimeout(PATIENCE_S)
        request.sendall(b"alice 10\n")
        wait_for_queue(server, "account/alice")
        assert "begin" not in server.out
        holder.end()
        assert request.recv(64) == b"done\n"
    assert server.end().code == 0


def test_sellers_on_both_libraries_sell_each_item_once(
    release: Version, nodes: list[Server], urls: list[str]
) -> None:
    def shop(library: Version) -> Command:
        *command, program = prepare("examples/oversell.c", Setup(release, library))
        name = "./current" if library == CURRENT else "./released"
        os.rename(program, name)
        return [*command, name, nodes[0].address]

    released, current = shop(release), shop(CURRENT)
    assert Program(*current, "fill", "200").wait().code == 0
    sellers = [Program(*command, "sell", *urls) for command in [released, current] * 2]
    assert [seller.wait().code for seller in sellers] == [0] * 4
    assert Program(*current, "count").wait().out == "200 sales, 200 items sold, 0 left\n"


# ---- Passing a lease on --------------------------------------------------------------------------


def call(version: Version, line: str, *words: str) -> Program:
    return Program(*version.command, *line.split(), *words).wait()


def python(version: Version, code: str, *arguments: str) -> Program:
    interpreter = [f"PYTHONPATH={version.tree}/python", "python3", "-B", "-c"]
    return Program(*version.with_library, *interpreter, code, *arguments)


def test_the_command_passes_a_lease_to_the_other_version(
    pair: tuple[Version, Version], urls: list[str]
) -> None:
    one, other = pair
    token = call(one, "lock --ttl 60s deploy").out.strip()
    assert call(other, "run -n deploy true").code == 75
    assert call(other, "extend deploy", token).code == 0
    assert call(one, "run -n deploy true").code == 75
    assert call(other, "unlock deploy", token).code == 0
    assert call(one, "run -w 10s deploy true").code == 0


SENDER = """
import redlock
with redlock.Client() as client:
    lock = client.lock("import", ttl=60)
    lock.acquire()
    token = lock.token
    lock.leave()
print(token.hex())
"""
RECEIVER = """
import os, sys, time, redlock
with redlock.Client() as client:
    lock = client.lock("import", ttl=60, token=bytes.fromhex(sys.argv[1]))
    lock.extend()
    print("adopted", flush=True)
    while not os.path.exists("stop"):
        time.sleep(0.05)
    lock.release()
"""


def test_a_program_passes_a_lease_to_the_other_version(
    pair: tuple[Version, Version], urls: list[str]
) -> None:
    one, other = pair
    receiver = python(other, RECEIVER, python(one, SENDER).wait().out)
    until(lambda: receiver.out or receiver.code is not None)
    assert call(one, "run -n import true").code == 75
    pathlib.Path("stop").touch()
    assert receiver.wait().code == 0
    assert call(one, "run -w 10s import true").code == 0


# ---- Semaphores ----------------------------------------------------------------------------------

PERMITS = 6
# Asks for a permit again and again, and logs its name when it gets one and before it releases it.
PERMIT_WORKER = f"""
import os, sys, time, redlock
with redlock.Client() as client, open("log", "a", buffering=1) as log:
    while not os.path.exists("stop"):
        with client.lock("pool", permits={PERMITS}):
            log.write("in %s\\n" % sys.argv[1])
            time.sleep(0.1)
            log.write("out %s\\n" % sys.argv[1])
"""


def test_waiters_of_both_versions_get_their_turn_at_a_saturated_semaphore(
    pair: tuple[Version, Version], urls: list[str]
) -> None:
    many, few = pair

    def wait_for_turns(count: int) -> None:
        """No worker stops meanwhile, so none gets its turn only because the others are done."""
        begin = len(read("log"))
        lines = [f"in {number}\n" for number in range(len(workers))]
        until(lambda: min(map(read("log")[begin:].count, lines)) >= count)

    workers = [python(many, PERMIT_WORKER, str(number)) for number in range(2 * PERMITS)]
    wait_for_turns(1)
    workers += [python(few, PERMIT_WORKER, str(2 * PERMITS + number)) for number in range(2)]
    wait_for_turns(3)
    pathlib.Path("stop").touch()
    assert {worker.wait().code for worker in workers} == {0}
    changes = [1 if line.startswith("in") else -1 for line in read("log").splitlines()]
    assert max(itertools.accumulate(changes)) <= PERMITS


# ---- Readers and writers -------------------------------------------------------------------------

# As PERMIT_WORKER. Its name begins with r for a reader, and with w for a writer.
CATALOG_WORKER = PERMIT_WORKER.replace(f"permits={PERMITS}", 'shared=sys.argv[1][0] == "r"')


@pytest.mark.parametrize("writers", ["released", "current", "both"])
def test_readers_and_writers_of_both_versions_take_turns(
    release: Version, writers: str, urls: list[str]
) -> None:
    def start(version: Version, name: str) -> Program:
        return python(version, CATALOG_WORKER, name)

    def wait_for_turns(*names: str) -> None:
        begin = len(read("log"))
        until(lambda: all(read("log")[begin:].count(f"in {name}\n") >= 3 for name in names))

    workers = [start(release, "r-old")]
    wait_for_turns("r-old")
    workers.append(start(CURRENT if writers == "current" else release, "w1"))
    workers.append(start(release if writers == "released" else CURRENT, "w2"))
    wait_for_turns("w1", "w2")
    workers += [start(CURRENT, "r1"), start(CURRENT, "r2")]
    wait_for_turns("w1", "w2", "r-old", "r1", "r2")
    pathlib.Path("stop").touch()
    assert {worker.wait().code for worker in workers} == {0}
    inside: set[str] = set()
    for line in read("log").splitlines():
        inside ^= {line.split()[1]}
        assert len(inside) < 2 or not inside & {"w1", "w2"}


@pytest.mark.parametrize("waiter", [[], ["--shared"]], ids=["writer", "reader"])
def test_a_reader_admits_only_readers_of_the_other_version(
    pair: tuple[Version, Version], waiter: list[str], urls: list[str]
) -> None:
    one, other = pair
    holder = Program(*one.command, "run", "--shared", "job", "sh", "-c", "echo in; exec sleep 600")
    until(lambda: holder.out)
    second = Program(*other.command, "run", *waiter, "job", "true")
    if not waiter:
        wait_for_queue(second, "job")
        holder.end()
    assert second.wait().code == 0


def test_an_overdue_writer_of_a_release_keeps_its_place(
    release: Version, nodes: list[Server]
) -> None:
    def reader(ttl: str, *job: str) -> Program:
        return Program(*CURRENT.command, "run", "--shared", "--ttl", ttl, "job", *job)

    def markers() -> set[str]:
        return {server.ask("GET", "job:line:on") for server in nodes}

    long, short = (reader(ttl, "sh", "-c", "echo in; exec sleep 600") for ttl in ("40s", "1s"))
    until(lambda: long.out and short.out)
    writer = Program(*release.command, "run", "job", "sh", "-c", "echo writer >>log")
    wait_for_queue(writer, "job")
    late = reader("1s", "sh", "-c", "echo reader >>log")
    until(lambda: all(server.ask("ZCARD", "job:line") == 2 for server in nodes))
    long.end()  # The writer sleeps for that reader's TTL, and the next one resets the marker.
    assert Program(*CURRENT.command, "run", "-w", "300ms", "job", "true").wait().code == 75
    until(lambda: any(marker.endswith(".5") for marker in markers()))
    until(lambda: not any(marker.endswith(".5") for marker in markers()))
    short.end()
    assert writer.wait().code == late.wait().code == 0
    assert read("log").split() == ["writer", "reader"]


# ---- Locks on several names ----------------------------------------------------------------------


def test_fencing_tokens_of_several_names_are_in_order_with_those_of_the_release(
    release: Version, nodes: list[Server]
) -> None:
    def fence(version: Version, names: str) -> int:
        return int(call(version, f"run --fence {names} printenv REDLOCK_FENCE").out)

    # The tokens are ahead of the clock, which would otherwise put them in order by itself.
    ahead = int((time.time() + 30) * 1_000_000)
    for server in nodes:
        server.ask("SET", "b:fence", ahead, "PX", 86400000)
    before, both = fence(release, "b"), fence(CURRENT, "--also b --also c a")
    assert ahead < before < both < min(fence(release, "a"), fence(release, "c"))


@pytest.mark.parametrize("held", ["b", "--shared b", "--also b c"])
def test_a_waiter_for_several_names_gets_its_turn_after_a_holder_of_the_release(
    release: Version, nodes: list[Server], held: str
) -> None:
    holder = hold(release.command, "--ttl=60s", *held.split())
    until(lambda: all(server.ask("EXISTS", "b") for server in nodes))
    job = ["sh", "-c", "echo both >>log"]
    waiters = [Program(*CURRENT.command, "run", "--fence", "--also", "b", "a", *job)]
    await_waiters(nodes, "b", 1)
    assert call(release, "run a true").code == 0
    waiters.append(Program(*release.command, "run", "b", "sh", "-c", "echo later >>log"))
    await_waiters(nodes, "b", 2)
    assert not read("log")
    holder.end()
    assert [waiter.wait().code for waiter in waiters] == [0, 0]
    assert read("log").split() == ["both", "later"]


def test_a_fenced_lock_on_several_names_excludes_every_kind_of_the_release(
    release: Version, urls: list[str]
) -> None:
    hold(CURRENT.command, "--fence", "--also", "b", "a")
    for wanted in "a", "--fence b", "--shared b", "--also b c":
        assert call(release, f"run -n {wanted} true").code == 75


# ---- The command, and early votes ----------------------------------------------------------------


@pytest.fixture(scope="module")
def servers() -> Iterator[list[Server]]:
    with running(3) as three:
        yield three


class Keys:
    """A key format that no client has used, and which therefore has its restart guard ahead."""

    def __init__(self, servers: list[Server], max_ttl_s: int = MAX_TTL_S) -> None:
        self.servers, self.prefix = servers, next(prefixes)
        self.options = ["--key-format", f"{self.prefix}%s", "--max-ttl", f"{max_ttl_s}s"]
        self.options += ["--node-timeout", "1s"]
        for server in servers:
            self.options += ["--node", server.url]

    def start(self, program: Command, verb: str, *words: str) -> Program:
        return Program(*program, verb, *self.options, *words)

    def run(self, program: Command, seconds: float, *options: str) -> Program:
        job = ["job", "sh", "-c", JOB, str(seconds)]
        return self.start(program, "run", "--fence", "--ttl", f"{MAX_TTL_S}s", *options, *job)


@pytest.fixture
def today() -> Command:
    return CURRENT.command


@pytest.fixture
def keys(servers: list[Server], today: Command) -> Keys:
    def are_old() -> bool:
        """With a margin, since traffic hides some ticks of a server's timer."""
        if Keys(servers, MAX_TTL_S + 1).run(today, 0, "-n").wait().code == 0:
            return True
        time.sleep(0.5)
        return False

    until(are_old)
    os.remove("log")
    return Keys(servers)


def turns() -> list[int]:
    """When each job began. No two may overlap, and their fencing tokens have to grow."""
    lines = [line.split() for line in read("log").splitlines()]
    ins, outs = lines[::2], lines[1::2]
    assert [line[:2] for line in outs] == [["out", fence] for _, fence, _ in ins]
    fences = [int(fence) for _, fence, _ in ins]
    assert fences == sorted(set(fences))
    return [int(at_us) for _, _, at_us in ins]


def test_an_early_lease_excludes_the_released_command_and_then_both_take_turns(
    release: Version, today: Command, keys: Keys
) -> None:
    released = release.command
    early = keys.run(today, MAX_TTL_S + 1.5, "-n")  # It outlasts the guard.
    until(lambda: read("log") or early.code is not None)
    others = [keys.run(program, 0.05) for program in [released, today] * 3]
    assert [job.wait().code for job in [early, *others]] == [0] * 7
    for program in released, today, released:
        assert keys.run(program, 0).wait().code == 0
    assert len(turns()) == 10


# ---- Fenced repairs ------------------------------------------------------------------------------


def run_fenced(version: Version, urls: list[str], *options: str) -> Program:
    """The job lasts until there is a file named stop."""
    job = JOB.replace('sleep "$0"', "until [ -e stop ]; do sleep 0.05; done")
    words = ["--fence", "--ttl", "6s", "--node-timeout", "5s", *options]
    words += [f"--node={url}" for url in urls]
    return Program(*version.command, "run", *words, "job", "sh", "-c", job)


def stored_fence(server: Server) -> int:
    return int(server.ask("GET", "job:fence") or 0)


def test_a_fenced_holder_repairs_a_server_where_the_other_version_left_a_higher_token(
    pair: tuple[Version, Version], new_nodes: Callable[..., list[Server]], place: pathlib.Path
) -> None:
    one, other = pair
    first, second, third = new_nodes(3, old=True)
    urls = [first.url, second.url, third.url]
    link = place / "third"  # The holder cannot reach the third server until this exists.
    holder = run_fenced(one, [*urls[:2], f"unix://{link}"])
    until(lambda: read("log"))
    owner, fence = first.ask("GET", "job"), stored_fence(first)

    def lose() -> int:
        assert run_fenced(other, urls, "-n").wait().code == 75
        return stored_fence(third)

    higher = until(lose)
    assert higher > fence
    first.end()
    link.symlink_to(third.path)
    until(lambda: third.ask("GET", "job") == owner)
    assert stored_fence(third) >= higher

    waiters = [run_fenced(version, urls) for version in pair * 2]
    outlasted_ms = second.expiry("job")
    until(lambda: time.time() * 1000 > outlasted_ms)
    assert holder.code is None
    pathlib.Path("stop").touch()
    assert [job.wait().code for job in [holder, *waiters]] == [0] * 5
    assert len(turns()) == 5


# ---- Stored data, after a restart of the servers -------------------------------------------------

each_release = pytest.mark.parametrize("release", earlier_releases.COMMITS, indirect=True)


@pytest.fixture
def durable(
    pair: tuple[Version, Version],
    new_servers: Callable[..., list[Server]],
    settings: Callable[..., None],
) -> list[Server]:
    """Servers that keep their data, admitted by the first version of the pair. A quorum needs both,
    so each has the key of every lease."""
    two = new_servers(2, *DURABLE, fresh=True)
    settings("nodes = " + ",".join(server.url for server in two), "node-timeout = 5s")
    assert call(pair[0], "admit").code == 0
    return two


def restart(servers: list[Server], *clients: Program) -> None:
    """The clients stay stopped, so that they cannot restore what a server has lost."""
    for client in clients:
        client.process.send_signal(signal.SIGSTOP)
    for server in servers:
        server.restart()


@each_release
def test_a_stored_lock_and_its_queue_pass_to_the_other_version(
    pair: tuple[Version, Version], durable: list[Server]
) -> None:
    one, other = pair

    def tickets(server: Server) -> set[str]:
        return set(server.ask("ZRANGE", "job:line", 0, -1))

    def join(version: Version, place: int) -> Program:
        before = [tickets(server) for server in durable]
        waiter = Program(*version.command, "run", "job", "sh", "-c", f"echo {place} >>log")
        until(lambda: all(tickets(server) - old for server, old in zip(durable, before)))
        return waiter

    token = call(one, "lock -n --ttl 60s job").out.strip()
    first = join(one, 1)
    restart(durable, first)
    assert json.loads(call(other, "status --json job").out)["in_line"] == 1
    assert call(other, "run -n job true").code == 75
    second = join(other, 2)
    # Without a subscription, the first ticket may be removed as dead. Its client keeps its place.
    first.process.send_signal(signal.SIGCONT)
    until(lambda: all(len(server.ask("PUBSUB", "CHANNELS")) == 2 for server in durable))
    until(lambda: all(len(tickets(server)) == 2 for server in durable))
    assert call(other, "extend job", token).code == 0
    assert call(other, "unlock job", token).code == 0
    assert first.wait().code == second.wait().code == 0
    assert read("log").split() == ["1", "2"]


@each_release
def test_a_stored_reader_outlasts_a_reader_of_the_other_version(
    pair: tuple[Version, Version], durable: list[Server]
) -> None:
    one, other = pair
    restart(durable, hold(one.command, "--ttl=60s", "--shared", "job"))
    assert call(other, "run -n --shared job true").code == 0
    assert call(other, "run -n job true").code == 75


@each_release
def test_a_stored_permit_counts_for_the_other_version(
    pair: tuple[Version, Version], durable: list[Server]
) -> None:
    one, other = pair
    restart(durable, hold(one.command, "--ttl=60s", "--permits=2", "pool"))
    hold(other.command, "--permits=2", "pool")
    assert call(other, "run -n --permits=2 pool true").code == 75


@each_release
def test_a_stored_record_makes_the_other_version_skip_the_job(
    pair: tuple[Version, Version], durable: list[Server]
) -> None:
    one, other = pair
    first = Program(*one.command, "run", "--once", "1h", "job", "true")
    until(lambda: all(server.ask("TTL", "job") > 3000 for server in durable))
    restart(durable, first)
    skipped = call(other, "run --once 1h job echo ran")
    assert (skipped.code, skipped.out) == (0, "")


@pytest.mark.parametrize("options", ["--also other", "--fence", "--shared", "--permits 1"])
def test_a_holder_of_the_release_stops_before_its_revoked_lock_is_granted(
    release: Version, options: str, urls: list[str]
) -> None:
    job = ["sh", "-c", "trap '' TERM; echo $$; exec sleep 600"]
    holder = Program(*release.command, "run", "--ttl", "3s", *options.split(), "job", *job)
    pid = until(lambda: holder.out).strip()
    assert call(CURRENT, "revoke job").code == 0
    wanted = {"--also other": "other", "--permits 1": "--permits 1 job"}.get(options, "job")
    assert call(release, f"run {wanted} test ! -e /proc/{pid}/cwd").code == 0
    assert holder.wait().code == 79


def test_a_running_job_makes_the_other_version_skip_it(
    pair: tuple[Version, Version], durable: list[Server]
) -> None:
    one, other = pair
    Program(*one.command, "run", "--once", "1h", "job", "sleep", "600")
    until(lambda: all(server.ask("EXISTS", "job") for server in durable))
    skipped = call(other, "run --once 1h job echo ran")
    assert (skipped.code, skipped.out) == (0, "")


@each_release
def test_the_other_version_exceeds_a_stored_fencing_token(
    pair: tuple[Version, Version], durable: list[Server]
) -> None:
    def fence(version: Version) -> int:
        return int(call(version, "run --fence job printenv REDLOCK_FENCE").out)

    # The tokens are ahead of the clock, which would otherwise put them in order by itself.
    ahead = int((time.time() + 50) * 1_000_000)
    for server in durable:
        server.ask("SET", "job:fence", ahead, "PX", 86400000)
    stored = fence(pair[0])
    restart(durable)
    assert fence(pair[1]) > stored > ahead


@each_release
@pytest.mark.parametrize("kind", [SentinelGroup, Cluster])
def test_both_versions_share_a_term_until_the_master_restarts(
    pair: tuple[Version, Version], settings: Callable[..., None], kind: type
) -> None:
    one, other = pair
    with kind(replicas=0, configuration=DURABLE) as group:
        settings(f"nodes = {group.url()}", "node-timeout = 1s", f"max-ttl = {MAX_TTL_S}s")
        master = group.master()

        def term_after_lock(version: Version) -> str:
            assert call(version, f"run --ttl {MAX_TTL_S}s job true").code == 0
            return str(master.ask("GET", *master.ask("KEYS", "*:term")))

        first = term_after_lock(one)
        assert term_after_lock(other) == first
        master.restart()
        assert master.ask("KEYS", "*:term")
        second = term_after_lock(other)
        assert term_after_lock(one) == second != first
