"""`run`: a slow scan of /proc does not let a job outlive its lease."""

import os
import pathlib
import signal
import sys
import time
from typing import Any, Callable

import pytest

from jobs import await_process, kill, run_job_with_slow_scans
from processes import lives, parent, read, redlock, start, stat, until
from server_faults import freeze
from servers import count

STARVED = pathlib.Path("starved")


@pytest.fixture
def run(nodes, monkeypatch):
    """Starts a script under the lock, and returns redlock and the script's process ID."""

    def run(script, options="--ttl 3s"):
        return run_job_with_slow_scans(monkeypatch, script, options)

    yield run
    STARVED.unlink(missing_ok=True)


def await_scan():
    until(lambda: os.path.exists("scanning"))


def assert_halted_in_time(tool, worker):
    kill(tool.pid, signal.SIGSTOP)
    assert "T (stopped)" in redlock(f"run job grep State /proc/{worker}/status").out
    STARVED.unlink()
    kill(tool.pid, signal.SIGCONT)
    tool.wait()
    assert not lives(worker)


@pytest.mark.parametrize("number", [None, signal.SIGTERM, signal.SIGHUP])
def test_a_job_is_halted_during_a_slow_scan_before_a_signal(run, number):
    tool, _ = run("./stubborn worker &")
    worker = await_process("worker")
    STARVED.touch()
    if number:
        kill(tool.pid, number)
        await_scan()
    assert_halted_in_time(tool, worker)
    assert tool.code == 79


def test_a_leftover_is_halted_during_a_slow_scan(run):
    tool, _ = run("./stubborn worker &")
    worker = await_process("worker")
    STARVED.touch()
    pathlib.Path("go").touch()
    await_scan()
    assert_halted_in_time(tool, worker)


def test_a_job_that_leaves_no_process_needs_no_scan(run: Callable[[str], Any]) -> None:
    tool, _ = run("timeout 1h true")
    STARVED.touch()
    pathlib.Path("go").touch()
    assert tool.wait().code == 0 and not os.path.exists("scanning")


def test_a_known_process_outside_the_group_is_halted_too(run):
    tool, _ = run("trap 'touch starved; exit' TERM; setsid -w ./stubborn worker &")
    worker = await_process("worker")
    kill(tool.pid, signal.SIGTERM)
    await_scan()
    assert_halted_in_time(tool, worker)


def test_a_job_whose_guardian_was_killed_is_halted_before_the_scan(run):
    tool, leader = run("./stubborn worker &")
    worker = await_process("worker")
    STARVED.touch()
    kill(parent(leader))
    await_scan()
    assert_halted_in_time(tool, worker)


def test_a_slow_scan_does_not_halt_a_job_whose_lease_is_renewed(run):
    tool, _ = run("trap '' HUP USR1; trap 'touch go' USR2; ./stubborn worker &")
    worker = await_process("worker")
    STARVED.touch()
    kill(tool.pid, signal.SIGHUP)
    await_scan()
    # These wait for the end of the scan. They must neither hide renewals nor push each other out.
    for number in [signal.SIGUSR2] + [signal.SIGHUP, signal.SIGUSR1] * 30:
        kill(tool.pid, number)
        time.sleep(0.05)
    assert stat(worker)[0] == "S"
    kill(worker)
    STARVED.unlink()
    assert tool.wait().code == 0


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGHUP])
def test_a_halted_job_continues_if_its_lease_was_renewed_meanwhile(nodes, run, number):
    options = "--ttl 5s --kill-after 2250ms --node-timeout 5s"
    tool, _ = run("trap '' TERM HUP; ./stubborn worker &", options)
    worker = await_process("worker")
    STARVED.touch()
    kill(tool.pid, number)
    await_scan()
    freeze(nodes)
    until(lambda: stat(worker)[0] == "T")
    for server in nodes:
        server.thaw()
    time.sleep(2)  # Past the last deadline that the guardian knows.
    STARVED.unlink()
    until(lambda: stat(worker)[0] == "S")
    kill(worker)
    pathlib.Path("go").touch()
    assert tool.wait().code == 0


# After STOP and CONT, epoll_wait() fails with EINTR, and any thread may receive a pending TERM.
GRACEFUL = {
    "threads": """
signal.signal(signal.SIGTERM, lambda *_: sys.exit(print("clean")))
for _ in range(4):
    threading.Thread(target=threading.Event().wait, daemon=True).start()
ready()
time.sleep(60)
""",
    "epoll": """
libc, epoll = ctypes.CDLL(None), select.epoll()
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
epoll.register(libc.signalfd(-1, (ctypes.c_ulong * 32)(1 << signal.SIGTERM - 1), 0))
ready()
if libc.epoll_wait(epoll.fileno(), ctypes.create_string_buffer(16), 1, -1) == 1:
    print("clean")
""",
}
PRELUDE = """
import ctypes, pathlib, select, signal, sys, threading, time
def ready():
    pathlib.Path("ready").write_text("yes\\n")
"""


@pytest.mark.parametrize("kind", GRACEFUL)
def test_a_prompt_scan_does_not_disturb_a_graceful_shutdown(nodes, kind):
    tool = start("run --ttl 6s job", sys.executable, "-c", PRELUDE + GRACEFUL[kind])
    until(lambda: read("ready") and count(nodes, "job") == len(nodes))
    for server in nodes:
        server.ask("DEL", "job")
    assert (tool.wait().code, tool.out) == (79, "clean\n")
