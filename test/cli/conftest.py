"""What the tests of the tool have in common: a directory of their own, and servers."""

import os
import pathlib
import signal
import tempfile

import pytest

import processes
from free_ports import free_ports
from servers import Server, running

# A signal that ends the tests ends what they have started, too. A shell may have the tests ignore
# signals in the background, and the tool would inherit that.
for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT):
    signal.signal(number, signal.default_int_handler)

HERE = pathlib.Path(__file__).resolve().parent
os.environ["REDLOCK_BUILT"] = os.environ["REDLOCK_TOOL"]


@pytest.fixture(autouse=True)
def place(monkeypatch):
    """The directory in which a test runs; its programs end with it."""
    monkeypatch.setenv("REDLOCK_PATIENCE", "--node-timeout 5s")
    monkeypatch.setenv("REDLOCK_TOOL", str(HERE / "redlock_long_timeout.sh"))
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setenv("REDLOCK_CONFIG", "/dev/null")  # Not the settings of this machine.
    for name in ("REDLOCK_NODES", "XDG_RUNTIME_DIR"):
        monkeypatch.delenv(name, raising=False)
    with tempfile.TemporaryDirectory(prefix="redlock-tool-") as name:
        monkeypatch.chdir(name)
        yield pathlib.Path(name)
        while processes.started:
            processes.started.pop().clear_up()


@pytest.fixture
def settings(place, monkeypatch):
    """Writes the file of the machine; the variable REDLOCK_NODES is not set."""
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
    """Five servers that are well, and empty; the tests of a file share them."""
    for server in five:
        server.ask("FLUSHALL")
        server.vote_at_once()
    use(monkeypatch, five)
    yield five
    for server in five:
        server.thaw()


@pytest.fixture(scope="session")
def ports():
    return free_ports(8)


@pytest.fixture
def new_nodes(place, ports, monkeypatch):
    """Starts @count servers that no client has seen, with further lines of configuration. With
    @old they vote at once, and with @cert they speak TLS."""
    servers = []

    def start(count, *configuration, old=False, cert=None):
        first = ports + len(servers)
        new = [
            Server(place / str(port), *configuration, port=port, cert=cert)
            for port in range(first, first + count)
        ]
        servers.extend(new)
        for server in new if old else []:
            server.vote_at_once()
        use(monkeypatch, new)
        return new

    yield start
    for server in servers:
        server.end()
