"""User and password: from files that are read again at each log-in, and never shown."""

import os
import pathlib

import pytest

from processes import hold, redlock, until

FIRST, SECOND = "hunter2", "correct-horse"


@pytest.fixture
def three(new_nodes):
    rights = "~* &* +@all"
    users = [f"user default on >{SECOND} {rights}", f"user app on >{FIRST} {rights}"]
    return new_nodes(3, *users, old=True)


def file_of(name, data):
    path = pathlib.Path(name)
    path.write_bytes(data.encode() if isinstance(data, str) else data)
    path.chmod(0o600)
    return path.resolve()


def run_with(*names):
    options = " ".join(f"--credentials-file {name}" for name in names)
    return redlock(f"run -n {options} a echo ran")


# A token may be longer than a URL.
@pytest.mark.parametrize(
    "data",
    [
        f"\ufeffapp\r\n{FIRST}\r\n\r\n",
        SECOND,
        f"\n{SECOND}\n",
        f"{SECOND}\n  \n",
        f" \napp\n\t\n{FIRST}\n",
        "app\n" + 3000 * "x",
    ],
)
def test_a_file_is_read_as_people_save_it(three, data):
    for server in three:
        server.ask("ACL", "SETUSER", "app", ">" + 3000 * "x")
    file_of("login", data)
    assert run_with("login").out == "ran\n"


def test_each_node_may_have_a_file_of_its_own(three):
    files = []
    for number, server in enumerate(three):
        server.ask("ACL", "SETUSER", "app", "resetpass", f">password-{number}")
        files.append(file_of(f"node-{number}", f"app\npassword-{number}\n"))
    assert run_with(*files).out == "ran\n"
    result = run_with(*files[:2])
    assert result.code == 64 and "2 files for 3 nodes" in result.err


@pytest.mark.parametrize(
    "data, said",
    [
        (None, "login: No such file or directory"),
        ("\n", "login: empty"),
        (f"app\nother\n{FIRST}", "login: more than two lines"),
        (FIRST.encode("utf-16"), "login: not UTF-8 text: save the file as UTF-8"),
        ("app\ngr\u00fcn".encode("latin-1"), "login: not UTF-8 text: save the file as UTF-8"),
    ],
)
def test_a_file_that_cannot_be_used_is_named_with_the_reason(monkeypatch, data, said):
    monkeypatch.setenv("REDLOCK_NODES", "redis://127.0.0.1:1")
    if data is not None:
        file_of("login", data)
    result = run_with("login")
    assert result.code == 64 and said in result.err
    assert FIRST not in result.err


def test_a_path_that_is_no_file_or_not_the_only_source_is_refused(monkeypatch, place):
    os.mkfifo("pipe")
    file_of("login", f"app\n{FIRST}\n")
    for name, login, said in [
        (place, "", "not a regular file"),
        ("pipe", "", "pipe: not a regular file"),
        ("login", f"app:{FIRST}@", "the URL of node 1 names a user or a password, too"),
    ]:
        monkeypatch.setenv("REDLOCK_NODES", f"redis://{login}127.0.0.1:1")
        result = run_with(name)
        assert result.code == 64 and said in result.err
        assert FIRST not in result.err


# The file is away while all connections break: the log-ins fail, and the lease does not.
def test_a_held_lease_outlives_a_file_that_cannot_be_read(three):
    login = file_of("login", f"app\n{FIRST}\n")
    tool = hold(f"-n -vv --ttl 50s --credentials-file {login} a")
    login.unlink()
    for server in three:
        server.ask("ACL", "SETUSER", "app", "resetpass", f">{SECOND}")
        server.ask("CLIENT", "KILL", "USER", "app")
    until(lambda: "down: no credentials: " in tool.err)
    assert "login: No such file or directory" in tool.err
    assert tool.code is None
    file_of("login", f"app\n{SECOND}\n")
    until(lambda: all("user=app" in server.ask("CLIENT", "LIST") for server in three))
    assert tool.end().code == 143
    assert FIRST not in tool.err and SECOND not in tool.err


def test_a_file_that_every_user_may_read_is_warned_of(three):
    login = file_of("login", f"app\n{FIRST}\n")
    status = f"status --credentials-file {login}"
    result = redlock(status)
    assert result.code == 0 and "warning" not in result.out
    login.chmod(0o644)
    result = redlock(status)
    assert result.code == 0 and "login: every user of this machine can read" in result.out


def test_a_password_in_a_url_is_used_and_never_shown(three):
    tool = hold("-vv --node redis://:{}@{} secret".format(SECOND, three[0].address))
    assert SECOND not in pathlib.Path(f"/proc/{tool.pid}/cmdline").read_text(encoding="utf-8")
    assert tool.end().code == 143
    assert tool.err and SECOND not in tool.err
    result = redlock("status -vv --json --node redis://:{}@{} a".format(FIRST, three[0].address))
    assert result.code == 69
    assert FIRST not in result.out + result.err


@pytest.mark.parametrize(
    "data, part", [(f"{SECOND} \n", "password"), (f"\tapp\n{FIRST}\n", "user name")]
)
def test_a_blank_is_not_trimmed_but_named_if_the_login_fails(three, data, part):
    result = run_with(file_of("login", data))
    assert result.code != 0 and f"the {part} begins or ends with whitespace" in result.err
    assert FIRST not in result.err and SECOND not in result.err
