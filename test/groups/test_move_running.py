"""Running clients move to a group's URL, or to three voters, while one of them holds a lock."""

import pytest

from command import HELD, attempt, mismatches
from moves import ROUTES, Move
from processes import read, start, until

JOB = "job sh -c 'echo $REDLOCK_FENCE >$0; exec sleep 600'"


@pytest.mark.parametrize("route", ROUTES)
def test_the_holder_keeps_its_lock_at_every_step(route, new_sentinels, new_cluster, place):
    move = Move(route, new_sentinels, new_cluster)
    old, both, new = move.steps
    file = place / "nodes"
    file.write_text(old)
    line = f"run --node-timeout 5s --nodes-file {file} {move.locking} {JOB}"
    holder = start(line, "holder")
    until(lambda: read("holder"))
    rival = start(line, "rival")
    move.wait_for_votes(new)
    assert "lacks the new list" in mismatches(both, move.common)[0]
    for changes, (before, after) in enumerate([(old, both), (both, new)], 1):
        move.check_fence(before)
        assert attempt(after, move.locking).code == HELD
        file.write_text(after)
        until(lambda: all(each.err.count("has changed") == changes for each in (holder, rival)))
        assert attempt(before, move.locking).code == HELD
        move.check_fence(after)
        move.wait_for_all_clients(after)
    assert holder.code is None and not read("rival")
    assert "warning" not in holder.err + rival.err
    holder.end()
    until(lambda: read("rival"))
    assert not move.fence or int(read("rival")) > int(read("holder"))
