"""Forked children get locks of their own, and never touch those of their parent."""

import contextlib
import multiprocessing
import os
import pathlib
import threading
import time
import unittest

import redlock
from free_ports import free_ports
from relay import Relay
from servers import Server
from support import IGNORE_FORK_WARNING, URLS, run_python, start_server

PARENT = """
import os, threading, time
client = redlock.Client(ttl=30)
lost = []
lock = client.lock("parent", renew=True, on_lost=lost.append)
def is_alone():
    return lock.held and not lost and not redlock.Client().lock("parent").acquire(timeout=0.3)
"""


def use(client, lock, free, pipe):
    """In a child. lock is held by its parent."""
    ends = [lock.held, lock.acquire(blocking=False)]
    with free:
        ends.append(free.held)
    with client.lock("third", wait=20) as third:
        ends.append(third.held)
    for call in (lock.release, lock.extend):
        try:
            ends.append(call())
        except redlock.Error as trouble:
            ends.append(str(trouble))
    with client:  # Its end closes the client of the child.
        pass
    pipe.send(ends)


class Forks(unittest.TestCase):
    def setUp(self):
        self.client = redlock.Client(URLS, ttl=30)
        self.addCleanup(self.client.close)

    def test_children_while_other_threads_are_at_work(self):
        """Threads hold, wait and release at the moment of the fork."""
        client, lost, over = self.client, [], threading.Event()
        lock = client.lock("fork", renew=True, on_lost=lost.append)
        free = client.lock("free")
        lock.acquire()

        def work(number):
            while not over.is_set():
                with client.lock(f"busy {number}"):
                    client.lock("fork", on_waiting=print).acquire(timeout=0.01)

        threads = [threading.Thread(target=work, args=(number,)) for number in range(3)]
        for thread in threads:
            thread.start()
        context = multiprocessing.get_context("fork")
        try:
            for _ in range(10):
                ours, theirs = context.Pipe()
                child = context.Process(target=use, args=(client, lock, free, theirs))
                child.start()
                self.assertTrue(ours.poll(30), "the child hangs")
                ends = ours.recv()
                child.join(30)
                self.assertEqual(child.exitcode, 0)
                self.assertEqual(ends[:4], [False, False, True, True])
                self.assertIn("parent process", ends[4])
                self.assertIsNotNone(ends[5])
        finally:
            over.set()
            for thread in threads:
                thread.join()
        self.assertEqual((lock.held, lost), (True, []))
        lock.release()

    def check(self, text, wanted):
        """Print "child" in the child, if it gets there; the parent then looks at its lock."""
        status, stdout, stderr = run_python(PARENT + text, PYTHONWARNINGS=IGNORE_FORK_WARNING)
        self.assertEqual((status, sorted(stdout.split())), (0, wanted), stderr)
        return stderr

    def test_a_child_that_leaves_a_with_block(self):
        self.check("""
child = 1
try:
    with lock:
        child = os.fork()
        if child != 0:
            os.waitpid(child, 0)
            print(is_alone())
except redlock.NotHeld as trouble:
    assert child == 0 and "parent process" in str(trouble)
    print("child")
""", ["True", "child"])  # fmt: skip

    def test_a_child_that_ends_in_a_with_block(self):
        stderr = self.check("""
with redlock.Client() as other, lock, other.lock("second", renew=True) as second:
    child = os.fork()
    if child == 0:
        print("child")
        sys.exit(0)
    print(os.waitpid(child, 0)[1])
    print(is_alone(), second.held)
""", ["0", "True", "True", "child"])  # fmt: skip
        self.assertEqual(stderr, "")

    def test_a_child_of_a_client_that_calls_python(self):
        """The parent's threads, which may hold internal locks, are not there in the child."""
        self.check("""
client = redlock.Client(trace=lambda line: None)
lock = client.lock("parent", renew=True)
lock.acquire()
def ask():
    while True:
        client.metrics()
        client.lock("permits", permits=3)
for _ in range(3):
    threading.Thread(target=ask, daemon=True).start()
for _ in range(20):
    child = os.fork()
    if child == 0:
        with client.lock("child", wait=20):
            sys.exit(0)
    assert os.waitpid(child, 0)[1] == 0
print(is_alone())
""", ["True"])  # fmt: skip

    def test_threads_of_a_child_share_its_client(self):
        self.check("""
sys.setswitchinterval(1e-6)
lock.acquire()
child = os.fork()
if child == 0:
    together, locks = threading.Barrier(10), []
    def hold(number):
        together.wait()
        locks.append(client.lock(f"thread {number}", renew=True))
        locks[-1].acquire()
    threads = [threading.Thread(target=hold, args=(number,)) for number in range(10)]
    for thread in threads: thread.start()
    for thread in threads: thread.join()
    client.close()
    print(len(locks), sum(one.held for one in locks), flush=True)
    os._exit(0)
os.waitpid(child, 0)
print(is_alone())
""", ["0", "10", "True"])  # fmt: skip

    def test_asyncio_in_a_child(self):
        self.check("""
import asyncio, redlock.asyncio
client = redlock.asyncio.Client(ttl=30)
shared = client.lock("parent")
async def hold():
    async with client.lock("loop", wait=20) as one:
        return one.held
async def main():
    async with shared:
        assert await hold()
        child = os.fork()
        if child == 0:
            asyncio.events._set_running_loop(None)
            print("child", asyncio.new_event_loop().run_until_complete(hold()), flush=True)
            os._exit(0)
        os.waitpid(child, 0)
        print(shared.held and not redlock.Client().lock("parent").acquire(timeout=0.3))
        assert await hold()
asyncio.run(main())
""", ["True", "True", "child"])  # fmt: skip

    def test_a_fork_that_skips_the_hooks_of_python(self):
        """As in uWSGI. The parent has used its completions and the thread for callbacks."""
        self.check("""
import ctypes
lock.acquire()
child = ctypes.PyDLL(None).fork()
if child == 0:
    told = threading.Event()
    client.lock("child", wait=20, ttl=1, on_lost=lambda _: told.set()).acquire()
    print("child", told.wait(30), lock.held)
    client.lock("left at the end", ttl=60).acquire()
    sys.exit(0)
print(os.waitpid(child, 0)[1], is_alone(), client.lock("left at the end").acquire(timeout=20))
""", ["0", "False", "True", "True", "True", "child"])  # fmt: skip

    def test_a_child_in_another_directory_uses_what_its_parent_has_read(self):
        server = start_server("moved", "requirepass sesame")
        self.addCleanup(server.end)
        folder = pathlib.Path(os.environ["TEST_DIR"])
        (folder / "password").write_text("sesame\n")
        (folder / "moved.conf").write_text(f"nodes = {server.url}\nkey-format = moved:%s\n")
        status, _, stderr = run_python("""
import os
os.chdir(os.environ["TEST_DIR"])
client = redlock.Client(credentials_file="password", restart_guard=False, ttl=60)
if os.fork() == 0:
    os.chdir("/")
    client.lock("child", wait=20).acquire()
    os._exit(0)
sys.exit(os.wait()[1] != 0)
""", REDLOCK_CONFIG="moved.conf", REDLOCK_NODES=None)  # fmt: skip
        self.assertEqual(status, 0, stderr)
        self.assertEqual(server.ask("EXISTS", "moved:child"), 1)

    def test_parent_and_child_accept_unseen_failovers_if_the_settings_do(self):
        server = start_server("blind", "user default on nopass ~* &* +@all -info")
        self.addCleanup(server.end)
        settings = pathlib.Path(os.environ["TEST_DIR"], "blind.conf")
        for line, output in (("", ""), ("unseen-failovers = accept", "held\nheld\n")):
            settings.write_text(f"nodes = {server.url}\nmax-ttl = 500ms\n{line}\n")
            _, stdout, stderr = run_python("""
import os
client = redlock.Client()
child = os.fork()
try:
    with client.lock("blind", wait=3):
        os.write(1, b"held\\n")
finally:
    if child:
        os.wait()
""", REDLOCK_CONFIG=str(settings), REDLOCK_NODES=None)  # fmt: skip
            self.assertEqual(stdout, output, stderr)
            self.assertEqual("+info" in stderr, not output, stderr)

    def test_a_thread_that_c_code_has_started_holds_the_lock(self):
        """As those of uWSGI. The module threading does not know it."""
        status, _, stderr = run_python("""
import _thread, gc, os, threading
lock, has_it = redlock.Client().lock("foreign thread", shared=True), threading.Event()
gc.disable()
_thread.start_new_thread(lambda: (lock.acquire(), has_it.set(), threading.Event().wait()), ())
has_it.wait()
if os.fork() != 0:
    sys.exit(os.wait()[1] != 0)
with lock:
    pass
""")
        self.assertEqual(status, 0, stderr)

    def test_a_daemon_closes_its_standard_streams_and_then_forks_twice(self):
        """Once it has had a loop, libuv replaces a pipe of its own in each child."""
        status, _, _ = run_python("""
import os
redlock.Client().close()
os.closerange(0, 3)
for _ in range(2):
    if os.fork() != 0:
        os._exit(os.wait()[1] != 0)
with redlock.Client() as client, client.lock("daemon", wait=20):
    pass
""")
        self.assertEqual(status, 0)

    def test_a_child_neither_causes_nor_delays_the_reset_of_a_connection(self):
        with contextlib.ExitStack() as scope:
            server = Server(f"{os.environ['TEST_DIR']}/reset", port=free_ports(1, scope))
        self.addCleanup(server.end)
        server.vote_at_once()
        context = multiprocessing.get_context("fork")
        with Relay(server) as relay, redlock.Client([relay.url], node_timeout=5) as client:
            with client.lock("reset", token="worker-1", wait=20) as lock:
                closing = context.Process(target=client.close)
                idle = context.Process(target=time.sleep, args=(600,))
                closing.start()
                closing.join()
                idle.start()
                self.addCleanup(idle.join)
                self.addCleanup(idle.kill)
                lock.extend()
            self.assertIsNone(relay.connections[0].ended)
            client.close()
            self.assertEqual(relay.connections[0].end(), "reset")

    def test_a_thread_that_waits_goes_on_waiting(self):
        ends = []
        lock = self.client.lock("waits")
        with self.client.lock("waits", ttl=30):
            thread = threading.Thread(target=lambda: ends.append(lock.acquire()))
            thread.start()
            time.sleep(0.1)
            child = os.fork()
            if child == 0:
                os._exit(0)
            os.waitpid(child, 0)
            self.assertEqual(ends, [])
        thread.join()
        self.assertEqual((ends, lock.held), ([True], True))
