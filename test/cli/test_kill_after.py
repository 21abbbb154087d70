"""`run`: the time between TERM and KILL belongs to the job, however long it takes to find it."""

import os
import pathlib

import pytest

from jobs import await_process, run_job_with_slow_scans, write_script
from processes import until
from servers import count


@pytest.mark.parametrize("cause, code", [("the command exits", 0), ("the keys are deleted", 79)])
def test_a_slow_scan_is_not_deducted_from_the_time_to_exit(nodes, monkeypatch, cause, code):
    write_script("worker", "trap 'sleep 0.1; : >clean; exit' TERM; echo $$ >pid; sleep 60 & wait")
    script = "./worker & trap 'wait; exit' TERM"
    tool, _ = run_job_with_slow_scans(monkeypatch, script, "--ttl 6s --kill-after 900ms")
    await_process("pid")
    pathlib.Path("slow").touch()
    if cause == "the command exits":
        pathlib.Path("go").touch()
    else:
        until(lambda: count(nodes, "job") == len(nodes))
        for server in nodes:
            server.ask("DEL", "job")
    assert tool.wait().code == code and os.path.exists("clean")
