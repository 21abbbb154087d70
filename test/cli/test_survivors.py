"""`run`: a process that became root cannot be stopped by the user who started it."""

import json
import os
import pathlib
import shutil
import signal

import pytest

from jobs import await_process, kill
from processes import Program, Terminal, lives, parent, read, until
from server_faults import freeze
from servers import count, renewed

# sudo is what people use for that. Here a copy of setpriv(1) that belongs to root does it, so that
# nothing of the machine has to be set up.
NOBODY = "setpriv --pdeathsig KILL --reuid=65534 --regid=65534 --clear-groups".split()
BECOME_ROOT = "./become-root --reuid=0 --regid=0 --clear-groups".split()
# A job that ignores TERM, has a name that needs escaping, and prints its process id.
JOB = r"trap '' TERM; printf 'a) Z\033\n' >/proc/$$/comm; echo $$ >job; read line <>pipe"


@pytest.fixture
def user(nodes, place):
    """Starts the tool as an ordinary user, with a command that may become root."""
    shutil.copy(shutil.which("setpriv"), "become-root")
    os.chmod("become-root", 0o4755)
    place.chmod(0o711)
    pathlib.Path("job").touch()
    os.mkfifo("pipe")

    def run(line, script):
        tool = [*NOBODY, os.environ["REDLOCK_TOOL"], "run", *line.split()]
        return Program(*tool, "sh", "-c", script, *BECOME_ROOT, "sh", "-c", JOB)

    # A file system may ignore that bit, and the tool may lie where only root can read.
    root = Program(*NOBODY, *BECOME_ROOT, "id", "-u").wait()
    version = Program(*NOBODY, os.environ["REDLOCK_TOOL"], "--version").wait()
    if os.getuid() != 0 or root.out != "0\n" or version.code != 0:
        pytest.skip("needs root, and a file system that lets programs become root")
    return run


def expect_told(tool, code):
    """Of the job that goes on; it is ended here."""
    job = int(read("job"))
    assert lives(job)
    kill(job)
    assert tool.code == code
    assert tool.err.count(f"process {job} (a) Z\\x1b\\x0a,") == 1
    assert ", run by root) is still running without the lock" in tool.err
    assert "sudo redlock run" in tool.err
    assert "command stopped" not in tool.err


def await_keeping(tool: Program) -> None:
    until(lambda: "the lock is kept" in tool.err)
    assert f"may not stop a) Z\\x1b\\x0a ({int(read('job'))})" in tool.err


def test_a_job_of_root_that_outlives_its_lease_is_named(nodes, user):
    tool = user("--ttl 8s a", '"$0" "$@" & wait')
    await_process("job")
    freeze(nodes)
    expect_told(tool.wait(), 79)


LEAVE_BEHIND = '"$0" "$@" & until [ -s job ]; do sleep 0.01; done'


def test_a_job_of_root_that_is_left_behind_keeps_the_lock(nodes, user):
    tool = user("--ttl 4s --kill-after 50ms b", LEAVE_BEHIND)
    job = await_process("job")
    await_keeping(tool)
    # Together, these outlast the wait for a process that has received KILL.
    assert all(renewed(nodes[0], "b") for _ in range(3)) and tool.runs_on()
    kill(job)
    assert tool.wait().code == 0 and "without the lock, because" not in tool.err
    until(lambda: count(nodes, "b") == 0)


@pytest.mark.parametrize("code", [79, 143])
def test_a_job_of_root_that_is_left_without_the_lock_is_no_success(nodes, user, code):
    tool = user("--ttl 4s --kill-after 50ms b", LEAVE_BEHIND)
    await_process("job")
    await_keeping(tool)
    if code == 143:
        kill(tool.pid, signal.SIGTERM)
    else:
        freeze(nodes)
    expect_told(tool.wait(), code)


# Then the tool itself ends the command.
def test_a_job_of_root_whose_guardian_was_killed_is_named(nodes, user):
    tool = user("--ttl 60s c", '"$0" "$@" & wait')
    kill(parent(parent(await_process("job"))))
    expect_told(tool.wait(), 79)
    assert count(nodes, "c") >= 3


@pytest.mark.parametrize("wrapper", ["", "setsid -w"])
def test_term_does_not_release_the_lock_of_a_job_of_root(nodes, user, wrapper):
    tool = user("--ttl 60s --kill-after 50ms d", f'{wrapper} "$0" "$@" & wait')
    await_process("job")
    kill(tool.pid, signal.SIGTERM)
    await_keeping(tool)
    expect_told(tool.end(), 143)
    assert count(nodes, "d") >= 3 and "left to expire" in tool.err


def test_ctrl_c_stops_the_script_and_leaves_the_lock_of_a_job_of_root(nodes, user):
    tool = [*NOBODY, os.environ["REDLOCK_TOOL"], *"run --ttl 60s --kill-after 50ms f".split()]
    job = [*BECOME_ROOT, "sh", "-c", JOB]
    script = Terminal("bash", "-c", '"$@"; echo went on', "bash", *tool, *job)
    await_process("job")
    script.type("\003")
    script.expect("the lock is kept")
    script.type("\003")
    script.expect("left to expire")
    kill(int(read("job")))
    assert "went on" not in script.rest()
    assert count(nodes, "f") >= 3


@pytest.mark.parametrize("code", [79, 143])
def test_the_wait_is_bounded_if_the_command_itself_became_root(nodes, user, code):
    tool = user("--json --ttl 6s --kill-after 50ms e", 'exec "$0" "$@"')
    await_process("job")
    if code == 143:
        kill(tool.pid, signal.SIGTERM)
        await_keeping(tool)
        kill(tool.pid, signal.SIGTERM)
    else:
        for server in nodes:
            server.ask("SET", "e", "another owner")
    expect_told(tool.wait(), code)
    result = json.loads(tool.err.splitlines()[-1])
    assert result["goes_on"] and not {"command_exit", "command_signal"} & set(result)
