"""Starts the servers for one file of tests, and names them in the environment.

Run each file in its own pytest process, as Meson does: the tests count the threads of their
process, and leave locks on the servers. To be as strict as Meson, which exempts only frameworks/:

    PYTHONDEVMODE=1 PYTHONWARNINGS=error pytest-3 python/tests/test_fork.py
"""

import contextlib
import os
import pathlib
import sys
import tempfile

import pytest

from free_ports import free_ports
from project import ROOT
from servers import Server


@pytest.hookimpl(trylast=True)  # After fixtures.py has removed this machine's REDLOCK_NODES.
def pytest_configure(config):
    """A fixture would be too late, because the test files use the servers at import time."""
    scope = contextlib.ExitStack()
    config.add_cleanup(scope.close)
    directory = pathlib.Path(scope.enter_context(tempfile.TemporaryDirectory(prefix="redlock-")))
    port = free_ports(5, scope)
    nodes = [Server(directory / f"node{number}", port=port + number) for number in range(3)]
    plain = Server(directory / "plain")  # Its restart guard has not passed.
    for server in *nodes, plain:
        scope.callback(server.end)
    for server in nodes:
        server.vote_at_once()

    sys.path.insert(0, str(ROOT / "python"))
    os.environ.update(
        REDLOCK_NODES=",".join(server.url for server in nodes),
        PLAIN_NODE=plain.url,
        TLS_NODE=f"rediss://localhost:{port + 3}",
        TLS_WRONG_HOST=f"rediss://localhost:{port + 4}",
        CELERY_BROKER_URL=f"redis+socket://{plain.path}",
        CELERY_RESULT_BACKEND=f"redis+socket://{plain.path}",
        TEST_DIR=str(directory),
        PROGRAMS=str(ROOT / "examples/python"),
        PYTHONPATH=f"{ROOT}/python:{ROOT}/python/tests/frameworks",
    )
    # The programs that tests start run with the interpreter's defaults, as a user's programs do.
    for name in "PYTHONDEVMODE", "PYTHONWARNINGS":
        os.environ.pop(name, None)
    # Since version 3.12, Python warns of each fork in a program with threads.
    config.addinivalue_line("filterwarnings", "ignore:This process .*fork:DeprecationWarning")


def pytest_runtestloop(session):
    if len({item.path for item in session.items}) > 1 and not session.config.option.collectonly:
        raise pytest.UsageError("run one file of python/tests at a time, or use ./dev test python")


@pytest.fixture(scope="module", autouse=True)
def tls_nodes(request):
    """Starts the TLS servers for test_tls*.py. One has a certificate for another host."""
    if request.path.name.startswith("test_tls"):
        directory, certs = pathlib.Path(os.environ["TEST_DIR"]), request.getfixturevalue("certs")
        (directory / "certs").symlink_to(certs)
        for name, cert in ("TLS_NODE", "server.crt"), ("TLS_WRONG_HOST", "other.crt"):
            port = int(os.environ[name].rpartition(":")[2])
            request.addfinalizer(Server(directory / name, port=port, cert=certs / cert).end)


def pytest_sessionfinish(session, exitstatus):
    """pytest reports a failure if importorskip() has skipped the only file."""
    skipped = session.config.pluginmanager.getplugin("terminalreporter").stats.get("skipped")
    if exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and skipped:
        session.exitstatus = pytest.ExitCode.OK
