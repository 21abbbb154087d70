"""examples/python/transfer.py neither starves nor deadlocks, and works only under all its locks.

usage: test_transfer.py SOURCE_ROOT LIBRARY
"""

import os
import sys
import tempfile
import time

from processes import Program, until
from servers import Server, Servers

ROOT, LIBRARY = map(os.path.abspath, sys.argv[1:])
PYTHON = ["env", f"PYTHONPATH={ROOT}/python", f"REDLOCK_LIBRARY={LIBRARY}", sys.executable, "-B"]
DEFAULT_TTL_S = 10
BUSY = """
import sys, time, redlock
with redlock.Client() as client:
    while True:
        with client.lock(sys.argv[1], renew=True):
            print("in", flush=True)
            time.sleep(0.1)
"""


def transfer(*names: str) -> Program:
    return Program(*PYTHON, f"{ROOT}/examples/python/transfer.py", *names)


def test_it_gets_busy_names_in_whichever_order_they_are_given() -> None:
    rivals = [Program(*PYTHON, "-c", BUSY, f"account:{name}") for name in "aabb"]
    try:
        until(lambda: all(rival.out for rival in rivals))
        for program in [transfer(*names) for names in ("ab", "ba", "bab")]:
            assert program.wait().code == 0 and "working" in program.out, program.err
    finally:
        for rival in rivals:
            rival.end()


def test_it_does_not_work_if_it_lost_a_lease_while_it_waited(servers: list[Server]) -> None:
    def ask_all(*words: str) -> list[object]:
        return [server.ask(*words) for server in servers]

    ask_all("SET", "account:d", "another owner")
    program = transfer("d", "c")
    until(lambda: all(ask_all("EXISTS", "account:d:line")))
    ask_all("SET", "account:c", "another owner")
    time.sleep(DEFAULT_TTL_S)  # By then it has failed to renew, or its lease has expired.
    ask_all("DEL", "account:d")
    assert (program.wait().code, program.out) == (1, "") and "Lost" in program.err, program.err


with tempfile.TemporaryDirectory(prefix="redlock-") as place, Servers(f"{place}/nodes") as nodes:
    os.environ["REDLOCK_NODES"] = ",".join(server.url for server in nodes.servers)
    test_it_gets_busy_names_in_whichever_order_they_are_given()
    test_it_does_not_work_if_it_lost_a_lease_while_it_waited(nodes.servers)
