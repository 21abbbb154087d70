"""The slow scenarios of the conformance suite, in which all languages share one group."""

import contextlib
import signal
import time
import warnings

import pytest

from languages import BUILT, DRIVERS, start_driver
from servers import renewed
from workers import Commands

# The TTL is the default one. A shorter maximum only shortens the startup delay.
OPTIONS = {"max_ttl": 10000, "node_timeout": 1000}
HELD = 75
pytestmark = pytest.mark.skipif(not BUILT, reason="this needs a build with the bindings")


def witnesses(group):
    return getattr(group, "sentinels", group.servers)


@contextlib.contextmanager
def frozen(servers):
    for server in servers:
        server.freeze()
    yield
    for server in servers:
        server.thaw()


@pytest.fixture
def programs():
    started = [start_driver(language) for language in BUILT]
    yield started
    for program in started:
        program.end()
    if missing := DRIVERS.keys() - BUILT:
        warnings.warn(f"not built, and therefore not tested: {', '.join(sorted(missing))}")


@pytest.fixture(params=["Sentinel", "Cluster"])
def new_group(request, new_sentinels, new_cluster):
    def start(**options):
        if request.param == "Sentinel":
            group = new_sentinels(password="secret", sentinel_password="other", **options)
        else:
            group = new_cluster(3, 1, password="secret", **options)
        group.vote_at_once()
        return group

    return start


@pytest.mark.parametrize("tls", [False, True], ids=["TCP", "TLS"])
def test_each_language_keeps_its_lock_through_a_planned_failover(request, programs, new_group, tls):
    certs = request.getfixturevalue("certs") if tls else None
    group = new_group(cert=certs and certs / "server.crt")
    options = {**OPTIONS, "tls_ca_file": f"{certs}/ca.crt"} if tls else OPTIONS
    commands = Commands(group.url(), 10, *([f"--tls-ca={certs}/ca.crt"] if tls else []))
    clients = {each.language: each.open([group.url()], **options) for each in programs}
    locks = {
        name: client.acquire(name, renew=True, alarms=True, wait=20000)
        for name, client in clients.items()
    }
    command = commands.worker("command").wait_for_lock()

    group.failover()
    commands.fence()  # By now, whatever the old master has granted has expired.

    assert command.finish() == 0 and command.program.err == ""
    for name, lock in locks.items():
        assert lock.held and not lock.events("alarm"), name
        assert commands.run(f"run -n {name} true").code == HELD
        lock.release()
        assert clients[name].acquire(name, wait=5000).held


def test_each_language_acquires_without_a_wait_after_its_trust_has_lapsed(programs, new_group):
    group = new_group()
    master, options = group.master(), {"node_timeout": 5000, "connect_timeout": 20000}
    clients = [program.open([group.url()], **options) for program in programs]
    for client in clients:
        client.acquire("before", wait=20000).release()
    command = Commands(group.url(), 10, "--max-ttl=60s").worker("command").wait_for_lock()
    processes = [each.process for each in (*programs, command.program)]
    for process in processes:
        process.send_signal(signal.SIGSTOP)
    time.sleep(4)
    # The requests are already there when the programs continue, and the command's renewal is due.
    requests = [client.start_acquire(client.program.language, wait=0) for client in clients]
    with frozen([witness for witness in witnesses(group) if witness is not master]):
        for process in processes:
            process.send_signal(signal.SIGCONT)
        time.sleep(0.3)  # The master answers before it is confirmed.
        assert not any(request.done for request in requests)
    assert all(request.result().held for request in requests)
    assert renewed(master, *master.ask("KEYS", "*job")) and command.finish() == 0


def test_the_command_exits_although_a_witness_hangs(new_group):
    group = new_group()
    witnesses(group)[-1].freeze()
    assert Commands(group.url(), 10).run("run -n job true").code == 0
