"""`run`: a command never goes on without the lock."""

import os
import signal
import subprocess
import time

import pytest

from jobs import await_process, kill
from processes import Program, listens, lives, parent, read, redlock, start, stat, until
from server_faults import freeze
from servers import count

# A command with a child and a grandchild in its group; each prints the number of its process.
FAMILY = 'echo $$; [ $0 = 1 ] || sh -c "$1" $(($0 - 1)) "$1" & exec sleep 600'
DEAF = "trap '' TERM; " + FAMILY


class Family:
    """What is released at the end does not wait long for servers that are frozen by then."""

    def __init__(self, line, script):
        self.tool = start(f"run --node-timeout 1s {line} sh -c", script, "3", script)
        until(lambda: self.tool.out.count("\n") == 3)
        self.members = [int(pid) for pid in self.tool.out.split()]
        self.guardian = parent(self.members[0])

    def living(self):
        return sum(map(lives, self.members))


# A lease that has to end, and must not before the command is there: there is a third of it for a
# renewal.
@pytest.mark.parametrize("options, script", [("", FAMILY), ("", DEAF), ("--permits 2", DEAF)])
def test_a_command_is_ended_when_its_lease_cannot_be_renewed(nodes, options, script):
    family = Family(f"--ttl 3s {options} risk", script)
    freeze(nodes[:3])
    until(lambda: family.living() == 0)
    assert family.tool.wait().code == 79
    assert "lock lost, command stopped" in family.tool.err


# The command prints until when it lived. With no renewal possible, validity ends within one TTL of
# the last one.
def test_the_command_is_dead_before_validity_ends(nodes):
    script = "trap '' TERM; while :; do date +%s.%N; done"
    tool = start("run --node-timeout 1s --ttl 2s validity sh -c", script)
    until(lambda: tool.out)
    freeze(nodes[:3])
    frozen = time.time()
    assert tool.wait().code == 79
    assert float(tool.out.split()[-1]) < frozen + 2 - 0.022


def test_a_command_is_asked_to_end_before_it_is_killed(nodes):
    script = "trap 'echo asked; exit 0' TERM; echo; while :; do sleep 0.02; done"
    tool = start("run --node-timeout 1s --ttl 6s asked sh -c", script)
    until(lambda: tool.out)
    freeze(nodes[:3])
    assert (tool.wait().code, tool.out) == (79, "\nasked\n")


def delete(nodes, key):
    for server in nodes:
        server.ask("DEL", key)


# The first renewal comes after 2 s. For a lease that expires, TERM would come after 5 s.
def test_a_command_whose_keys_were_deleted_gets_term_at_once_and_kill_after_its_time(nodes):
    script = "trap 'date +%s.%N' TERM; date +%s.%N; while :; do sleep 0.02; done"
    tool = start("run --ttl 6s --kill-after 500ms deleted sh -c", script)
    until(lambda: tool.out)
    delete(nodes, "deleted")
    assert tool.wait().code == 79
    began, asked = map(float, tool.out.split())
    assert asked < began + 4 and time.time() > asked + 0.2
    assert "its keys were deleted" in tool.err and "lock lost, command stopped" in tool.err
    assert "running out" not in tool.err


@pytest.mark.parametrize("line, key", [("gone", "gone"), ("--permits 1 gone sleep 60", "gone#0")])
def test_a_hold_or_a_permit_whose_keys_were_deleted_names_the_cause(nodes, line, key):
    tool = start(f"run -v --ttl 2s {line}")
    until(lambda: "started process" in tool.err)
    delete(nodes, key)
    assert tool.wait().code == 79 and "its keys were deleted" in tool.err


# ---- The tool or its guardian is killed or stopped -----------------------------------------------


def test_nothing_survives_a_tool_that_is_killed(nodes):
    family = Family("shot", DEAF)
    assert family.tool.end(signal.SIGKILL).code == -signal.SIGKILL
    until(lambda: family.living() == 0)


def test_nothing_survives_a_guardian_that_is_killed(nodes):
    family = Family("unguarded", DEAF)
    assert parent(family.guardian) == family.tool.pid
    kill(family.guardian)
    assert family.tool.wait().code == 79
    assert family.living() == 0
    assert count(nodes, "unguarded") == 0


def test_the_command_dies_when_tool_and_guardian_are_both_killed(nodes):
    family = Family("alone", DEAF)
    # Stopped, the tool cannot step in before it is killed.
    kill(family.tool.pid, signal.SIGSTOP)
    kill(family.guardian)
    family.tool.end(signal.SIGKILL)
    until(lambda: family.living() == 0)


def test_a_guardian_that_is_frozen_is_woken_in_time(nodes):
    family = Family("--ttl 3s drowsy", DEAF)
    kill(family.guardian, signal.SIGSTOP)
    freeze(nodes[:3])
    until(lambda: family.living() == 0)
    assert family.tool.wait().code == 79


@pytest.mark.parametrize("number", [signal.SIGSTOP, signal.SIGTSTP])
def test_a_long_stop_ends_the_command(nodes, number):
    family = Family("--ttl 3s frozen", DEAF)
    kill(family.tool.pid, number)
    until(lambda: family.living() == 0)
    assert family.tool.end(signal.SIGCONT).code == 79


def test_signals_to_the_guardian_and_a_short_stop_do_no_harm(nodes):
    family = Family("--ttl 30s nap", FAMILY)
    for name in "INT TERM HUP QUIT USR1 USR2 PIPE ALRM TSTP".split():
        kill(family.guardian, getattr(signal, f"SIG{name}"))
    for number in (signal.SIGTSTP, signal.SIGCONT):
        kill(family.tool.pid, number)
        assert family.tool.runs_on()
    assert lives(family.guardian) and family.living() == 3
    assert family.tool.end().code == 143
    assert not lives(family.guardian)


def test_a_guardian_that_is_killed_early_ends_the_wait(nodes):
    Family("early", FAMILY)
    waiter = start("run early echo it runs")
    until(lambda: listens(waiter.pid))
    kill(int(subprocess.check_output(["pgrep", "-P", str(waiter.pid)])))
    assert (waiter.wait().code, waiter.out) == (79, "")
    assert "the process that watches the lease was killed" in waiter.err


# Killed before, while and after the command is started.
def test_a_kill_at_any_moment_leaves_nothing(nodes):
    tools = []
    for moment in range(60):
        tools.append(start(f"run moment{moment} sh -c 'echo $$; exec sleep 60'"))
        time.sleep(moment * 0.0004)
        tools[-1].end(signal.SIGKILL)
    # A command that has survived the kill has printed its number by then.
    time.sleep(0.3)
    until(lambda: not any(lives(int(tool.out)) for tool in tools if tool.out))


# ---- What the command leaves behind --------------------------------------------------------------

LEAVE = 'sh -c "$0" & until [ -s left ]; do sleep 0.01; done; exit 6'


def test_what_the_command_leaves_behind_ends_before_the_lock(nodes):
    left = "trap '' TERM; echo $$ >left; exec sleep 60"
    tool = start("run --kill-after 300ms left sh -c", LEAVE, left)
    pid = int(until(lambda: read("left")))
    while lives(pid):
        # The lock is checked before the process, since the lock must outlive the process.
        assert count(nodes, "left") >= 3 or not lives(pid)
    assert tool.wait().code == 6
    assert count(nodes, "left") == 0
    assert f"sent KILL to sleep ({pid})" in tool.err


def test_a_polite_leftover_gets_term(nodes):
    left = "trap 'echo asked; exit' TERM; echo >left; while :; do sleep 0.05; done"
    result = redlock("run polite sh -c", LEAVE, left)
    assert (result.code, result.out) == (6, "asked\n")


def test_a_daemon_has_time_to_leave_the_group(nodes):
    result = redlock("run daemon sh -c", "(sleep 0.1; exec setsid sleep 60) & echo $!")
    daemon = int(result.out)
    assert (result.code, result.err, lives(daemon)) == (0, "", True)
    kill(daemon)


# ls sees its own descriptors: 0, 1, 2, the directory, and what it inherited.
def test_the_command_inherits_no_descriptor_of_the_tool(nodes):
    command = ["ls", "/proc/self/fd"]
    assert redlock("run fds", *command).out == Program(*command).wait().out


def test_orphans_are_reaped_while_the_command_runs(nodes):
    script = "for i in 1 2 3 4 5; do (true &); done; echo $$; exec sleep 60"
    tool = start("run orphans sh -c", script)
    until(lambda: tool.out)
    parents = f"{parent(int(tool.out))},{tool.pid}"
    states = ["ps", "-o", "stat=", "--ppid", parents]
    until(lambda: b"Z" not in subprocess.check_output(states))


def test_a_daemon_is_reaped_after_the_command_has_exited(nodes):
    tool = start("run --min-hold 1h -c 'setsid sleep 60 & echo $! >daemon' reaper")
    daemon = await_process("daemon")
    until(lambda: parent(daemon) == tool.pid)
    kill(daemon)
    until(lambda: stat(daemon)[0] == "X")
    assert tool.code is None and tool.end().code == 0


def children_of(pid):
    return [int(child) for child in Program("pgrep", "-P", str(pid)).wait().out.split()]


def test_as_process_1_the_orphans_of_health_checks_are_reaped(nodes):
    unshare = ["unshare", "--pid", "--kill-child", "--mount-proc"]
    if Program(*unshare, "true").wait().code != 0:
        pytest.skip("needs root and PID namespaces")
    script = "trap 'exit 7' TERM; echo; while :; do sleep 0.05; done"
    container = Program(*unshare, os.environ["REDLOCK_TOOL"], "run", "-c", script, "init")
    until(lambda: container.out)
    (tool,) = children_of(container.pid)
    before = children_of(tool)
    check = "for i in 1 2 3 4 5; do sleep 60 & done"
    Program("nsenter", "--pid", "--target", str(tool), "sh", "-c", check).wait()
    orphans = set(children_of(tool)) - set(before)
    assert len(orphans) == 5
    for orphan in orphans:
        kill(orphan)
    until(lambda: children_of(tool) == before)
    kill(tool, signal.SIGTERM)
    assert container.wait().code == 7
