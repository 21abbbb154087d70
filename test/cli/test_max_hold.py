"""`run --max-hold`: a job that runs too long is stopped, and that is not reported as a loss."""

import json
import os
import signal
import time

import pytest

from jobs import await_process, kill, run_job
from processes import lives, read, redlock, start, until
from server_faults import freeze
from servers import Server, count

# Exits with status 0 at TERM, after it has checked that it still has the lock.
POLITE = """
trap '"$REDLOCK_TOOL" run -qn $0 job true; echo $? >rival; exit 0' TERM
echo $$ >leader; sleep 60 & wait
"""


@pytest.mark.parametrize("kind, key", [("", "job"), ("--permits 1", "job#0"), ("--shared", "job")])
def test_a_job_gets_term_under_the_lock_after_its_whole_time(
    nodes: list[Server], kind: str, key: str
) -> None:
    line = f"run --json --stats run.prom --ttl 30s --max-hold 1s {kind} job sh -c"
    began = time.monotonic()
    tool = start(line, POLITE, kind.replace("--shared", "")).wait()
    assert time.monotonic() - began >= 1
    assert (tool.code, read("rival").strip()) == (124, "75")
    result = json.loads(tool.err)
    assert (result["exit"], result["max_hold_reached"], result["command_exit"]) == (124, True, 0)
    assert 'redlock_run_max_hold_reached{client="job",file="run.prom"} 1\n' in read("run.prom")
    assert 'redlock_run_lost{client="job",file="run.prom"} 0\n' in read("run.prom")
    until(lambda: count(nodes, key) == 0)


def test_a_renewed_job_that_ignores_term_is_killed(nodes: list[Server]) -> None:
    began = time.monotonic()
    tool = run_job("./stubborn worker", "--ttl 3s --max-hold 3500ms --kill-after 200ms")
    worker = await_process("worker")
    assert tool.wait().code == 124 and not lives(worker)
    assert time.monotonic() - began >= 3.7
    first, killed, last = tool.err.splitlines()
    assert first == "redlock: job: --max-hold has passed, stopping the command"
    assert "the time to exit after TERM is up" in killed
    assert last == "redlock: job: --max-hold has passed, command stopped"


def test_a_suspended_redlock_does_not_give_the_job_more_time(nodes: list[Server]) -> None:
    tool = run_job("./stubborn worker", "--ttl 10s --max-hold 1s --kill-after 50ms")
    worker = await_process("worker")
    kill(tool.pid, signal.SIGSTOP)
    until(lambda: not lives(worker))
    kill(tool.pid, signal.SIGCONT)
    assert tool.wait().code == 124


@pytest.mark.parametrize("options", [
    "--max-hold 0", "--max-hold 1h", "--max-hold 1s --min-hold 1s",
    "--max-hold 2s --once 2s --ttl 2s",
])
def test_a_job_that_ends_in_time_keeps_its_status(nodes: list[Server], options: str) -> None:
    result = redlock(f"run --json {options} job sh -c", "exit 7")
    assert result.code == 7 and "max_hold_reached" not in json.loads(result.err)


def test_with_once_the_limit_applies_only_to_the_job(nodes: list[Server]) -> None:
    line = "run --ttl 3s --max-hold 1s --once 10m"
    failed = start(f"{line} failed false")
    token = until(lambda: nodes[0].ask("GET", "failed"))
    assert redlock(f"{line} hung sleep 60").code == 124
    assert redlock("run -n hung true").code == 0
    time.sleep(1.5)  # A lease with that limit would be over by now.
    assert failed.code is None and nodes[0].ask("GET", "failed") == token


def test_the_wait_does_not_count(nodes: list[Server]) -> None:
    holder = start("run job")
    until(lambda: holder.out)
    tool = start("run --max-hold 1500ms job true")
    until(lambda: count(nodes, "job:line") > 0)
    time.sleep(1.6)
    holder.end()
    assert tool.wait().code == 0


def test_a_lease_that_cannot_be_renewed_is_still_a_loss(nodes: list[Server]) -> None:
    tool = run_job("./stubborn worker", "--json --ttl 3s --node-timeout 1s --max-hold 1m")
    await_process("worker")
    freeze(nodes)
    assert tool.wait().code == 79 and "max" not in tool.err


def test_deleted_keys_are_reported_even_if_the_time_is_up(nodes: list[Server]) -> None:
    script = "trap 'until [ -e go ]; do sleep 0.02; done; exit' TERM; sleep 60 & wait"
    tool = run_job(script, "--ttl 1m --max-hold 1s")
    until(lambda: count(nodes, "job") == len(nodes))
    for server in nodes:
        server.ask("DEL", "job")
    os.mkdir("go")
    assert tool.wait().code == 79 and "keys were deleted" in tool.err


def test_a_hold_without_a_command_ends_and_leaves_time_to_stop(nodes: list[Server]) -> None:
    result = redlock("run --ttl 1m --max-hold 1s job")
    assert result.code == 124 and "--max-hold has passed: another client may have" in result.err
    assert redlock("run -n job true").code == 75


@pytest.mark.parametrize("options, error", [
    ("--max-hold 1m --min-hold 2m", "--max-hold: shorter than --min-hold"),
    ("--max-hold 99ms", "--max-hold: expected at least 100 ms"),
    ("--max-hold soon", "--max-hold: "),
])
def test_contradictions_are_refused(options: str, error: str) -> None:
    result = redlock(f"run {options} job true")
    assert result.code == 64 and error in result.err
