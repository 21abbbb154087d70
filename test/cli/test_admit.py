"""Servers that may have forgotten locks: which of them vote, and what `redlock admit` changes."""

import json

import pytest

from processes import redlock, start, take, until
from rewriting_proxy import RewritingProxy
from servers import Server

OWNER = "ghijklmnopqrstuvghijklmnopqrstuv"
TAKE = "run -n job true"


@pytest.fixture
def three(new_nodes):
    return new_nodes(3)


def test_new_nodes_vote_from_then_on(three):
    # A client has used the servers before, as when a user tries first and reads later.
    result = redlock(TAKE)
    assert result.code == 69
    assert " node, votes in " in result.err and "admit" not in result.err
    assert "'redlock admit'" in redlock("status").out
    for _ in range(2):
        assert redlock("admit").code == 0
        assert redlock(TAKE).code == 0
    # Wire format 1 has an id, a time and a mark.
    script = "return string.match(redis.call('GET', KEYS[1]), '^%x+:%d+:[01]$') and 1 or 0"
    for server in three:
        assert server.ask("EVAL", script, 1, "redlock:incarnation") == 1


def test_waiting_clients_get_their_locks_without_connecting_again(three: list[Server]) -> None:
    kinds = ["", "--fence", "--node-may-change", "--shared", "--permits 2"]
    tools = [start(f"run -vv -w 40s {kind} job{i} true") for i, kind in enumerate(kinds)]
    until(lambda: all(tool.err.count("does not vote for") == 3 for tool in tools))
    assert redlock("admit").code == 0
    for tool in tools:
        tool.wait()
        assert tool.code == 0
        assert "was admitted" in tool.err
        assert "warning" not in tool.err
        assert ": down" not in tool.err


def test_an_emptied_node_is_not_vouched_for_while_others_are_in_use(three):
    assert redlock("admit").code == 0
    for server in three[:2]:
        server.restart()
    result = redlock("admit")
    assert result.code == 69
    for server in three[:2]:
        assert f"{server.address}: unchanged: may have forgotten locks" in result.out
    # Two of three would be a quorum.
    assert redlock(TAKE).code == 69


SNAPSHOTS = "save 3600 1000000"


@pytest.fixture
def copied(new_nodes):
    """Servers that come back with what they had when they were told to save."""
    return new_nodes(3, SNAPSHOTS)


# Also if another client has logged in since: that login must not erase the signs of the restart.
@pytest.mark.parametrize("between", ["", "status -q"])
def test_servers_that_restarted_from_a_snapshot_are_not_admitted(copied, between):
    assert redlock("admit").code == 0
    assert redlock(TAKE).code == 0
    for server in copied:
        server.ask("SAVE")
    take("pay")
    for server in copied:
        server.restart()
    if between:
        assert redlock(between).code == 69
    result = redlock("admit")
    assert result.code == 69
    assert result.out.count("was restarted or has lost keys since it was first used") == 3
    assert redlock("run -n pay true").code == 69


def test_an_empty_node_is_not_admitted_while_others_do_not_answer(three):
    for server in three[1:]:
        server.freeze()
    result = redlock("admit")
    assert result.code == 69
    said = f"{three[0].address}: unchanged: some nodes have not answered"
    assert said in result.out
    for server in three[1:]:
        server.thaw()
    assert redlock("admit").code == 0


def test_a_part_of_the_list_is_not_admitted(three):
    result = redlock(f"admit --node {three[2].url}")
    assert result.code == 64 and "give the complete list" in result.err
    assert redlock("admit " + " ".join(f"--node {server.url}" for server in three)).code == 0


def test_beside_old_servers_the_new_ones_are_admitted_alone(new_nodes, monkeypatch):
    old, new = new_nodes(3, old=True), new_nodes(3)
    both = " | ".join(",".join(server.url for server in servers) for servers in (old, new))
    monkeypatch.setenv("REDLOCK_NODES", both)
    assert redlock(TAKE).code == 69
    old[0].end()
    result = redlock("admit")
    assert result.code == 0
    assert result.out == "".join(f"{server.address}: votes\n" for server in new)
    assert redlock(TAKE).code == 0


def test_an_invalid_url_does_not_hide_that_both_lists_have_a_server(three, monkeypatch):
    monkeypatch.delenv("REDLOCK_NODES")
    result = redlock(f"admit --node '{three[0].url}/x | {three[0].url}'")
    assert result.code == 64 and "URL of node 1" in result.err and result.out == ""


def test_a_server_that_has_a_lock_is_not_admitted(three):
    three[0].ask("SET", "jobs", OWNER, "PX", 60000)
    three[1].ask("SET", "jobs:fence", 1790000000000000, "PX", 60000)
    three[2].ask("SET", "page", "some-text")
    three[2].ask("HSET", "visitor", "name", "Ada")
    result = redlock("admit")
    assert result.code == 69
    assert "unchanged: in use, as the lock 'jobs'" in result.out
    # The last one has nothing but other data on it, and may have lost its locks.
    assert f"{three[2].address}: unchanged: may have forgotten locks" in result.out
    assert redlock(TAKE).code == 69
    result = redlock("admit --json")
    assert result.code == 69 and json.loads(result.out)


def test_locks_under_another_key_format_do_not_prevent_admission(three):
    for server in three:
        server.ask("SET", "jobs", OWNER, "PX", 60000)
    assert redlock("admit --key-format lock:%s").code == 0
    assert redlock("run -n --key-format lock:%s job true").code == 0
    assert redlock(TAKE).code == 69


def test_a_lock_is_found_among_many_harmless_keys(three):
    script = "for i = 1, 20000 do redis.call('SET', 'page:' .. i, 'text') end"
    three[0].ask("EVAL", script, 0)
    three[1].ask("EVAL", script, 0)
    three[1].ask("SET", "rare", OWNER, "PX", 600000)
    result = redlock("admit")
    assert f"{three[0].address}: unchanged: may have forgotten" in result.out
    assert "as the lock 'rare' shows" in result.out


# A search for locks that is not allowed must not count as a search that found none.
@pytest.mark.parametrize("right", ["scan", "strlen"])
def test_a_user_that_may_not_look_for_locks_admits_no_node(three, right, monkeypatch):
    three[0].ask("SET", "jobs", OWNER, "PX", 60000)
    three[0].ask("ACL", "SETUSER", "few", "on", ">pw", "~*", "&*", "+@all", f"-{right}")
    monkeypatch.setenv("REDLOCK_NODES", f"redis://few:pw@{three[0].address}")
    result = redlock("admit")
    assert result.code == 69
    assert "unchanged: lacks the permission +" in result.out and right in result.out


@pytest.mark.parametrize("command", ["TIME", "SCAN"])
def test_a_disabled_command_is_named(new_nodes, command):
    new_nodes(1, f'rename-command {command} ""')
    result = redlock("admit")
    assert result.code == 69 and f"unchanged: needs {command}: " in result.out


# ---- Servers that are compatible with Redis, but describe themselves differently -----------------

NO_RUN_ID = {r"run_id:\w+\r\n": ""}


@pytest.fixture
def disguise(monkeypatch):
    """From now on the tool reaches @server through a stand-in, and no other server."""
    stand_ins = []

    def start(server, edits, settings=None):
        stand_ins.append(RewritingProxy(server, edits, settings or {}))
        monkeypatch.setenv("REDLOCK_NODES", stand_ins[-1].url)

    yield start
    for stand_in in stand_ins:
        stand_in.close()


def test_a_server_that_is_not_a_master_is_named_with_its_role(new_nodes, disguise):
    [server] = new_nodes(1, old=True)
    disguise(server, {r"\bmaster\b": "active-replica"})
    for line in (TAKE, "admit", "status"):
        result = redlock(line)
        assert result.code == 69
        assert "is not a master: its role is 'active-replica'" in result.out + result.err
    assert "has the role 'active-replica', and only masters vote" in result.out


def test_a_server_without_a_run_id_does_not_vote_after_a_restart(new_nodes, disguise):
    [server] = new_nodes(1, SNAPSHOTS, old=True)
    server.ask("SAVE")
    take("pay")
    server.restart()
    disguise(server, NO_RUN_ID)
    result = redlock("run -n pay true")
    assert result.code == 69 and "votes in " in result.err
    result = redlock("status")
    assert "does not vote until" in result.out and "its INFO has no run_id" in result.out
    assert "redlock admit" not in result.out
    result = redlock("admit")
    assert result.code == 69 and "unchanged: no run_id in its INFO" in result.out
    disguise(server, {})
    assert redlock(TAKE).code == 69  # Nor does it vote for a client that sees the run_id.


def test_without_a_run_id_both_the_process_and_its_data_must_be_old(new_nodes, disguise):
    [server] = new_nodes(1, old=True)
    for uptime, code in [("50", 69), ("-70", 69), ("70", 0)]:
        disguise(server, {**NO_RUN_ID, r"(?<=uptime_in_seconds:)\d+": uptime})
        assert redlock(TAKE).code == code
    server.ask("FLUSHALL")
    assert redlock(TAKE).code == 69


def test_a_server_that_preloads_a_backup_does_not_vote_at_once(new_nodes, disguise):
    [server] = new_nodes(1, "appendonly yes", "appendfsync always")
    version = {r"^\d+\.\d+\.\d+$": "8.10.0"}
    server.ask("SET", "redlock:incarnation", "earlier:1:1")
    disguise(server, version, {"preload-file": ""})
    assert redlock(TAKE).code == 0
    # That client has passed born on to this process, as one does that does not ask.
    disguise(server, version, {"preload-file": "rdb:/backup.rdb"})
    assert redlock(TAKE).code == 69
    # If this client is the first, the others wait, too.
    server.ask("SET", "redlock:incarnation", "earlier:1:1")
    assert redlock(TAKE).code == 69
    disguise(server, {})
    assert redlock(TAKE).code == 69
