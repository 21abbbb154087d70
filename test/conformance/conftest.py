"""Runs each scenario once for each language, on servers of its own. See README.md."""

import pytest

pytest.register_assert_rewrite("program")

import project  # noqa: E402
from languages import DRIVERS, start_driver  # noqa: E402
from program import Native  # noqa: E402

# A busy machine must not look like a server that hangs.
PATIENT = {"node_timeout": 5000}


def pytest_addoption(parser):
    parser.addoption("--language", action="append", choices=DRIVERS, help="default: all of them")


def pytest_configure(config):
    config.addinivalue_line(
        "markers", "not_in(**reasons): the languages that deselect this scenario, and why")


def pytest_generate_tests(metafunc):
    languages = metafunc.config.getoption("language") or list(DRIVERS)
    metafunc.parametrize("language", languages)


def applies(item):
    """Whether a test applies to its language: no mark excludes that language, and it can express
    all Native parameters."""
    if "language" not in item.fixturenames:  # The test belongs to another suite.
        return True
    parameters = item.callspec.params
    language = parameters["language"].replace("-", "_")
    family = language.split("_")[0]
    excluded = {name for mark in item.iter_markers("not_in") for name in mark.kwargs}
    return not excluded & {language, family} and all(
        getattr(value, family, "") for value in parameters.values() if isinstance(value, Native))


def pytest_collection_modifyitems(session, config, items):
    deselected = [item for item in items if not applies(item)]
    config.hook.pytest_deselected(items=deselected)
    items[:] = filter(applies, items)
    session.nothing_applies = bool(deselected) and not items


def pytest_sessionfinish(session, exitstatus):
    """It is not an error if no scenario of a file applies to the language."""
    if exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and session.nothing_applies:
        session.exitstatus = pytest.ExitCode.OK


@pytest.fixture(autouse=True)
def family(language):
    """"c", "python", "nodejs" or "go"."""
    return language.split("-")[0]


@pytest.fixture
def certs(family, cert_files):
    """Node.js and Go have TLS even if the C library was built without it."""
    if family in ("c", "python") and not project.has("tls"):
        pytest.skip("this needs a build with TLS")
    return cert_files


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
