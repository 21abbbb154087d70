"""An etcd cluster on loopback, with default settings and the same delay on every link.

Each member listens on two ports, one for clients and one for the other members, but advertises the
relay's ports instead. So replication is delayed just as requests are.
"""

import contextlib
import http.client
import json
import os
import pathlib
import subprocess
import tempfile
import time
from collections.abc import Iterator
from typing import Any

from relay import delayed_ports
from testbed import ON_DISK, Failure
from free_ports import free_ports  # Importing testbed has put these two on the path.
from servers import NODES, start

PATIENCE_S = 30
# Other environment variables could change the settings of etcd, for example turn fsync off.
INHERITED = "PATH", "ETCD_UNSUPPORTED_ARCH"


def url(port: int) -> str:
    return f"http://127.0.0.1:{port}"


class Member:
    def __init__(self, folder: str, index: int, ports: list[int], advertised: list[int]) -> None:
        """Both lists have the client ports of all members, followed by their peer ports."""
        self.port, self.address = ports[index], f"127.0.0.1:{advertised[index]}"
        self.log = pathlib.Path(folder, f"{index}.log")
        peers = [url(port) for port in advertised[NODES:]]
        options = {
            "name": index,
            "data-dir": f"{folder}/{index}",
            "listen-client-urls": url(self.port),
            "advertise-client-urls": url(advertised[index]),
            "listen-peer-urls": url(ports[NODES + index]),
            "initial-advertise-peer-urls": peers[index],
            "initial-cluster": ",".join(f"{name}={peer}" for name, peer in enumerate(peers)),
        }
        command = ["etcd", *(f"--{name}={value}" for name, value in options.items())]
        env = {name: value for name, value in os.environ.items() if name in INHERITED}
        with self.log.open("wb") as log:
            self.process = start(command, env=env, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()

    def status(self) -> dict[str, Any]:
        """Return the member's status, which is empty until it serves clients."""
        if self.process.poll() is not None:
            last_line = self.log.read_text(errors="replace").strip().rpartition("\n")[2]
            raise Failure(f"a member exited with status {self.process.returncode}: {last_line}")
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=2)
        try:
            connection.request("POST", "/v3/maintenance/status", "{}")
            return dict(json.load(connection.getresponse()))
        except (OSError, ValueError, http.client.HTTPException):
            return {}
        finally:
            connection.close()


def roles(members: list[Member]) -> dict[str, Member]:
    """The "leader" and a "follower", as soon as all members agree on the leader."""
    deadline = time.monotonic() + PATIENCE_S
    while time.monotonic() < deadline:
        statuses = [member.status() for member in members]
        leader = statuses[0].get("leader")
        if leader and all(status.get("leader") == leader for status in statuses):
            index = [status["header"]["member_id"] for status in statuses].index(leader)
            return {"leader": members[index], "follower": members[index - 1]}
        time.sleep(0.1)
    raise Failure(f"its members elected no leader within {PATIENCE_S} seconds")


@contextlib.contextmanager
def running(round_trip_ms: int) -> Iterator[list[Member]]:
    """As many members as the benchmark has Redis servers, on the same disk."""
    first = free_ports(2 * NODES)
    ports = list(range(first, first + 2 * NODES))
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory("", "redlock-etcd-", ON_DISK))
        advertised = stack.enter_context(delayed_ports(ports, round_trip_ms))
        members = []
        for index in range(NODES):
            members.append(Member(folder, index, ports, advertised))
            stack.callback(members[-1].stop)
        roles(members)
        yield members
