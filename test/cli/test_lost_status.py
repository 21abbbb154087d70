"""`run` exits with status 0 only if the lock was held for as long as the command ran."""

import json
import os
import pathlib
import signal
from collections.abc import Callable

import pytest

from processes import Program, redlock, start, until
from server_faults import freeze
from servers import Server, count

JOB = "echo; until [ -e go ]; do sleep 0.02; done; exit $0"


def begin(options: str, code: int = 0) -> Program:
    """No renewal is due during this job, which ends when the file `go` appears."""
    tool = start(f"run --ttl 1m {options} job sh -c", JOB, str(code))
    until(lambda: tool.out)
    return tool


def delete(servers: list[Server], key: str = "job") -> None:
    until(lambda: count(servers, key) == len(servers))
    for server in servers:
        server.ask("DEL", key)


@pytest.mark.parametrize("options, key", [
    ("", "job"), ("-q", "job"), ("--shared", "job"), ("--fence", "job"), ("--permits 1", "job#0"),
    ("--also other", "other"), ("--min-hold 1h", "job"), ("--permits 1 --min-hold 1h", "job#0"),
])
def test_a_loss_that_is_found_after_the_command_gives_79(
    nodes: list[Server], place: pathlib.Path, options: str, key: str
) -> None:
    tool = begin(options)
    delete(nodes, key)
    (place / "go").touch()
    assert tool.wait().code == 79
    assert ("another client may have held it too" in tool.err) == (options != "-q")


@pytest.mark.parametrize("options, key", [("", "job"), ("--also other", "other")])
def test_once_reports_such_a_loss_and_still_records_the_run(
    nodes: list[Server], place: pathlib.Path, options: str, key: str
) -> None:
    tool = begin(f"--once 1h --json {options}")
    delete(nodes, key)
    (place / "go").touch()
    until(lambda: all(server.ask("PTTL", key) > 60_000 for server in nodes))
    assert tool.end().code == 79
    result = json.loads(tool.err.splitlines()[-1])
    assert (result["status"], result["command_exit"]) == ("REDLOCK_ELOST", 0)


def test_a_failure_of_the_command_is_not_hidden_by_such_a_loss(
    nodes: list[Server], place: pathlib.Path
) -> None:
    tool = begin("", code=7)
    delete(nodes)
    (place / "go").touch()
    assert tool.wait().code == 7 and "the lock was lost" in tool.err


# ---- No other client can have had the lock during the command ------------------------------------


@pytest.mark.parametrize("fault", [lambda nodes: delete(nodes[:2]), freeze], ids=["few", "silent"])
def test_a_deleted_minority_and_silent_servers_are_no_loss(
    nodes: list[Server], place: pathlib.Path, fault: Callable[[list[Server]], None]
) -> None:
    tool = begin("--node-timeout 1s")
    fault(nodes)
    (place / "go").touch()
    assert tool.wait().code == 0


def test_a_deletion_after_the_command_is_no_loss(nodes: list[Server]) -> None:
    tool = start("run -v --ttl 1m --min-hold 1h job true")
    until(lambda: "held for another" in tool.err)
    delete(nodes)
    assert tool.end().code == 0


def test_keys_that_expire_after_the_command_are_no_loss(
    nodes: list[Server], place: pathlib.Path
) -> None:
    tool = begin("--ttl 3s")
    os.kill(tool.pid, signal.SIGSTOP)
    (place / "go").touch()
    until(lambda: count(nodes, "job") == 0)
    os.kill(tool.pid, signal.SIGCONT)
    assert tool.wait().code == 0
    assert redlock("run -n job true").code == 0
