"""The shell commands and the pytest file of docs/testing.md. The docs suite runs its other code."""

import os
import re
import shutil
import sys

import pytest

import manual
import project
from free_ports import free_ports
from processes import Program

PAGE = "docs/testing.md"

pytestmark = pytest.mark.skipif(not shutil.which("redis-server"), reason="this needs redis-server")


@pytest.fixture(autouse=True)
def environment(place, monkeypatch):
    monkeypatch.setenv("PATH", str(project.COMMAND.parent), prepend=os.pathsep)
    monkeypatch.setenv("TMPDIR", str(place))


def test_a_new_server_grants_a_lock_within_seconds():
    stop = re.search(r"`(redis-cli .* shutdown)`", manual.prose(PAGE))[1]
    script = f"trap '{stop}' EXIT\n{manual.block(PAGE, 'sh')}".replace("6390", str(free_ports(1)))
    result = Program("sh", "-euc", script).wait()
    assert result.code == 0
    assert "One process at a time." in result.out


def test_the_pytest_example_passes(place):
    (place / "test_report.py").write_text(manual.block(PAGE, "python test_report.py"))
    result = Program(sys.executable, "-m", "pytest", "test_report.py").wait()
    assert result.code == 0
    assert "3 passed" in result.out
