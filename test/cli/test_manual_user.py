"""The user that the manual tells an operator to create."""

import pytest

import manual
from processes import hold, redlock
from servers import ServerError


def test_it_can_name_the_holder_but_not_disconnect_clients(new_nodes):
    [server] = new_nodes(1)
    for line in manual.block("docs/operations.md", containing="ACL SETUSER lock on").splitlines():
        if line.startswith("ACL SETUSER"):
            server.ask(*line.split())
    node = f"--no-restart-guard --key-format lock:%s --node redis://lock:PASSWORD@{server.address}"
    tool = hold(f"{node} job")
    assert f"process {tool.pid} of " in redlock(f"status {node} job").out
    with server.connect() as connection, pytest.raises(ServerError, match="NOPERM"):
        connection.ask("AUTH", "lock", "PASSWORD")
        connection.ask("CLIENT", "KILL", "TYPE", "normal")
