"""Fixtures for the slow tests of Sentinel and Cluster. Tests run the command with processes.py, and
can import the Python package and the drivers of the conformance suite."""

import contextlib
import sys

import pytest

from groups import Cluster, SentinelGroup
from network import Network
from project import ROOT

sys.path.insert(0, str(ROOT / "python"))
sys.path.append(str(ROOT / "test/conformance"))


@pytest.fixture
def network():
    """For a group that is to be partitioned."""
    with Network() as private:
        yield private


@pytest.fixture
def new_sentinels():
    """Starts a SentinelGroup that is stopped after the test."""
    with contextlib.ExitStack() as groups:
        yield lambda **options: groups.enter_context(SentinelGroup(**options))


@pytest.fixture
def new_cluster():
    """Starts a Cluster that is stopped after the test."""
    with contextlib.ExitStack() as groups:
        yield lambda *sizes, **options: groups.enter_context(Cluster(*sizes, **options))
