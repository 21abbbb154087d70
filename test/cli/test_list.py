"""redlock list shows the held locks, and nothing else."""

import json
import os
import time

from processes import Terminal, hold, redlock, start, take, until

TOKEN = "gggghhhhiiiijjjjkkkkllllmmmmnnnn"
PLANT = "for i = 1, ARGV[1] do redis.call('SET', ARGV[2] .. i, ARGV[3], 'PX', 600000) end"


def listed(*words):
    result = redlock("list --json", *words)
    assert result.code == 0
    return json.loads(result.out)["locks"]


def names(*words):
    return [lock["name"] for lock in listed(*words)]


def test_each_kind_is_listed_with_its_holder_and_its_waiters(nodes):
    lines = ("--fence acct:1", "--shared books", "--shared books", "--permits 1 pool")
    holders = [hold(f"--ttl 60s {line}") for line in lines]
    once = start("run --once 10m nightly true")
    start("run acct:1 true")
    until(lambda: [lock["kind"] for lock in listed("n*")] == ["finished"])
    until(lambda: listed()[0]["waiting"] == 1)
    kinds = [("acct:1", "exclusive"), *[("books", "shared")] * 2, ("pool#0", "permit")]
    expected = [(*kind, holder.pid) for kind, holder in zip(kinds, holders)]
    found = [(lock["name"], lock["kind"], lock["holder"]["pid"]) for lock in listed()]
    assert sorted(found) == sorted([*expected, ("nightly", "finished", once.pid)])
    assert 0 < listed()[0]["remaining_ms"] <= 60000

    head, first, *_ = (text := redlock("list").out).splitlines()
    assert head.split() == ["NAME", "KIND", "LEFT", "WAITING", "ASKED", "AT", "HOLDER"]
    assert first.split()[:2] == ["acct:1", "exclusive"] and f"process {holders[0].pid} " in first
    assert nodes[0].ask("GET", "acct:1")[:12] not in text + redlock("list --json").out


def test_data_helper_keys_and_minorities_are_not_listed(nodes):
    assert redlock("run --fence over true").code == 0
    for server in nodes:
        server.ask("SET", "session", "x" * 32, "EX", 600)
        server.ask("SET", "lasting", TOKEN)
        server.ask("HSET", "hash", "a", "b")
    for server in nodes[:2]:
        server.ask("SET", "minority", TOKEN, "EX", 600)
    result = redlock("list")
    assert (result.code, result.out, result.err) == (0, "", "redlock: no lock is held\n")
    nodes[2].ask("SET", "minority", TOKEN, "EX", 600)
    assert names() == ["minority"]


def test_a_pattern_applies_to_names_without_the_key_format(nodes):
    for server in nodes:
        server.vote_at_once("a[*:redlock:incarnation:z")
        for name in ("acct:1", "acct:2", "pool#3", "b[1]", "two\nlines\x1b"):
            server.ask("SET", f"a[*:{name}:z", TOKEN, "EX", 600)
        server.ask("SET", "acct:3", TOKEN, "EX", 600)
    key_format = ("--key-format", "a[*:%s:z")
    assert names(*key_format, "acct:*") == ["acct:1", "acct:2"]
    assert names(*key_format, "pool") == ["pool#3"]
    assert names(*key_format, "b[1]") == ["b[1]"]
    assert "\ntwo\\x0alines\\x1b  exclusive" in redlock("list", *key_format).out


def test_many_locks_and_long_names_are_all_listed(nodes):
    for server in nodes:
        server.ask("EVAL", PLANT, 0, 3000, "n", TOKEN)
    assert len(redlock("list").out.splitlines()) == 3001
    for server in nodes:
        server.ask("FLUSHALL")
        server.vote_at_once()
        server.ask("EVAL", PLANT, 0, 20, "n" * 65000, TOKEN)
    assert len(redlock("list").out.splitlines()) == 21


def test_missing_servers_are_named(new_nodes):
    nodes = new_nodes(3, old=True)
    take("job")
    until(lambda: all(server.ask("EXISTS", "job") for server in nodes[:2]))
    nodes[2].end()
    result = redlock("list")
    assert result.code == 0 and "job" in result.out
    assert f"may be missing from the list: 2 of 3 nodes answered; {nodes[2].address}" in result.err
    nodes[1].ask("ACL", "SETUSER", "default", "-scan")
    result = redlock("list")
    assert result.code == 69 and "no lock is held" not in result.err


def test_a_long_search_shows_its_progress_on_a_terminal(nodes):
    for server in nodes:
        server.ask("EVAL", PLANT, 0, 3000, "data", "x")
    nodes[0].freeze()
    terminal = Terminal(os.environ["REDLOCK_TOOL"], "list")
    until(lambda: f"/pid={terminal.pid}/" in nodes[1].ask("CLIENT", "LIST"))
    time.sleep(0.3)  # Progress is shown once the search has taken 250 ms.
    nodes[0].thaw()
    screen = terminal.rest()
    assert "searched 1000 keys" in screen and screen.endswith("no lock is held\r\n")


def test_status_points_to_list_for_a_pattern(nodes):
    assert "redlock list" in redlock("status 'acct:*'").out
    assert "redlock list" not in redlock("status acct:1").out
