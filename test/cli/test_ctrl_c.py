"""Ctrl-C stops the script that called `run` or `lock`. Other causes of status 130 do not."""

import json
import os
import signal

import pytest

from jobs import kill
from processes import Program, Terminal, read, take, until
from servers import count

CTRL_C = "\003"
TOOL = '"$REDLOCK_TOOL"'
SLEEPS = "echo ready; exec sleep 60"


def script(line, shell="bash"):
    """Runs @line at a terminal, and then prints its status unless the script has stopped."""
    user = Terminal(shell, "-c", f'echo begun; {line}; echo "went on with $?"')
    user.expect("begun")  # From now on, the terminal does not echo what is typed.
    return user


def reading(line, shell="bash"):
    """Like script(), for a job that copies the terminal. Returns when the job has the terminal."""
    user = script(line, shell)
    user.enter("ready", "ready")
    return user


def test_ctrl_c_stops_the_script_after_the_release_and_the_reports(nodes):
    user = script(f"{TOOL} run --json --stats metrics --ttl 60s job sh -c '{SLEEPS}' 2>log")
    user.expect("ready")
    user.type(CTRL_C)
    assert "went on" not in user.rest()
    assert count(nodes, "job") < 3
    assert json.loads(read("log").splitlines()[-1])["command_signal"] == signal.SIGINT
    assert "no_quorum" in read("metrics")


@pytest.mark.parametrize("shell", ["bash", "sh"])
def test_ctrl_c_stops_the_script_if_the_job_has_the_terminal(nodes, shell):
    user = reading(f"{TOOL} run --ttl 60s job cat", shell)
    user.type(CTRL_C)
    assert "went on" not in user.rest()
    assert count(nodes, "job") < 3


@pytest.mark.parametrize("words", ["run --json busy true", "lock --json busy"])
def test_ctrl_c_in_the_wait_stops_the_script(nodes, words):
    take("busy")
    user = script(f"{TOOL} {words} >log 2>&1")
    until(lambda: count(nodes, "busy:line"))
    user.type(CTRL_C)
    assert "went on" not in user.rest()
    assert json.loads(read("log").splitlines()[-1])["event"] == words.split()[0]


def test_a_job_that_handles_ctrl_c_keeps_its_status(nodes):
    job = 'trap "exit 3" INT; echo ready; while :; do sleep 0.05; done'
    user = script(f"{TOOL} run job sh -c '{job}'")
    user.expect("ready")
    user.type(CTRL_C)
    user.expect("went on with 3")


def test_kill_does_not_stop_the_script_of_a_job_that_has_the_terminal(nodes):
    user = reading(f"""sh -c 'echo $$ >tool; exec {TOOL} run job cat'""")
    kill(int(read("tool")), signal.SIGINT)
    user.expect("went on with 130")


@pytest.mark.parametrize("job", ["kill -INT $$", "read line; exit 130"])
def test_a_job_cannot_stop_the_script_without_both_the_terminal_and_int(nodes, job):
    user = script(f"{TOOL} run job sh -c '{job}'")
    user.enter("line", "went on with 130")


def test_an_int_that_was_ignored_at_the_start_stays_ignored(nodes):
    user = reading(f"trap '' INT; exec {TOOL} run job env --default-signal=INT cat")
    user.type(CTRL_C)
    user.rest()
    ended = os.waitid(os.P_PID, user.pid, os.WEXITED | os.WNOWAIT)
    assert (ended.si_code, ended.si_status) == (os.CLD_EXITED, 130)


def test_process_1_exits_with_130_because_it_cannot_die_of_int(nodes):
    unshare = "unshare --pid --kill-child --mount-proc"
    if Program(*unshare.split(), "true").wait().code != 0:
        pytest.skip("needs root and PID namespaces")
    user = script(f"{unshare} {TOOL} run job sh -c '{SLEEPS}'")
    user.expect("ready")
    user.type(CTRL_C)
    user.expect("went on with 130")
