"""`run --single-child`: signals are for the program alone, but the lock covers its workers."""

import pathlib
import signal

import pytest

from jobs import await_process, kill, write_script
from processes import SIGNALS, Program, hold, listens, lives, read, start, stat, until
from servers import Server, count

# Logs its signals to $1.log, and runs until the file $1 is removed.
LISTENER = """
for name in INT TERM HUP QUIT USR1 USR2 WINCH; do trap "echo $name >>$1.log" $name; done
echo $$ >$1
while [ -e $1 ]; do sleep 0.02 & wait $!; done
exit 5
"""

pytestmark = pytest.mark.usefixtures("nodes")


def serve(options: str) -> tuple[Program, int]:
    """Start a server with one worker, and return redlock and the worker's process ID."""
    write_script("listener", LISTENER)
    script = "env --default-signal ./listener worker & exec ./listener server"
    tool = start(f"run {options} job sh -c", script)
    await_process("server")
    return tool, await_process("worker")


def forward(tool: Program, number: signal.Signals) -> None:
    kill(tool.pid, number)
    until(lambda: number.name.removeprefix("SIG") in read("server.log"))


def test_a_worker_is_signaled_only_after_its_server_has_exited(nodes: list[Server]) -> None:
    tool, _ = serve("--single-child --ttl 60s")
    for number in [*SIGNALS, signal.SIGWINCH]:
        forward(tool, number)
    assert read("worker.log") == ""
    pathlib.Path("server").unlink()
    until(lambda: read("worker.log"))
    assert tool.runs_on() and count(nodes, "job") >= 3
    pathlib.Path("worker").unlink()
    assert (tool.wait().code, read("worker.log")) == (5, "TERM\n")


def test_a_lease_that_is_lost_during_a_graceful_stop_stops_the_workers(nodes: list[Server]) -> None:
    tool, worker = serve("--single-child --ttl 3s")
    forward(tool, signal.SIGTERM)
    for server in nodes:
        server.ask("SET", "job", "another owner")
    assert (tool.wait().code, read("worker.log"), lives(worker)) == (79, "TERM\n", False)


def test_workers_are_suspended_and_continued_with_redlock() -> None:
    tool, worker = serve("--single-child --ttl 60s")
    kill(tool.pid, signal.SIGTSTP)
    until(lambda: stat(worker)[0] == stat(tool.pid)[0] == "T")
    kill(tool.pid, signal.SIGCONT)
    until(lambda: stat(worker)[0] != "T")


def test_winch_is_not_forwarded_by_default() -> None:
    tool, _ = serve("")
    kill(tool.pid, signal.SIGWINCH)
    forward(tool, signal.SIGUSR1)
    forward(tool, signal.SIGUSR2)
    assert "WINCH" not in read("server.log")


def test_winch_neither_cancels_a_wait_nor_shortens_min_hold() -> None:
    first = hold("job")
    script = "trap exit WINCH; echo; while :; do sleep 0.02; done"
    tool = start("run -v --single-child --min-hold 1h job sh -c", script)
    until(lambda: listens(tool.pid))
    kill(tool.pid, signal.SIGWINCH)
    assert tool.runs_on()
    first.end()
    until(lambda: tool.out)
    kill(tool.pid, signal.SIGWINCH)
    until(lambda: "held for another" in tool.err)
