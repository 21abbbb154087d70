#!/usr/bin/env python3
"""A neighbour that takes the lock with redis-py: its Lock on each of several masters, with one
token in all of them, held by the client that has most of them in time; its scripts extend and
release.

usage: redis_py_client.py RESOURCE TTL_MS HOLD_MS THINK_MS LOG HOST:PORT...

What it writes to LOG is for the judge of the soak: see worker.c there. TERM ends it.
"""

import contextlib
import random
import signal
import sys
import time
import uuid

import redis
from redis.exceptions import LockError, RedisError

DRIFT = 0.01
PAUSE_S = (0.05, 0.25)  # Between two attempts, as others of the kind have it.
EXTEND_EACH = 8  # One lease in so many is extended before it ends.


def now_us():
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME) // 1000


class Majority:
    def __init__(self, resource, ttl_s, addresses):
        self.ttl_s, self.until_us = ttl_s, 0
        self.locks = []
        for address in addresses:
            host, port = address.split(":")
            client = redis.Redis(host=host, port=int(port), socket_timeout=2)
            self.locks.append(client.lock(resource, timeout=ttl_s, thread_local=False))
        self.quorum = len(self.locks) // 2 + 1

    def vote(self, act):
        """Has the act succeeded on so many that it is over in time? What raised has not."""
        start_us, yes = now_us(), 0
        for lock in self.locks:
            with contextlib.suppress(LockError, RedisError):
                yes += bool(act(lock))
        until_us = start_us + int(self.ttl_s * (1 - DRIFT) * 1e6) - 2000
        if yes < self.quorum or now_us() >= until_us:
            return False
        self.until_us = until_us
        return True

    # Lower-case hex, as Lock itself would draw it.
    def acquire(self):
        token = uuid.uuid1().hex
        return self.vote(lambda lock: lock.acquire(blocking=False, token=token))

    def extend(self):
        return self.vote(lambda lock: lock.extend(self.ttl_s, replace_ttl=True))

    def release(self):
        for lock in self.locks:
            with contextlib.suppress(LockError, RedisError):
                lock.release()


def main():
    resource, log, *addresses = sys.argv[1], *sys.argv[5:]
    ttl_s, hold_s, think_s = (int(word) / 1000 for word in sys.argv[2:5])
    majority = Majority(resource, ttl_s, addresses)
    ending = []
    signal.signal(signal.SIGTERM, lambda *_: ending.append(True))
    with open(log, "w", buffering=1, encoding="ascii") as journal:

        def say(word, details=""):
            print(now_us(), word, 0, resource, details, file=journal)

        count = 0
        while not ending:
            say("try", "wait=-1")
            while not ending and not majority.acquire():
                majority.release()
                time.sleep(random.uniform(*PAUSE_S))
            if ending:
                say("ended", "status=TERM")
                break
            count += 1
            say("won", f"until={majority.until_us} fence=0 nodes=0 attempts=1 way=redis-py")
            time.sleep(hold_s)
            if count % EXTEND_EACH == 0 and majority.extend():
                say("held", f"until={majority.until_us} nodes=0")
            say("release")
            majority.release()
            time.sleep(random.uniform(0, think_s))
        majority.release()
        print(now_us(), "bye", file=journal)


main()
