"""Runs each scenario once for each language, on servers of its own. See README.md."""

import pathlib
import sys
import tempfile

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
pytest.register_assert_rewrite("program")

from free_ports import free_ports  # noqa: E402
from languages import DRIVERS, start_driver  # noqa: E402
from servers import Server  # noqa: E402

PORTS = 10
# A busy machine must not look like a server that hangs.
PATIENT = {"node_timeout": 5000}


def pytest_addoption(parser):
    parser.addoption("--language", action="append", choices=DRIVERS, help="default: all of them")


def pytest_configure(config):
    config.addinivalue_line(
        "markers", "skip_in(**reasons): the languages that skip this scenario, and why")


def pytest_generate_tests(metafunc):
    languages = metafunc.config.getoption("language") or list(DRIVERS)
    metafunc.parametrize("language", languages)


@pytest.fixture(autouse=True)
def place(request, language, monkeypatch):
    """The directory in which the scenario and its programs run."""
    for mark in request.node.iter_markers("skip_in"):
        for name in (language.replace("-", "_"), language.split("-")[0]):
            if mark.kwargs.get(name):
                pytest.skip(mark.kwargs[name])
    with tempfile.TemporaryDirectory(prefix="redlock-conformance-") as name:
        monkeypatch.chdir(name)
        yield pathlib.Path(name)


@pytest.fixture
def family(language):
    """"c", "python", "nodejs" or "go"."""
    return language.split("-")[0]


@pytest.fixture(scope="session")
def first_port():
    return free_ports(PORTS)


@pytest.fixture
def new_servers(place, first_port):
    """Starts @count servers with further lines of configuration. They vote at once, unless they are
    @fresh. With @cert they speak TLS."""
    started = []

    def start_servers(count, *configuration, fresh=False, cert=None):
        ports = range(first_port, first_port + PORTS)[len(started):][:count]
        assert len(ports) == count, "too many servers"
        for port in ports:
            started.append(Server(place / str(port), *configuration, port=port, cert=cert))
            if not fresh:
                started[-1].vote_at_once()
        return started[-count:]

    yield start_servers
    for server in started:
        server.end()


@pytest.fixture
def servers(new_servers):
    return new_servers(3)


@pytest.fixture
def urls(servers):
    return [server.url for server in servers]


@pytest.fixture
def start(place, language):
    """Starts a program, by default in the language of the scenario, with further variables.
    @wrapper comes before its command line."""
    programs = []

    def start_program(language=language, wrapper=(), **variables):
        programs.append(start_driver(language, wrapper, **variables))
        return programs[-1]

    yield start_program
    for each in programs:
        each.end()


@pytest.fixture
def program(start):
    return start()


@pytest.fixture
def connect(program, urls):
    """Opens a client of the three servers."""
    return lambda **options: program.open(urls, **{**PATIENT, **options})


@pytest.fixture
def client(connect):
    return connect()


@pytest.fixture
def rival(start, urls):
    """A client of the three servers in another process, written in C."""
    return start("c").open(urls, **PATIENT)
