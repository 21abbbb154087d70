"""Values that cannot be meant are refused, and the error names the option or argument.
test_arguments.py has values of the wrong type."""

import os
import re

import pytest

from connections import PERSISTENT, invalid
from test_errors import spelled

# Words of the C library that a program in this language does not know.
MEMBER = r"\b[a-z]+_\w+"
FOREIGN = {"go": MEMBER, "nodejs": MEMBER + r"|\bresources?\b|(?<!got )\bundefined\b"}
NO_ADOPT = "there is no function to adopt: a lock with the token is extended"
OWN_TOKEN = "the native library lets a reader have a token of its own"
DURATIONS = """ttl max_ttl node_timeout connect_timeout retry_min retry_max reconnect_min
    reconnect_max""".split()


@pytest.fixture
def url(new_servers):
    return new_servers(1)[0].url


@pytest.fixture
def client(program, url):
    return program.open([url], **PERSISTENT)


@pytest.fixture
def assert_named(family):
    def check(text, *options):
        for option in options:
            assert spelled(option, family).lower() in text.lower()
        words = text.replace(os.getcwd(), "")  # Its random name may contain an underscore.
        assert family not in FOREIGN or not re.search(FOREIGN[family], words)

    return check


def each_value(values):
    return [(name, value) for name, several in values.items() for value in several]


def test_a_wrong_value_for_a_client_is_refused(program, url, assert_named):
    for name, value in each_value({
        "ttl": [1, 100000],
        "max_ttl": [90000000],
        "key_format": ["no name", "%s %s", "%d", "%s" + "x" * 2000],
        "credentials_file": ["missing", "\n", ["/dev/null"] * 3],
        "tls_cert_file": ["without a key"],
        "tls_key_file": ["without a certificate"],
        "client_name": ["with space", "a\nb"],
        "retry_min": [300],
        "retry_max": [1],
        "reconnect_min": [6000],
        "reconnect_max": [1],
        "drift_ppm": [-2, 600000],
        "min_validity_percent": [-2, 100],
        "mismatch": ["look"],
    }):
        assert_named(invalid(program.open, [url], **{name: value}), name)


@pytest.mark.not_in(python="the restart guard has flags instead of words")
def test_an_unknown_kind_of_guard_is_refused(program, url, assert_named):
    for guard in "yes", "new", "OFF":
        assert_named(invalid(program.open, [url], guard=guard), "guard")


@pytest.mark.not_in(go="a zero value selects the default")
def test_zero_is_refused_where_it_has_no_meaning(program, url, assert_named):
    for name, value in each_value({
        **dict.fromkeys(set(DURATIONS) - {"node_timeout"}, [0]),
        "max_in_flight": [0],
        "key_format": [""],
        "client_name": [""],
        "credentials_file": [""],
        "mismatch": [""],
    }):
        assert_named(invalid(program.open, [url], **{name: value}), name)


@pytest.mark.not_in(c="the members are unsigned, and have 32 bits")
def test_a_number_does_not_wrap_around(program, client, url, assert_named):
    numbers, durations = [-2, 2**32 + 2], [-1000, 2**32 + 5000]
    for name, value in each_value({
        **dict.fromkeys(DURATIONS, durations),
        **dict.fromkeys(["drift_ppm", "max_in_flight", "hand_max"], numbers),
    }):
        assert_named(invalid(program.open, [url], **{name: value}), name)
    for name, value in each_value({
        **dict.fromkeys(["ttl", "at_risk"], durations),
        "quorum_wait": [-1000],
        "permits": numbers,
    }):
        assert_named(invalid(client.acquire, "job", **{name: value}), name)


def test_a_wrong_value_for_a_lock_is_refused(client, assert_named):
    for name, value in each_value({
        "ttl": [1, 100000], "permits": [65, 10000000], "token": ["x" * 65, "redlock:shared"],
    }):
        assert_named(invalid(client.acquire, "job", **{name: value}), name)


@pytest.mark.parametrize("name, value", [
    ("fence", True),
    pytest.param("token", "mine", marks=pytest.mark.not_in(c=OWN_TOKEN, python=OWN_TOKEN)),
])
def test_a_reader_has_fewer_options_than_a_writer(client, assert_named, name, value):
    assert_named(invalid(client.acquire, "job", shared=True, **{name: value}), "shared", name)


@pytest.mark.not_in(c="the options of a semaphore have no such members")
def test_a_permit_has_fewer_options_than_a_lock(client, assert_named):
    for name, value in {"token": "mine", "shared": True, "unless_held": True}.items():
        assert_named(invalid(client.acquire, "job", permits=2, **{name: value}), "permits", name)


def test_several_names_have_fewer_options_than_one(client, assert_named, family):
    # In C, a semaphore has a parameter for one name only.
    for name, value in [("shared", True)] + [("permits", 2)] * (family != "c"):
        assert_named(invalid(client.acquire, ["a", "b"], **{name: value}), name)


@pytest.mark.not_in(c=NO_ADOPT, python=NO_ADOPT)
def test_only_a_plain_lock_with_a_token_is_adopted(client, assert_named):
    for token, options in (None, {}), ("mine", {"permits": 1}), ("mine", {"shared": True}):
        assert_named(invalid(client.adopt, "job", token, **options), "token", *options)
    assert_named(invalid(client.adopt, "job", "mine", ttl=100000), "ttl")


def test_a_wrong_name_is_refused(client, assert_named):
    many = [f"part {number}" for number in range(17)]
    for name in "", [], ["a", ""], ["a", "a"], many, "a:fence", "a:readers", "x" * 65537:
        text = invalid(client.acquire, name, wait=20000)
        assert re.search(r"\b(name|resource)s?\b", text) and len(text) < 400
        assert_named(text)
    for name in "", "x" * 65537:
        assert_named(invalid(client.peek, name))


def test_a_wrong_url_is_refused(program, url, assert_named):
    host = url.rpartition(":")[0]
    for urls in [
        [""], ["", ""], [url] * 33, [url, url], [url.replace("redis:", "http:")], [url + " b"],
        [url.replace("redis://", "")], ["redis://"], [host + ":0"], [host + ":70000"],
        [url.replace("//", "//user@")], [url + "/name"], [url + "?a=1"], ["unix://relative"],
        [f"{url},{url}"],
    ]:
        text = invalid(program.open, urls)
        assert re.search(r"(?i)\b(url|server|node)s?\b", text)
        assert_named(text)
