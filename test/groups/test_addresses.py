"""The addresses that deployments have: load balancers, names of several servers, NAT and TLS."""

import contextlib
import itertools
import os
import pathlib
import select
import socket
import subprocess
import threading
import time

import pytest
from command import NO_QUORUM, attempt, hold, start
from processes import Program, until

NOWHERE = "127.0.0.9"  # No server listens there.
UNSHARE = ["unshare", "--map-root-user", "--mount"]


@pytest.fixture
def stack():
    with contextlib.ExitStack() as cleanup:
        yield cleanup


@pytest.fixture
def listen(stack):
    """Gives the connections at an address to the @handlers in turn. Returns its port."""

    def serve(handler, client):
        with contextlib.suppress(OSError), client:
            handler(client)

    def accept(listener, handlers):
        with contextlib.suppress(OSError):
            for handler in itertools.cycle(handlers):
                arguments = handler, listener.accept()[0]
                threading.Thread(target=serve, args=arguments, daemon=True).start()

    def begin(*handlers, host="127.0.0.1", port=0):
        listener = stack.enter_context(socket.create_server((host, port)))
        stack.callback(listener.shutdown, socket.SHUT_RDWR)
        threading.Thread(target=accept, args=(listener, handlers), daemon=True).start()
        return listener.getsockname()[1]

    return begin


def forward(port, delay_s=0):
    def handler(client):
        time.sleep(delay_s)
        with socket.create_connection(("127.0.0.1", port)) as server:
            while data := (source := select.select([client, server], [], [])[0][0]).recv(65536):
                (server if source is client else client).sendall(data)

    return handler


def replying(reply):
    def handler(client):
        while client.recv(4096):
            client.sendall(reply)

    return handler


LOADING = replying(b"-LOADING Redis is loading the dataset in memory\r\n")
SILENT = replying(b"")


@pytest.fixture
def spare(new_cluster):
    """Leads to a server that has joined no Cluster."""
    return forward(new_cluster(1).launch_member().port)


def with_hosts(hosts, url, wait="-n"):
    """Tries to lock with this /etc/hosts, and without DNS."""
    if subprocess.run([*UNSHARE, "true"], check=False).returncode != 0:
        pytest.skip("a private /etc/hosts needs user namespaces")
    pathlib.Path("hosts").write_text(f"127.0.0.1 localhost\n{hosts}\n")
    pathlib.Path("nsswitch.conf").write_text("hosts: files\n")
    script = 'for f in hosts nsswitch.conf; do mount --bind $f /etc/$f; done; exec "$@"'
    words = f"run {wait} --node-timeout 5s --node {url} job true".split()
    command = ["env", "RESOLV_MULTI=on", os.environ["REDLOCK_TOOL"], *words]
    return Program(*UNSHARE, "sh", "-ec", script, "sh", *command).wait()


def through_name(listen, *handlers):
    """Tries to lock through a name that has an address for each of the handlers."""
    hosts, port = [f"127.0.0.{4 + number}" for number in range(len(handlers))], 0
    for host, handler in zip(hosts, handlers):
        port = listen(handler, host=host, port=port)
    return with_hosts("\n".join(f"{host} all" for host in hosts), f"redis+cluster://all:{port}")


def announce(cluster, listen, ip=None, name=None):
    """An announced @ip carries only the Cluster's bus."""
    for server in cluster.servers:
        if name and not server.ask("CONFIG", "GET", "cluster-announce-hostname"):
            pytest.skip("host names in a Cluster need Redis 7")
        if name:
            server.ask("CONFIG", "SET", "cluster-announce-hostname", name)
        if ip:
            listen(forward(server.port + 10000), host=ip, port=server.port + 10000)
            server.ask("CONFIG", "SET", "cluster-announce-ip", ip)

    def is_known():
        lines = [words for each in cluster.servers for words in cluster.view(each).values()]
        return all((ip or "") in words[1] and (name or "") in words[1] for words in lines)

    until(is_known)
    cluster.vote_at_once()


def assert_locks(result):
    assert result.code == 0, result.err


# ---- One address for several servers -------------------------------------------------------------


def test_one_address_is_enough_for_three_sentinels_but_one_sentinel_is_not(new_sentinels, listen):
    group = new_sentinels()
    group.vote_at_once()
    port = listen(*(forward(sentinel.port) for sentinel in group.sentinels))
    for scheme in "redis", "valkey":
        assert_locks(attempt(f"{scheme}+sentinel://127.0.0.1:{port}/main"))
    first, *others = group.sentinels
    for sentinel in others:
        sentinel.end()
    first.ask("SENTINEL", "RESET", "main")
    until(lambda: group.view(first)["runid"])
    assert "1 of 3 Sentinels" in attempt(group.url([first])).err


def test_servers_that_are_not_ready_are_passed_over(new_cluster, listen, spare):
    cluster = new_cluster()
    cluster.vote_at_once()
    handlers = LOADING, spare, forward(cluster.servers[1].port)
    assert_locks(attempt(f"redis+cluster://127.0.0.1:{listen(*handlers)}"))
    port = listen(*[spare] * 4, *handlers)
    assert_locks(start("run", f"redis+cluster://127.0.0.1:{port}", "-w 15s job true").wait())
    assert_locks(through_name(listen, *handlers))


@pytest.mark.parametrize("order", ["{0},{1}", "{1},{0}"])
def test_a_connection_to_another_cluster_is_not_kept(new_cluster, listen, order):
    cluster, other = new_cluster(), new_cluster(1)
    cluster.vote_at_once()
    port = listen(forward(other.master().port), forward(cluster.master().port))
    url = "redis+cluster://" + order.format(cluster.servers[1].address, f"127.0.0.1:{port}")
    assert_locks(start("run", url, "-w 15s job true").wait())


@pytest.mark.parametrize("other", [LOADING, SILENT], ids=["loading", "silent"])
def test_an_answer_without_a_master_counts_if_no_address_does_better(listen, spare, other):
    result = through_name(listen, spare, other)
    assert result.code == NO_QUORUM and "cannot ask" not in result.err


def test_a_later_address_does_not_hide_the_error_that_says_most(listen):
    hosts = f"127.0.0.1 all\n{NOWHERE} all"
    assert "LOADING" in with_hosts(hosts, f"redis+cluster://all:{listen(LOADING)}").err


def test_a_witness_gets_the_password_without_a_user_as_redis_5_requires(listen):
    received = []
    port = listen(lambda client: received.append(client.recv(4096)))
    attempt(f"redis+cluster://:secret@127.0.0.1:{port}")
    assert received[0].lower().startswith(b"*2\r\n$4\r\nauth\r\n")


# ---- Announced addresses -------------------------------------------------------------------------


@pytest.mark.parametrize("at_ip", ["refused", "dropped", "another Cluster"])
def test_the_name_is_used_if_the_ip_address_fails(new_cluster, listen, stack, at_ip):
    cluster, other = new_cluster(), new_cluster(1)
    announce(cluster, listen, NOWHERE, "localhost")
    other.vote_at_once()
    for server in cluster.servers:
        if at_ip == "dropped":  # A full backlog drops further connections silently.
            stack.enter_context(socket.create_server((NOWHERE, server.port), backlog=0))
            stack.enter_context(socket.create_connection((NOWHERE, server.port)))
        elif at_ip == "another Cluster":
            listen(forward(other.master().port), host=NOWHERE, port=server.port)
    hold(cluster.url(cluster.servers[1:2]))
    assert cluster.master().ask("EXISTS", "{redlock}job")


def test_the_ip_address_is_used_if_the_name_fails(new_cluster, listen, certs):
    cluster = new_cluster(cert=certs / "name.crt")
    announce(cluster, listen, name="pod")
    url = f"rediss+cluster://localhost:{cluster.servers[1].port} --tls-ca {certs}/ca.crt"
    assert_locks(with_hosts("", url))
    assert_locks(with_hosts(f"{NOWHERE} pod", url))


def test_an_announced_name_needs_a_certificate_of_its_own(new_cluster, listen, certs):
    cluster = new_cluster(cert=certs / "name.crt")
    announce(cluster, listen, NOWHERE, "pod")
    url = f"rediss+cluster://localhost:{cluster.servers[1].port} --tls-ca {certs}/ca.crt"
    assert "localhost, not pod" in with_hosts("127.0.0.1 pod", url).err


def test_neither_host_may_be_a_loopback_address_of_another_machine(new_cluster, listen):
    cluster = new_cluster()
    # Linux routes this address to the loopback interface, but the library takes it for remote.
    url = f"redis+cluster://0.0.0.0:{cluster.servers[1].port}"
    announce(cluster, listen, name="localhost")
    assert "at a loopback address" in attempt(url).err
    announce(cluster, listen, name="pod")
    assert with_hosts("", url).code == NO_QUORUM
    assert_locks(with_hosts("0.0.0.0 pod", url))


def test_a_master_behind_nat_is_reached_where_it_answers_as_a_witness(new_cluster, listen):
    cluster = new_cluster()
    announce(cluster, listen, NOWHERE)
    master, *others = cluster.servers
    assert_locks(attempt(cluster.url()))
    late = listen(forward(master.port, delay_s=0.2))
    assert_locks(attempt(f"{cluster.url(others)},127.0.0.1:{late}"))
    for rest in "", f",127.0.0.1:{listen(lambda _: time.sleep(0.2))}":
        assert f"{NOWHERE}:{master.port}" in attempt(cluster.url(others) + rest).err


@pytest.mark.parametrize("kind", ["new_sentinels", "new_cluster"])
@pytest.mark.parametrize("cert, host", [("name", "localhost"), ("address", "127.0.0.1")])
def test_a_certificate_may_be_for_the_urls_host_or_the_announced_ip(
        request, certs, kind, cert, host):
    group = request.getfixturevalue(kind)(cert=certs / f"{cert}.crt")
    group.vote_at_once()
    witness = getattr(group, "sentinels", group.servers)[1]
    url, trust = group.url([witness]).replace("127.0.0.1", host), f"--tls-ca {certs}/ca.crt"
    holder = hold(url, trust)
    waiter = start("run", url, f"{trust} job true")
    until(lambda: "flags=P" in "".join(
        line for line in group.master().ask("CLIENT", "LIST").splitlines() if "keeper" not in line))
    holder.process.terminate()
    assert_locks(waiter.wait())
