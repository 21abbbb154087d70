"""`run` at a terminal: reading it, Ctrl-C, Ctrl-Z, the background. The test is the user, and a
shell with job control stands in between. What a command prints is written with quotes inside, so
that the command line, which the shell repeats, is not taken for it."""

import os
import time

import pytest

from processes import Terminal, listens, lives, read, until

CTRL_C, CTRL_D, CTRL_Z = "\003", "\004", "\032"


@pytest.fixture
def user(nodes):
    terminal = Terminal("bash", "--noprofile", "--norc", "--noediting", "-i")
    os.symlink(os.environ["REDLOCK_TOOL"], "redlock")  # Its own path may have a space.
    terminal.enter("export R=./redlock; PS1=; echo rea''dy", "ready")
    return terminal


def type_later(user, keys, *texts):
    """When the program has had time to ask for the terminal, which cannot be seen."""
    time.sleep(0.3)
    user.type(keys)
    user.expect(*texts)


def expect_shell_reads(user):
    user.enter("read y; echo shell-$y")
    type_later(user, "again\n", "shell-again")


def show_code_in_prompt(user):
    """After Ctrl-C, Bash drops the rest of the line, so an `echo` there would not run."""
    user.enter("PS1='code-$? '", "code-0")


def test_a_command_that_reads_the_terminal_gets_it(user):
    user.enter("$R run tty sh -c 'echo as''k; read x; echo got-$x'; echo code-$?", "ask")
    user.enter("answer", "got-answer", "code-0")
    expect_shell_reads(user)


def test_a_command_that_sets_the_terminal_gets_it(user):
    script = "stty -icanon min 1; echo se''t; dd bs=1 count=1 2>/dev/null; stty icanon"
    user.enter(f"$R run tty sh -c '{script}'; echo code-$?", "set")
    user.type("k")
    user.expect("k", "code-0")


def test_ctrl_c_ends_a_command_whether_it_has_the_terminal_or_not(user):
    show_code_in_prompt(user)
    for command in ("exec sleep 60", "read x; echo no"):
        user.enter(f"$R run tty sh -c 'echo ru''n; {command}'", "run")
        type_later(user, CTRL_C, "code-130")
    user.enter("$R run -n tty echo fr''ee", "free")


def test_without_a_command_ctrl_c_or_ctrl_d_ends_the_hold(user):
    for keys in (CTRL_C, "skipped\n" + CTRL_D):
        user.enter("$R run tty; echo code-$?", "held until Ctrl-C")
        user.type(keys)
        user.expect("code-0")
    expect_shell_reads(user)


def test_a_hold_in_the_background_leaves_the_terminal_alone(user):
    user.enter("$R run tty &", "held until Ctrl-C")
    for _ in range(20):
        user.enter("echo ty''ped", "typed")
    user.enter("$R run -n tty true; echo code-$?; jobs", "code-75", "Running")
    user.enter("fg", "run tty")
    user.type(CTRL_D)
    user.enter("$R run -n tty echo fr''ee", "free")


def test_ctrl_c_ends_the_wait(user):
    show_code_in_prompt(user)
    user.enter("$R run tty sh -c 'echo he''ld; exec sleep 60' &", "held")
    user.enter("sh -c 'echo $$ >waiter; exec $R run tty echo no'")
    until(lambda: read("waiter") and listens(int(read("waiter"))))
    user.type(CTRL_C)
    user.expect("code-130")


def test_ctrl_z_stops_the_job_and_fg_goes_on(user):
    script = "echo ru''n; until test -e woken; do sleep 0.05; done; echo wo''ke; exit 4"
    user.enter(f"$R run --ttl 60s tty sh -c '{script}'", "run")
    user.type(CTRL_Z)
    user.expect("Stopped")
    user.enter("touch woken; fg >/dev/null; echo code-$?", "woke", "code-4")


def test_ctrl_z_stops_a_job_whose_command_has_the_terminal(user):
    user.enter("$R run --ttl 60s tty sh -c 'echo ru''n; read x; echo got-$x'", "run")
    type_later(user, CTRL_Z, "Stopped")
    user.enter("echo sti''ll", "still")
    user.enter("fg >/dev/null; echo code-$?")
    type_later(user, "later\n", "got-later", "code-0")


def test_a_job_in_the_background_runs_without_the_terminal(user):
    user.enter("$R run tty sh -c 'echo ou''t; exit 3' & wait $!; echo code-$?", "out", "code-3")


def test_a_job_in_the_background_that_reads_stops(user):
    user.enter("$R run --ttl 60s tty sh -c 'read x; echo got-$x' &")
    user.enter("while ! jobs | grep -q Stopped; do sleep 0.1; done; echo st''op", "stop")
    user.enter("fg >/dev/null; echo code-$?")
    type_later(user, "fore\n", "got-fore", "code-0")


def test_a_script_has_the_terminal_back_afterwards(user):
    user.enter("sh -c '$R run tty sh -c \"read x; echo got-\\$x\"; read y; echo then-$y'")
    type_later(user, "one\n", "got-one")
    user.enter("two", "then-two")


def test_a_pipe_keeps_the_terminal_for_its_reader(user):
    user.enter("$R run tty echo piped | sh -c 'read x; read y </dev/tty; echo $x-$y'")
    type_later(user, "typed\n", "piped-typed")


def test_a_closed_terminal_ends_all(user):
    user.enter("exec $R run tty sh -c 'echo $$ >hangup; sleep 60'")
    pid = int(until(lambda: read("hangup")))
    user.hang_up()
    until(lambda: not lives(pid))
