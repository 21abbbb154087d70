"""`run`: which processes are stopped with the command, and which are left alone."""

import os
import pathlib
import re
import signal

import pytest

from built import ELUSIVE_JOB
from jobs import STUBBORN, await_process, guardian_of, kill, run_job, write_script
from processes import Program, lives, read, shell, stat, until
from project import BUILD
from server_faults import freeze
from servers import Servers, count

LONG_GRACE = "--ttl 60s --kill-after 25s"
NESTED = f'"$REDLOCK_TOOL" run {LONG_GRACE} inner setsid -w'
# Lets a shell run its traps promptly, until finish() is called or the test's directory is removed.
IDLE = "while [ -e stubborn ] && [ ! -e finish ]; do sleep 0.05; done"


class Tree:
    """A job with each kind of descendant."""

    SCRIPT = """
        (timeout 1h ./stubborn orphan &)
        (setsid sh -c './stubborn daemon-child & exec ./stubborn daemon' &)
        timeout 1h ./stubborn group &
        setsid ./stubborn session &
        echo $$ >command
        exec sleep 60
    """

    def __init__(self, ttl="60s", option=""):
        options = f"--ttl {ttl} --kill-after 50ms --node-timeout 1s {option}"
        self.tool = run_job(self.SCRIPT, options)
        self.members = [await_process(name) for name in ("command", "orphan", "group", "session")]
        self.daemons = [await_process(name) for name in ("daemon", "daemon-child")]

    def await_stop(self):
        until(lambda: not any(map(lives, self.members)))

    def expect_stopped(self, code):
        assert self.tool.wait().code == code
        assert not any(map(lives, self.members))
        assert all(map(is_undisturbed, self.daemons))
        # The command itself may have exited after TERM.
        assert set(self.members[1:]) <= until(lambda: named_as_killed(self.tool))
        assert named_as_killed(self.tool).isdisjoint(self.daemons)


def named_as_killed(tool):
    lists = "".join(re.findall(r"sent KILL to (.*), because", tool.err))
    return {int(pid) for pid in re.findall(r"\((\d+)\)", lists)}


def is_undisturbed(pid):
    return stat(pid)[0] in "RSD"


def finish():
    pathlib.Path("finish").touch()


# ---- Each reason to stop -------------------------------------------------------------------------


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT, signal.SIGHUP])
def test_a_signal_stops_all_descendants_except_daemons(nodes, number):
    tree = Tree()
    kill(tree.tool.pid, number)
    tree.expect_stopped(128 + number)


def test_term_for_a_single_child_stops_all_descendants_except_daemons(nodes):
    tree = Tree(option="--single-child")
    kill(tree.tool.pid, signal.SIGTERM)
    tree.expect_stopped(143)


def test_an_outage_stops_all_descendants_except_daemons(nodes):
    tree = Tree("3s")
    freeze(nodes[:3])
    tree.expect_stopped(79)
    assert "lock lost, command stopped" in tree.tool.err


def test_replaced_keys_stop_all_descendants_except_daemons(nodes):
    tree = Tree("3s")
    for server in nodes:
        server.ask("SET", "job", "another owner")
    tree.expect_stopped(79)


def test_a_long_suspension_stops_all_descendants_except_daemons(nodes):
    tree = Tree("3s")
    kill(tree.tool.pid, signal.SIGTSTP)
    tree.await_stop()
    kill(tree.tool.pid, signal.SIGCONT)
    tree.expect_stopped(79)


def test_killing_redlock_stops_all_descendants_except_daemons(nodes):
    tree = Tree()
    kill(tree.tool.pid)
    tree.await_stop()
    tree.expect_stopped(-signal.SIGKILL)


def test_killing_the_guardian_stops_all_descendants_except_daemons(nodes):
    tree = Tree()
    kill(guardian_of(tree.tool))
    tree.expect_stopped(79)


def test_killing_the_command_stops_its_descendants_in_the_session(nodes):
    tree = Tree()
    tree.members.pop()  # It is an orphan in another session before redlock can know.
    kill(tree.members[0])
    tree.expect_stopped(137)


@pytest.mark.parametrize(
    "background", ["timeout 1h {} &", "bash -c 'set -m; {} &'", "timeout 1h setsid -w {} &"]
)
def test_a_normal_exit_stops_background_work_outside_the_group(
    nodes: Servers, background: str
) -> None:
    tool = run_job(f"setsid ./stubborn daemon & {background.format('./stubborn work')}\n{IDLE}")
    work, daemon = await_process("work"), await_process("daemon")
    finish()
    until(lambda: count(nodes, "job") < 3)
    assert not lives(work)
    assert tool.wait().code == 0 and work in named_as_killed(tool) and "'setsid'" in tool.err
    assert is_undisturbed(daemon)


def test_the_job_is_remembered_if_the_guardian_is_killed_while_stopping_it(nodes):
    tool = run_job("echo $$ >command; setsid ./stubborn work & wait", LONG_GRACE)
    command, work = await_process("command"), await_process("work")
    kill(tool.pid, signal.SIGTERM)
    until(lambda: not lives(command))
    kill(guardian_of(tool))
    assert tool.wait().code == 79 and not lives(work)


# ---- While the job is being stopped --------------------------------------------------------------


@pytest.mark.parametrize(
    "wrapper, suspended", [("", False), ("setsid", False), ("setsid", True), (NESTED, False)]
)
def test_a_process_gets_term_once_and_cleans_up_under_the_lock(nodes, wrapper, suspended):
    write_script("polite", f"trap 'echo term >>log' TERM; echo $$ >work; {IDLE}; echo end >>log")
    script = f"trap 'until [ -s log ]; do sleep 0.02; done; exit 3' TERM; {wrapper} ./polite & wait"
    tool = run_job(script, LONG_GRACE)
    work = await_process("work")
    if suspended:
        kill(work, signal.SIGSTOP)
    kill(tool.pid, signal.SIGTERM)
    until(lambda: read("log"))
    assert tool.runs_on() and count(nodes, "job") >= 3
    finish()
    assert (tool.wait().code, read("log")) == (3, "term\nend\n")


def test_an_orphan_that_is_forked_after_term_is_stopped(nodes):
    write_script("parent", f"trap '(./stubborn late &); exit' TERM; echo $$ >work; {IDLE}")
    tool = run_job(f"trap : TERM; setsid ./parent & {IDLE}; true")
    work = await_process("work")
    kill(tool.pid, signal.SIGTERM)
    late = await_process("late")
    until(lambda: not lives(work))
    finish()
    assert tool.wait().code == 0 and not lives(late)


def test_a_wrapped_process_that_a_cleanup_leaves_behind_is_stopped(nodes):
    cleanup = "setsid -fw ./stubborn late & until [ -s late ]; do sleep 0.02; done"
    tool = run_job(f"trap '{cleanup}; exit' TERM; echo; {IDLE}")
    until(lambda: tool.out)
    tool.end()
    late = int(read("late"))
    assert not lives(late) and named_as_killed(tool) == {late}


@pytest.mark.parametrize("option", ["", "--json", "--quiet"])
def test_a_program_that_outlives_its_shell_is_named_with_a_remedy(nodes, option):
    tool = run_job("./stubborn work; true", f"--kill-after 50ms {option}")
    work = await_process("work")
    assert tool.end().code == 143
    if option == "--quiet":
        assert tool.err == ""
    else:
        assert named_as_killed(tool) == {work}
        assert re.search("--kill-after.*'exec'", tool.err.splitlines()[0])


def test_a_full_standard_error_does_not_keep_leftovers_running(nodes):
    os.mkfifo("pipe")
    script = "trap '' TERM; timeout --foreground -s KILL 60 yes >&2 & exit 3"
    tool = shell('exec "$REDLOCK_TOOL" run --kill-after 50ms -c "$0" job 2<>pipe', script)
    assert tool.wait().code == 3


@pytest.mark.parametrize("trick", ["exit-main-thread", "keep-forking", "odd-name"])
def test_an_elusive_process_is_stopped(nodes, trick):
    tool = run_job(f'setsid "{ELUSIVE_JOB}" {trick} 3>held & wait')
    until(lambda: tool.out)
    assert tool.end().code == 143
    assert all(re.search("sent KILL|left running", line) for line in tool.err.splitlines())
    assert Program("flock", "-n", "held", "true").wait().code == 0


def test_killing_redlock_stops_the_job_of_a_nested_run_but_not_its_daemons(nodes):
    inner = "(setsid ./stubborn daemon &); setsid ./stubborn work & wait"
    tool = run_job(f"\"$REDLOCK_TOOL\" run inner sh -c '{inner}'")
    work, daemon, guardian = await_process("work"), await_process("daemon"), guardian_of(tool)
    kill(tool.pid)
    until(lambda: not lives(guardian))
    assert not lives(work) and is_undisturbed(daemon)


# ---- What is left alone --------------------------------------------------------------------------


@pytest.mark.parametrize("victim", ["redlock", "guardian"])
def test_processes_that_redlock_inherits_from_a_shell_are_left_alone(nodes, victim):
    write_script("stubborn", STUBBORN)
    script = """
        ./stubborn sibling &
        (until [ -s work ]; do sleep 0.02; done; timeout 1h ./stubborn orphan &) &
        exec "$REDLOCK_TOOL" run -c 'timeout 1h ./stubborn work; true' job
    """
    tool = shell(script)
    work, *others = map(await_process, ("work", "sibling", "orphan"))
    guardian = guardian_of(tool)
    kill(guardian if victim == "guardian" else tool.pid)
    tool.wait()
    until(lambda: not lives(guardian))
    assert not lives(work) and all(map(is_undisturbed, others))


SLOW_DAEMON = "(sleep 0.1; exec setsid ./stubborn daemon) &"
# Its launcher waits in the job until the daemon is ready in a new session.
AWAITED_DAEMON = "setsid -fw sh -c './stubborn daemon & sleep 0.2'"


@pytest.mark.parametrize(
    "number, command, cleanup",
    [
        (signal.SIGTERM, "exec ./backup", SLOW_DAEMON),
        (signal.SIGHUP, "exec ./backup", SLOW_DAEMON),
        (signal.SIGTERM, "exec ./backup", f"{SLOW_DAEMON} kill -KILL $$"),
        (signal.SIGTERM, "./backup; true", SLOW_DAEMON),
        (signal.SIGTERM, "./backup; true", AWAITED_DAEMON),
    ],
)
def test_a_daemon_that_a_cleanup_starts_keeps_running(nodes, number, command, cleanup):
    write_script("backup", f"clean() {{ {cleanup}\nexit; }}; trap clean TERM HUP; echo; {IDLE}")
    tool = run_job(command, "")
    until(lambda: tool.out)
    assert "redlock" not in tool.end(number).err
    assert is_undisturbed(await_process("daemon"))


def test_a_normal_exit_leaves_daemons_running(nodes):
    tool = run_job(f"setsid ./stubborn daemon & setsid timeout 1h ./stubborn child & {IDLE}")
    others = [await_process("daemon"), await_process("child")]
    finish()
    assert (tool.wait().code, tool.err) == (0, "")
    assert all(map(is_undisturbed, others))


def test_a_reload_does_not_reach_workers_outside_the_group(nodes):
    worker = "setsid sh -c 'echo $$ >work; exec sleep 60'"
    tool = run_job(f"trap 'echo reloaded' HUP; {worker} & {IDLE}")
    work = await_process("work")
    kill(tool.pid, signal.SIGHUP)
    until(lambda: tool.out)
    assert tool.runs_on() and is_undisturbed(work)


def test_without_proc_the_process_group_is_stopped(nodes, monkeypatch):
    # The dynamic linker needs /proc to find a library relative to the program.
    monkeypatch.setenv("LD_LIBRARY_PATH", str(BUILD / "lib"), prepend=":")
    hide = 'mount -t tmpfs none /proc && exec "$REDLOCK_TOOL" "$@"'
    without_proc = ["unshare", "--mount", "sh", "-c", hide, "sh"]
    trial = Program(*without_proc, "--version").wait()
    if trial.code != 0 or trial.err:
        pytest.skip("needs root, mount namespaces, and a build without sanitizers")
    write_script("stubborn", STUBBORN)
    tool = Program(*without_proc, "run", "--kill-after=50ms", "-c", "./stubborn work & wait", "job")
    work = await_process("work")
    assert tool.end().code == 143 and not lives(work)
    assert "sent KILL to process group" in tool.err
