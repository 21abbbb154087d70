"""The startup delay: servers that have run for long have none, and that of others is explained."""

import re

import pytest

from processes import until
from program import Program, fails
from servers import Server

# The cause and the time left, but no way to skip the delay: after an outage, that is unsafe.
EXPLANATION = re.compile(r"restarted node, votes in \d+ s.*the startup delay(?!.*(admit|GUARD))")
KINDS = [("one", {}), (["several", "several more"], {}), ("permit", {"permits": 2}),
         ("reader", {"shared": True})]
PATIENT = {"node_timeout": 20000, "connect_timeout": 20000}
only_with_a_log = pytest.mark.not_in(
    c="the library has no log; on_waiting reports why a lock waits")


def has_run_for_3_seconds(connection):
    """By its uptime, and since Redis 7.2 also by its ticks: see "The age of a node" in protocol.md.
    A new connection can cancel out a tick, so this uses an open one, and allows for the login."""
    info = {name: int(n) for name, n in re.findall(r"(\w+):(\d+)\r", connection.ask("INFO"))}
    caused = info["total_reads_processed"] + info["total_connections_received"]
    has_ticked = "eventloop_cycles" not in info or info["eventloop_cycles"] - caused >= 35
    return info["uptime_in_seconds"] >= 4 and has_ticked


@pytest.fixture
def young(new_servers):
    return new_servers(1, fresh=True)[0]


def test_unused_servers_that_have_run_for_max_ttl_grant_the_first_attempt(program, new_servers):
    one, *three = servers = new_servers(4, fresh=True)
    for server in servers:
        with server.connect() as connection:
            until(lambda: has_run_for_3_seconds(connection))
    for group in [one], three:
        client = program.open([server.url for server in group], ttl=2000, max_ttl=2000, **PATIENT)
        client.acquire("first", wait=0)


def test_an_admission_ends_the_wait_of_a_connected_client(program: Program, young: Server) -> None:
    client = program.open([young.url], **PATIENT)
    with fails("ENOQUORUM"):
        client.acquire("job", wait=0)
    # What `redlock admit` writes.
    run_id, _, synced = young.ask("GET", "redlock:incarnation").split(":")
    seconds, micros = map(int, young.ask("TIME"))
    born = (seconds - 48 * 3600) * 1000000 + micros
    young.ask("SET", "redlock:incarnation", f"{run_id}:{born}:{synced}")
    assert client.acquire("job", wait=20000).held


def test_the_error_of_each_kind_of_lock_explains_the_delay(program, young):
    client = program.open([young.url], **PATIENT)
    for name, options in KINDS:
        for wait in 0, 200:
            if program.family == "go" and isinstance(name, list) and wait == 0:
                continue  # TryLock takes one name.
            with fails("ENOQUORUM") as caught:
                client.acquire(name, wait=wait, **options)
            assert EXPLANATION.search(caught.value.text)


@only_with_a_log
def test_the_delay_is_logged_once_for_a_client_unless_on_waiting_is_told(program, young):
    for name, options in KINDS:
        client = program.open([young.url], **PATIENT)
        with fails("ENOQUORUM"):
            client.acquire("gives up first", wait=0)
        for _ in range(3):
            client.start_acquire(name, **options)
    told = program.open([young.url], **PATIENT).start_acquire("told", on_waiting=True).subject
    until(lambda: len(program.warnings("votes in")) >= len(KINDS))
    assert EXPLANATION.search(told.event("waiting", len(told.events("waiting")) + 1).text)
    lines = program.warnings("votes in")
    assert all(map(EXPLANATION.search, lines))
    assert sorted(re.search(r"lock \W*(\w+)", line)[1] for line in lines) == [
        "one", "permit", "reader", "several"]


@only_with_a_log
def test_the_warning_of_an_outage_does_not_hide_the_delay_that_follows(program, young):
    young.end()
    program.open([young.url], reconnect_max=100, **PATIENT).start_acquire("job")
    until(lambda: program.warnings("unreachable"))
    young.start()
    until(lambda: EXPLANATION.search(program.log))
