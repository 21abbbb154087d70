"""The environment and the fixtures that all pytest suites share."""

import os
import pathlib
import shutil
import signal
import tempfile

import pytest

import processes
import project
from free_ports import free_ports
from servers import Server, make_certs

MAX_SERVERS = 10  # In one test.


def pytest_configure():
    # A signal must run the teardown, which stops the servers. Also, a shell makes background jobs
    # ignore some of these signals, and the programs under test would inherit that.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT):
        signal.signal(number, signal.default_int_handler)
    # Tests must not use this machine's servers or settings.
    os.environ.pop("REDLOCK_NODES", None)
    # Meson provides the server in its own build directory, and ./dev provides programs in build/.
    unpacked = (f"{build}/unpacked/usr/bin" for build in (project.BUILD, project.ROOT / "build"))
    os.environ.update(
        PATH=":".join([os.environ["PATH"], *unpacked]),
        REDLOCK_BUILD=str(project.BUILD),
        REDLOCK_CONFIG="/dev/null",
        REDLOCK_LIBRARY=str(project.LIBRARY),
        REDLOCK_TOOL=str(project.COMMAND),
    )


@pytest.fixture(autouse=True)
def place(monkeypatch):
    """The temporary directory in which a test runs. Its programs are killed afterwards."""
    # The path of pytest's tmp_path is too long for a Unix socket.
    with tempfile.TemporaryDirectory(prefix="redlock-test-", ignore_cleanup_errors=True) as name:
        monkeypatch.chdir(name)
        yield pathlib.Path(name)
        while processes.started:
            processes.started.pop().clear_up()


@pytest.fixture(scope="session")
def first_port():
    return free_ports(MAX_SERVERS)


@pytest.fixture
def new_servers(place, first_port):
    """Starts @count servers with further lines of configuration. They vote at once, unless they are
    @fresh. With @cert they use TLS."""
    started = []

    def start(count, *configuration, fresh=False, cert=None):
        assert len(started) + count <= MAX_SERVERS, "too many servers"
        for _ in range(count):
            port = first_port + len(started)
            started.append(Server(place / str(port), *configuration, port=port, cert=cert))
            if not fresh:
                started[-1].vote_at_once()
        return started[-count:]

    yield start
    for server in started:
        server.end()


@pytest.fixture(scope="session")
def cert_files(tmp_path_factory):
    """A directory with the certificates of test/live/tls/make_certs.sh."""
    if not shutil.which("openssl"):
        pytest.skip("this needs the openssl command")
    return make_certs(tmp_path_factory.mktemp("certs"))


@pytest.fixture(scope="session")
def certs(request):
    """The cert_files, for a test that needs TLS in the C library."""
    if not project.has("tls"):
        pytest.skip("this needs a build with TLS")
    return request.getfixturevalue("cert_files")
