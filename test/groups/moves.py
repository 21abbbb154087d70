"""The documented ways from a plain URL to that of a group, and from one voter to three."""

import time

import pytest

from command import TAGGED, mismatches, redlock, status
from groups import accepts
from processes import until

ROUTES = ["to sentinel", "to cluster", "to cluster with other keys", "to three voters"]
MAX_TTL_S = 4


def works_without_a_tag(master):
    """On Valkey 9.1, one command across slots in a script makes later scripts fail too. A release
    without a hash tag contains such a command."""
    master.ask("EVAL", "redis.pcall('DEL', KEYS[1], 'b')", 1, "a")
    return accepts(master, "EVAL", "return redis.call('EXISTS', KEYS[1]) + 1", 1, "a")


class Move:
    """Starts the servers of a route. @steps has the three lists that clients go through."""

    def __init__(self, route, new_sentinels, new_cluster):
        self.common = f"--max-ttl {MAX_TTL_S}s {TAGGED if route == 'to cluster' else ''}"
        # On a Cluster, a plain URL without a hash tag cannot get fencing tokens.
        self.fence = "" if route.endswith("other keys") else "--fence"
        # Any mismatch between adjacent steps makes an attempt fail.
        self.locking = f"{self.common} --ttl {MAX_TTL_S}s {self.fence} --mismatch refuse"
        if route == "to sentinel":
            group = new_sentinels()
        else:
            group = new_cluster(1, 2) if route.endswith("other keys") else new_cluster(3)
        if route.endswith("other keys") and not works_without_a_tag(group.master()):
            pytest.skip("on this server, a plain URL needs a hash tag even with one shard")
        if route == "to three voters":
            old, new = group.url(), group.url(voters=3)
        else:
            old, new = group.master().url, group.url()
        self.steps, self.last_fence = [old, f"{old} | {new}", new], 0
        self.wait_for_votes(old)

    def wait_for_votes(self, nodes):
        def all_vote():
            time.sleep(0.2)
            shown = status(nodes, self.common)["nodes"]
            return all(node["can_vote"] and not node["early_ms"] for node in shown)

        until(all_vote)

    def wait_for_all_clients(self, nodes):
        time.sleep(MAX_TTL_S)
        until(lambda: not mismatches(nodes, self.common))

    def check_fence(self, nodes):
        if not self.fence:
            return
        result = redlock("run", nodes, f"-n {self.locking} counter printenv REDLOCK_FENCE")
        assert result.code == 0 and int(result.out) > self.last_fence
        self.last_fence = int(result.out)
