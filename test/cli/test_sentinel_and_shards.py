"""People who list a Sentinel or the shards of a Redis Cluster get directions that work."""

import re
import socket
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from free_ports import free_ports
from processes import PATIENCE_S, redlock, start, until
from servers import Sentinel, Server

RUN = "run -n --no-restart-guard"
ADVICE = re.compile(r"the key format '(\S+)' belongs to the shard (\S+); use redis\+cluster://")
# {redlock} is on the first shard. The key of the log-in and the lock "c" are on the second one.
SLOTS = [range(0, 5461), range(5461, 10923), range(10923, 16384)]


@pytest.fixture(scope="module")
def shards() -> Iterator[list[Server]]:
    first = free_ports(3)
    with tempfile.TemporaryDirectory(prefix="redlock-tool-") as name:
        lines = ["cluster-enabled yes", "user few on >pw ~lock:* &* +@all"]
        servers = [Server(f"{name}/{port}", *lines, port=port) for port in range(first, first + 3)]
        for epoch, (server, slots) in enumerate(zip(servers, SLOTS), 1):
            server.ask("CLUSTER", "SET-CONFIG-EPOCH", epoch)
            server.ask("CLUSTER", "ADDSLOTS", *slots)
        for one, other in ((0, 1), (0, 2), (1, 2)):
            servers[one].ask("CLUSTER", "MEET", "127.0.0.1", servers[other].port)
        until(lambda: all("cluster_state:ok" in each.ask("CLUSTER", "INFO") for each in servers))
        yield servers
        for server in servers:
            server.end()


def test_the_first_error_names_the_shard_and_the_key_format(shards: list[Server]) -> None:
    cases = [(listed, "%s", "job") for listed in ("0", "1", "2", "012")]
    cases += [("1", "%s", "--fence c"), ("1", "{%s}", "--also a b")]
    cases += [("2", key_format, "job") for key_format in ("{}%s", "%s{app}")]
    # All at once: those that get past the log-in wait for a release that fails, too.
    tools = []
    for listed, key_format, lock in cases:
        nodes = ",".join(shards[int(number)].url for number in listed)
        tools.append(start(f"{RUN} --node {nodes} --key-format {key_format} {lock} true"))
    for tool in tools:
        assert tool.wait().code == 69
        assert set(ADVICE.findall(tool.err)) == {("{redlock}%s", shards[0].address)}
        assert "give all clients one redis+cluster:// URL" in tool.err


def test_the_advice_leads_to_every_kind_of_lock(shards: list[Server]) -> None:
    [(key_format, shard)] = ADVICE.findall(redlock(f"{RUN} --node {shards[2].url} job true").err)
    for lock in ("job", "--fence job", "--also a{1} b{2}", "--shared job", "--permits 2 job"):
        result = redlock(f"{RUN} --node redis://{shard} --key-format {key_format} {lock} true")
        assert (result.code, result.err) == (0, "")


@pytest.mark.parametrize("lock", ["job", "--key-format {app}%s job"])
def test_the_url_in_the_error_works(shards: list[Server], lock: str) -> None:
    listed = shards[2]
    said = redlock(f"{RUN} --node {listed.url} {lock} true").err
    url = f"redis+cluster://{listed.address}"
    assert f"use {url}" in said
    assert redlock(f"{RUN} --node {url} {lock} true").code == 0


@pytest.mark.parametrize(
    "torn",
    [
        "cluster://127.0.0.1:1, sesame",
        "cluster://127.0.0.1:1 ,sesame",
        "cluster://127.0.0.1:1 127.0.0.2:2",
        "cluster://127.0.0.1:1 ?voters=3",
        "cluster://127.0.0.1:1 --node sesame:2",
        "cluster://localhost:1 sesame@127.0.0.1:1",
        "cluster://:open sesame@localhost",
        "sentinel://127.0.0.1:1 sesame:2 sesame:3/main",
        "sentinel://127.0.0.1:1,127.0.0.1:2,127.0.0.1:3/m?sentinel_password=open, --sesame",
    ],
)
def test_a_url_that_the_shell_has_split_is_refused_and_not_shown(torn: str) -> None:
    result = redlock(f"{RUN} --node redis+{torn} job true")
    assert result.code == 64 and "without spaces" in result.err
    assert not re.search("open|sesame|127|localhost", result.out + result.err)


@pytest.mark.parametrize("verb", [RUN, "status", "status --json", "lock", "unlock"])
def test_a_name_that_may_be_the_rest_of_a_password_is_not_shown(verb: str) -> None:
    url = "redis+sentinel://127.0.0.1:1,127.0.0.1:2,127.0.0.1:3/m?sentinel_password=open"
    result = redlock(f"{verb} --node {url} sesame job true")
    assert result.code in (64, 69) and "sesame" not in result.out + result.err


@pytest.mark.parametrize("rest", ["--Zesame", "-Zesame", "-vZ", "up --Zesame"])
def test_an_option_that_may_be_the_rest_of_a_password_is_not_shown(rest: str) -> None:
    url = "redis+sentinel://127.0.0.1:1,127.0.0.1:2,127.0.0.1:3/m?sentinel_password=open"
    result = redlock(f"{RUN} --node {url} {rest} job true")
    assert result.code == 64 and "rest of sentinel_password" in result.err
    assert "Z" not in result.out + result.err


@pytest.mark.parametrize("name", ["order:7000", "me@example.com", "-- 127.0.0.2:2"])
def test_a_name_may_resemble_a_host(shards: list[Server], name: str) -> None:
    assert redlock(f"{RUN} --node redis+cluster://{shards[0].address} {name} true").code == 0


def test_a_hash_tag_of_the_user_is_kept(shards: list[Server]) -> None:
    run = f"{RUN} --key-format app:{{c}}%s --fence --node"
    said = redlock(f"{run} {','.join(shard.url for shard in shards)} job true").err
    assert set(ADVICE.findall(said)) == {("app:{c}%s", shards[1].address)}
    assert "MOVED" in said and "{redlock}" not in said
    assert redlock(f"{run} {shards[1].url} job true").code == 0


def test_a_user_whose_keys_need_a_prefix_learns_the_shard(shards: list[Server]) -> None:
    run = f"{RUN} --fence --node redis://few:pw@"
    said = redlock(f"{run}{shards[2].address} --key-format lock:%s job true").err
    [(_, shard)] = ADVICE.findall(said)
    assert redlock(f"{run}{shard} --key-format lock:{{redlock}}%s job true").code == 0


def test_status_names_the_same_shard(shards: list[Server]) -> None:
    said = redlock(f"status --node {shards[2].url}").out
    assert ADVICE.findall(said) == [("{redlock}%s", shards[0].address)]


def redirected(reply: str) -> str:
    """What the command reports of a server that answers all commands but HELLO with this error."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(PATIENCE_S)
        url = f"redis://:secret@127.0.0.1:{listener.getsockname()[1]}"
        tool = start(f"{RUN} --node {url} --key-format {{app}}%s job true")
        with listener.accept()[0] as connection, connection.makefile("rb") as commands:
            while line := commands.readline():
                count = int(line[1:])
                words = [commands.read(int(commands.readline()[1:]) + 2) for _ in range(count)]
                answer = "*0" if words[0] == b"HELLO\r\n" else f"-{reply}"
                connection.sendall(f"{answer}\r\n".encode())
        return tool.wait().err


@pytest.mark.parametrize(
    "named, shown",
    [("db-1.invalid:7000", "db-1.invalid:7000"), ("::1:7000", "[::1]:7000"), (":1", "127.0.0.1:1")],
)
def test_the_shard_is_shown_as_in_a_url(named: str, shown: str) -> None:
    assert ADVICE.findall(redirected(f"MOVED 1 {named}")) == [("{app}%s", shown)]


@pytest.mark.parametrize(
    "named",
    ["", "?:7000", "db:", "db:7000 or so", "\033[2Jdb:7000", "a" * 150 + ":7000",
     "a" * 180 + ":7000"],
)
def test_what_is_no_address_is_not_recommended(named: str) -> None:
    said = redirected(f"MOVED 1 {named}")
    assert "MOVED 1 " in said and "belongs to" not in said and "redis+cluster://" in said
    assert "\033" not in said


def test_the_url_to_use_takes_precedence_over_a_long_shard() -> None:
    said = redirected(f"MOVED 1 {'a' * 100}:7000")
    assert "another shard; use redis+cluster://127.0.0.1:" in said


def test_a_password_in_the_address_is_hidden_and_does_not_change_the_advice() -> None:
    said = redirected("MOVED 1 secret-2:7000")
    assert "belongs to the shard ***-2:7000" in said and "secret" not in said


def test_nothing_connects_to_the_address_that_a_server_names() -> None:
    with socket.create_server(("127.0.0.1", 0)) as other:
        address = f"127.0.0.1:{other.getsockname()[1]}"
        assert f"the shard {address}" in redirected(f"MOVED 1 {address}")
        other.setblocking(False)
        with pytest.raises(BlockingIOError):
            other.accept()


@pytest.fixture(scope="module")
def sentinels() -> Iterator[dict[str, Server]]:
    kinds = {
        "open": [],
        "with a password": ["requirepass secret"],
        "without HELLO": ['rename-command HELLO ""'],
    }
    first = free_ports(len(kinds))
    with tempfile.TemporaryDirectory(prefix="redlock-tool-") as name:
        servers = {
            kind: Sentinel(f"{name}/{port}", *lines, port=port)
            for port, (kind, lines) in enumerate(kinds.items(), first)
        }
        yield servers
        for server in servers.values():
            server.end()


@pytest.mark.parametrize("kind", ["open", "with a password", "without HELLO"])
@pytest.mark.parametrize("database", ["", "/2"])
def test_a_sentinel_is_recognised(
    sentinels: dict[str, Server], monkeypatch: pytest.MonkeyPatch, kind: str, database: str
) -> None:
    login = ":secret@" if kind == "with a password" else ""
    monkeypatch.setenv("REDLOCK_NODES", f"redis://{login}{sentinels[kind].address}{database}")
    for line in ("run -n job true", f"{RUN} job true", "lock -n job", "status"):
        result = redlock(line)
        said = result.out + result.err
        assert result.code == 69
        assert f"use redis+sentinel://{sentinels[kind].address},HOST,HOST/NAME" in said
        assert "unknown command" not in said


def test_a_server_without_select_does_not_vote_in_another_database(place: Path) -> None:
    server = Server(place / "server", 'rename-command SELECT ""', port=free_ports(1))
    try:
        result = redlock(f"{RUN} --node {server.url}/2 job true")
        assert result.code == 69 and re.search("unknown command ['`]SELECT['`]", result.err)
        assert server.ask("DBSIZE") == 0
    finally:
        server.end()
