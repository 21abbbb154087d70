#!/usr/bin/env python3
"""A client of the chaos in Python, with the habits of client.c. worker.c says what its journal
means.

usage: client.py --log FILE [--store SOCKET] --prefix P --seed N --max-ttl MS [--pauses] [URL...]

Without URLs the nodes are those of the settings, which HUP makes it read again.
"""

from __future__ import annotations

import argparse
import json
import os
import pathlib
import random
import signal
import socket
import sys
import threading
from typing import Any, Optional

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parents[1] / "python"), str(HERE.parent / "support")]
import redlock  # noqa: E402  pylint: disable=wrong-import-position
from client_processes import Journal  # noqa: E402  pylint: disable=wrong-import-position
from servers import now_us  # noqa: E402  pylint: disable=wrong-import-position

BEAT_S = 0.02
STALE_ONE_IN = 8

leaving = threading.Event()


class Store:
    """It answers one question after the other."""

    def __init__(self, path: str) -> None:
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.connect(path)
        self.file = self.socket.makefile("r", encoding="ascii")
        self.lock = threading.Lock()

    def ask(self, line: str) -> list[str]:
        with self.lock:
            self.socket.sendall(f"{line}\n".encode())
            return [*self.file.readline().split(), "0"]


class Worker(threading.Thread):
    def __init__(self, number: int, habit: dict[str, Any], options: argparse.Namespace,
                 client: redlock.Client, journal: Journal, store: Optional[Store]) -> None:
        super().__init__()
        self.number, self.habit, self.journal, self.store = number, habit, journal, store
        self.resource = options.prefix + habit["resource"]
        self.dice = random.Random(options.seed * 64 + number)
        self.lock = client.lock(
            self.resource, ttl=habit["ttl_ms"] / 1000, fence=habit.get("fence", False),
            renew=habit.get("renew") == "by itself")
        self.until_us, self.old = 0, 0

    def say(self, word: str, details: str = "", at_us: Optional[int] = None) -> None:
        self.journal.say(f"{word} {self.number} {self.resource} {details}", at_us)

    def write(self, token: int, kind: str) -> None:
        if self.store:
            at_us = now_us()
            question = f"{self.resource} {token} {os.getpid()}/{self.number}"
            answer, highest, *_ = self.store.ask(question)
            details = f"token={token} answer={answer} highest={highest} kind={kind}"
            self.say("write", details, at_us)

    def run(self) -> None:
        while not leaving.wait((5 + self.dice.randrange(self.habit["think_ms"])) / 1000):
            # A client that has slept through the end of its lease, and does not look.
            if self.old and self.dice.randrange(STALE_ONE_IN) == 0:
                self.write(self.old, "stale")
            self.old = 0
            if self.acquire():
                self.hold()

    def acquire(self) -> bool:
        wait = self.habit["wait_ms"]
        wait_ms = {"for ever": -1, "some time": 200 + self.dice.randrange(3000)}.get(wait, wait)
        self.say("try", f"wait={wait_ms}")
        try:
            if self.lock.acquire(timeout=wait_ms / 1000 if wait_ms >= 0 else -1):
                return True
            self.say("ended", "status=False")
        except redlock.Error as trouble:
            self.say("ended", f"status={type(trouble).__name__}")
        return False

    def is_longer(self, at_us: int) -> bool:
        """Never later than the end: the clock was read first."""
        until_us = at_us + int(self.lock.validity * 1e6)
        if until_us <= self.until_us + 2000:
            return False
        self.until_us = until_us
        return True

    def enough_us(self) -> int:
        long = self.habit.get("renew") and self.dice.randrange(3) == 0
        hold_ms = self.habit["ttl_ms"] if long else self.dice.randrange(self.habit["hold_ms"])
        return now_us() + int(hold_ms) * 1000

    def hold(self) -> None:
        enough_us, fence, at_us = self.enough_us(), self.lock.fence, now_us()
        self.until_us = 0
        self.is_longer(at_us)
        # The package does not say whose votes these were, nor whether another lock of this client
        # has handed the lease over.
        self.say("won", f"until={self.until_us} fence={fence} nodes=0 attempts=0 way=python", at_us)
        self.old = fence
        while True:
            at_us = now_us()
            if not self.lock.held:
                self.say("lost", "", at_us)
                self.release()
                return
            if self.is_longer(at_us):
                self.say("held", f"until={self.until_us} nodes=0", at_us)
            self.say("act", "", at_us)
            if fence:
                self.write(fence, "holder")
            if at_us >= enough_us or leaving.wait(BEAT_S):
                break
            if self.habit.get("renew") == "by hand":
                self.renew()
        self.say("release")
        self.release()

    def renew(self) -> None:
        if self.lock.validity < self.habit["ttl_ms"] / 2000:
            try:
                self.lock.extend()
            except redlock.Error:
                pass  # The old lease stands to its end.

    def release(self) -> None:
        try:
            self.lock.release()
            status = "OK"
        except redlock.Error as trouble:
            status = type(trouble).__name__
        self.say("released", f"status={status}")


def change(client: redlock.Client, journal: Journal) -> None:
    try:
        client.set_nodes()
        journal.say("changed status=OK")
    except redlock.Error as trouble:
        journal.say(f"unchanged {trouble}")


def main() -> None:
    parser = argparse.ArgumentParser()
    for name in ("--log", "--prefix"):
        parser.add_argument(name, required=True)
    parser.add_argument("--store")
    parser.add_argument("--seed", type=int, required=True)
    parser.add_argument("--max-ttl", type=int, required=True)
    parser.add_argument("--pauses", action="store_true")
    parser.add_argument("urls", nargs="*")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: leaving.set())
    journal = Journal(options.log)
    store = Store(options.store) if options.store else None
    ttl = options.max_ttl / 1000
    with redlock.Client(options.urls or None, ttl, ttl, reconnect_max=0.5, client_name="chaos",
                        wait_in_pauses=options.pauses) as client:
        signal.signal(signal.SIGHUP, lambda *_: threading.Thread(
            target=change, args=(client, journal)).start())
        habits = json.loads((HERE / "workloads.json").read_text(encoding="ascii"))
        workers = [Worker(number, habit, options, client, journal, store)
                   for number, habit in enumerate(habits)]
        for worker in workers:
            worker.start()
        leaving.wait()
        while any(worker.is_alive() for worker in workers):
            for worker in workers:
                worker.lock.cancel()
            workers[0].join(BEAT_S)
    journal.say("bye")


main()
