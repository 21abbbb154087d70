"""A Node.js program that blocks its event loop keeps its leases under Sentinel."""

import contextlib
import pathlib

import pytest

from processes import Program
from project import BUILD, has
from relay import Relay

PROGRAM = str(pathlib.Path(__file__).with_name("busy_program.js"))
pytestmark = pytest.mark.skipif(not has("nodejs"), reason="this needs the Node.js package")


def assert_undisturbed(group, callback, block_ms):
    group.vote_at_once()
    program = Program("node", PROGRAM, f"{BUILD}/nodejs", group.url(), callback, str(block_ms))
    program.process.wait(60)
    assert program.out.split() == ["ok"] * 5


@pytest.fixture
def move_away():
    """Gives a member of a group the address of a relay that delays its replies."""
    with contextlib.ExitStack() as relays:

        def move(member, delay_s):
            member.port = relays.enter_context(Relay(member, delay_s)).listener.getsockname()[1]
            member.address = f"{member.host}:{member.port}"
            return member

        yield move


# The group's timer has to run right after the replies have been read.
def test_blocks_of_a_fifth_of_the_ttl_in_set_immediate_cause_no_notice(new_sentinels):
    assert_undisturbed(new_sentinels(), "immediate", 2000)


# The renewals have to stay in step with the polls of the Sentinels.
def test_sentinels_that_answer_a_turn_after_the_master_cause_no_notice(new_sentinels, move_away):
    group = new_sentinels(sentinels=0, replicas=0)
    master = move_away(group.servers[0], 0.008)
    for _ in range(3):
        sentinel = move_away(group.launch_sentinel(master), 0.1)
        sentinel.ask("SENTINEL", "CONFIG", "SET", "announce-port", sentinel.port)
    group.introduce()
    assert_undisturbed(group, "socket", 1300)
