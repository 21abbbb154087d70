"""The procedure in docs/operations.md for switching addresses to other servers. Each command is a
new client, which cannot see the switch."""

import shutil

import pytest

from addresses import Address
from processes import redlock, until
from servers import DURABLE


def restart_empty(server):
    server.end()
    shutil.rmtree(server.place / "appendonlydir", ignore_errors=True)
    (server.place / "appendonly.aof").unlink(missing_ok=True)
    server.start()


@pytest.fixture
def switch(new_nodes, monkeypatch):
    """Takes the lock on blue servers and stops them. Then it calls @prepare for each of the green
    ones, which have been used before, and gives them the addresses."""
    def run(options, prepare):
        blue, green = new_nodes(3, old=True), new_nodes(3, *DURABLE, old=True)
        assert "3 of 3 nodes can vote" in redlock(f"status {options}").out
        addresses = [Address(server) for server in blue]
        monkeypatch.setenv("REDLOCK_NODES", ",".join(address.url for address in addresses))
        assert redlock(f"lock -n --ttl 60s {options} job").code == 0
        for server in blue:
            server.end()
        for address, server in zip(addresses, green):
            prepare(server)
            address.switch(server)

    return run


@pytest.mark.parametrize("options", ["", "--node-may-change"])
def test_new_clients_wait_for_servers_that_were_restarted_empty(switch, options):
    switch(options, restart_empty)
    redlock(f"status {options}")
    result = redlock(f"run -n {options} job true")
    assert result.code == 69 and "restarted node, votes in" in result.err
    # Only the guard is in the way, as a client with a shorter one shows.
    until(lambda: "3 of 3 nodes can vote" in redlock(f"status --max-ttl 1s {options}").out)


def test_node_may_change_does_not_replace_the_restart(switch):
    switch("--node-may-change", lambda server: None)
    assert redlock("run -n --node-may-change job true").code == 0


def test_a_restart_that_keeps_the_data_is_not_enough(switch):
    switch("", lambda server: server.restart())
    assert redlock("run -n job true").code == 0
