"""examples/python/transfer.py gets its turn at busy names, with a token that fences them all."""

import sys

import pytest

from example_support import has_waiter
from processes import Program, hold, redlock, until
from project import ROOT

PYTHON = ["env", f"PYTHONPATH={ROOT}/python", sys.executable, "-B"]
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


def fence_of(name):
    return int(redlock("run --fence -c 'echo $REDLOCK_FENCE'", name).out)


def test_its_token_lies_between_the_earlier_and_the_later_ones_of_each_account(servers):
    names = ["account:a", "account:b"]
    earlier = max(map(fence_of, names))
    program = transfer("a", "b").wait()
    text, _, fence = program.out.rpartition(" ")
    assert (program.code, text) == (0, "working on account:a account:b with fencing token")
    for name in names:
        assert sum(server.ask("GET", f"{name}:fence") == fence.strip() for server in servers) >= 3
    assert earlier < int(fence) < min(map(fence_of, names))


def test_it_lets_others_use_one_account_while_it_waits_for_another(servers):
    holder = hold("account:b --")
    program = transfer("a", "b")
    until(lambda: has_waiter("account:b"))
    assert redlock("run account:a true").code == 0
    assert (program.code, program.out) == (None, "")
    holder.end()
    assert program.wait().code == 0 and "working" in program.out
