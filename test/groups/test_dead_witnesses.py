"""Dead witnesses count until they are removed, and running clients follow the removal."""

import json

import pytest

import manual
from command import HELD, NO_QUORUM, attempt, hold, start, status
from groups import alive
from processes import shell, until


class Watcher:
    """A client that keeps running, and shows its view of the group."""

    def __init__(self, url):
        self.command = start("status", url, "--watch --json")

    def expect(self, agree, total):
        def matches():
            lines = self.command.out.split("\n")[:-1]
            group = lines and json.loads(lines[-1])["nodes"][0]["group"]
            return group and (group["agree"], group["total"]) == (agree, total)

        until(matches)


def reset_sentinels(group):
    script = manual.block("docs/sentinel-and-cluster.md", containing="ask RESET")
    for sentinel in group.sentinels:
        assert shell(f"SENTINEL_URL={sentinel.url}\n{script}").wait().code == 0
        until(lambda: group.view(sentinel)["num-other-sentinels"] == "2")


def forget(cluster, dead):
    for server in alive(cluster.servers):
        server.ask("CLUSTER", "FORGET", dead.id)


@pytest.fixture
def group(new_sentinels):
    group = new_sentinels()
    group.vote_at_once()
    return group


def test_a_holder_outlives_all_its_sentinels_if_each_is_removed(group):
    holder, watcher = hold(group.url()), Watcher(group.url())
    rival = start("run", group.url(), "job true")
    for _ in range(4):
        watcher.expect(3, 3)
        group.replace_sentinel(group.sentinels[0])
        watcher.expect(3, 4)
        until(lambda: "1 of 4 Sentinels does not answer" in holder.err)
        reset_sentinels(group)
    watcher.expect(3, 3)
    assert holder.code is None and rival.code is None
    holder.end()
    assert rival.wait().code == 0


def test_locks_stop_when_half_of_the_sentinels_are_dead_and_resume_after_a_reset(group):
    watcher = Watcher(group.url())
    watcher.expect(3, 3)
    for total in range(4, 8):
        group.replace_sentinel(group.sentinels[1])
        watcher.expect(3, total)
        assert attempt(group.url()).code == (0 if total < 6 else NO_QUORUM)
    waiter = start("run", group.url(), "job true")
    until(lambda: "waiting" in waiter.err)
    reset_sentinels(group)
    watcher.expect(3, 3)
    assert waiter.wait().code == 0


def test_a_short_job_warns_of_a_sentinel_that_the_others_consider_down(new_sentinels):
    group = new_sentinels(replicas=0, timeout_ms=1000)
    group.vote_at_once()
    group.sentinels[2].end()
    until(lambda: "1 of 3 Sentinels does not answer" in attempt(group.url()).err)


def test_a_holder_keeps_its_lock_while_cluster_servers_are_forgotten(new_cluster):
    cluster = new_cluster(1, 5)
    cluster.vote_at_once()
    url = cluster.url()
    holder, watcher = hold(url), Watcher(url)
    watcher.expect(6, 6)
    for left in (5, 4, 3):
        cluster.servers[left].end()
        watcher.expect(left, left + 1)
        until(lambda: "1 of 6 Cluster servers does not answer" in holder.err)
        forget(cluster, cluster.servers[left])
        watcher.expect(left, left)
        assert attempt(url).code == HELD
    assert holder.code is None


def test_locks_stop_when_half_of_a_cluster_is_dead_and_resume_when_it_is_forgotten(new_cluster):
    cluster = new_cluster(1, 3)
    cluster.vote_at_once()
    for server in cluster.servers[2:]:
        server.end()
    assert status(cluster.url())["exit"] == NO_QUORUM
    waiter = start("run", cluster.url(), "job true")
    until(lambda: "waiting" in waiter.err)
    for server in cluster.servers[2:]:
        forget(cluster, server)
    assert waiter.wait().code == 0
