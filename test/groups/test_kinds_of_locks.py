"""Every kind of lock works through a group, for a user with only the documented permissions."""

import re
import time

import pytest

import manual
from groups import TAGS, Cluster, SentinelGroup
from processes import hold, redlock, start, until
from queues import arrivals
from redlock import Client
from servers import INCARNATION, Server

ACL = manual.block("docs/operations.md", containing="ACL SETUSER lock")
HELD, UNAVAILABLE = 75, 69
TAGS_OF = {"sentinel": [""], "cluster": TAGS[:1], "three voters": TAGS, "on one shard": TAGS}


@pytest.fixture(scope="module", params=TAGS_OF)
def servers(request):
    kind = request.param
    rules = re.findall("ACL SETUSER lock (.*)", ACL)
    user = f"user lock {' '.join(rules)} +cluster|nodes"
    options = {"configuration": [user], "password": "other"}
    shards = 1 if kind == "on one shard" else 3
    with SentinelGroup(**options) if kind == "sentinel" else Cluster(shards, **options) as group:
        group.prefixes = [f"lock:{tag}" for tag in TAGS_OF[kind]]
        group.vote_at_once(*(prefix + INCARNATION for prefix in group.prefixes))
        yield group


@pytest.fixture
def group(servers, place, monkeypatch):
    url = servers.url(login="", voters=3 if len(servers.prefixes) == 3 else None)
    (place / "login").write_text("lock\nPASSWORD\n")
    (place / "login").chmod(0o600)
    settings = f"nodes = {url}\nkey-format = lock:%s\ncredentials-file = {place}/login\n"
    (place / "settings").write_text(settings)
    monkeypatch.setenv("REDLOCK_CONFIG", str(place / "settings"))
    return servers


def voters(group, name):
    """The master and the key of a name, for each voter."""
    keys = [prefix + name for prefix in group.prefixes]
    return [(group.master(key) if group.kind == "cluster" else group.master(), key) for key in keys]


def on_each_voter(group, command, name):
    return {master.ask(command, key) for master, key in voters(group, name)}


@pytest.mark.parametrize(
    "holder, rival, key",
    [
        ("plain", "plain", "plain"),
        ("a{b}c", "a{b}c", "a{b}c"),
        ("--fence fenced", "--fence fenced", "fenced"),
        ("--shared read", "read", "read"),
        ("--also second first", "second", "second"),
        ("--fence --also to{1} from{2}", "--fence to{1}", "to{1}"),
        ("--permits 1 pool", "--permits 1 pool", "pool#0"),
        ("--node-may-change checked", "checked", "checked"),
    ],
)
def test_a_lock_excludes_others_until_it_is_released(group, holder, rival, key):
    job = hold(holder)
    until(lambda: on_each_voter(group, "EXISTS", key) == {1})
    assert redlock(f"run -n {rival} true").code == HELD
    assert "warning" not in job.end().err
    assert redlock(f"run -w 5s {rival} true").code == 0


def test_a_permit_is_found_after_peeks_that_have_found_none(group):
    with Client() as client:
        for _ in range(2):
            assert [client.peek("seats") for _ in range(3)] == [None] * 3
            with client.lock("seats", permits=64):
                assert client.peek("seats") is not None


def test_one_fencing_token_serves_names_with_different_hash_tags(group):
    def fence(names):
        return int(redlock(f"run -w 5s --fence {names} printenv REDLOCK_FENCE").out)

    # The token is ahead of the clock, which would otherwise put them in order by itself.
    ahead = int((time.time() + 30) * 1_000_000)
    for master, key in voters(group, "b{2}:fence"):
        master.ask("SET", key, ahead, "PX", 86400000)
    assert ahead < fence("--also b{2} a{1}") < fence("a{1}")


@pytest.mark.parametrize("second", ["", "--fence --also other{1}"], ids=["one name", "two names"])
def test_waiting_clients_are_served_in_order(group, place, second):
    holder, waiting = hold("queue"), []
    until(lambda: on_each_voter(group, "EXISTS", "queue") == {1})
    for number, options in enumerate(["", second, "", ""], 1):
        job = f"echo {number} >>order; sleep 0.2"
        waiting.append(start(f"run -w 25s {options} queue sh -c", job))
        until(lambda: all(arrivals(*each) == number for each in voters(group, "queue")))
    holder.end()
    assert [each.wait().code for each in waiting] == [0] * 4
    assert (place / "order").read_text().split() == list("1234")


def test_a_job_runs_once(group, place):
    jobs = [start("run --ttl 5s --once 5s nightly sh -c 'echo ran >>runs'") for _ in range(3)]
    assert [job.wait().code for job in jobs] == [0] * 3
    assert (place / "runs").read_text() == "ran\n"


@pytest.mark.parametrize("second", ["master", "group"])
def test_a_group_has_one_vote_in_a_list(new_sentinels, second):
    group = new_sentinels()
    group.vote_at_once()
    again = f"redis://{group.master().address}" if second == "master" else group.url()
    again = again.replace("127.0.0.1", "localhost")
    third = group.launch(Server, None)
    third.vote_at_once()
    nodes = f"--node {again} --node {group.url()} --node redis://{third.address}"
    assert redlock(f"run -w 5s {nodes} job true").code == 0
    third.end()
    result = redlock(f"run -w 1s {nodes} --shared job true")
    assert result.code == UNAVAILABLE
    assert "same server group as node" in result.err
