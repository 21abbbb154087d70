"""Faults of servers that need something from the environment of these tests."""

import os

from built import WALL_CLOCK
from servers import preloading, write_clock


def with_clock(ahead_s):
    """The environment of a server whose wall clock is wrong."""
    write_clock("clock", ahead_s)
    return {**preloading(WALL_CLOCK), "CHAOS_CLOCK": os.path.abspath("clock")}


def freeze(servers):
    """Suspend the servers. From now on the command uses its default node timeout."""
    os.environ.pop("REDLOCK_PATIENCE", None)
    for server in servers:
        server.freeze()
