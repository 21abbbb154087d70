"""What the command and the library report while the restart guard lasts: why a client waits, and
that all servers are needed while their votes are early."""

import json
import os
import re
import signal
from collections.abc import Callable

import pytest

from built import CLIENT
from processes import Program, Terminal, hold, redlock, start, take, until
from servers import Server

NewNodes = Callable[..., list[Server]]
WAIT = "wait for the startup delay"
RECORD = "redlock:incarnation:ran"


def age(servers: list[Server]) -> list[Server]:
    """As if the servers had run for an hour before their first client: the first log-in records
    their statistics, and these are replaced. So the guard has its default length."""
    redlock("status -q")
    for server in servers:
        head, *numbers = server.ask("GET", RECORD).split()
        numbers[:6] = "3600 36001 10 10 9000000 9000000".split()
        server.ask("SET", RECORD, " ".join([head, *numbers]))
    return servers


@pytest.fixture
def early(new_nodes: NewNodes) -> list[Server]:
    return age(new_nodes(3))


def assert_explained(text: str, why: str) -> None:
    assert re.search(r"votes in \d+ s", text)
    assert text.count(WAIT) == 1 and why in text and "of 3 needed" not in text
    assert "admit" not in text


def test_each_way_to_wait_explains_a_server_that_has_just_started(new_nodes: NewNodes) -> None:
    age(new_nodes(3)[:1])  # The nodes wait for different reasons.
    lines = ["run job true", "lock job", "run --permits 2 job true", "run --shared job true"]
    lines += ["run -n job true", "lock -w 100ms job"]
    tools = [start(line) for line in lines]
    terminal = Terminal(os.environ["REDLOCK_TOOL"], "run", "--once", "1h", "job", "true")
    for tool in tools:
        until(lambda: tool.err.endswith("\n"))
        assert_explained(tool.err, "new or restarted node")
    terminal.expect(WAIT)
    os.kill(terminal.pid, signal.SIGTERM)


def test_a_max_ttl_of_10_seconds_allows_the_default_ttl(early: list[Server]) -> None:
    assert redlock("run -n --max-ttl 10s job true").code == 0


def test_servers_that_come_up_during_the_wait_are_explained(new_nodes: NewNodes) -> None:
    [server] = new_nodes(1)
    server.end()
    tool = start("run job true")
    until(lambda: "Connection refused" in tool.err)
    server.start()
    until(lambda: WAIT in tool.err)


def test_a_single_remote_server_is_named_as_the_reason(new_nodes: NewNodes) -> None:
    [server] = age(new_nodes(1))
    assert "1 of 1 nodes can vote, 1 needed\n" in redlock("status").out
    # This leads to the same server, but is no loopback address.
    result = redlock(f"run -n --node redis://0.0.0.0:{server.port} job true")
    assert result.code == 69
    assert_explained(result.err, "a single remote server")


def test_status_says_that_all_are_needed_and_for_how_long(early: list[Server]) -> None:
    result = redlock("status --free job")
    assert result.code == 0 and "job: free\n" in result.out and "warning" not in result.out
    said = r"3 of 3 nodes can vote, 3 needed until the restart guard is over in \d+ s, then 2\n"
    assert re.search(said, result.out)
    found = json.loads(redlock("status --json job").out)
    assert (found["quorum"], found["voters"], found["lists"][0]["needed"]) == (3, 3, 3)
    assert found["waiting"] == "pauses"
    for node in found["nodes"]:
        assert node["can_vote"] and node["guard_ms"] == 0 and 0 < node["early_ms"] < 62000


def test_a_key_on_one_server_is_in_the_way(early: list[Server]) -> None:
    early[0].ask("SET", "job", "another-owner", "PX", 60000)
    result = redlock("status --free job")
    assert result.code == 75 and "neither held nor free" in result.out
    assert redlock("run -n job true").code == 75


def test_a_server_without_memory_leaves_no_quorum(early: list[Server]) -> None:
    early[0].ask("CONFIG", "SET", "maxmemory", 1)
    result = redlock("status")
    assert result.code == 69 and "2 of 3 nodes can vote, 3 needed until" in result.out
    assert redlock("status -q").code == 69
    result = redlock("run -n job true")
    assert result.code == 69 and "all nodes are needed" in result.err


def test_once_outwaits_the_guard_if_a_majority_is_well(early: list[Server]) -> None:
    early[0].ask("CONFIG", "SET", "maxmemory", 1)
    # Other trouble ends the wait after 5 s.
    tool = start("run --once 1h --max-ttl 7s job echo ran")
    until(lambda: tool.out or tool.code is not None)
    assert tool.out == "ran\n"


def test_a_failed_renewal_says_that_all_were_needed(early: list[Server]) -> None:
    tool = hold("--ttl 4s job")
    early[2].end()
    assert tool.wait().code == 79
    # If a retry is under way at that moment, the message describes the nodes instead of its votes.
    why = "all nodes are needed until the restart guard is over|or once all nodes are available"
    assert re.search(why, tool.err)


def test_the_wait_for_a_missing_server_ends_when_it_is_back(early: list[Server]) -> None:
    early[2].ask("ACL", "SETUSER", "default", "off")
    tool = start("run job echo ran")
    until(lambda: tool.err.endswith("\n"))
    assert_explained(tool.err, "or once all nodes are available")
    early[2].ask("ACL", "SETUSER", "default", "on")
    assert (tool.wait().code, tool.out) == (0, "ran\n")


def test_admit_ends_the_need_for_all(early: list[Server]) -> None:
    assert redlock("admit").code == 0
    assert "3 of 3 nodes can vote, 2 needed\n" in redlock("status").out
    early[0].end()
    assert redlock("run -n job true").code == 0


def test_admit_does_not_take_early_votes_for_success(early: list[Server]) -> None:
    take("job")
    result = redlock("admit")
    assert result.code == 69 and result.out.count("unchanged") == 3
    assert "3 needed until" in redlock("status").out


def test_metrics_count_nodes_that_vote_early(early: list[Server]) -> None:
    urls = [server.url for server in early]
    words = [CLIENT, "job", "10000", "5000", *urls]
    text = Program(*words, feed="look\nstats\n").wait().out
    for name, value in ("up", "1"), ("can_vote", "1"):
        assert len(re.findall(rf"^redlock_node_{name}{{.*}} {value}$", text, re.MULTILINE)) == 3
