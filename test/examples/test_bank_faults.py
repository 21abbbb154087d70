"""examples/transfer.c keeps exact books while servers restart and processes are frozen and killed.

The run lasts for REDLOCK_TEST_BANK_SECONDS, and until each event of NEEDED has happened often
enough. Use pytest's -s to see the counts.
"""

import collections
import itertools
import os
import pathlib
import random
import shutil
import signal
import time
from collections.abc import Callable

import pytest

import bank
from processes import Program, started, until
from servers import DURABLE, Server

SECONDS = float(os.environ.get("REDLOCK_TEST_BANK_SECONDS", "10"))
OVERTIME_S = 120  # For the events of NEEDED. Only a bug takes so long.
TTL_S = 1
PROCESSES = 8
OPENING = {f"customer{number}": 10**12 for number in range(5)}
OUTCOMES = {
    bank.DONE: "done", bank.REJECTED: "rejected", bank.FAILED: "failed", -signal.SIGKILL: "killed"}
NEEDED = {"done": 50, "rejected": 2, "killed": 5, "restart with data": 2, "restart without data": 1}


class Run:
    """Each transfer has a different amount, by which it is found in the database."""

    def __init__(self, servers: list[Server]) -> None:
        self.servers = servers
        self.amounts = itertools.count(1)
        self.running: dict[int, Program] = {}
        self.finished: dict[int, Program] = {}
        self.frozen_until: dict[Program, float] = {}
        self.counts: collections.Counter[str] = collections.Counter()

    def start_transfers(self) -> None:
        while len(self.running) < PROCESSES:
            amount, pair = next(self.amounts), random.sample(list(OPENING), 2)
            self.running[amount] = bank.start(*pair, amount, think_ms=random.randrange(60))

    def attend(self) -> None:
        """Resumes the processes whose time has come, and collects those that have exited."""
        for transfer, end in list(self.frozen_until.items()):
            if time.monotonic() >= end:
                transfer.process.send_signal(signal.SIGCONT)
                del self.frozen_until[transfer]
        for amount, transfer in list(self.running.items()):
            if transfer.code is not None:
                assert transfer.code in OUTCOMES, transfer.err
                self.counts[OUTCOMES[transfer.code]] += 1
                self.finished[amount] = self.running.pop(amount)
                started.remove(transfer)  # Thousands of outputs would bury the result.

    def anyone(self) -> Program:
        return random.choice(list(self.running.values()))

    def next_holder(self) -> Program:
        """Waits for a process to read, after which it is about to write."""
        earlier = set(filter(bank.has_read, self.running.values()))

        def new_holders() -> set[Program]:
            self.work_for(0.001)
            return set(filter(bank.has_read, self.running.values())) - earlier

        return until(new_holders).pop()

    def freeze(self, transfer: Program) -> None:
        transfer.process.send_signal(signal.SIGSTOP)
        self.frozen_until[transfer] = time.monotonic() + random.uniform(0.5, 3) * TTL_S
        self.counts["freeze"] += 1

    def restart_with_data(self) -> None:
        """Any number of servers crash together."""
        crashed = random.sample(self.servers, random.randint(1, len(self.servers)))
        for server in crashed:
            server.end()
        for server in crashed:
            server.start()
        self.counts["restart with data"] += len(crashed)

    def restart_without_data(self) -> None:
        server = random.choice(self.servers)
        server.end()
        shutil.rmtree(server.place / "appendonlydir", ignore_errors=True)
        (server.place / "appendonly.aof").unlink(missing_ok=True)  # Before Redis 7.0.
        server.start()
        self.counts["restart without data"] += 1

    def is_enough(self) -> bool:
        return all(self.counts[event] >= least for event, least in NEEDED.items())

    def work_for(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.attend()
            self.start_transfers()
            time.sleep(0.005)

    def work_with_faults(self) -> None:
        faults = itertools.cycle([
            lambda: self.freeze(self.next_holder()),
            lambda: self.anyone().process.kill(),
            self.restart_with_data,
            lambda: self.freeze(self.anyone()),
            lambda: self.next_holder().process.kill(),
            self.restart_without_data,
        ])
        end = time.monotonic() + SECONDS
        while time.monotonic() < end + (0 if self.is_enough() else OVERTIME_S):
            self.work_for(random.uniform(0.1, 0.8))
            next(faults)()

    def finish(self) -> None:
        while self.running:
            left = len(self.running)
            until(lambda: self.attend() or len(self.running) < left)


def test_the_books_are_exact_and_agree_with_each_exit_status(
    new_servers: Callable[..., list[Server]], place: pathlib.Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    run = Run(new_servers(5, *DURABLE))
    # A short max-ttl keeps the restart guard short.
    (place / "redlock.conf").write_text(f"ttl = {TTL_S}s\nmax-ttl = {TTL_S}s\n", encoding="utf-8")
    monkeypatch.setenv("REDLOCK_CONFIG", str(place / "redlock.conf"))
    monkeypatch.setenv("REDLOCK_NODES", ",".join(server.url for server in run.servers))
    bank.create()
    bank.query("DELETE FROM accounts")
    for account in OPENING.items():
        bank.query("INSERT INTO accounts VALUES (?, ?, 0)", *account)

    run.work_with_faults()
    run.finish()

    recorded = collections.Counter(bank.amounts())
    print(f"{len(run.finished)} transfers, {len(recorded)} recorded:", dict(run.counts))
    bank.audit(OPENING)
    for amount, transfer in run.finished.items():
        if transfer.code == bank.DONE or "moved" in transfer.out:
            assert recorded[amount] == 1, transfer.words
        elif transfer.code != -signal.SIGKILL:
            assert recorded[amount] == 0, transfer.err
    assert run.is_enough()
