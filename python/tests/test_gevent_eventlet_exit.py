"""How waits, leases and programs end with gevent and eventlet."""

import unittest

import redlock
from greenlets import GreenTest
from support import URLS, needs


class Green(GreenTest):
    def test_a_time_limit_ends_a_wait(self):
        self.check("""
def limit(seconds):
    return gevent.Timeout(seconds) if "gevent" in sys.modules else eventlet.Timeout(seconds)
def try_it():
    try:
        with limit(0.1):
            new("limit", ttl=60, renew=True).acquire()
    except BaseException as over:
        return type(over).__name__
with new("limit", ttl=60):
    print(try_it())
    task = spawn(new("limit", ttl=60, renew=True).acquire)
    sleep(0.1)
    task.kill()
print(new("limit").acquire(timeout=20))
""", "Timeout\nTrue\n")  # fmt: skip

    def test_callbacks_may_use_the_lock(self):
        self.check("""
news = []
def extend(lock):
    news.append(lock.extend())
def release(lock):
    news.append(lock.release())
one = new("extended", ttl=2, on_at_risk=extend)
two = new("released", ttl=2, on_at_risk=release)
one.acquire()
two.acquire()
sleep(2.5)
print(one.held, two.held, set(news))
lost = []
new("lost", ttl=0.5, on_lost=lost.append).acquire()
sleep(1)
print(len(lost))
""", "True False {None}\n1\n")  # fmt: skip

    def test_a_drain_lets_what_is_held_go_on(self):
        self.check("""
def work():
    with new("drained", renew=True) as lock:
        sleep(0.3)
        print(lock.held)
def wait():
    try:
        new("drained").acquire()
    except redlock.Cancelled:
        print("ended")
tasks = [spawn(work), spawn(wait)]
sleep(0.1)
print(client.drain(timeout=0.01))
print(client.drain())
join(tasks)
""", "ended\nFalse\nTrue\nTrue\n")  # fmt: skip

    def test_a_signal_drains_the_client(self):
        self.check("""
import os, signal
signal.signal(signal.SIGTERM, lambda *_: print(client.drain(timeout=0)))
def wait():
    try:
        new("signal").acquire()
    except redlock.Cancelled:
        print("ended")
with new("signal", renew=True) as lock:
    task = spawn(wait)
    sleep(0.1)
    os.kill(os.getpid(), signal.SIGTERM)
    join([task])
    print(lock.held)
""", "False\nended\nTrue\n")  # fmt: skip

    def test_patching_after_the_import(self):
        self.check("""
def hold(name):
    with new(name, on_lost=print):
        sleep(0.05)
join([spawn(hold, "late") for _ in range(20)])
with early.lock("late"):
    print("done")
""", "done\n", before="""
early = redlock.Client()
with early.lock("early", wait=20):
    pass
""")  # fmt: skip

    def test_the_end_of_a_program_releases_what_it_holds(self):
        self.check("""
def work():
    while True:
        with client.lock(sys.argv[1] + " busy"):
            sleep(0.001)
lock = client.lock(sys.argv[1], renew=True, ttl=60)
lock.acquire()
for _ in range(20):
    spawn(work)
    spawn(client.lock(sys.argv[1], ttl=60).acquire)
sleep(0.2)
print("has it")
""", "has it\n")  # fmt: skip
        with redlock.Client(URLS) as client:
            self.assertTrue(client.lock(self.kind).acquire(timeout=20))

    def test_a_lease_that_expires_in_its_block_is_logged(self):
        self.check("""
import contextlib, logging
records = []
logging.getLogger("redlock").addFilter(records.append)
with contextlib.suppress(redlock.Lost), new("expires", ttl=1, renew=False):
    while not records:
        sleep(0.01)
print(["lease expired" in record.msg for record in records])
""", "[True]\n")  # fmt: skip


@needs("eventlet")
class Eventlet(Green, unittest.TestCase):
    pass


@needs("gevent")
class Gevent(Green, unittest.TestCase):
    pass
