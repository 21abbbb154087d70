"""`run` without a command: the lock is held for a shell or a service manager."""

import json
import os
import signal
import socket
import subprocess

import pytest

from processes import redlock, start, until
from server_faults import freeze
from servers import count


def held(line, **options):
    tool = start(f"run {line}", **options)
    until(lambda: tool.out.endswith("\n"))
    return tool


# Standard input is /dev/null here, as under a service manager.
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT])
def test_a_signal_ends_the_hold_and_dev_null_does_not(nodes, number):
    tool = held("alone")
    assert tool.out == "redlock: alone: held until Ctrl-C or TERM\n"
    assert redlock("run -n alone true").code == 75
    tool.process.send_signal(signal.SIGUSR1)
    assert tool.runs_on()
    assert tool.end(number).code == 0
    assert count(nodes, "alone") == 0


def test_the_end_of_a_pipe_ends_the_hold_and_that_of_a_file_does_not(nodes):
    assert held("file", feed="text\n").runs_on()
    reader, writer = os.pipe()
    with os.fdopen(reader) as pipe:
        tool = held("pipe", feed=pipe)
    os.write(writer, b"skipped\n")
    assert tool.runs_on()
    os.close(writer)
    assert tool.wait().code == 0
    assert count(nodes, "pipe") == 0


def test_a_single_operand_after_dashes_is_refused(nodes):
    result = redlock("run -q -- /path/job")
    assert result.code == 64 and "is NAME missing" in result.err
    for line in ("/path/job", "-- -name", "-- name echo", "-c echo -- name"):
        assert held(line).end().err == ""


def test_the_hold_is_told_in_json_or_not_at_all(nodes):
    tool = held("--json --fence json")
    assert tool.end().code == 0
    told = json.loads(tool.out)
    assert (told["event"], told["name"]) == ("held", "json") and told["fence"] > 0
    tool = start("run -q quiet")
    until(lambda: count(nodes, "quiet") == 5)
    assert (tool.end().code, tool.out, tool.err) == (0, "", "")


# What relies on the lock has time to stop: nothing is released, and the end comes early.
def test_a_hold_that_loses_its_lease_leaves_the_lock_to_end_by_itself(nodes):
    tool = held("--ttl 6s --kill-after 2s lost")
    until(lambda: count(nodes, "lost") == 5)
    freeze(nodes[:3])
    assert tool.wait().code == 79
    assert "lock lost: another client may have the lock in" in tool.err
    assert count(nodes, "lost") == 2


def test_a_hold_whose_guardian_is_killed_releases_nothing(nodes):
    tool = held("unguarded")
    until(lambda: count(nodes, "unguarded") == 5)
    guardian = int(subprocess.check_output(["pgrep", "-P", str(tool.pid)]))
    os.kill(guardian, signal.SIGKILL)
    assert tool.wait().code == 79
    assert count(nodes, "unguarded") == 5


def test_a_service_manager_is_notified(nodes, place, monkeypatch):
    monkeypatch.setenv("NOTIFY_SOCKET", str(place / "notify"))
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind("notify")
        # With a command, the socket is the command's.
        assert redlock("run notify true").code == 0
        with pytest.raises(BlockingIOError):
            manager.recv(300, socket.MSG_DONTWAIT)
        tool = start("run notify")
        manager.settimeout(30)
        assert manager.recv(300) == b"READY=1\nSTATUS=holds the lock notify"
    assert tool.end().code == 0
