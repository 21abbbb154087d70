"""A connection that has carried a supplied token ends with a reset, and no other one does.

After an ordinary close, the kernel goes on retransmitting. That lets a last release arrive, but
with a token that is used again, the release could delete the next lease.
"""

import contextlib

import pytest

from connections import PERSISTENT, assert_works
from processes import until
from relay import Relay
from servers import count
from test_exit import exits_quietly

SUPPLIED = {"token": "worker-1"}
each_token = pytest.mark.parametrize(
    "token, end", [(SUPPLIED, "reset"), ({}, "closed")], ids=["supplied", "generated"])
each_transport = pytest.mark.parametrize("cert", ["plain", "tls"], indirect=True)


@pytest.fixture
def cert(request):
    is_secure = getattr(request, "param", None) == "tls"
    return request.getfixturevalue("certs") / "server.crt" if is_secure else None


@pytest.fixture
def servers(new_servers, cert):
    """Two, so that an operation succeeds only when all have answered."""
    return new_servers(2, cert=cert)


@pytest.fixture
def relays(servers):
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(Relay(server)) for server in servers]


@pytest.fixture
def connect(program, cert):
    trust = {"tls_ca_file": str(cert.with_name("ca.crt"))} if cert else {}
    return lambda nodes: program.open([node.url for node in nodes], **PERSISTENT, **trust)


def mute(relays, index=0):
    connections = [relay.connections[index] for relay in relays]
    for connection in connections:
        connection.mute()
    return connections


def release_into_outage(lock, relays):
    connections = mute(relays)
    lock.start("release")
    until(lambda: all(connection.dropped for connection in connections))
    return connections


def hang_up(connections):
    for connection in connections:
        connection.hang_up()
    return ends(connections)


def ends(connections):
    return {connection.end() for connection in connections}


@each_transport
@each_token
def test_the_token_decides_how_a_lost_connection_ends(connect, relays, token, end):
    client = connect(relays)
    assert hang_up(release_into_outage(client.acquire("job", **token), relays)) == {end}
    assert_works(client)


@each_transport
@each_token
def test_the_token_decides_how_a_client_closes(connect, relays, token, end):
    client = connect(relays)
    client.acquire("job", **token).leave()
    assert_works(client)
    connections = mute(relays)
    client.close()
    assert ends(connections) == {end}


@pytest.mark.not_in(nodejs="Node.js cannot set SO_LINGER")
@each_transport
@each_token
def test_the_token_decides_how_a_killed_process_closes(program, connect, relays, token, end):
    connections = release_into_outage(connect(relays).acquire("job", **token), relays)
    program.process.kill()
    assert ends(connections) == {end}


def test_each_new_connection_is_judged_by_its_own_commands(connect, relays):
    client = connect(relays)
    for index, token in enumerate([SUPPLIED, {}, SUPPLIED]):
        client.acquire(f"job:{index}", wait=20000, **token).release()
        assert hang_up(mute(relays, index)) == {"reset" if token else "closed"}
        until(lambda: all(len(relay.connections) > index + 1 for relay in relays))


def test_an_adopted_token_counts_as_supplied(connect, servers, relays):
    token = connect(servers).acquire("job", ttl=60000).token
    connect(relays).adopt("job", token)
    assert hang_up(mute(relays)) == {"reset"}


@each_transport
def test_a_release_at_close_still_arrives(connect, servers):
    client = connect(servers)
    client.acquire("job", ttl=60000, **SUPPLIED)
    client.acquire("other", ttl=60000)
    client.close()
    until(lambda: count(servers, "job") + count(servers, "other") == 0)


@pytest.mark.not_in(c="exit() releases nothing", go="os.Exit releases nothing")
@each_transport
def test_a_release_at_exit_still_arrives(program, connect, servers):
    client = connect(servers)
    client.acquire("job", ttl=60000, **SUPPLIED)
    client.acquire("other", ttl=60000)
    exits_quietly(program)
    until(lambda: count(servers, "job") + count(servers, "other") == 0)


def test_a_unix_socket_needs_no_reset(program, servers):
    client = program.open([f"unix://{server.path}" for server in servers], **PERSISTENT)
    client.acquire("job", ttl=60000, **SUPPLIED).release()
    servers[0].ask("CLIENT", "KILL", "TYPE", "normal")
    assert_works(client)
    client.close()
