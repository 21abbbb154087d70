"""The servers on which the examples run."""

import pytest


@pytest.fixture
def nodes(new_servers, monkeypatch):
    """Three servers that vote at once. REDLOCK_NODES lists them."""
    servers = new_servers(3)
    monkeypatch.setenv("REDLOCK_NODES", ",".join(server.url for server in servers))
    return servers
