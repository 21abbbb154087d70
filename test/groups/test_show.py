"""The demonstration that `./dev show failover` runs."""

import os
import pathlib
import sys

import pytest

from processes import Program
from servers import supports

SHOW = str(pathlib.Path(__file__).with_name("show_failover.py"))


@pytest.mark.skipif(not supports("Sentinel users"), reason="Sentinel groups need Redis 6.2")
def test_only_the_plain_lock_is_shown_with_two_holders():
    show = Program(sys.executable, SHOW, os.environ["REDLOCK_TOOL"])
    assert show.process.wait(180) == 0 and show.err == ""
    assert "Alice AND Bob   Bob" in show.out
    assert "SET NX:  two holders" in show.out and "redlock: one holder" in show.out
