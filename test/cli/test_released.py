"""Today's `redlock` command beside the released one, which has no early votes, on servers that have
run for longer than the longest TTL. The released one is built from the repository's history."""

import itertools
import os
import pathlib
import subprocess
import time
from collections.abc import Iterator

import pytest

from processes import Program, read, until
from servers import Server, running

RELEASE = "7a3223f"
ROOT = pathlib.Path(__file__).resolve().parents[2]
MAX_TTL_S = 4
# Logs when it begins and ends, with its fencing token.
JOB = 'note() { echo "$1 $REDLOCK_FENCE $(date +%s%6N)" >>log; }; note in; sleep "$0"; note out'
Command = list[str]
prefixes = (f"{number}:" for number in itertools.count())


@pytest.fixture(scope="module")
def released() -> Command:
    """It stays in the build directory for the next run."""
    room = pathlib.Path(os.environ["REDLOCK_BUILT"]).parents[1] / f"released-{RELEASE}"
    tree, build = room / "tree", room / "build"
    if not (build / "build.ninja").exists():
        archive = subprocess.run(["git", "-C", ROOT, "archive", RELEASE], capture_output=True)
        if archive.returncode != 0:
            pytest.skip(f"this checkout does not have commit {RELEASE}")
        tree.mkdir(parents=True, exist_ok=True)
        subprocess.run(["tar", "-x", "-C", tree], input=archive.stdout, check=True)
        options = [f"-D{part}=disabled" for part in ("tests", "examples", "bench")]
        subprocess.run(["meson", "setup", "-Dbuildtype=plain", *options, build, tree], check=True)
    subprocess.run(["ninja", "-C", build, "cli/redlock"], check=True)
    # Meson puts today's library on this path, where the released command would find it first.
    return ["env", f"LD_LIBRARY_PATH={build / 'lib'}", str(build / "cli/redlock")]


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

    def guard_end_us(self) -> int:
        """When the second of the three servers begins to vote in the ordinary way."""
        texts = [server.ask("GET", f"{self.prefix}redlock:incarnation") for server in self.servers]
        return sorted(int(text.split(":")[1]) for text in texts)[1] + MAX_TTL_S * 1_000_000


@pytest.fixture
def today() -> Command:
    return [os.environ["REDLOCK_BUILT"]]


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
    released: Command, today: Command, keys: Keys
) -> None:
    early = keys.run(today, MAX_TTL_S + 1.5, "-n")  # It outlasts the guard.
    until(lambda: read("log") or early.code is not None)
    others = [keys.run(program, 0.05) for program in [released, today] * 3]
    assert [job.wait().code for job in [early, *others]] == [0] * 7
    for program in released, today, released:
        assert keys.run(program, 0).wait().code == 0
    assert len(turns()) == 10


def test_the_released_command_waits_out_its_guard_while_todays_votes_early(
    released: Command, today: Command, keys: Keys
) -> None:
    assert keys.run(today, 0, "-n").wait().code == 0
    assert keys.run(released, 0).wait().code == 0
    assert turns()[1] >= keys.guard_end_us()


def test_all_wait_if_the_released_command_logs_in_first(
    released: Command, today: Command, keys: Keys
) -> None:
    keys.start(released, "status").wait()
    jobs = [keys.run(program, 0) for program in (today, released)]
    assert [job.wait().code for job in jobs] == [0, 0]
    assert turns()[0] >= keys.guard_end_us()
