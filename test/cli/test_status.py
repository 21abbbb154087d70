"""`status NAME...`: which clients hold a lock or wait for it, and what else has its name."""

import contextlib
import json

import pytest

from free_ports import free_ports
from processes import hold, redlock, shell, start, take, until


def test_one_command_shows_the_holders_of_every_kind(nodes):
    holder, reader = hold("--also savings cash"), hold("--shared shelf")
    permit = hold("--permits 1 many")
    result = redlock("status cash savings shelf many nothing")
    assert result.code == 0
    for tool, times in ((holder, 2), (reader, 1), (permit, 1)):
        assert result.out.count(f"sh, process {tool.pid} of ") == times
    assert ", together with cash\n" in result.out
    assert "; 1 reader\n" in result.out
    assert "many: 1 permit held" in result.out
    assert "nothing: free\n" in result.out
    # Arguments of the commands may be secrets.
    assert "sleep" not in result.out + nodes[0].ask("CLIENT", "LIST")


def test_a_waiter_for_several_names_is_shown_at_the_name_that_is_held(nodes):
    holder, waiter = hold("savings"), start("run --also savings cash true")
    until(lambda: "waiting: 1 in the queue\n" in redlock("status savings").out)
    until(lambda: "cash: free\n" in redlock("status cash").out)
    holder.end()
    assert waiter.wait().code == 0


def test_the_holder_is_named_on_servers_with_many_connections(nodes):
    tool = hold("job")
    with contextlib.ExitStack() as connections:
        for server in nodes:
            connection = connections.enter_context(server.connect())
            # This connection takes as much room in CLIENT LIST as three hundred others.
            connection.ask("CLIENT", "SETNAME", 100000 * "x")
        assert f"sh, process {tool.pid} of " in redlock("status job").out


def test_a_semaphore_is_free_if_a_permit_is_left(nodes):
    hold("--permits 2 few")
    assert "few: free: 1 of 2 permits held\n" in redlock("status --permits 2 few").out
    assert "few: all 1 permits held\n" in redlock("status --permits 1 few").out
    told = json.loads(redlock("status --json few").out)
    assert told["holding"] == "held"
    assert told["permits"] == 1


def test_json_has_an_object_for_each_name(nodes):
    tool = hold("job")
    result = redlock("status --json job nothing")
    job, nothing = map(json.loads, result.out.splitlines())
    assert result.code == 0
    assert [(client["pid"], client["purpose"]) for client in job["clients"]] == [(tool.pid, "sh")]
    assert nothing["clients"] == []


def test_a_lease_without_a_process_has_no_known_client(nodes):
    take("script")
    assert "client not known: it is not connected any more" in redlock("status script").out


def test_a_whole_token_is_never_shown(nodes):
    for value in ("x", "ab", "short", "twelve-chars", "new\x1bline"):
        for server in nodes:
            server.ask("SET", "foreign", value, "PX", 30000)
        result = redlock("status foreign")
        assert "foreign: held by " in result.out
        assert "\x1b" not in result.out and f" {value} " not in result.out
        assert json.loads(redlock("status --json foreign").out)


def test_a_split_is_told_from_a_lock(nodes):
    def expect(said, *owners):
        for server, owner in zip(nodes, owners):
            server.ask(*(["SET", "split", owner] if owner else ["DEL", "split"]))
        assert said in redlock("status split").out

    one, other, third = "owner-1-abcdefgh", "owner-2-abcdefgh", "owner-3-abcdefgh"
    expect("split: neither held nor free", one, one, other, other, third)
    expect("split: free (owner-", None, None, None, other, third)
    without_end = "on 3 of 5 nodes, no expiry: other data, not a lock; choose another NAME"
    expect(without_end, one, one, one, None, None)


@pytest.mark.parametrize("options, key", [("", "job"), ("--permits 1", "job#0")])
def test_a_lock_is_not_free_while_a_restarted_server_may_have_lost_it(new_nodes, options, key):
    servers = new_nodes(3, old=True)
    for server in servers[:2]:
        server.ask("SET", key, "owner-1-abcdefgh", "PX", 55000)
    servers[1].restart()
    result = redlock(f"status --free {options} job")
    assert result.code == 75 and "; 1 of 3 nodes are new or restarted" in result.out
    assert json.loads(redlock(f"status --json {options} job").out)["holding"] == "split"
    assert redlock(f"status --free {options} other").code == 0
    servers[0].restart()
    assert json.loads(redlock(f"status --json {options} job").out)["holding"] == "unknown"


def test_watch_goes_on_until_its_output_is_closed_or_a_signal_comes(nodes):
    result = shell('"$REDLOCK_TOOL" status --watch --json watched | head -n 2').wait()
    assert [json.loads(line)["event"] for line in result.out.splitlines()] == ["status", "status"]
    tool = start("status --watch watched")
    until(lambda: tool.out)
    assert tool.end().code == 0


def test_a_script_learns_by_the_exit_code_whether_a_lock_is_free(nodes):
    hold("job")
    hold("--permits 2 few")
    assert redlock("status --free nothing").code == 0
    taken = redlock("status --free --quiet job")
    assert (taken.code, taken.out, taken.err) == (75, "", "")
    assert redlock("status --free nothing job other").code == 75
    assert redlock("status --free --quiet --permits 2 few").code == 0
    assert redlock("status --free --quiet --permits 1 few").code == 75
    told = json.loads(redlock("status --free --json job").out)
    assert (told["exit"], told["status"]) == (75, "REDLOCK_EHELD")
    first = free_ports(3)
    urls = ",".join(f"redis://127.0.0.1:{port}" for port in range(first, first + 3))
    assert redlock(f"status --free --quiet --node {urls} nothing").code == 69


def test_states_are_plain_words_in_the_table_and_keep_their_values_in_json(new_nodes):
    [old] = new_nodes(1, old=True)
    [new] = new_nodes(1)
    line = f"--node redis://{old.address},redis://{new.address},redis://localhost:{old.port}"
    states = [node["state"] for node in json.loads(redlock(f"status --json {line}").out)["nodes"]]
    assert sorted(states) == ["barred", "guarded", "up"]
    table = redlock(f"status {line}").out
    for words in ("VOTES IN", "up", "no vote yet", "cannot vote"):
        assert f"  {words}  " in table


def test_a_new_server_does_not_vote_yet_in_words_and_is_withheld_in_json(new_nodes):
    [new] = new_nodes(1)
    said = redlock("lock -n -v job").err
    assert f"{new.address}: does not vote yet, " in said and "Next: wait for the startup" in said
    assert json.loads(redlock("lock -n --json job").out)["nodes"][0]["vote"] == "withheld"


@pytest.mark.parametrize("quiet", ["", "-q"])
def test_a_full_semaphore_is_not_free(nodes, quiet):
    hold("--ttl 60s --permits 1 pool")
    assert redlock(f"status {quiet} --free pool").code == 75
