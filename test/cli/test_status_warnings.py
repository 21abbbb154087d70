"""`status` names what is wrong with nodes, and its advice can be followed on that server."""

import json
import re
import threading
import time

import pytest

import manual
from free_ports import free_ports
from processes import Program, redlock, until
from server_faults import with_clock
from servers import translate, write_clock


def warnings(line="status"):
    return re.findall("^warning: (.*)", redlock(line).out, re.MULTILINE)


@pytest.fixture
def three(new_nodes):
    return new_nodes(3, old=True)


def test_of_nodes_that_are_well_nothing_is_said(three):
    told = json.loads(redlock("status --json").out)
    assert (told["exit"], told["warnings"]) == (0, [])
    assert all(node["can_vote"] for node in told["nodes"])
    assert "warning" not in redlock("status").out


# What is done to one node of three, the user that logs in there, and the only warning.
FAULTS = [
    ("CONFIG SET maxmemory-policy volatile-ttl", "", "volatile-ttl"),
    ("REPLICAOF 127.0.0.1 {other}", "", "replica"),
    (
        "ACL SETUSER few on >pw ~* &* +@all -info",
        "few:pw@",
        "cannot see whether it came back from an old copy, or is listed twice, or may delete "
        "locks: grant +info to its ACL user",
    ),
    (
        "ACL SETUSER few on >pw ~* &* +@all -config",
        "few:pw@",
        "cannot see whether it writes every change to disk",
    ),
]


@pytest.mark.parametrize("command, login, said", FAULTS)
def test_what_is_wrong_with_one_node_is_the_only_warning(three, command, login, said):
    first, second, third = three
    first.ask(*command.format(other=second.port).split())
    line = f"--node redis://{login}{first.address},{second.url},{third.url}"
    [warning] = warnings(f"status {line}")
    assert warning.startswith(f"{first.address}: ") and said in warning
    told = json.loads(redlock(f"status --json {line}").out)
    assert told["exit"] == 0
    assert f"{first.address}: {told['warnings'][0]['message']}" == warning


# Servers that answer, and grant no lock: what is done to them, the user, and the message.
REFUSALS = [
    ("CONFIG SET maxmemory 1", "", "OOM", "raise maxmemory"),
    ("CONFIG SET min-replicas-to-write 1", "", "NOREPLICAS", "bring them back"),
    ("ACL SETUSER few on >pw ~* &* +@all -set", "few:pw@", "lacks the permission +set",
     "ACL SETUSER"),
]


def writes(server):
    return re.findall("changes_since_last_save:.*", server.ask("INFO", "persistence"))


@pytest.mark.parametrize("command, login, said, advice", REFUSALS)
@pytest.mark.parametrize("count, code", [(1, 0), (2, 69)])
def test_a_server_that_grants_no_lock_has_no_vote(
    three, count, code, command, login, said, advice
):
    assert redlock("status").code == 0  # The first client notes down which servers these are.
    for server in three[:count]:
        server.ask(*command.split())
    nodes = [f"redis://{login}{server.address}" for server in three[:count]]
    line = f"--node {','.join(nodes + [server.url for server in three[count:]])}"
    before = [writes(server) for server in three]
    for more in ("", "job"):
        text = redlock(f"status {line} {more}")
        told = json.loads(redlock(f"status --json {line} {more}").out)
        assert (text.code, told["exit"], told["voters"]) == (code, code, 3 - count)
        assert f"{3 - count} of 3 nodes can vote" in text.out
        assert [node["can_vote"] for node in told["nodes"]] == [i >= count for i in range(3)]
        for server, warning in zip(three[:count], warnings(f"status {line} {more}"), strict=True):
            assert warning.startswith(f"{server.address}: is connected, but grants no lock: ")
            assert said in warning and advice in warning
    assert before == [writes(server) for server in three]
    # Those clients write down something else at log-in, so they may get no connection at all.
    checked = redlock(f"status --node-may-change {line}")
    assert checked.code == code and said in checked.out and advice in checked.out
    result = redlock(f"run -n {line} job true")
    assert result.code == code and (code == 0 or said in result.err and advice in result.err)


def test_a_node_that_does_not_vote_yet_says_until_when(three):
    three[0].restart()
    [warning] = warnings()
    assert warning.startswith(f"{three[0].address}: does not vote until ")


@pytest.mark.parametrize("ahead_s, said", [(3600, "3600 s ahead"), (-3600, "3600 s behind")])
def test_a_clock_that_is_far_off_is_told_and_which_way(three, ahead_s, said):
    three[0].restart(**with_clock(ahead_s))
    three[0].vote_at_once()
    [warning] = warnings()
    assert warning.startswith(f"{three[0].address}: ") and said in warning


def correct(ahead_s, rate, over):
    """As a time daemon does, until the event @over."""
    start = time.monotonic()
    while not over.wait(0.001):
        write_clock("clock", ahead_s + rate * (time.monotonic() - start))


# chrony corrects a clock by up to 8.3 %. One that is only off is not blamed for its rate.
@pytest.mark.parametrize("rate, said", [(0.083, "% faster"), (-0.083, "% slower"), (0, None)])
def test_a_clock_that_is_corrected_too_fast_is_told(three, rate, said):
    three[0].restart(**with_clock(1))
    three[0].vote_at_once()
    over = threading.Event()
    thread = threading.Thread(target=correct, args=(1, rate, over))
    thread.start()
    try:
        if said:
            [warning] = until(warnings)
            assert warning.startswith(f"{three[0].address}: its clock runs ") and said in warning
            until(lambda: said in redlock("status --json").out)
        else:
            assert not any(warnings() for _ in range(5))
    finally:
        over.set()
        thread.join()


# The restart guard ends by the node's clock: if that clock is set, the node votes too early. After
# a power failure all nodes may be behind alike.
@pytest.mark.parametrize("wrong, whose", [(1, "the others'"), (3, "this machine's")])
def test_a_node_that_does_not_vote_yet_is_stopped_before_its_clock_is_set(new_nodes, wrong, whose):
    servers = new_nodes(3)
    for server in servers[:wrong]:
        server.restart(**with_clock(-3600))
    assert f"behind {whose}: stop the server, set the clock" in redlock("status").out
    if wrong == 3:
        for server in servers:
            server.vote_at_once()
        assert "its clock" not in redlock("status").out


def test_two_urls_of_one_server_are_found_out(three):
    urls = f"{three[0].url},{three[1].url},redis://[::1]:{three[0].port}"
    [warning] = warnings(f"status --node {urls}")
    assert "is the same server as " in warning


def test_too_few_nodes_are_told(three):
    for count, said in ((2, "two nodes: "), (1, "one node: ")):
        [warning] = warnings("status --node " + ",".join(server.url for server in three[:count]))
        assert warning.startswith(said) and "three or five" in warning


def test_a_node_in_cluster_mode_is_told_with_slots_and_without(new_nodes, three):
    [clustered] = new_nodes(1, "cluster-enabled yes")
    status = f"status --node {clustered.url},{three[0].url},{three[1].url}"
    # Between two log-ins, which fail, the mode is not known.
    [warning] = until(lambda: warnings(status))
    assert warning.startswith(f"{clustered.address}: ") and "cluster mode" in warning
    clustered.ask("CLUSTER", "ADDSLOTS", *range(16384))
    # It takes a moment until it serves them.
    until(lambda: "does not vote until " in redlock(status).out)
    assert "cluster mode" in redlock(status).out


# A server's configuration, the user, a command, what the command says, and what it must not say.
ADVICE = [
    (
        'rename-command CONFIG ""\nmaxmemory-policy allkeys-lru',
        "",
        "status",
        ["after any eviction: choose noeviction in the settings", "has no CONFIG command"],
        ["CONFIG SET", "+config"],
    ),
    (
        'rename-command INFO ""',
        "",
        "status",
        [
            "it has no INFO, so it could lose locks unnoticed",
            "make sure that its maxmemory-policy is noeviction",
        ],
        ["+info"],
    ),
    ("cluster-enabled yes", "", "status", ["redis+cluster://HOST:PORT"], []),
    ("requirepass right", "", "status", ["redis://:PASSWORD@HOST"], []),
    # As after a failover has left a master behind without its replicas; locks need none.
    (
        "min-replicas-to-write 1",
        "",
        "status a",
        [
            "NOREPLICAS Not enough good replicas to write",
            "(it refuses writes without its replicas",
        ],
        [],
    ),
    ("min-replicas-to-write 1", "", "admit", ["CONFIG SET min-replicas-to-write 0"], []),
    (
        "user few on >pw ~* &* +@all -info -config|get",
        "few:pw@",
        "status --unseen-failovers accept",
        ["its user lacks +info +config|get"],
        [],
    ),
    (
        "user few on >pw ~* &* +@all -info -config|get",
        "few:pw@",
        "status --json a",
        ['"lacks":"+info +config|get"'],
        [],
    ),
    # Without the guard a node needs no right to its clock.
    (
        "user few on >pw ~* &* +@all -time",
        "few:pw@",
        "status --no-restart-guard",
        ["cannot see its clock"],
        [],
    ),
    # As with a key format that the other clients have and this one has not.
    (
        "user few on >pw ~lock:* ~redlock:* &* +@all",
        "few:pw@",
        "status --no-restart-guard cart",
        ["cart: not known: 1 of 1 nodes answered with an error", "1 of 1 nodes can vote"],
        ["no majority"],
    ),
]


@pytest.mark.parametrize("configuration, login, line, said, unsaid", ADVICE)
def test_the_advice_fits_the_server(
    new_nodes, monkeypatch, configuration, login, line, said, unsaid
):
    [server] = new_nodes(1, configuration)
    monkeypatch.setenv("REDLOCK_NODES", f"redis://{login}{server.address}")
    result = redlock(line)
    for text in said:
        assert text in result.out
    for text in unsaid:
        assert text not in result.out


# Its port is one digit away from the server's.
def test_a_sentinel_is_named_as_such(place):
    port = free_ports(1)
    lines = f"port {port}\nbind 127.0.0.1\nsentinel resolve-hostnames no\n"
    (place / "sentinel.conf").write_text(translate(lines), encoding="utf-8")
    Program("redis-server", "sentinel.conf", "--sentinel")
    status = f"status --node redis://127.0.0.1:{port}"
    until(lambda: "refused" not in redlock(status).out)
    result = redlock(status)
    assert "is a Sentinel, which keeps no locks; use redis+sentinel://" in result.out
    assert "CONFIG" not in result.out


def test_the_documented_rights_are_enough_for_a_url_with_a_database(new_nodes):
    rules = manual.block("docs/operations.md", containing="ACL SETUSER lock on")
    rights = rules.splitlines()[0].removeprefix("ACL SETUSER lock on ")
    [server] = new_nodes(1, f"user lock on {rights}")
    result = redlock(
        "run -w 30 --no-restart-guard --key-format lock:%s "
        f"--node redis://lock:PASSWORD@{server.address}/1 a echo locked"
    )
    assert (result.code, result.out) == (0, "locked\n")
