"""The table of checks, and the script that runs it."""

import os
import re
import shutil
import subprocess

import pytest

from project import ROOT, introspect

TABLE = (ROOT / "tools/checks.txt").read_text(encoding="utf-8").replace("\\\n", "")
SAMPLE = r"""
broken   ci       fails halfway through a command
    echo the cause; false; true
    touch continued
counted  ci       counts its own tests
    echo passed 5 \
        tests >$REDLOCK_TALLY
absent   ci       cannot run
    echo no such server; exit 77
crashed  nightly  fails after its tests have passed
    echo passed 2 tests >$REDLOCK_TALLY; exit 1
"""


def test_each_row_has_a_run_and_commands():
    checks = re.findall(r"(?m)^([a-z]\S+) +(?:ci|nightly) .*\n    \S", TABLE)
    assert sorted(set(checks)) == sorted(re.findall(r"(?m)^[^# \n]+", TABLE))
    for script in re.findall(r"tools/[\w/.]+\w", TABLE.replace("./dev ", "tools/verbs/")):
        assert os.access(ROOT / script, os.X_OK), script


def test_some_check_runs_each_test():
    library = (ROOT / "tools/lib/suites.sh").read_text(encoding="utf-8")
    main = re.search(r"main_suites=\((.*)\)", library)[1]
    lists = re.findall(r"(?m)^ +(?:\w+=\w+ )?\./dev test([a-z ]*)$", TABLE)
    suites = {f"redlock:{suite}" for each in lists for suite in (each or main).split()}
    assert [test["name"] for test in introspect("tests") if not suites & set(test["suite"])] == []


@pytest.fixture
def run_checks(place):
    shutil.copytree(ROOT / "tools", "tools")
    (place / "tools/checks.txt").write_text(SAMPLE)
    (place / "tools/test/prepare_checks.sh").write_text("#!/bin/sh\n")
    return lambda *arguments: subprocess.run(
        ["tools/test/run_checks.sh", *arguments], capture_output=True, text=True)


def test_a_run_continues_after_a_failure_and_reports_it_last(run_checks):
    done = run_checks("ci")
    assert done.returncode == 1 and os.path.exists("continued")
    assert done.stdout.splitlines()[-4:] == [
        "the cause",
        "skipped: absent: no such server",
        "failed: broken: echo the cause; false; true",
        "6 passed, 1 failed, 1 skipped",
    ]


def test_the_nightly_run_includes_ci(run_checks):
    assert run_checks("nightly").stdout.endswith("\n8 passed, 2 failed, 1 skipped\n")


def test_checks_are_selected_by_name(run_checks):
    done = run_checks("nightly", "counted", "counted")
    assert done.returncode == 0 and done.stdout.endswith("\n5 passed, 0 failed\n")
    done = run_checks("nightly", "counted", "count")
    assert done.returncode == 1 and not done.stdout and "no check 'count'" in done.stderr


def test_a_run_that_skips_everything_neither_passes_nor_fails(run_checks):
    assert run_checks("ci", "absent").returncode == 77
