"""`run`: the exit status of a job that finishes while redlock or its guardian is paused."""

import pathlib
import signal
import time

import pytest

from jobs import UNTIL_GO, await_process, kill, run_job
from processes import lives, parent, redlock, stat, until


@pytest.fixture
def job(nodes):
    """The redlock process, and the IDs of its guardian and its command."""
    tool = run_job(UNTIL_GO, "--ttl 3s")
    leader = await_process("leader")
    return tool, parent(leader), leader


def pause(pid):
    kill(pid, signal.SIGSTOP)
    until(lambda: stat(pid)[0] == "T")


def finish(leader):
    pathlib.Path("go").touch()
    until(lambda: not lives(leader))


def test_a_job_that_finishes_after_its_lease_has_status_79(job):
    tool, guardian, leader = job
    pause(tool.pid)
    pause(guardian)
    assert redlock("run job true").code == 0
    finish(leader)
    kill(guardian, signal.SIGCONT)
    until(lambda: not lives(guardian))
    assert tool.end(signal.SIGCONT).code == 79
    assert "lock lost" in tool.err


def test_a_job_that_finishes_in_time_keeps_its_status_if_only_redlock_is_paused(job):
    tool, _, leader = job
    pause(tool.pid)
    finish(leader)
    assert redlock("run job true").code == 0
    assert tool.end(signal.SIGCONT).code == 0


def test_a_paused_guardian_reads_the_renewals_before_it_judges_the_job(job):
    tool, guardian, leader = job
    pause(guardian)
    finish(leader)
    time.sleep(3)
    kill(guardian, signal.SIGCONT)
    assert tool.wait().code == 0
