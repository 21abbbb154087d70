"""Greenlets of gevent and eventlet: any number wait, with two threads."""

import unittest

from greenlets import GEVENT, GreenTest
from support import needs, run_python


class Green(GreenTest):
    def test_thousands_wait_while_others_go_on(self):
        self.check("""
counts = {"inside": 0, "most": 0, "got": 0, "ticks": 0}
def tick():
    while True:
        sleep(0.01)
        counts["ticks"] += 1
def one():
    with new("green", renew=True):
        counts["inside"] += 1
        counts["most"] = max(counts["most"], counts["inside"])
        sleep(0)
        counts["inside"] -= 1
        counts["got"] += 1
spawn(tick)
keeper = new("green", renew=True)
keeper.acquire()
files = count("fd")
tasks = [spawn(one) for _ in range(2000)]
sleep(1)
wanted = counts["ticks"] + 10
while counts["ticks"] < wanted:
    sleep(0.01)
print(count("task"), count("fd") - files < 5, counts["got"])
keeper.release()
join(tasks)
print(counts["most"], counts["got"])
""", "2 True 0\n1 2000\n")  # fmt: skip

    def test_greenlets_share_a_lock_object(self):
        self.check("""
lock, inside = new("shared", renew=True), []
def one():
    for _ in range(5):
        with lock:
            inside.append(1)
            assert len(inside) == 1 and lock.held
            sleep(0.001)
            inside.pop()
join([spawn(one) for _ in range(20)])
lock.acquire()
join([spawn(lock.release)])
print(lock.held)
""", "False\n")  # fmt: skip


@needs("eventlet")
class Eventlet(Green, unittest.TestCase):
    pass


@needs("gevent")
class Gevent(Green, unittest.TestCase):
    def test_the_hub_is_idle_when_all_is_done(self):
        self.check("""
def one():
    with new("idle", on_lost=print):
        sleep(0.01)
for _ in range(10):
    gevent.spawn(one)
print(gevent.wait(timeout=30))
gevent.spawn(one)
print(gevent.get_hub().join(timeout=30))
""", "True\nTrue\n")  # fmt: skip


@needs("gevent")
class ThreadPool(unittest.TestCase):
    def test_threads_that_have_ended_keep_no_files_open(self):
        status, stdout, stderr = run_python("""
import gevent.threadpool, os
def lock():
    with client.lock("in a thread", wait=20) as lock:
        return lock.held
with redlock.Client() as client:
    for _ in range(100):
        pool = gevent.threadpool.ThreadPool(1)
        assert pool.apply(lock)
        pool.kill()
    print(len(os.listdir("/proc/self/fd")))
""", first=GEVENT)  # fmt: skip
        self.assertEqual(status, 0, stderr)
        self.assertLess(int(stdout), 80)
