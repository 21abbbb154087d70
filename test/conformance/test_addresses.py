"""The ways to name servers: URLs, lists of them, REDLOCK_NODES and the settings file."""

import os
import re
import time

import pytest

from addresses import Address
from connections import PERSISTENT, assert_works, invalid, refusal, write
from processes import until
from program import fails
from servers import DURABLE, INCARNATION, count


@pytest.fixture
def server(new_servers):
    return new_servers(1)[0]


def test_a_server_is_found_by_name_address_or_socket(program, server):
    for url in (f"redis://localhost:{server.port}", f"valkey://{server.address}/",
                f"unix://{server.path}"):
        assert_works(program.open([url], **PERSISTENT))


def test_a_url_selects_the_database(program, server):
    for database, url in (3, f"unix://{server.path}?db=3"), (4, f"{server.url}/4"):
        program.open([url], guard="off", **PERSISTENT).acquire("job", ttl=60000)
        with server.connect() as connection:
            connection.ask("SELECT", database)
            assert connection.ask("EXISTS", "job")
    assert not server.ask("EXISTS", "job")


def test_a_missing_socket_is_named(program, place):
    refusal(program.open([f"unix://{place}/nobody"]), "(?i)nobody.*no such file")


@pytest.mark.parametrize("form", [
    pytest.param(list, id="list"),
    pytest.param(" ".join, id="text", marks=pytest.mark.not_in(go="Open takes a slice of URLs")),
])
def test_an_old_and_a_new_list_both_have_to_agree(program, urls, place, form):
    assert_works(program.open(form([urls[0], "|", *urls[1:]]), **PERSISTENT))
    missing = f"unix://{place}/nobody"
    refusal(program.open(form([missing, "|", *urls[1:]]), **PERSISTENT), "(?i)no such file")
    assert "on both sides of '|'" in invalid(program.open, form([urls[0], "|"]))


@pytest.mark.not_in(go="Open takes a slice of URLs")
def test_servers_may_be_one_text_with_commas(program, servers, urls):
    client = program.open(",".join(urls), **PERSISTENT)
    client.acquire("job", ttl=3000, renew=True)
    until(lambda: count(servers, "job") == 3)


def test_the_servers_may_come_from_the_environment(start, servers, urls):
    for number, nodes in enumerate(["{},{}, {}", "{} {}\n{}", "{} | {},{}"]):
        client = start(REDLOCK_NODES=nodes.format(*urls)).open(**PERSISTENT)
        client.acquire(f"job {number}", ttl=3000, renew=True)
        until(lambda: count(servers, f"job {number}") == 3)


def test_wrong_servers_in_the_environment_are_refused(start, server):
    for nodes in "", " ", server.address, f"{server.url},{server.url}":
        assert "REDLOCK_NODES" in invalid(start(REDLOCK_NODES=nodes).open)
    assert "on both sides of '|'" in invalid(start(REDLOCK_NODES=f"{server.url} |").open)


def test_an_international_host_name_is_refused_with_the_form_to_use(program):
    for url in "redis://b\u00fccher.test", "redis+cluster://127.0.0.1:1,b\u00fccher.test:1":
        assert "xn--" in invalid(program.open, [url])


def test_a_machine_without_servers_is_told_how_to_name_them(program):
    text = invalid(program.open)
    assert "REDLOCK_NODES=URL" in text and "nodes = URL" in text


@pytest.mark.parametrize("text, encoding", [
    ("nodes = URL\nkey-format = set:%s\n", "ascii"),
    ("\ufeff# From Windows\r\nnodes = URL\r\nkey-format = set:%s\r\n\r\n", "utf-8"),
    ('  nodes=URL # the only one\n\tkey-format = "set:%s"', "ascii"),
    ("; M\u00fcnchen\rnodes = URL\rkey-format = set:%s\r", "cp1252"),
], ids=["plain", "byte order mark", "blanks and quotes", "another encoding in a comment"])
def test_the_settings_file_is_read_as_editors_save_it(start, server, text, encoding):
    path = write("settings", text.replace("URL", server.url).encode(encoding))
    start(REDLOCK_CONFIG=path).open(guard="off", **PERSISTENT).acquire("job", ttl=60000)
    assert server.ask("EXISTS", "set:job")


def test_the_path_of_the_settings_file_may_be_relative(start, servers, urls):
    write("settings", f"nodes = {', '.join(urls)}\nkey-format = set:%s\n")
    client = start(REDLOCK_CONFIG="settings").open(guard="off", **PERSISTENT)
    client.acquire("job", ttl=3000, renew=True)
    until(lambda: count(servers, "set:job") == 3)


def test_the_settings_may_come_from_a_pipe(start, server):
    reader, writer = os.pipe()
    with open(reader, "rb"):
        with open(writer, "w", encoding="ascii") as pipe:
            pipe.write(f"nodes = {server.url}\n")
        assert_works(start(REDLOCK_CONFIG=f"/proc/{os.getpid()}/fd/{reader}").open(**PERSISTENT))


def test_the_program_has_the_last_word(start, server):
    path = write("settings", f"nodes = {server.url}\nkey-format = never:%s\nttl = 50s\n")
    program = start(REDLOCK_CONFIG=path)
    lock = program.open(key_format="own:%s", guard="off", **PERSISTENT).acquire("job")
    assert server.ask("EXISTS", "own:job") and lock.validity > 10000
    # A client with servers of its own takes no option from the file.
    lock = program.open([server.url], key_format="%s", **PERSISTENT).acquire("job")
    assert server.ask("EXISTS", "job") and lock.validity <= 10000


def test_an_option_that_is_set_to_its_default_overrides_the_file(start, server):
    path = write("settings", f"nodes = {server.url}\nkey-format = set:%s\nmax-ttl = 3s\n")
    program = start(REDLOCK_CONFIG=path)
    client = program.open(key_format="%s", ttl=10000, max_ttl=60000, guard="off", **PERSISTENT)
    assert client.acquire("job").validity > 3000
    assert server.ask("EXISTS", "job") and not server.ask("EXISTS", "set:job")
    # The default TTL adapts to the file's maximum, but the same TTL does not if it is set.
    assert program.open(guard="off", **PERSISTENT).acquire("other").validity <= 3000
    assert re.search(r"(?i)ttl.*\b10.*max.?ttl", invalid(program.open, ttl=10000))


def test_broken_settings_say_what_is_wrong_and_where(start, server, place):
    program = start(REDLOCK_CONFIG=place / "settings")
    nodes = f"nodes = {server.url}\n"
    for text, pattern in {
        nodes + "key-fromat = %s\n": "line 2: .*key-format",
        nodes + "\n\n" + nodes: "line 4: ",
        nodes + "max-ttl = soon\n": "line 2: max-ttl",
        nodes + "no value\n": "line 2: ",
        nodes + "tls-ca = relative.crt\n": "line 2: tls-ca",
        nodes + "key-format = no name\n": "key-format",
        nodes + f"credentials-file = {place}/missing\n": f"{place}/missing",
        f"nodes = http://{server.address}\n": "line 1: ",
        "ttl = 5s\n": "nodes",
        "": "nodes",
        nodes.encode("utf-16"): "save the file as UTF-8",
        (nodes + "key-format = \u00fc:%s").encode("cp1252"): "line 2: .*save the file as UTF-8",
        "x" * 2000000: "",
    }.items():
        path = write("settings", text)
        message = invalid(program.open)
        assert path in message and re.search(pattern, message)


def test_a_settings_file_that_cannot_be_read_is_named(start, place):
    program = start(REDLOCK_CONFIG=place / "settings")
    assert f"{place}/settings: no such file" in invalid(program.open).replace("No ", "no ")
    (place / "settings").mkdir()
    assert f"{place}/settings: " in invalid(program.open)


def test_the_longest_ttl_of_the_settings_limits_the_program(start, server):
    path = write("settings", f"nodes = {server.url}\nmax-ttl = 5s\nttl = 2s\n")
    program = start(REDLOCK_CONFIG=path)
    for text in invalid(program.open, ttl=30000), invalid(program.open().acquire, "a", ttl=30000):
        assert re.search(r"(?i)ttl.*\b30.*max.?ttl", text)


# ---- Addresses that pass to other servers --------------------------------------------------------


def used_servers(new_servers, number, *configuration):
    """Servers that were first used an hour ago."""
    servers = new_servers(number, *configuration)
    for server in servers:
        run_id = server.ask("GET", INCARNATION).split(":")[0]
        server.ask("SET", INCARNATION, f"{run_id}:{int((time.time() - 3600) * 1e6)}:0")
    return servers


@pytest.mark.parametrize("may_change", [False, True])
def test_a_client_that_sees_a_switch_waits_but_stops_no_other(program, new_servers, may_change):
    blue, green = used_servers(new_servers, 2)
    address = Address(blue)
    holder, waiter = (
        program.open([address.url], node_may_change=may_change, **PERSISTENT) for _ in range(2))
    lock = holder.acquire("job", ttl=60000)
    assert_works(waiter)
    incarnation = green.ask("GET", INCARNATION)
    address.switch(green)
    for client in holder, waiter:
        refusal(client, r"replaced node, votes in \d+ s \(its address .* other data\)")
    with fails("ENOQUORUM"):
        waiter.peek("job")
    lock.extend()
    assert green.ask("EXISTS", "job") and green.ask("GET", INCARNATION) == incarnation
    assert_works(program.open([green.url], node_may_change=may_change, **PERSISTENT))


def test_fencing_tokens_grow_across_a_switch(program, new_servers):
    blue, green = used_servers(new_servers, 2)
    address = Address(blue)
    client = program.open([address.url], ttl=1000, max_ttl=1000, **PERSISTENT)
    client.acquire("first", wait=20000)
    # Blue would grant this token to a client whose clock is ahead.
    highest = int((time.time() + 59) * 1e6)
    address.switch(green)
    assert client.acquire("job", fence=True, wait=20000).fence > highest


def test_a_durable_restart_is_no_switch(program, new_servers):
    [server] = used_servers(new_servers, 1, *DURABLE)
    client = program.open([server.url], **PERSISTENT)
    assert_works(client)
    server.restart()
    assert_works(client)


def test_a_detour_to_another_server_of_the_list_is_no_switch(program, new_servers):
    first, second = used_servers(new_servers, 2)
    address = Address(first)
    client = program.open([address.url, second.url], **PERSISTENT)
    assert_works(client)
    address.switch(second)
    refusal(client, "same server as node")
    address.switch(first)
    assert_works(client)
