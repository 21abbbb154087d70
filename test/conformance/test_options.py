"""Each option of a client has its effect. Passwords and TLS have files of their own."""

import re
import time

import pytest

from connections import PERSISTENT, assert_works, listening, refusal
from languages import HERE
from processes import until
from program import fails
from project import ROOT


@pytest.fixture
def server(new_servers):
    return new_servers(1)[0]


@pytest.fixture
def connected(program, server):
    """Opens a client of one server, and waits until it has logged in."""
    def open_client(**options):
        client = program.open([server.url], **{**PERSISTENT, **options})
        client.acquire(f"connected {client.id}", ttl=60000, wait=20000)
        return client

    return open_client


def metric(client, name):
    return int(re.search(rf"^redlock_{name} (\d+)$", client.metrics(), re.MULTILINE)[1])


def start_attempt(client, name, **options):
    """Begin a single attempt, and wait until the client has sent it."""
    before = metric(client, "attempts_total")
    request = client.start_acquire(name, wait=0, **options)
    until(lambda: request.done or metric(client, "attempts_total") > before)
    return request


def test_each_option_is_used_in_a_scenario(language):
    table = (ROOT / "lib/parse/options.def").read_text(encoding="utf-8")
    options = re.findall(r"^OPTION\((\w+?)(?:_ms)?,", table, re.MULTILINE)
    text = "".join((HERE / f"test_{topic}.py").read_text(encoding="utf-8")
                   for topic in ("options", "credentials", "tls", "unchecked_servers"))
    assert len(options) > 20
    assert [name for name in options if not re.search(rf'\b{name}(=|":)', text)] == []


def test_the_ttl_is_that_of_the_lock_or_else_of_the_client(connected, server):
    client = connected(ttl=30000)
    for name, own, ttl in ("default", None, 30000), ("own", 50000, 50000):
        lock = client.acquire(name, ttl=own)
        assert ttl - 20000 < lock.validity < ttl
        assert ttl - 20000 < server.ask("PTTL", name) <= ttl


def test_the_guard_decides_whether_a_new_server_votes(program, new_servers):
    for guard, votes in {None: False, "on": False, "durable": True, "off": True}.items():
        client = program.open([new_servers(1, fresh=True)[0].url], guard=guard, **PERSISTENT)
        if votes:
            assert client.acquire("job", wait=0).held
        else:
            refusal(client, "votes in|withheld|started")


def test_a_new_server_votes_after_the_longest_ttl(program, new_servers):
    born = time.monotonic()
    server, = new_servers(1, fresh=True)
    program.open([server.url], ttl=1000, max_ttl=1500, **PERSISTENT).acquire("job", wait=20000)
    assert time.monotonic() - born > 1.5  # A slow machine only makes it longer.


def test_keys_have_a_format(program, server):
    client = program.open([server.url], key_format="é:{%s}%%", guard="off", **PERSISTENT)
    client.acquire("job", ttl=60000)
    assert server.ask("EXISTS", "é:{job}%") and not server.ask("EXISTS", "job")
    assert client.peek("job") is not None


def test_servers_see_the_name_and_the_purpose_of_a_client(program, connected, server):
    connected(client_name="billing", purpose="sends invoices")
    pattern = rf"name=billing\S*/pid={program.process.pid}/\S*for=sends\S*invoices"
    assert re.search(pattern, server.ask("CLIENT", "LIST"))


def test_a_client_is_named_after_its_program_without_its_arguments(family, connected, server):
    connected()
    name = {"python": r"python[\d.]*%20driver.py", "nodejs": "driver.js"}.get(family)
    assert re.search(f"/for={name or 'driver_' + family}/", server.ask("CLIENT", "LIST"))


def test_the_node_timeout_limits_the_wait_for_an_answer(connected, server):
    patient, hasty = connected(node_timeout=25000), connected(node_timeout=200)
    server.freeze()
    request = start_attempt(patient, "patient", ttl=60000)
    with fails("ENOQUORUM"):
        hasty.acquire("hasty", ttl=60000, wait=0)
    server.thaw()
    assert request.result().held


def test_the_connect_timeout_limits_the_wait_for_a_login(program, server):
    server.freeze()
    patient = program.open([server.url], connect_timeout=25000, node_timeout=5000)
    request = patient.start_acquire("patient", ttl=60000, wait=0)
    with fails("ENOQUORUM"):
        program.open([server.url], connect_timeout=200).acquire("hasty", wait=0)
    server.thaw()
    assert request.result().held


def test_a_client_may_wait_in_pauses_instead_of_the_queue(connected, server):
    often = connected(wait_in_pauses=True, retry_min=1, retry_max=5)
    seldom = connected(wait_in_pauses=True, retry_min=50000, retry_max=50000)
    lock = connected().acquire("job", ttl=60000)
    before = metric(seldom, "attempts_total")
    seldom.start_acquire("job")
    until(lambda: metric(seldom, "attempts_total") > before)
    request = often.start_acquire("job")
    until(lambda: metric(often, "attempts_total") > 200)
    assert metric(seldom, "attempts_total") <= before + 2
    assert not server.ask("EXISTS", "job:line")
    lock.release()
    assert request.result().held


def test_a_client_connects_again_after_a_pause(program):
    often, seldom = [], []
    with listening(seldom.append) as slow, listening(often.append) as fast:
        program.open([f"redis://127.0.0.1:{slow}"], reconnect_min=600000, reconnect_max=600000)
        until(lambda: seldom)
        program.open([f"redis://127.0.0.1:{fast}"], reconnect_min=1, reconnect_max=20)
        until(lambda: len(often) > 30)
    assert len(seldom) == 1


def test_clock_drift_is_taken_off_the_validity(connected):
    assert 10000 < connected(drift_ppm=400000).acquire("job", ttl=50000).validity < 30000


def test_a_part_of_the_lease_has_to_be_left(connected, server):
    strict, modest = (connected(min_validity_percent=percent, drift_ppm=1, node_timeout=25000)
                      for percent in (99, 5))
    server.freeze()
    late, in_time = (start_attempt(each, each.id, ttl=30000) for each in (strict, modest))
    time.sleep(0.4)  # More than 1% of the TTL.
    server.thaw()
    with fails("ENOQUORUM", "EEXPIRED"):
        late.result()
    assert in_time.result().held


@pytest.mark.parametrize("limit", [None, 2])
def test_requests_in_flight_may_be_limited(connected, server, limit):
    client = connected(max_in_flight=limit, node_timeout=25000)
    server.freeze()
    requests = [start_attempt(client, f"job {number}", ttl=60000) for number in range(6)]
    server.thaw()
    assert requests[0].result().held
    if limit is None:
        assert all(request.result().held for request in requests)
    else:
        with fails("ENOQUORUM"):
            requests[-1].result()


@pytest.mark.parametrize("limit", [None, 0])
def test_a_client_hands_a_lease_to_its_own_waiters_first(connected, server, limit):
    client = connected(hand_max=limit)
    lock = client.acquire("job", ttl=60000)
    other = connected().start_acquire("job", ttl=60000)
    until(lambda: server.ask("EXISTS", "job:line"))
    own = client.start_acquire("job", ttl=60000)
    until(lambda: metric(client, "locks_waiting") == 1)
    lock.release()
    first, second = (own, other) if limit is None else (other, own)
    first.result()
    assert not second.done
    first.result().release()
    assert second.result().held


def test_servers_that_may_change_have_every_kind_of_lock(connected):
    client = connected(node_may_change=True)
    assert_works(client)
    assert client.acquire("read", shared=True).held
    assert client.acquire("own", token="mine").held
    assert client.acquire(["a", "b"]).held


def test_servers_whose_failover_would_go_unnoticed_can_be_refused(program, new_servers):
    urls = [new_servers(1, "user default on nopass ~* &* +@all -info")[0].url]
    assert_works(program.open(urls, guard="off", **PERSISTENT))
    client = program.open(urls, guard="off", refuse_unseen_failovers=True, **PERSISTENT)
    refusal(client, "INFO|failover")


@pytest.mark.parametrize("mismatch", ["tell", "refuse", "ignore"])
def test_a_mismatch_is_reported_refused_or_ignored(program, connected, server, mismatch):
    connected()
    client = program.open([server.url], max_ttl=90000, mismatch=mismatch, trace=True, **PERSISTENT)
    if mismatch == "refuse":
        with fails("EMISMATCH") as caught:
            client.acquire("job", wait=0)
        assert "uses a maximum TTL of 60 s, and this client 90 s" in caught.value.text
    else:
        client.acquire("job", wait=0)
        until(lambda: any("held for" in event.text for event in client.events("trace")))
        told = [event for event in client.events("trace")
                if event.text.startswith("warning: ") and "maximum TTL of 60 s" in event.text]
        assert len(told) == (mismatch == "tell")
