"""The subcommands and options of the redlock command, on each kind of group."""

import json
import signal

import pytest

from command import HELD, attempt, hold, redlock, start, status
from groups import Cluster, SentinelGroup
from processes import lives, read, until


@pytest.fixture(scope="module", params=["sentinel", "cluster", "three voters"])
def kind(request):
    return request.param


@pytest.fixture(scope="module")
def group(kind):
    with (SentinelGroup if kind == "sentinel" else Cluster)(password="sesame") as group:
        group.query = {"voters": 3} if kind == "three voters" else {}
        yield group


def flush(group):
    for server in group.servers if group.kind == "cluster" else [group.master()]:
        server.ask("FLUSHALL")


@pytest.fixture
def url(group):
    flush(group)
    group.vote_at_once()
    return group.url(**group.query)


def test_a_lease_passes_from_lock_to_extend_and_unlock(url):
    token = redlock("lock", url, "-n --ttl 20s job").out.strip()
    assert redlock("extend", url, f"--ttl 60s job {token}").code == 0
    assert status(url, "job")["remaining_ms"] > 20000
    assert redlock("status", url, "-q --free job").code == HELD
    assert redlock("unlock", url, f"job {token}").code == 0
    assert redlock("status", url, "--free job other").code == 0


def test_a_lease_on_two_names_is_listed_and_revoked(url):
    holder = hold(url, "--ttl 6s --also other")
    for verb, kind in (("list", "exclusive"), ("revoke", "revoked")):
        locks = json.loads(redlock(verb, url, "--json " + "job" * (verb == "revoke")).out)["locks"]
        found = [(lock["name"], lock["kind"], lock["holder"]["pid"]) for lock in locks]
        assert found == [("job", kind, holder.pid), ("other", kind, holder.pid)]
    assert holder.wait().code == 79


@pytest.mark.parametrize(
    "ours, theirs, role",
    [
        ("--fence", "--fence", "holder"),
        ("--node-may-change", "--unseen-failovers refuse", "holder"),
        ("--also other", "", "holder"),
        ("--shared", "", "reader"),
        ("--permits 1", "--permits 1", "permit"),
    ],
)
def test_status_names_the_holder_and_the_waiter_that_follows_it(url, ours, theirs, role):
    holder = hold(url, f"--ttl 60s {ours}")
    waiter = start("run", url, f"{theirs} job true")
    expected = [(role, holder.pid), ("waiting", waiter.pid)]
    until(lambda: [(it["role"], it["pid"]) for it in status(url, "job")["clients"]] == expected)
    holder.end()
    assert (waiter.wait().code, waiter.err) == (0, "")


def test_once_outlasts_the_startup_delay_and_runs_the_job_on_one_machine(group, url):
    flush(group)
    line = "--max-ttl 5s --ttl 5s --once 10m job sh -c 'echo ran >>log'"
    machines = [start("run", url, line) for _ in range(3)]
    until(lambda: [machine.code for machine in machines].count(0) >= 2 and read("log"))
    assert read("log") == "ran\n"


def test_the_guardian_stops_the_job_of_a_killed_command(url):
    holder = hold(url, "--ttl 3s")
    holder.end(signal.SIGKILL)
    assert redlock("run", url, "job true").code == 0
    assert not lives(int(holder.out))


def test_a_credentials_file_works_and_the_metrics_name_each_voter(group, url, place):
    (place / "secret").write_text("sesame\n")
    bare = group.url(login="", **group.query)
    assert attempt(bare, "--credentials-file secret --min-hold 100ms --stats metrics").code == 0
    assert all(f'"{node["address"]}"' in read("metrics") for node in status(url)["nodes"])
