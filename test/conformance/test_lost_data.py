"""A server that has lost locks does not vote, even though no connection to it has broken."""

import pytest

import losses
from connections import refusal
from processes import until
from program import fails
from rewriting_proxy import HidingProxy
from servers import count

PATIENT = {"node_timeout": 5000, "wait_in_pauses": True}
# Each has its own name, because a grant that does not count stays on the server for a moment.
KINDS = [
    ("plain", {}), ("fenced", {"fence": True}), ("read", {"shared": True}),
    ("supplied", {"token": "mine"}), ("permit", {"permits": 2}),
    (["a", "b"], {"wait": 500}),  # Go cannot try these without waiting.
]
HELD = ["plain", "fenced", "read", "supplied", "permit#0", "permit#1", "a", "job"]


@pytest.fixture
def server(new_servers):
    return new_servers(1)[0]


@pytest.fixture
def lose(program, start):
    """Lets a rival hold the locks while a loss occurs. Returns a client for each kind of lock, and
    one more. They all logged in before the loss, and each has yet to notice it."""

    def scene(url, loss):
        clients = [program.open([url], **PATIENT) for _ in range(len(KINDS) + 1)]
        for client in clients:
            client.acquire("first", wait=20000).release()
        assert start("c").open([url], **PATIENT).acquire(HELD, ttl=60000).held
        loss()
        return clients

    return scene


def assert_nothing_is_granted(clients, *words):
    for client, (name, options) in zip(clients, KINDS):
        with fails("ENOQUORUM"):
            client.acquire(name, **{"wait": 0, **options})
    with fails("ENOQUORUM"):
        clients[-1].peek("job")
    text = refusal(clients[0], "votes in").text
    assert all(word in text for word in words), text
    return text


def test_a_flush(lose, server):
    clients = lose(server.url, lambda: losses.flush(server))
    assert_nothing_is_granted(clients, "flushed", "a database that nothing flushes")


def test_an_eviction(lose, server):
    clients = lose(server.url, lambda: losses.evict_locks(server))
    assert "restarted" not in assert_nothing_is_granted(clients, "evicted keys", "noeviction")


def test_a_swap_with_a_database_that_had_locks(lose, program, server):
    refusal(program.open([f"{server.url}/1"], **PATIENT), "votes in")
    with server.connect() as connection:
        connection.ask("SELECT", 1)
        connection.ask("SET", "redlock:incarnation", server.ask("GET", "redlock:incarnation")[:-4]
                       + ":2:0")
    assert_nothing_is_granted(lose(server.url, lambda: server.ask("SWAPDB", 0, 1)), "replaced")


def test_a_master_that_was_a_replica_meanwhile(lose, new_servers):
    master, other = new_servers(2)

    def fail_over_and_back():
        losses.follow(master, other)
        losses.promote(master)
        master.vote_at_once()  # As if the other had copied the incarnation, but not the locks.

    assert_nothing_is_granted(lose(master.url, fail_over_and_back), "has been a replica")


@pytest.mark.parametrize("snapshot", [False, True], ids=["empty", "from a snapshot"])
def test_a_restart_behind_a_proxy(lose, server, snapshot):
    if snapshot:
        server.ask("SAVE")
    with HidingProxy(server, {}, {}) as proxy:
        assert_nothing_is_granted(lose(proxy.url, server.restart))


@pytest.mark.parametrize("hidden", ["nothing", "run_id", "run_id|master_replid"])
def test_a_failover_behind_a_proxy(program, new_servers, hidden):
    master, replica = new_servers(2)
    edits = {rf"\n({hidden}):\w+\r": "", r"(?<=uptime_in_seconds:)\d+": "1000"}
    with HidingProxy(master, edits, {}) as proxy:
        holder, client = (program.open([proxy.url], **PATIENT) for _ in range(2))
        client.acquire("first", wait=20000).release()
        losses.follow(replica, master)
        losses.promote(replica)
        assert holder.acquire("job", ttl=60000, wait=20000).held
        proxy.server, edits[r"(?<=uptime_in_seconds:)\d+"] = replica, "2000"
        with fails("ENOQUORUM"):
            client.acquire("job", wait=0)
        refusal(client, "votes in")


def test_the_other_servers_still_form_a_quorum(client, rival, servers):
    rival.acquire("first").release()
    lock = client.acquire("job", ttl=60000)
    until(lambda: count(servers, "job") == 3)  # The acquire has returned at the second grant.
    losses.flush(servers[0])
    with fails("EHELD"):
        rival.acquire("job", wait=0)
    lock.extend()
    assert rival.acquire("other", wait=0).held


def test_a_client_without_the_restart_guard_checks_nothing(program, server):
    client = program.open([server.url], guard="off", **PATIENT)
    client.acquire("first", ttl=60000, wait=20000)
    for loss in losses.evict_locks, losses.flush:
        loss(server)
        assert client.acquire(loss.__name__, wait=0).held
