"""A client does not send a password in clear text if its settings suggest a mistake."""

import re

import pytest

from connections import PERSISTENT, assert_works, invalid, listening, write
from processes import until
from test_errors import spelled

# This address leads to the local machine, but is no loopback address. Nothing listens on its ports.
REMOTE = "0.0.0.0"
UNUSED = "no (node|server) has a rediss:// URL, so the password would be sent in clear text"
SHARED = "the password of a rediss:// (node|server) would be sent in clear text"
pytestmark = pytest.mark.usefixtures("certs")


def url(scheme, port, password=None):
    return f"{scheme}://{f':{password}@' if password else ''}{REMOTE}:{port}"


def one_each(program, *paths):
    """The value of credentials_file for a file per server."""
    return list(paths) if program.family in ("python", "nodejs") else "\n".join(paths)


def assert_refused(pattern, call, *arguments, **options):
    text = invalid(call, *arguments, **options)
    assert re.search(pattern, text) and "sesame" not in text, text


@pytest.fixture
def ca(certs):
    return str(certs / "ca.crt")


@pytest.fixture
def program(start):
    return start(REDLOCK_CONFIG=write("settings", ""))


@pytest.fixture
def wire():
    """A port, and a list of what it has received."""
    received = []
    with listening(lambda connection: received.append(connection.recv(4096))) as port:
        yield port, received


def test_unused_tls_files_are_refused_if_a_password_would_be_sent(program, ca, certs, family):
    own = {"tls_cert_file": f"{certs}/client.crt", "tls_key_file": f"{certs}/client.key"}
    path = write("password", "user\nsesame\n")
    for servers, options in [
        ([url("redis", 1, "sesame")], {}),
        (["redis://127.0.0.1:1", "|", url("valkey", 2, "sesame")], {}),
        ([url("redis", 1)], {"credentials_file": path}),
        ([url("redis", 1)], {"credentials": path}),
        (["redis+cluster://:sesame@127.0.0.1:1"], {}),
        (["redis+sentinel://:sesame@127.0.0.1:1/locks"], {}),
        (["redis+sentinel://127.0.0.1:1/locks?sentinel_password=sesame"], {}),
    ]:
        for files in {"tls_ca_file": ca}, own:
            name = spelled(next(iter(files)), family)
            assert_refused(f"(?i){name}: {UNUSED}", program.open, servers, **files, **options)
    path = write("settings", f"nodes = {url('redis', 1, 'sesame')}\ntls-ca = {ca}\n")
    assert_refused(f"{re.escape(path)}: line 2: tls-ca: {UNUSED}", program.open)


def test_a_password_that_tls_protects_is_not_sent_without_it(program):
    one, copy = write("one", "sesame\n"), write("copy", "user\nsesame\n")
    secure, plain = url("rediss", 1, "sesame"), url("redis", 2, "sesame")
    bare = [url("rediss", 1), url("redis", 2)]
    sentinel = "+sentinel://127.0.0.1:3/locks?sentinel_password=sesame"
    for servers, options in [
        ([secure, plain], {}),
        ([secure, "|", plain], {}),
        ([url("rediss", 3), plain, "|", plain, secure], {}),
        (bare, {"credentials_file": one}),
        (bare, {"credentials_file": one_each(program, one, one)}),
        (bare, {"credentials_file": one_each(program, one, copy)}),
        ([secure, "redis+cluster://:sesame@127.0.0.1:3"], {}),
        ([secure, f"redis{sentinel}"], {}),
        ([f"rediss{sentinel}", plain], {}),
    ]:
        assert_refused(f"(node|server) [23].*: {SHARED}", program.open, servers, **options)
    assert_refused("callback.*in clear text", program.open, bare, credentials=copy)


def test_a_password_is_sent_where_that_is_no_mistake(program, wire, ca):
    port, received = wire
    plain, secure = url("redis", port, "sesame"), url("rediss", 1, "sesame")
    one, other = write("one", "user\nsesame\n"), write("other", "other\n")
    for servers, options in [
        ([plain], {}),
        ([f"redis://:sesame@127.0.0.1:{port}", "unix://:sesame@/nowhere"], {"tls_ca_file": ca}),
        ([f"redis://:sesame@localhost:{port}", secure], {}),
        ([plain, url("rediss", 1, "other")], {"tls_ca_file": ca}),
        ([url("redis", port), url("rediss", 1)],
         {"credentials_file": one_each(program, one, other)}),
        ([plain, "|", secure], {"tls_ca_file": ca}),
        ([url("redis", port), "|", url("rediss", 1)], {"credentials": one}),
    ]:
        received.clear()
        client = program.open(servers, **options, **PERSISTENT)
        until(lambda: b"sesame" in b"".join(received))
        client.close()


def test_without_a_password_any_server_may_lack_tls(program, ca):
    for servers in [url("redis", 1)], [url("redis", 1), url("rediss", 2, "sesame")]:
        program.open(servers, tls_ca_file=ca).close()


def test_a_change_of_servers_sends_no_password_in_clear_text(program, new_servers, wire, ca):
    port, received = wire
    local = new_servers(1)[0].url
    both = [local, "|", url("redis", port, "sesame")]
    client = program.open([local], tls_ca_file=ca, **PERSISTENT)
    assert_refused(UNUSED, client.set_nodes, both)
    write("settings", f"nodes = {' '.join(both)}\n")
    assert_refused(UNUSED, client.set_nodes)
    files = "".join(f"credentials-file = {write(name, 'sesame')}\n" for name in "ab")
    write("settings", f"nodes = {local} | {url('redis', port)}\n{files}")
    assert_refused(UNUSED, client.set_nodes)
    assert_works(client)
    assert not received


def test_a_change_cannot_take_tls_away_from_a_password(program, ca):
    path = write("password", "sesame\n")
    for password, pattern, options in [
        ("sesame", SHARED, {}),
        ("sesame", UNUSED, {"tls_ca_file": ca}),
        (None, SHARED, {"credentials_file": path}),
    ]:
        secure = url("rediss", 1, password)
        client = program.open([secure], **options)
        assert_refused(pattern, client.set_nodes, [url("redis", 1, password)])
        assert_refused(SHARED, client.set_nodes, [secure, "|", url("redis", 2, password)])


def test_a_move_to_tls_can_be_taken_back(program, new_servers, certs, ca):
    old, = new_servers(1, "requirepass sesame")
    new, = new_servers(1, "requirepass sesame", cert=certs / "server.crt")
    plain, secure = url("redis", old.port, "sesame"), new.url.replace("//", "//:sesame@")
    client = program.open([plain, "|", secure], tls_ca_file=ca, **PERSISTENT)
    client.set_nodes([plain, "|", secure])
    assert_refused(UNUSED, client.set_nodes, [plain.replace("sesame", "sesame2")])
    client.set_nodes([plain])
    assert_works(client)
