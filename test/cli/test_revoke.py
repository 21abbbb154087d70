"""redlock revoke ends a lease, and nobody gets the lock before the old holder has stopped."""

import json
import time

import pytest

from jobs import await_process, run_job
from processes import hold, lives, redlock, start, take, until
from servers import count

TOKEN = "gggghhhhiiiijjjjkkkkllllmmmmnnnn"


def revoke(line):
    result = redlock(f"revoke --json {line}")
    assert result.code == 0
    return json.loads(result.out)["locks"]


def values(nodes, key):
    return [server.ask("GET", key) for server in nodes]


def test_a_stubborn_job_is_stopped_before_the_next_one_starts(nodes):
    stuck = run_job("exec ./stubborn pid", "--ttl 3s --also other")
    pid = await_process("pid")
    waiters = [start(f"run {name} sh -c '! kill -0 {pid}'") for name in ("job", "other")]
    said = redlock("revoke job").out
    assert f"process {stuck.pid} " in said and "\nother " in said
    assert "the lock will be free in " in said and "only fencing tokens can stop it" in said
    assert [waiter.wait().code for waiter in waiters] == [0, 0]
    assert stuck.wait().code == 79 and not lives(pid)
    assert "revoked" in stuck.err


@pytest.mark.parametrize("options, names", [
    ("--fence", ["job"]), ("--shared", ["job", "job"]), ("--permits 2", ["job#0", "job#1"]),
])
def test_every_holder_is_told(nodes, options, names):
    holders = [hold(f"--ttl 3s {options} job") for _ in names]
    assert [lock["name"] for lock in revoke("job")] == names
    assert [holder.wait().code for holder in holders] == [79] * len(names)


def test_one_permit_is_revoked_by_its_own_name(nodes):
    for _ in range(2):
        hold("--ttl 60s --permits 2 pool")
    revoke("pool#1")
    locks = json.loads(redlock("list --json").out)["locks"]
    assert [lock["kind"] for lock in locks] == ["permit", "revoked"]


def test_the_holder_can_neither_renew_nor_release_and_the_lock_stays_closed(nodes):
    token = take("job")
    expiries = [server.expiry("job") for server in nodes if server.ask("EXISTS", "job")]
    (lock,) = revoke("job")
    assert time.time() * 1000 + lock["remaining_ms"] >= min(expiries)
    assert lock["remaining_ms"] < 75000
    assert [redlock(verb, "job", token).code for verb in ("extend", "unlock")] == [79, 79]
    assert redlock("run -n job true").code == 75
    assert "job: revoked" in redlock("status job").out
    result = redlock("run --once 10m job true")
    assert result.code == 69 and "began the job" in result.err


@pytest.mark.parametrize("mode", ["tell", "ignore"])
def test_the_lease_of_a_client_with_a_longer_ttl_is_not_cut_short(nodes, mode):
    assert redlock(f"lock --mismatch {mode} --max-ttl 10m --ttl 10m job").code == 0
    assert revoke("job")[0]["remaining_ms"] > 500000


def test_a_revocation_that_has_reached_one_server_can_be_completed(nodes):
    for server, value in zip(nodes, [TOKEN[:24] + "mustquit", TOKEN, TOKEN]):
        script = "for _, key in ipairs(KEYS) do redis.call('SET', key, ARGV[1], 'PX', 50000) end"
        server.ask("EVAL", script, 2, "a", "b", value)
    assert [lock["name"] for lock in revoke("a")] == ["a", "b"]
    assert values(nodes, "b") == [TOKEN[:24] + "mustquit"] * 3 + [None] * 2


def test_application_data_is_never_changed(nodes):
    token = take("job")
    data = {"session": "x" * 32, "lasting": token, "copy": token}
    for server in nodes:
        for key, value in data.items():
            server.ask("SET", key, value, *("EX", 600) * (key != "lasting"))
        server.ask("HSET", "hash", "a", "b")
    nodes[0].ask("EVAL", "redis.call('SET', 'twin', ARGV[1], 'PX', redis.call('PTTL', 'job'))", 0,
                 token)
    for name in ("session", "lasting", "hash"):
        result = redlock("revoke", name)
        assert result.code == 65 and "other data" in result.err
    assert [lock["name"] for lock in revoke("job")] == ["job"]
    assert {key: set(values(nodes, key)) for key in data} == {key: {data[key]} for key in data}
    assert nodes[0].ask("GET", "twin") == token


def test_a_free_lock_and_missing_servers_are_errors(new_nodes):
    nodes = new_nodes(3, old=True)
    assert redlock("revoke job").code == 79
    token = take("job")
    for server in nodes[1:]:
        server.ask("ACL", "SETUSER", "default", "-scan")
    result = redlock("revoke job")
    assert result.code == 69 and "safe to try again" in result.err
    assert set(values(nodes, "job")) <= {token, None}


def test_the_record_of_a_job_is_cleared_for_good(nodes):
    first = start("run --ttl 3s --once 10m --also other job true")
    until(lambda: count(nodes, "job") == 5 and
          all(value.endswith("runiso") for value in values(nodes, "job")))
    assert "the lock is free now" in redlock("revoke job").out
    assert first.wait().code == 0
    assert count(nodes, "job") + count(nodes, "other") == 0
    again = start("run --once 10m job echo again")
    until(lambda: again.out == "again\n")


def test_a_job_that_has_failed_does_not_take_its_revoked_lock_again(nodes):
    failed = start("run -v --ttl 3s --once 10m job false")
    until(lambda: "held for another" in failed.err)
    revoke("job")
    assert failed.wait().code == 1 and "was revoked" in failed.err
    assert redlock("run job true").code == 0
