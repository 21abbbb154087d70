"""Runs the servers and the job of the Kubernetes manifests as local processes, with the arguments
and the list of nodes from the manifests."""

import contextlib
import pathlib
import re

import pytest

from processes import redlock
from project import ROOT
from servers import INCARNATION, Connection, Server, ServerError

STATEFUL_SET = (ROOT / "examples/kubernetes/nodes.yaml").read_text(encoding="utf-8")
JOB = (ROOT / "examples/kubernetes/job.yaml").read_text(encoding="utf-8")
PASSWORD = "0123456789abcdef"


def container_arguments(manifest):
    items = re.search(r" args:\n((?: +[-#] .*\n)+)", manifest)[1]
    return re.findall(r'^ +- "?(.*?)"?$', items, re.MULTILINE)


class Pod(Server):
    arguments = [
        {"/data": ".", "$(REDISCLI_AUTH)": PASSWORD}.get(argument, argument)
        for argument in container_arguments(STATEFUL_SET)
    ]


@pytest.fixture
def pods(place, first_port, monkeypatch):
    """The five servers. REDLOCK_NODES is the job's list, with addresses in place of host names."""
    assert Pod.arguments[0] == "--dir"
    with contextlib.ExitStack() as cleanup:
        pods = []
        for number in range(5):
            pods.append(Pod(place / str(number), port=first_port + number))
            cleanup.callback(pods[-1].end)
        listed = re.findall(r"redis://:\$\(REDLOCK_PASSWORD\)@redlock-(\d)\.redlock,?\n", JOB)
        urls = [f"redis://:{PASSWORD}@{pods[int(number)].address}" for number in listed]
        monkeypatch.setenv("REDLOCK_NODES", ",".join(urls))
        yield pods


def test_a_node_syncs_each_change_and_evicts_no_lock(pods):
    assert pods[0].ask("CONFIG", "GET", "appendfsync")[1] == "always"
    assert pods[0].ask("CONFIG", "GET", "maxmemory-policy")[1] == "noeviction"


def test_the_password_is_required_and_not_in_the_process_list(pods):
    with Connection(("127.0.0.1", pods[0].port)) as client:
        with pytest.raises(ServerError, match="^NOAUTH"):
            client.ask("GET", "x")
    assert PASSWORD not in pathlib.Path(f"/proc/{pods[0].pid}/cmdline").read_text()


def test_the_job_names_the_five_nodes(pods):
    assert redlock("status --json").out.count('"role":"master"') == 5


def test_a_new_node_does_not_vote_at_first_but_before_its_pod_is_ready(pods):
    guard_ms = max(map(int, re.findall(r'"guard_ms":(\d+)', redlock("status --json").out)))
    delay_s = int(re.search(r"\n *initialDelaySeconds: (\d+)", STATEFUL_SET)[1])
    assert 0 < guard_ms < delay_s * 1000


def test_the_job_runs_under_the_lock_once_the_nodes_are_admitted(pods):
    assert redlock("admit").code == 0
    arguments = ["echo" if each.startswith("/") else each for each in container_arguments(JOB)]
    assert arguments[0] == "run"
    job = redlock(*arguments, "done by the job")
    assert (job.code, job.out) == (0, "done by the job\n")


def test_a_node_that_was_killed_has_forgotten_nothing(pods):
    assert redlock("admit").code == 0
    born = pods[0].ask("GET", INCARNATION).split(":")[1]
    pods[0].restart()
    redlock("status")
    assert pods[0].ask("GET", INCARNATION).split(":")[1] == born
