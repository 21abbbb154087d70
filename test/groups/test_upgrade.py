"""The latest release beside the current code, under Sentinel and in a Cluster."""

import signal

import pytest

import earlier_releases
from groups import TAGS, is_master, lag
from processes import read, until
from servers import INCARNATION
from workers import Commands, assert_kept

TTL_S = 15


@pytest.fixture(params=["sentinel", "cluster"])
def group(request, new_sentinels, new_cluster):
    return new_sentinels() if request.param == "sentinel" else new_cluster(3, 1)


def both_versions(group, ttl_s):
    build = earlier_releases.build(earlier_releases.LATEST)
    library = ["env", f"LD_LIBRARY_PATH={build}/lib"]  # Meson has put the current one there.
    released = Commands(group.url(), ttl_s, wrapper=library, tool=f"{build}/cli/redlock")
    return released, Commands(group.url(), ttl_s)


@pytest.fixture
def versions(group):
    return both_versions(group, TTL_S)


def term(group):
    return group.master().ask("GET", f"{TAGS[0] * (group.kind == 'cluster')}{INCARNATION}:term")


@pytest.mark.parametrize("order", [1, -1], ids=["upgrade", "downgrade"])
def test_a_change_of_version_begins_no_term(group, versions, order):
    first, second = versions[::order]
    group.failover()
    fence, begun = first.fence(), term(group)
    assert fence < second.fence() < first.fence()
    assert begun and term(group) == begun


def test_both_versions_share_locks_through_a_failover_that_loses_their_keys(group, versions):
    released, current = versions
    assert released.run("admit").code == 0
    fence, replica = released.fence(), group.replica_of(group.master())
    lag(replica)
    pairs = [
        (holder.worker(f"alice-{lock}", lock).wait_for_lock(), waiter.worker(f"bob-{lock}", lock))
        for lock, holder, waiter in [("old", released, current), ("new", current, released)]
    ]
    if group.kind == "sentinel":
        group.failover()
    else:
        group.failover("FORCE", replica=replica)
    assert fence < current.fence() < released.fence()
    for pair in pairs:
        assert_kept(*pair)


# The failover takes longer than the TTL, and half of the winners are no longer there to help.
def test_200_finished_jobs_are_not_repeated_after_a_crash_of_the_master(new_sentinels):
    group = new_sentinels(timeout_ms=10_000)
    group.vote_at_once()
    master, (released, current) = group.master(), both_versions(group, 8)
    replica = group.replica_of(master)
    jobs = [f"job-{number:03}" for number in range(200)]
    batches = [jobs[first:first + 20] for first in range(0, len(jobs), 20)]

    def start(version, batch):
        return [version.start(f"run --once 10m {job} sh -c", f"echo {job} >>log") for job in batch]

    def assert_skipped(machines):
        assert [(each.wait().code, each.err) for each in machines] == len(machines) * [(0, "")]

    for batch in batches:
        winners = start(current, batch)
        until(lambda: all(replica.ask("PTTL", job) > 500_000 for job in batch))
        assert_skipped(start(released, batch))
        for winner in winners[::2]:
            winner.end(signal.SIGKILL)
    master.end()
    until(lambda: all(group.named_by(sentinel) is replica for sentinel in group.sentinels))
    until(lambda: is_master(replica))
    for batch in batches:
        assert_skipped(start(released, batch) + start(current, batch))
    assert sorted(read("log").split()) == jobs
