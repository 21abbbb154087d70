"""Clients move to a group's URL, or to three voters, by restarting one after another."""

import pytest

from command import HELD, attempt, hold, redlock
from moves import ROUTES, Move


@pytest.mark.parametrize("route", ROUTES)
def test_clients_at_adjacent_steps_exclude_each_other(route, new_sentinels, new_cluster):
    move = Move(route, new_sentinels, new_cluster)
    old, both, new = move.steps
    move.wait_for_votes(new)
    text = redlock("status", both, move.common).out
    assert "same server" not in text and "cannot vote" not in text
    for before, after in [(old, both), (both, new)]:
        for ours, theirs in [(before, after), (after, before)]:
            holder = hold(ours, move.locking)
            assert attempt(theirs, move.locking).code == HELD
            move.check_fence(ours)
            move.check_fence(theirs)
            assert holder.code is None and holder.err == ""
            holder.end()
        move.wait_for_all_clients(after)
