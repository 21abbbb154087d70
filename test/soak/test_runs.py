"""Short runs of soak.py, with reports in BUILD/soak/. `./dev soak` runs it for longer."""

import subprocess
import sys

import pytest

from project import BUILD, ROOT
from servers import program

pytestmark = pytest.mark.skipif(not program(), reason="needs redis-server")


def soak(*arguments):
    options = ["--seed", "1", "--build", BUILD, "--out", BUILD / f"soak/test-{arguments[-1]}"]
    command = [sys.executable, "test/soak/soak.py", *arguments, *options]
    return subprocess.call(command, cwd=ROOT)


def test_clients_in_c_cause_no_violation():
    assert soak("20s") == 0


def test_clients_in_other_languages_cause_no_violation():
    assert soak("20s", "--with", "go,node,python") == 0


@pytest.mark.parametrize("duration, bug", [("12s", "overstay"), ("60s", "QUORUM_LESS_ONE")])
def test_a_planted_bug_is_detected(duration, bug):
    """Otherwise a run without violations would prove nothing."""
    assert soak(duration, "--plant", bug) == 0
