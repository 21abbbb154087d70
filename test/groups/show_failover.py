#!/usr/bin/env python3
"""Cuts off the master of a real Sentinel group, and compares a plain SET NX lock with redlock.

usage: show_failover.py REDLOCK_COMMAND

So that this needs no privileges, the partition is made of logins: everything logs in with the name
of its site, and each server then disconnects and refuses the user of the other site.
"""

import contextlib
import os
import pathlib
import sys
import threading
import time
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from groups import SentinelGroup  # noqa: E402
from processes import started, until  # noqa: E402
from servers import Connection, Sentinel, ServerError  # noqa: E402
from workers import Commands  # noqa: E402

TTL_S = 4
SITES = {"Alice": "west", "Bob": "east"}
RENEW = """if redis.call('GET', KEYS[1]) == ARGV[1] then
  return redis.call('PEXPIRE', KEYS[1], ARGV[2])
end"""
INTRODUCTION = f"""\
A Sentinel group runs at two sites:

  west   the master, one Sentinel, and Alice
  east   the replica, two Sentinels, and Bob

Alice holds two locks, and Bob waits for both. One is a plain SET NX lock on the master that a
Sentinel names, and the other is held by `redlock run`. Both renew a TTL of {TTL_S} s.
To cut the link between the sites, each server disconnects and refuses the other site's user.
"""


class TwoSites(SentinelGroup):
    def __init__(self):
        self.sites = {}
        super().__init__(password="unused", sentinel_password="unused", timeout_ms=2000)

    def launch(self, kind, password, *lines, port=None):
        """The first server and the first Sentinel are in the west."""
        site = "east" if (self.sentinels if kind is Sentinel else self.servers) else "west"
        lines = [line.replace("keeper", site) for line in lines]
        lines += [f"user {user} on nopass ~* &* +@all" for user in SITES.values()]
        member = super().launch(kind, password, *lines, port=port)
        self.sites[member] = site
        return member

    def url_at(self, site):
        return self.url(login=f"{site}:any", sentinel_username=site)

    def cut(self):
        for member, site in self.sites.items():
            member.ask("ACL", "DELUSER", "east" if site == "west" else "west")


class PlainWorker:
    """Uses the lock of most Redis clients, and records the times at which it has it."""

    def __init__(self, name, group):
        self.name, self.group, self.times = name, group, []
        threading.Thread(target=self.work, daemon=True).start()

    def ask(self, host, port, *command):
        with contextlib.suppress(OSError, ServerError), Connection((host, int(port))) as connection:
            connection.ask("AUTH", SITES[self.name], "any")
            return connection.ask(*command)
        return None

    def ask_master(self, *command):
        question = "SENTINEL", "GET-MASTER-ADDR-BY-NAME", self.group.name
        for sentinel in self.group.sentinels:
            if master := self.ask(sentinel.host, sentinel.port, *question):
                return self.ask(*master, *command)
        return None

    def work(self):
        while not self.ask_master("SET", "plain", self.name, "NX", "PX", TTL_S * 1000):
            time.sleep(0.2)
        while self.ask_master("EVAL", RENEW, 1, "plain", self.name, TTL_S * 1000):
            self.times.append(time.time())
            time.sleep(0.2)


def holders(workers, since):
    names = [worker.name for worker in workers if max(worker.times, default=0) > since]
    return " AND ".join(names) or "-"


def print_row(*cells):
    print("{:>6}   {:<16}{:<10}{}".format(*cells).rstrip(), flush=True)


def watch(group, plain, ours):
    """Prints a row each second, until Bob has worked under both locks for a while."""
    events = {
        "the east has promoted the replica": lambda: group.master() is group.servers[1],
        "no majority vouches for Alice's master: redlock stops her": lambda: ours[0].program.code,
        "the new master has waited for max-ttl plus 3 s": lambda: ours[1].times,
    }
    print_row("time", "SET NX", "redlock", "")
    print_row("0 s", holders(plain, 0), holders(ours, 0), "the link is cut")
    group.cut()
    begin = time.time()
    while not plain[1].times or len(ours[1].times) < 20:
        since = time.time()
        if since > begin + 60 or ours[1].program.code is not None:
            sys.exit(f"Bob did not get both locks. {ours[1].program.err}")
        time.sleep(1 - (since - begin) % 1)
        event = next((text for text, has_happened in events.items() if has_happened()), "")
        events.pop(event, None)
        elapsed = f"{time.time() - begin:.0f} s"
        print_row(elapsed, holders(plain, since), holders(ours, since), event)


def judge(title, alice, bob):
    """Returns whether the lock had two holders."""
    overlap_s = alice.times[-1] - bob.times[0]
    if overlap_s > 0:
        print(f"{title:<9}two holders for {overlap_s:.1f} s")
    else:
        print(f"{title:<9}one holder at a time, and none for {-overlap_s:.1f} s")
    return overlap_s > 0


def show(group):
    print(INTRODUCTION)
    group.vote_at_once()
    plain, ours = [], []
    for name, site in SITES.items():
        plain.append(PlainWorker(name, group))
        ours.append(Commands(group.url_at(site), TTL_S).worker(name))
        until(lambda: plain[0].times and ours[0].wait_for_lock())
    watch(group, plain, ours)
    print()
    return (judge("SET NX:", *plain), judge("redlock:", *ours)) == (True, False)


def main():
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    os.environ.update(REDLOCK_TOOL=os.path.abspath(sys.argv[1]), REDLOCK_CONFIG="/dev/null")
    with TwoSites() as group:
        os.chdir(group.place)
        try:
            return 0 if show(group) else "This is not the expected result."
        finally:
            for program in started:
                program.end()


if __name__ == "__main__":
    try:
        sys.exit(main())
    except unittest.SkipTest as reason:
        sys.exit(str(reason))
    except KeyboardInterrupt:
        sys.exit(130)
