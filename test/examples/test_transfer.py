"""examples/python/transfer.py neither starves nor deadlocks, and works only under all its
locks."""

import sys
import time

import pytest

from processes import Program, until
from project import ROOT

PYTHON = ["env", f"PYTHONPATH={ROOT}/python", sys.executable, "-B"]
DEFAULT_TTL_S = 10
BUSY = """
import sys, time, redlock
with redlock.Client() as client:
    while True:
        with client.lock(sys.argv[1], renew=True):
            print("in", flush=True)
            time.sleep(0.1)
"""


@pytest.fixture
def servers(new_servers, monkeypatch):
    servers = new_servers(5)
    monkeypatch.setenv("REDLOCK_NODES", ",".join(server.url for server in servers))
    return servers


def transfer(*names):
    return Program(*PYTHON, f"{ROOT}/examples/python/transfer.py", *names)


def test_it_gets_busy_names_in_whichever_order_they_are_given(servers):
    rivals = [Program(*PYTHON, "-c", BUSY, f"account:{name}") for name in "aabb"]
    until(lambda: all(rival.out for rival in rivals))
    for program in [transfer(*names) for names in ("ab", "ba", "bab")]:
        assert program.wait().code == 0 and "working" in program.out


def test_it_does_not_work_if_it_lost_a_lease_while_it_waited(servers):
    def ask_all(*words):
        return [server.ask(*words) for server in servers]

    ask_all("SET", "account:d", "another owner")
    program = transfer("d", "c")
    until(lambda: all(ask_all("EXISTS", "account:d:line")))
    ask_all("SET", "account:c", "another owner")
    time.sleep(DEFAULT_TTL_S)  # By then it has failed to renew, or its lease has expired.
    ask_all("DEL", "account:d")
    assert (program.wait().code, program.out) == (1, "") and "Lost" in program.err
