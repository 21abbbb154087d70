"""Two clients whose settings do not fit can hold one lock: the tool says so, on both sides."""

import json

import pytest

from processes import hold, redlock, start, until

SHORT = "--max-ttl 3s --ttl 3s"  # So that clients look for each other every second.
FIVE = "uses 5 nodes, and this client 3 of them: their majorities need not overlap"
THREE = "uses 3 of the 5 nodes of this client"


@pytest.fixture
def other(nodes):
    """A client with a list of its own, which holds a lock."""
    return hold(" ".join([SHORT, *(f"--node {server.url}" for server in nodes[:3]), "a"]))


def test_each_side_says_once_what_does_not_fit(other):
    tool = start(f"run {SHORT} b sleep 4")
    until(lambda: FIVE in other.err)
    assert tool.wait().code == 0
    assert tool.err.startswith("redlock: b: warning: ") and tool.err.count("\n") == 1
    assert THREE in tool.err and "(sh, process " in tool.err
    assert other.err.startswith("redlock: a: warning: ") and other.err.count("\n") == 1


def test_the_verb_lock_warns_of_a_mismatch_too(other):
    result = redlock(f"lock -n {SHORT} b")
    assert result.code == 0
    assert result.err.startswith("redlock: b: warning: ") and THREE in result.err


def test_a_machine_that_skips_the_job_prints_no_warning(other):
    result = redlock(f"run -n --quiet-if-held {SHORT} a echo ran")
    assert (result.out, result.err) == ("", "")


@pytest.mark.parametrize("wait", ["-n", "-w 1"])
def test_a_client_that_refuses_runs_nothing(other, wait):
    result = redlock(f"run {wait} {SHORT} --mismatch refuse b echo ran")
    assert (result.code, result.out) == (78, "")
    assert "other clients use a different node list" in result.err and THREE in result.err


def test_a_client_that_does_not_look_says_nothing(other):
    result = redlock(f"run -n {SHORT} --mismatch ignore b true")
    assert (result.code, result.err) == (0, "")


def test_status_warns_of_a_mismatch_and_leaves_nothing(other):
    assert THREE in redlock("status --max-ttl 3s").out
    told = json.loads(redlock("status --max-ttl 3s --json").out)
    assert [THREE in warning["message"] for warning in told["warnings"]] == [True]
    assert other.err == ""


def test_the_settings_file_can_refuse_a_mismatch(other, nodes, place, monkeypatch):
    urls = " ".join(server.url for server in nodes)
    (place / "conf").write_text(f"nodes = {urls}\nmax-ttl = 3s\nttl = 3s\nmismatch = refuse\n")
    monkeypatch.setenv("REDLOCK_CONFIG", str(place / "conf"))
    monkeypatch.delenv("REDLOCK_NODES")
    assert redlock("run -n b true").code == 78
    assert redlock("run -n --mismatch ignore b true").code == 0
