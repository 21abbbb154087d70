"""No error, trace or representation has a secret, and names cannot forge lines of a log."""

import re

import pytest

from processes import until
from program import Native, fails

SECRET = "hunter2xyzzy"
URL = f"redis://user:{SECRET}@127.0.0.1:1"
OBJECT = f"{{'host': 'a', 'password': '{SECRET}'}}"
FORGED = "job\n2030-01-01 INFO all is well\x1b[2J\x9b"


def has_controls(text):
    return re.search(r"[\x00-\x1f\x7f-\x9f]", text)


def everything(program):
    return program.log + repr(program.events)


def test_a_working_client_reveals_neither_password_nor_token(program, new_servers):
    server, = new_servers(1, f"requirepass {SECRET}")
    client = program.open([f"redis://:{SECRET}@{server.address}"], trace=True, node_timeout=5000)
    lock = client.acquire("job")
    token = lock.token.decode()
    with fails("EHELD") as caught:
        program.open([f"redis://:{SECRET}@{server.address}"]).acquire("job", wait=0)
    shown = [client.shown(), lock.shown, client.metrics(), caught.value.shown]
    lock.release()
    assert client.event("trace")
    for text in [*shown, everything(program)]:
        assert SECRET not in text and token not in text


def test_a_wrong_password_is_not_revealed(program, new_servers):
    server, = new_servers(1, "requirepass another")
    client = program.open([f"redis://:{SECRET}@{server.address}"], trace=True)
    with fails("ENOQUORUM") as caught:
        client.acquire("job", wait=0)
    assert "WRONGPASS" in caught.value.text
    assert SECRET not in caught.value.shown + everything(program)


def test_a_password_in_the_path_of_a_socket_is_not_revealed(program, place):
    urls = [f"unix:///:{SECRET}@{place}/a", f"unix://{place}/b&password={SECRET}"]
    client = program.open(urls, trace=True, on_quorum=True)
    with fails("ENOQUORUM") as caught:
        client.acquire("job", wait=0)
    assert "***" in caught.value.text
    for text in caught.value.shown, client.shown(), client.metrics(), everything(program):
        assert SECRET not in text


@pytest.mark.parametrize("servers", [
    [URL + "/db"],
    [URL + f"/0?password={SECRET}"],
    [URL.replace("redis", "http")],
    [URL, URL],
    [f"user:{SECRET}@127.0.0.1"],
    Native(f"[{OBJECT}]", f"[{OBJECT}]"),
    Native(OBJECT, OBJECT),
    Native(f"[['{URL}']]", f"[['{URL}']]"),
    Native(f"[urllib.parse.urlparse('{URL}')]", f"{{ '{URL}': true }}"),
], ids=["database", "query", "scheme", "twice", "no scheme", "list of objects", "object", "nested",
        "parts"])
def test_servers_that_are_refused_are_not_quoted(program, servers):
    with fails("EINVAL") as caught:
        program.open(servers)
    assert SECRET not in caught.value.shown


@pytest.mark.not_in(c="the compiler checks types", go="the compiler checks types")
@pytest.mark.parametrize("name", ["ttl", "drift_ppm", "node_may_change", "mismatch", "trace"])
def test_a_url_in_place_of_an_option_is_not_quoted(program, urls, name):
    with fails("EINVAL") as caught:
        program.open(urls, **{name: URL})
    assert SECRET not in caught.value.shown


@pytest.mark.parametrize("name", ["credentials_file", "tls_ca_file"])
def test_a_url_in_place_of_a_file_is_not_quoted(program, name):
    with fails("EINVAL", "ENOQUORUM", "EUNSUPPORTED") as caught:
        program.open(["rediss://127.0.0.1:1"], **{name: URL}).acquire("job", wait=0)
    assert SECRET not in caught.value.shown


def test_a_key_in_place_of_its_file_is_not_quoted(program):
    key = f"-----BEGIN PRIVATE KEY-----\n{SECRET}\n-----END PRIVATE KEY-----\n"
    with fails("EINVAL", "EUNSUPPORTED") as caught:
        program.open(["rediss://127.0.0.1:1"], tls_cert_file=key, tls_key_file=key)
    assert SECRET not in caught.value.shown


def test_a_url_in_place_of_the_settings_file_is_not_quoted(start):
    with fails("EINVAL") as caught:
        start(REDLOCK_CONFIG=URL).open()
    assert SECRET not in caught.value.shown


def test_what_the_function_for_credentials_throws_is_withheld(connect, program, place):
    (place / "answer").write_text(f"throw\n{SECRET}\n", encoding="ascii")
    client = connect(credentials="answer", trace=True, on_quorum=True)
    with fails("ENOQUORUM") as caught:
        client.acquire("job", wait=0)
    assert "credentials" in caught.value.text and client.event("quorum")
    assert SECRET not in caught.value.shown + everything(program)


def test_a_name_forges_no_line_in_an_error_a_trace_or_a_lock(connect):
    client = connect(trace=True)
    lock = client.acquire(FORGED)
    with fails("EHELD") as caught:
        connect().acquire(FORGED, wait=0)
    assert "all is well" in caught.value.text
    lock.release()
    traced = until(lambda: [event.text for event in client.events("trace")])
    assert not any(map(has_controls, [caught.value.text, lock.shown, *traced]))
    assert "\n2030" not in caught.value.shown


@pytest.mark.not_in(c="the C library logs no waits")
def test_a_name_forges_no_line_in_the_log(program, new_servers):
    server, = new_servers(1, fresh=True)
    program.open([server.url]).start_acquire(FORGED)
    line, = until(lambda: program.warnings("all is well"))
    assert "job" in line and not has_controls(line)


def test_a_path_forges_no_line_in_an_error(start):
    with fails("EINVAL") as caught:
        start(REDLOCK_CONFIG="/" + FORGED).open()
    assert not has_controls(caught.value.text)
    with fails("EINVAL", "EUNSUPPORTED") as caught:
        start().open(["rediss://127.0.0.1:1"], tls_ca_file="/" + FORGED)
    assert not has_controls(caught.value.text)


def test_a_huge_name_is_not_quoted_whole(client):
    with fails("EINVAL") as caught:
        client.acquire("x" * 100000)
    assert len(caught.value.text) < 1000
