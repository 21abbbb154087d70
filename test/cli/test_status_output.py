"""`redlock status` prints what docs/troubleshooting.md shows, in each of its four states. The line
of docs/operations.md for cron mails all but the first."""

import re

import crontab
import manual
from processes import redlock, shell

(MONITOR,) = manual.blocks("docs/operations.md", "crontab")
WELL, ONE_DOWN, RESTARTED, TOO_FEW = manual.blocks("docs/troubleshooting.md", "status")


def lines(text):
    """Without what differs from run to run: times, the kind of server, and widths."""
    text = re.sub(r"[\d.]+ (ms|s)\b", r"T \1", text)
    text = re.sub(r"(redis|valkey) [\d.]+", "SERVER", text)
    return {" ".join(line.split()) for line in text.splitlines()}


def expect(shown, servers, code):
    result = redlock("status")
    said = result.out
    for number, server in enumerate(servers, 1):
        said = said.replace(server.address, f"lock{number}:6379")
    assert lines(shown) <= lines(said)
    assert result.code == code
    _, ((command, _),) = crontab.read(MONITOR)
    mail = shell(command.replace("/usr/bin/redlock", '"$REDLOCK_TOOL"')).wait().out
    assert ("nodes can vote" in mail) == (shown != WELL)


def test_status_prints_the_four_states_of_the_manual(new_nodes):
    servers = new_nodes(3, old=True)
    expect(WELL, servers, 0)
    servers[2].end()
    expect(ONE_DOWN, servers, 0)
    servers[2].start()
    expect(RESTARTED, servers, 0)
    servers[1].end()
    servers[2].end()
    expect(TOO_FEW, servers, 69)
