"""Reads and edits the records that clients keep on a server. docs/protocol.md has their format."""

import re

from processes import until
from servers import INCARNATION

RECORDS = f"{INCARNATION}:clients"
LOOSE, BOUND = "l", "b"


def records(server, key=RECORDS):
    return (server.ask("GET", key) or "").splitlines()


def notices(server, key=RECORDS):
    """The kind of each notice, and when it expires in ms on the server's clock."""
    found = re.findall(r"/notice=\w+:(\w):(\d+)", "\n".join(records(server, key)))
    return [(kind, int(end_ms)) for kind, end_ms in found]


def await_notices(servers, key=RECORDS):
    """An acquire returns at the quorum, so its notice may still be on its way to other servers."""
    until(lambda: all(notices(server, key) for server in servers))


def now_ms(server):
    seconds, microseconds = server.ask("TIME")
    return int(seconds) * 1000 + int(microseconds) // 1000


def age_records(server, key=RECORDS):
    """As if the clients had had plenty of time to log in to all their servers."""
    script = "redis.call('SET', KEYS[1], (redis.call('GET', KEYS[1]):gsub('%d+( [^\\n]+)', '1%1')))"
    server.ask("EVAL", script, 1, key)
