"""Arguments mean what they say: nothing is silently ignored, cut, or taken for something else."""

import pytest

from marks import only_with_work
from processes import until
from program import Failure, Native, fails
from releases import await_release
from servers import count, renewed

CLIENT_OPTIONS = """accept_unseen_failovers client_name connect_timeout credentials credentials_file
    drift_ppm guard hand_max key_format max_in_flight max_ttl min_validity_percent mismatch
    node_may_change node_timeout on_quorum purpose reconnect_max reconnect_min
    refuse_unseen_failovers retry_max retry_min tls_ca_file tls_cert_file tls_key_file trace ttl
    wait_in_pauses""".split()
LOCK_OPTIONS = """at_risk fence max_hold on_waiting permits quorum_wait renew shared token ttl
    unless_held wait""".split()
typed = pytest.mark.not_in(c="the compiler checks types", go="the compiler checks types")
without_nul = pytest.mark.not_in(c="a text ends at its first NUL")


def test_an_option_without_a_value_has_its_default(program, servers, urls):
    client = program.open(urls, **dict.fromkeys(CLIENT_OPTIONS))
    lock = client.acquire("job", **dict.fromkeys(LOCK_OPTIONS))
    assert 1000 < lock.validity <= 10000
    assert (lock.fence, lock.permit) == (0, -1)
    assert lock.token.decode() in [server.ask("GET", "job") for server in servers]


@only_with_work
def test_work_is_renewed_and_released_if_its_options_have_no_value(client, servers):
    work = client.run("job", **{**dict.fromkeys(LOCK_OPTIONS), "keep": None, "ttl": 3000})
    until(lambda: count(servers, "job") == 3)
    assert renewed(servers[0], "job")
    work.finish()
    await_release(servers, "job")


def test_the_restart_guard_is_on_if_its_option_has_no_value(program, new_servers):
    client = program.open([new_servers(1, fresh=True)[0].url], guard=None, node_timeout=5000)
    with fails("ENOQUORUM"):
        client.acquire("job", wait=0)


@typed
@pytest.mark.parametrize("name, value", [
    ("ttl", "10000"), ("max_ttl", Native("True", "true")), ("drift_ppm", "5"),
    ("key_format", 7), ("node_may_change", "false"), ("wait_in_pauses", 2),
    ("refuse_unseen_failovers", Native("[]", "[]")), ("mismatch", True), ("trace", "yes"),
    ("restart_guard", Native(python="'false'")), ("durable", Native(python="'0'")),
    ("connect_timeout", Native("float('nan')", "NaN")),
])
def test_an_option_of_a_client_with_the_wrong_type_is_refused(program, urls, name, value):
    with fails("EINVAL") as caught:
        program.open(urls, **{name: value})
    assert name.replace("_", "") in caught.value.text.lower().replace("_", "")


@typed
@pytest.mark.parametrize("name, value", [
    ("ttl", "10000"), ("ttl", Native("True", "true")), ("renew", "false"), ("shared", "false"),
    ("fence", 2), ("unless_held", "0"), ("permits", "3"), ("token", 7), ("on_waiting", "yes"),
    ("wait", "5"), ("quorum_wait", Native("float('nan')", "NaN")),
])
def test_an_option_of_a_lock_with_the_wrong_type_is_refused(client, servers, name, value):
    with fails("EINVAL") as caught:
        client.acquire("job", **{name: value})
    assert name.replace("_", "") in caught.value.text.lower().replace("_", "")
    assert count(servers, "job") == 0


@pytest.mark.not_in(c="a flag is a bool", go="a flag is a bool", nodejs="a flag is a boolean")
def test_a_flag_may_be_0_or_1(connect):
    lock = connect(wait_in_pauses=1, node_may_change=0).acquire("job", fence=1, shared=0)
    assert lock.fence > 0


@pytest.mark.not_in(c="this value is REDLOCK_TTL_NOT_SET")
@pytest.mark.parametrize("name", ["ttl", "max_ttl"])
def test_the_longest_duration_does_not_pass_for_not_set(program, urls, name):
    with fails("EINVAL"):
        program.open(urls, **{name: 2**32 - 1})


@pytest.mark.not_in(c="durations are unsigned")
@pytest.mark.parametrize("name", ["ttl", "at_risk", "max_hold"])
def test_a_negative_duration_is_refused(client, name):
    with fails("EINVAL"):
        client.acquire("job", **{name: -1000})


@pytest.mark.not_in(c="durations are whole milliseconds")
def test_a_fraction_of_a_millisecond_is_rounded_up(connect):
    client = connect(max_ttl=5000.25, ttl=4000.5, connect_timeout=2000.75)
    client.acquire("job", ttl=5001, wait=20000.25, at_risk=1000.25, max_hold=60000.5)
    with fails("EINVAL"):
        client.acquire("other", ttl=5001.25)


@pytest.mark.parametrize("form", [
    Native(nodejs="new URL(URL1)"),
    Native(nodejs="[new URL(URL1)]"),
    Native("{URL1}", "new Set([URL1])"),
    Native("(url for url in [URL1])", "[URL1].values()"),
    Native(nodejs="Promise.resolve([URL1])"),
    Native("urllib.parse.urlparse(URL1)", "new Map([['url', URL1]])"),
], ids=["object", "objects", "set", "iterator", "promise", "parts"])
def test_servers_in_another_form_are_used_or_refused_but_never_ignored(start, servers, form):
    meant, other, _ = servers
    source = [each.replace("URL1", repr(meant.url)) for each in (form.python, form.nodejs)]
    try:
        start(REDLOCK_NODES=other.url).open(Native(*source)).acquire("job")
    except Failure as error:
        assert error.codes == {"EINVAL"}
    else:
        assert meant.ask("EXISTS", "job")
    assert not other.ask("EXISTS", "job")


@pytest.mark.not_in(c="no URLs are those of the machine", go="no URLs are those of the machine")
def test_an_empty_list_of_servers_is_refused(start, urls):
    with fails("EINVAL"):
        start(REDLOCK_NODES=urls[0]).open([])


@pytest.mark.parametrize("servers", [
    Native("{'host': 'localhost', 'port': 1}", "{ host: 'localhost', port: 1 }"),
    Native("[{'host': 'localhost', 'port': 1}]", "[{ host: 'localhost', port: 1 }]"),
    Native("{'url': 'redis://localhost:1'}", "{ url: 'redis://localhost:1' }"),
    ["localhost:1"],
], ids=["host and port", "a list of them", "url", "no scheme"])
def test_servers_in_the_form_of_another_library_get_a_hint(program, servers):
    with fails("EINVAL") as caught:
        program.open(servers)
    assert "redis://" in caught.value.text


@without_nul
@pytest.mark.parametrize("as_list", [False, True])
def test_a_nul_does_not_cut_the_servers(program, client, urls, as_list):
    text = urls[0] + "\0," + ",".join(urls[1:])
    with fails("EINVAL"):
        program.open([text] if as_list else text)
    with fails("EINVAL"):
        client.set_nodes([text] if as_list else text)


@without_nul
@pytest.mark.parametrize("name", ["key_format", "client_name", "purpose", "credentials_file"])
def test_a_nul_does_not_cut_an_option(program, urls, place, name):
    (place / "%s").write_text("password\n", encoding="ascii")
    with fails("EINVAL"):
        program.open(urls, **{name: "%s\0:lock"})


@pytest.mark.parametrize("token", [b"\xff\xfe\x80 binary", b"with\0nul", "ünïcode".encode()])
def test_a_token_of_any_bytes_survives_a_handover(connect, rival, token):
    first = connect().acquire("job", token=token)
    assert first.token == token
    first.leave()
    connect().adopt("job", token).release()
    assert rival.acquire("job", wait=5000).held


def test_a_url_with_a_query_is_refused_for_that_reason(program, urls):
    with fails("EINVAL") as caught:
        program.open([urls[0] + "/0?socket_timeout=5"])
    assert "query" in caught.value.text


def test_a_variable_named_like_a_setting_causes_a_warning_and_has_no_effect(start, urls):
    program = start(REDLOCK_NODES=",".join(urls), REDLOCK_TTL="30s")
    assert program.open(node_timeout=5000).acquire("job").validity < 10000
    assert len(until(lambda: program.warnings("REDLOCK_TTL"))) == 1


@pytest.mark.parametrize("password, content", [
    ("sesame", "sesame\n  \n"), ("sesame ", "sesame \n"), (" sesame", " sesame\r\n"),
], ids=["a line of blanks", "a blank after it", "a blank before it"])
def test_a_password_in_a_file_is_never_trimmed(program, new_servers, place, password, content):
    server, = new_servers(1, f'requirepass "{password}"')
    (place / "password").write_bytes(content.encode())
    assert program.open([server.url], credentials_file="password").acquire("job", wait=20000).held


def test_a_blank_that_was_pasted_with_a_password_is_named(program, new_servers, place):
    server, = new_servers(1, "requirepass sesame")
    (place / "password").write_text("sesame \n", encoding="ascii")
    with fails("ENOQUORUM") as caught:
        program.open([server.url], credentials_file="password").acquire("job", wait=0)
    assert "blank" in caught.value.text or "space" in caught.value.text
