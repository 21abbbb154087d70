"""Release 0.3.0, the first with groups, beside the current code. tools/test/with_releases.sh builds
it, and starts these tests."""

import os

import pytest

from groups import TAGS, lag
from servers import INCARNATION
from workers import Commands, assert_kept

TTL_S = 15


@pytest.fixture(params=["sentinel", "cluster"])
def group(request, new_sentinels, new_cluster):
    return new_sentinels() if request.param == "sentinel" else new_cluster(3, 1)


@pytest.fixture
def versions(group):
    build = f"{os.environ['REDLOCK_RELEASES']}/0.3.0/build"
    library = ["env", f"LD_LIBRARY_PATH={build}/lib"]  # Meson has put the current one there.
    released = Commands(group.url(), TTL_S, wrapper=library, tool=f"{build}/cli/redlock")
    return released, Commands(group.url(), TTL_S)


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
