"""Fixtures for the slow tests of Sentinel and Cluster. Tests run the command with processes.py, and
can import the Python package."""

import contextlib
import os
import pathlib
import signal
import sys
import tempfile

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(os.environ.get("REDLOCK_BUILD", ROOT / "build")).resolve()
PATHS = [str(ROOT / "test/support"), str(ROOT / "python")]
sys.path[:0] = PATHS
sys.path.append(str(ROOT / "test/conformance"))

import processes  # noqa: E402
from groups import Cluster, SentinelGroup  # noqa: E402
from network import Network  # noqa: E402
from servers import make_certs  # noqa: E402

os.environ.pop("REDLOCK_NODES", None)
os.environ.update(
    PATH=f"{os.environ['PATH']}:{BUILD}/unpacked/usr/bin",
    PYTHONPATH=":".join(PATHS),
    REDLOCK_BUILD=str(BUILD),
    REDLOCK_CONFIG="/dev/null",
    REDLOCK_LIBRARY=str(BUILD / "lib/libredlock.so"),
    REDLOCK_TOOL=str(BUILD / "cli/redlock"),
)

# A signal that ends the tests also ends what they have started.
for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
    signal.signal(number, signal.default_int_handler)


@pytest.fixture(autouse=True)
def place(monkeypatch):
    """The directory in which a test runs. Its programs end with it."""
    with tempfile.TemporaryDirectory(prefix="redlock-groups-", ignore_cleanup_errors=True) as name:
        monkeypatch.chdir(name)
        yield pathlib.Path(name)
        while processes.started:
            processes.started.pop().clear_up()


@pytest.fixture(scope="session")
def certs(tmp_path_factory):
    """A directory with server.crt for a group, and ca.crt for its clients."""
    if not os.environ.get("REDLOCK_HAS_TLS", "yes"):
        pytest.skip("this build has no TLS")
    return make_certs(tmp_path_factory.mktemp("certs"))


@pytest.fixture
def network():
    """For a group that is to be partitioned."""
    with Network() as private:
        yield private


@pytest.fixture
def new_sentinels():
    """Starts a SentinelGroup that ends with the test."""
    with contextlib.ExitStack() as groups:
        yield lambda **options: groups.enter_context(SentinelGroup(**options))


@pytest.fixture
def new_cluster():
    """Starts a Cluster that ends with the test."""
    with contextlib.ExitStack() as groups:
        yield lambda *sizes, **options: groups.enter_context(Cluster(*sizes, **options))
