"""The check for lost locks does not get in the way on servers that have lost none."""

import time

import pytest

import losses
from connections import refusal
from marks import only_in_c
from processes import until
from servers import INCARNATION, renewed

PATIENT = {"node_timeout": 5000}
SHORT = {"ttl": 1000, "max_ttl": 1000, **PATIENT}
OWN_KEYS = [INCARNATION, f"{INCARNATION}:lives", f"{INCARNATION}:ran"]


@pytest.fixture
def server(new_servers):
    return new_servers(1)[0]


def assert_grants_every_kind(client):
    for name, options in [
        ("a", {}), ("b", {"shared": True}), ("e", {"fence": True}),
        (["c", "d"], {"wait": 5000}),  # Go cannot try these without waiting.
        ("f", {"token": f"mine {next(client.program.numbers)}"}), ("g", {"permits": 2}),
    ]:
        lock = client.acquire(name, **{"wait": 0, **options})
        lock.extend()
        lock.release()


def flush_another_database(server):
    with server.connect() as connection:
        for command in ("SELECT", 1), ("SET", "x", "y"), ("FLUSHDB",):
            connection.ask(*command)


@pytest.mark.parametrize("configuration", [
    [], ["maxmemory 1gb", "maxmemory-policy allkeys-lru"],
    ['rename-command CONFIG ""', 'rename-command CLIENT ""'],
], ids=["default", "could evict", "no CONFIG"])
def test_ordinary_maintenance_refuses_no_lock(program, new_servers, configuration):
    server, = new_servers(1, *configuration, "repl-diskless-sync-delay 0")
    client = program.open([server.url], **PATIENT)
    client.acquire("first", wait=20000).release()
    events = [flush_another_database, losses.back_up, lambda server: server.ask("SCRIPT", "FLUSH")]
    if "CONFIG" not in "".join(configuration):
        events.append(lambda server: server.ask("CONFIG", "RESETSTAT"))
    for event in events:
        event(server)
        assert_grants_every_kind(client)
        assert_grants_every_kind(program.open([server.url], **PATIENT))


@only_in_c
def test_a_replica_may_come_and_go(program, new_servers):
    master, replica = new_servers(2, "repl-backlog-ttl 1")
    holder, client = (program.open([master.url], **PATIENT) for _ in range(2))
    lock = holder.acquire("job", ttl=3000, renew=True, wait=20000)
    losses.follow(replica, master)
    assert_grants_every_kind(client)
    replica.end()
    until(lambda: losses.info(master, "repl_backlog_active") == "0")
    assert_grants_every_kind(client)
    assert renewed(master, "job") and lock.held


@only_in_c
@pytest.mark.parametrize("call", ["extend", "adopt", "peek", "acquire with a token"])
@pytest.mark.parametrize("event", ["backup", "reset of the statistics"])
def test_the_call_that_finds_a_harmless_change_succeeds(program, server, event, call):
    losses.evict_a_page(server)
    client = program.open([server.url], ttl=1500, max_ttl=1500, **PATIENT)
    lock = client.acquire("job", wait=20000)
    token = lock.token
    if call == "adopt":
        lock.leave()
    if event == "backup":
        losses.back_up(server)
    else:
        server.ask("CONFIG", "RESETSTAT")
    {
        "extend": lock.extend,
        "adopt": lambda: client.adopt("job", token),
        "peek": lambda: client.peek("other"),
        "acquire with a token": lambda: client.acquire("other", token="mine", wait=0),
    }[call]()


def test_a_holder_whose_key_survives_evictions_keeps_its_lease(program, server):
    holder, client = (program.open([server.url], **PATIENT) for _ in range(2))
    lock = holder.acquire("job", ttl=60000, wait=20000)
    for _ in range(3):
        losses.evict_a_page(server)
        lock.extend()
        refusal(client, "has evicted keys")
        refusal(holder, "has evicted keys")
        lock.extend()


@only_in_c
def test_a_server_that_restarts_with_full_memory_waits_only_once(program, new_servers):
    server, = new_servers(1, "maxmemory 3mb")
    client = program.open([server.url], reconnect_max=100, **SHORT)
    client.acquire("first", wait=20000).release()
    server.ask("SETRANGE", "ballast", 5_000_000, "x")
    server.ask("SAVE")
    server.restart()
    refusal(client, "OOM")
    server.ask("DEL", "ballast")
    assert client.acquire("job", wait=0).held


@only_in_c
def test_evictions_before_the_first_client_cause_no_delay(program, new_servers):
    server, = new_servers(1, fresh=True)
    losses.evict_a_page(server)
    time.sleep(3.5)  # For early votes, the process has to be older than the maximum TTL.
    assert program.open([server.url], **SHORT).acquire("job", wait=0).held


@only_in_c
def test_an_eviction_between_two_runs_of_a_job_causes_no_delay(program, server):
    client = program.open([server.url], **SHORT)
    client.acquire("job", wait=20000).release()
    client.close()
    time.sleep(4)  # Until the record of that client shows that it can have no lease.
    losses.evict_a_page(server)
    assert program.open([server.url], **SHORT).acquire("job", wait=0).held


@only_in_c
def test_one_old_eviction_needs_no_further_key_or_permission(program, server):
    losses.evict_a_page(server)
    server.ask("ACL", "SETUSER", "app", "on", ">pw", "~job*", *(f"~{key}" for key in OWN_KEYS),
               "&*", "+@all")
    url = f"redis://app:pw@{server.address}"
    first = program.open([url], **SHORT)
    first.acquire("job", wait=20000).release()
    for _ in range(3):
        for client in program.open([url], **SHORT), first:
            client.acquire("job", wait=0).release()
    for key in set(server.ask("KEYS", "*")) - set(OWN_KEYS):
        server.ask("DEL", key)
    assert program.open([server.url], **SHORT).acquire("job", wait=0).held
