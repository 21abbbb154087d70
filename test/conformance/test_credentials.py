"""Users and passwords: in URLs, from files and from a function. They may change."""

import pytest

from connections import PERSISTENT, assert_works, refusal, write
from processes import until

PASSWORD = "requirepass first"
USER = "user app on >pa:ss@/ ~* &* +@all"


@pytest.fixture
def server(new_servers):
    return new_servers(1, PASSWORD, USER)[0]


def test_a_url_may_have_a_user_and_a_password(program, server):
    for login in "app:pa%3Ass%40%2F", ":first", "default:first":
        assert_works(program.open([f"redis://{login}@{server.address}"], **PERSISTENT))


def test_a_missing_password_is_named(program, server):
    refusal(program.open([server.url], **PERSISTENT), "NOAUTH|password")


def test_the_path_of_a_password_file_may_be_relative(program, server):
    write("password", "first")
    assert_works(program.open([server.url], credentials_file="password", **PERSISTENT))


def test_the_settings_may_name_a_password_file(start, server):
    password = write("password", "app\npa:ss@/\n")
    path = write("settings", f"nodes = {server.url}\ncredentials-file = {password}\n")
    assert_works(start(REDLOCK_CONFIG=path).open(**PERSISTENT))


def test_each_server_may_have_a_password_file_of_its_own(program, new_servers):
    servers = [new_servers(1, f"requirepass {name}")[0] for name in ("one", "two")]
    files = [write(name, name) for name in ("one", "two")]
    assert_works(program.open([each.url for each in servers], credentials_file=files, **PERSISTENT))


def test_the_function_is_asked_for_each_server_as_its_url_names_it(program, new_servers):
    one, two, three = new_servers(3, PASSWORD, USER)
    names = [one.address, f"localhost:{two.port}", three.path]
    urls = [f"redis://{names[0]}", f"redis://{names[1]}", f"unix://{names[2]}"]
    client = program.open(urls, credentials=write("answer", "app\npa:ss@/\n"), **PERSISTENT)
    assert_works(client)
    until(lambda: len({event.server for event in client.events("credentials")}) == 3)
    assert {event.server for event in client.events("credentials")} == set(names)


def test_a_bad_answer_of_the_function_is_reported_until_it_is_corrected(program, server):
    write("answer", "throw\nsealed\n")
    client = program.open([server.url], credentials="answer", **PERSISTENT)
    for answer, pattern in [
        ("throw\nsealed\n", "no credentials"),
        ("\nwrong\n", "WRONGPASS"),
        ("\n\n", "no credentials"),
        ("unknown\nfirst\n", "WRONGPASS"),
    ]:
        write("answer", answer)
        refusal(client, pattern)
    write("answer", "\nfirst\n")
    assert_works(client)


@pytest.mark.not_in(nodejs="it asks before it connects, since the answer may be a promise")
def test_the_function_is_not_asked_for_a_server_that_is_down(program, server):
    server.end()
    answer = write("answer", "\nfirst\n")
    client = program.open([server.url], credentials=answer, guard="off", **PERSISTENT)
    refusal(client, "(?i)connection refused")
    assert not client.events("credentials")
    server.start()
    assert_works(client)


@pytest.mark.parametrize("option, files", [
    ("credentials", "one"), ("credentials_file", "one"), ("credentials_file", ["one", "two"]),
], ids=["function", "file", "a file for each server"])
def test_a_new_password_is_used_at_the_next_login(program, new_servers, option, files):
    servers = new_servers(2, PASSWORD)
    for name in "one", "two":
        write(name, "default\nfirst\n")
    client = program.open([each.url for each in servers], **{option: files}, **PERSISTENT)
    assert_works(client)
    for server in servers:
        server.ask("CONFIG", "SET", "requirepass", "second")
        server.ask("CLIENT", "KILL", "TYPE", "normal")
    assert "first" not in refusal(client, "WRONGPASS").shown
    for name in "one", "two":
        write(name, "\nsecond\n" if option == "credentials" else "second\r\n")
    assert_works(client)
