"""A client without a key format does not miss the one that its machine has."""

import os

import pytest

from connections import PERSISTENT, invalid, write
from test_errors import spelled

FORMAT = "key-format = lock:%s\n"
OPTIONS = {"guard": "off", **PERSISTENT}
# Nothing listens on these ports.
A, B, C = (f"127.0.0.1:{port}" for port in (1, 2, 3))
MISSED = "line 2: key-format"


@pytest.fixture
def server(new_servers):
    return new_servers(1)[0]


@pytest.fixture
def program(start):
    return start(REDLOCK_CONFIG=write("settings", ""))


def set_nodes_of_file(nodes):
    return write("settings", f"nodes = {nodes}\n{FORMAT}")


def key_of(client, server):
    """The key that the client sets for a new lock."""
    name = f"job{next(client.program.numbers)}"
    client.acquire(name, ttl=60000, wait=20000)
    key, = server.ask("KEYS", f"*{name}")
    return key.replace(name, "%s")


def test_own_urls_need_a_key_format_if_the_file_has_one_for_them(program, server, family):
    path = set_nodes_of_file(server.url)
    text = invalid(program.open, [server.url])
    assert f"{spelled('key_format', family)}: not set" in text and f"{path}: {MISSED}" in text
    for own in "lock:%s", "%s", "own:%s":
        assert key_of(program.open([server.url], key_format=own, **OPTIONS), server) == own
    assert key_of(program.open(**OPTIONS), server) == "lock:%s"


def test_a_server_is_recognized_in_any_spelling(program):
    for listed, own in [
        (f"redis://user:hunter2@{A}", [f"redis://{A}/0"]),
        (f"rediss://{A}", [f"valkey://{A}"]),
        ("redis://LOCALHOST:1", [f"redis://{A}"]),
        ("redis://[::1]:1", ["redis://localhost:1"]),
        ("redis://localhost.example.com:1", ["redis://localhost:1"]),
        (f"redis://{A}/2, redis://{B}/2", [f"redis://{C}/2", f"redis://{B}/2"]),
        (f"redis://{A} | redis://{B}", [f"redis://{B}"]),
        (f"redis://{A} | redis://{B}", [f"redis://{C}", "|", f"redis://{A}"]),
        ("unix://:hunter2@/nowhere/redis.sock", ["unix:///nowhere/redis.sock?db=0"]),
        (f"redis+sentinel://{A},{B}/locks", [f"redis+sentinel://{C},localhost:2/locks"]),
        (f"redis+cluster://{A},{B}", [f"redis+cluster://{B}?voters=3"]),
        (f"redis+cluster://{A},{B}", [f"redis://{B}"]),
        (f"redis://{B}", [f"redis+cluster://{A},{B}"]),
    ]:
        set_nodes_of_file(listed)
        text = invalid(program.open, own)
        assert MISSED in text and "hunter2" not in text


def test_a_file_for_other_servers_has_no_effect(program):
    for listed, own in [
        (f"redis://{A}", f"redis://{B}"),
        (f"redis://{A}/1", f"redis://{A}"),
        ("redis://localhost2:1", "redis://localhost:1"),
        ("unix:///nowhere/a", "unix:///nowhere/b"),
        (f"redis+sentinel://{A}/locks", f"redis+sentinel://{A}/others"),
        (f"redis+cluster://{A}", f"redis+cluster://{B}"),
    ]:
        set_nodes_of_file(listed)
        program.open([own]).close()


def test_nothing_else_in_the_file_is_used(program, server):
    server.ask("ACL", "SETUSER", "reader", "on", ">sesame", "+auth")
    credentials = write("password", "reader\nsesame\n")
    for nodes, key_format in (f"redis://{A}", "lock:%s"), (server.url, "%s"):
        write("settings", f"nodes = {nodes}\nkey-format = {key_format}\nmax-ttl = 1s\n"
              f"credentials-file = {credentials}\n")
        assert key_of(program.open([server.url], **OPTIONS), server) == "%s"
    assert "user=reader" not in server.ask("CLIENT", "LIST")


def test_a_file_that_cannot_be_read_has_no_effect(program, server):
    os.remove("settings")
    for create, remove in (os.mkdir, os.rmdir), (os.mkfifo, os.remove), (str, str):
        create("settings")
        assert key_of(program.open([server.url], **OPTIONS), server) == "%s"
        remove("settings")


@pytest.mark.parametrize("position", range(3))
def test_the_other_lines_of_an_invalid_file_count(program, position):
    lines = [f"nodes = redis://{A}\n", FORMAT]
    lines.insert(position, "nonsense\n")
    write("settings", "".join(lines))
    assert f"line {lines.index(FORMAT) + 1}: key-format" in invalid(program.open, [f"redis://{A}"])
    program.open([f"redis://{B}"]).close()


def test_the_format_of_the_file_also_applies_to_the_nodes_in_the_variable(start):
    program = start(REDLOCK_CONFIG=set_nodes_of_file(f"redis://{A}"), REDLOCK_NODES=f"redis://{B}")
    for address in A, B:
        assert MISSED in invalid(program.open, [f"redis://{address}"])
    write("settings", f"\n{FORMAT}")
    assert MISSED in invalid(program.open, [f"redis://{B}"])
    program.open([f"redis://{C}"]).close()


def test_a_format_without_any_nodes_applies_to_all_servers(program):
    write("settings", f"\n{FORMAT}")
    assert MISSED in invalid(program.open, [f"redis://{A}"])


def test_a_client_cannot_move_to_servers_whose_format_it_lacks(program, new_servers):
    old, new = new_servers(2)
    both = [old.url, "|", new.url]
    client = program.open([old.url], **OPTIONS)
    set_nodes_of_file(new.url)
    assert MISSED in invalid(client.set_nodes, both)
    set_nodes_of_file(" ".join(both))
    assert MISSED in invalid(client.set_nodes)
    assert key_of(client, old) == "%s" and not new.ask("KEYS", "job*")
    program.open([old.url], key_format="%s", **OPTIONS).set_nodes(both)


def test_a_format_in_the_environment_is_refused_unless_it_is_in_effect(start, server):
    program = start(REDLOCK_CONFIG=write("settings", ""), REDLOCK_NODES=server.url,
                    REDLOCK_KEY_FORMAT="lock:%s")
    for content, servers in ("", [server.url]), ("", None), ("key-format = file:%s", None):
        write("settings", content)
        text = invalid(program.open, servers)
        assert "REDLOCK_KEY_FORMAT: the key format is not read from the environment" in text
        for own in "lock:%s", "%s":
            assert key_of(program.open(servers, key_format=own, **OPTIONS), server) == own
    write("settings", FORMAT)
    assert key_of(program.open(**OPTIONS), server) == "lock:%s"


@pytest.mark.parametrize("value", ["", "%s"])
def test_a_variable_that_names_no_other_format_has_no_effect(start, server, value):
    program = start(REDLOCK_NODES=server.url, REDLOCK_KEY_FORMAT=value)
    for servers in [server.url], None:
        assert key_of(program.open(servers, **OPTIONS), server) == "%s"
