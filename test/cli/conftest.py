"""Fixtures for the tests of the redlock command, in addition to those of support/fixtures.py."""

import os
import pathlib
import tempfile
import time

import pytest

import sanitizers
from project import COMMAND, ROOT, has
from servers import running

os.environ.update(REDLOCK_BUILT=str(COMMAND))


@pytest.fixture(scope="session", autouse=has("sanitizers"))
def sanitizer_logs():
    with tempfile.TemporaryDirectory(prefix="redlock-sanitizers-") as name:
        directory = pathlib.Path(name)
        sanitizers.log_to(directory)
        yield directory
        time.sleep(1)  # The guardians of the last test's commands may still be exiting.
        sanitizers.check(directory)


@pytest.fixture(autouse=has("sanitizers"))
def no_sanitizer_reports(sanitizer_logs):
    """A process that reports after its own test has finished fails the next test."""
    yield
    sanitizers.check(sanitizer_logs)


@pytest.fixture(autouse=True)
def command_environment(monkeypatch):
    monkeypatch.setenv("REDLOCK_PATIENCE", "--node-timeout 5s")
    monkeypatch.setenv("REDLOCK_TOOL", str(ROOT / "test/cli/redlock_long_timeout.sh"))
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.delenv("XDG_RUNTIME_DIR", raising=False)


@pytest.fixture
def settings(place, monkeypatch):
    """Writes the settings file, and unsets REDLOCK_NODES."""
    path = place / "redlock.conf"
    monkeypatch.setenv("REDLOCK_CONFIG", str(path))

    def write(*lines):
        monkeypatch.delenv("REDLOCK_NODES", raising=False)
        path.write_text("\n".join(lines) + "\n", encoding="utf-8")
        return path

    return write


def use(monkeypatch, servers):
    monkeypatch.setenv("REDLOCK_NODES", ",".join(server.url for server in servers))


@pytest.fixture(scope="session")
def five():
    with running(5) as servers:
        yield servers


@pytest.fixture
def nodes(place, five, monkeypatch):
    """Five healthy, empty servers in REDLOCK_NODES. The tests of a file share them."""
    for server in five:
        server.ask("FLUSHALL")
        server.vote_at_once()
    use(monkeypatch, five)
    yield five
    for server in five:
        server.thaw()


@pytest.fixture
def new_nodes(new_servers, monkeypatch):
    """Like new_servers, but also sets REDLOCK_NODES. Only @old servers vote at once."""

    def start(count, *configuration, old=False, cert=None):
        servers = new_servers(count, *configuration, fresh=not old, cert=cert)
        use(monkeypatch, servers)
        return servers

    return start
