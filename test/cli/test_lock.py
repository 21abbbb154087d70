"""`lock`, `extend` and `unlock`: one lease over several processes."""

import json
import re
import time

import pytest

from processes import read, redlock, shell, start, take, until
from relay import Relay
from server_faults import freeze
from servers import count


def has(nodes, name, token):
    """On a quorum; a node that is late may never get it."""
    return [server.ask("GET", name) for server in nodes].count(token) >= 3


def drop(nodes, name, token):
    assert redlock(f"unlock {name} {token}").code == 0
    until(lambda: count(nodes, name) == 0)


def test_the_printed_token_is_the_value_of_the_key_and_unlocks_it(nodes):
    result = redlock("lock -n --ttl 60s printed")
    assert result.code == 0
    assert re.fullmatch("[g-v]{32}\n", result.out)
    token = result.out.strip()
    assert has(nodes, "printed", token)
    drop(nodes, "printed", token)
    result = redlock(f"unlock printed {token}")
    assert result.code == 79
    assert "printed: not held with this token" in result.err


def test_a_token_in_quotes_unlocks_nothing_and_is_not_ok(nodes):
    token = take("quoted")
    for wrong in (f"b'{token}'", "wrong"):
        for verb in ("unlock", "extend"):
            result = redlock(f"{verb} quoted", wrong)
            assert result.code == 79
            assert "quoted: not held with this token" in result.err
    assert has(nodes, "quoted", token)
    drop(nodes, "quoted", token)
    assert redlock("extend quoted", token).code == 79
    assert count(nodes, "quoted") == 0


# A generator that is not seeded draws the same in every process.
def test_no_two_processes_draw_the_same_token(nodes):
    assert len({take(f"drawn{number}") for number in range(8)}) == 8


def test_a_lease_goes_from_process_to_process(nodes):
    token = take("trip")
    result = redlock("extend --ttl 50s trip", token)
    assert (result.code, result.out) == (0, "")
    result = redlock("status trip")
    assert result.code == 0
    assert "trip: held by " in result.out
    assert f"{token[:8]}…" in result.out and token not in result.out
    assert float(re.search(r"of 5 nodes, ([\d.]+)", result.out)[1]) > 20
    drop(nodes, "trip", token)
    assert "trip: free" in redlock("status trip").out


def extended(nodes, name, token, *options):
    """How many seconds are left of a lease that was about to end."""
    for server in nodes:
        server.ask("PEXPIRE", name, 5000)
    result = redlock("extend --json", *options, name, token)
    assert result.code == 0
    return json.loads(result.out)["validity_ms"] / 1000


def test_extend_keeps_the_ttl_of_the_lock_unless_told_otherwise(nodes):
    token = redlock("lock -n --ttl 40s kept").out.strip()
    assert 30 < extended(nodes, "kept", token) < 40
    assert 15 < extended(nodes, "kept", token, "--ttl", "20s") < 20
    assert 30 < extended(nodes, "kept", token) < 40


def test_a_token_that_tells_no_ttl_is_extended_by_the_default(nodes):
    token = "ghijklmnopqrstuvghijklmnopqrstuv"
    for server in nodes:
        server.ask("SET", "older", token)
    assert 5 < extended(nodes, "older", token) < 10


def test_extend_and_unlock_take_the_token_from_standard_input(nodes):
    token = take("fed")
    assert redlock("extend fed -", feed=token).code == 0
    assert redlock("unlock fed -", feed=token + "\n").code == 0
    until(lambda: count(nodes, "fed") == 0)


def test_a_second_lock_is_refused_and_leaves_nothing(nodes):
    token = take("twice")
    result = redlock("lock -n twice")
    assert (result.code, result.out) == (75, "")
    assert "redlock: twice: held by another owner" in result.err and "of 5 nodes)" in result.err
    result = redlock("lock -q -w 0.2 twice")
    assert (result.code, result.err) == (75, "")
    result = redlock("lock -v -w 0 twice")
    assert result.code == 75
    assert "127.0.0.1:" in result.err
    drop(nodes, "twice", token)


def test_a_waiter_gets_the_lock_when_it_is_released(nodes):
    token = take("handed")
    waiter = start("lock -w 20s handed")
    assert waiter.runs_on()
    assert redlock("unlock handed", token).code == 0
    assert waiter.wait().code == 0
    drop(nodes, "handed", waiter.out.strip())


def test_a_lease_that_ran_out_is_not_extended(nodes):
    # So brief a lease may need more than one attempt.
    result = redlock("lock -w 20s --ttl 1s short")
    assert result.code == 0
    until(lambda: count(nodes, "short") == 0)
    assert redlock("extend short", result.out.strip()).code == 79
    assert count(nodes, "short") == 0


def test_too_few_nodes_are_told_soon_and_nothing_stays(nodes):
    freeze(nodes[:3])
    result = redlock("lock -n few")
    assert (result.code, result.out) == (69, "")
    assert "few: too few nodes can vote" in result.err
    assert count(nodes, "few") == 0
    # Nodes that do not answer say nothing about the holder: two refusals of five are no loss.
    assert redlock("extend few t").code == 69
    assert redlock("unlock few t").code == 69
    result = redlock("status few")
    assert result.code == 69
    assert "2 of 5 nodes can vote, 3 needed" in result.out and "few: no majority" in result.out


def meets_late_servers(nodes, line, *words):
    """All are well, but the first connection to them takes longer than an answer may."""
    freeze(nodes)
    tool = start(line, *words)
    time.sleep(0.8)
    for server in nodes:
        server.thaw()
    return tool.wait().code == 0


def test_one_try_has_the_time_for_its_first_connections(nodes):
    token = take("far")
    assert until(lambda: meets_late_servers(nodes, "extend far", token))
    assert until(lambda: meets_late_servers(nodes, "run -n farther true"))


# The last one has no reader any more.
@pytest.mark.parametrize("target", [">/dev/full", ">&-", "| true"])
def test_a_token_that_cannot_be_printed_is_released(nodes, target):
    script = f'{{ sleep 0.1; "$REDLOCK_TOOL" lock -n unheard; echo $? >code; }} {target}'
    result = shell(script).wait()
    assert until(lambda: read("code")) == "74\n"
    assert "cannot print the token" in result.err
    assert count(nodes, "unheard") == 0


def test_the_json_of_unlock_has_the_words_that_scripts_know(nodes):
    assert json.loads(redlock("unlock --json job", take("job")).out)["message"] == "given back"


@pytest.mark.parametrize("verb, keys", [("extend", 1), ("unlock", 0)])
def test_a_connection_that_carried_the_token_ends_with_a_reset(new_nodes, monkeypatch, verb, keys):
    servers = new_nodes(1, old=True)
    token = take("job")
    with Relay(servers[0]) as relay:
        monkeypatch.setenv("REDLOCK_NODES", relay.url)
        assert redlock(f"{verb} job {token}").code == 0
        assert relay.connections[0].end() == "reset"
    assert count(servers, "job") == keys
