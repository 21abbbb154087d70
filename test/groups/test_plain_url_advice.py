"""The advice for a plain URL that leads into a group. test/cli has the cases without TLS."""

from processes import redlock
from servers import Sentinel


def test_the_url_to_use_keeps_tls(new_cluster, certs):
    cluster = new_cluster(cert=certs / "server.crt")
    servers = {"cluster": cluster.servers[0], "sentinel": cluster.launch(Sentinel, None)}
    for kind, server in servers.items():
        tool = redlock(f"run -n --tls-ca {certs}/ca.crt --node rediss://{server.address} job true")
        assert f"use rediss+{kind}://{server.address}" in tool.err
