"""Acquiring, waiting, renewing and releasing, with threads and processes."""

import multiprocessing
import os
import signal
import threading
import time
import unittest

import redlock
from support import URLS

NOBODY = ["redis://127.0.0.1:1", "redis://127.0.0.1:2", "redis://127.0.0.1:3"]


def begin_wait(lock):
    """In a thread; returns it and a list for what becomes of it."""
    ends = []

    def wait():
        try:
            ends.append(lock.acquire())
        except redlock.Error as trouble:
            ends.append(trouble)

    thread = threading.Thread(target=wait)
    thread.start()
    return thread, ends


def count_up(path, turns):
    """Without the lock, some of the counts would get lost."""
    with redlock.Client(URLS) as nodes:
        for _ in range(turns):
            with nodes.lock("counter", wait=60) as lock:
                with open(path, encoding="ascii") as file:
                    count = int(file.read())
                time.sleep(0.002)
                assert lock.held
                with open(path, "w", encoding="ascii") as file:
                    file.write(f"{count + 1}\n")


class Threads(unittest.TestCase):
    def setUp(self):
        self.nodes = redlock.Client(URLS)
        self.addCleanup(self.nodes.close)

    def test_a_lock_is_held_inside_with(self):
        with self.nodes.lock("a", wait=5, fence=True) as lock:
            self.assertTrue(lock.held)
            self.assertGreater(lock.validity, 0)
            first = lock.fence
            lock.extend()
            with self.assertRaises(redlock.Held) as caught:
                self.nodes.lock("a", wait=0).acquire()
            self.assertEqual(caught.exception.status, -4)
            self.assertIn(": held", str(caught.exception))
            with self.assertRaises(redlock.Held) as caught:
                self.nodes.lock("a", wait=0.05).acquire()
            self.assertEqual(caught.exception.status, -6)
        self.assertFalse(lock.held)
        self.assertEqual(lock.validity, 0)
        with self.nodes.lock("a", wait=5, fence=True) as lock:
            self.assertGreater(lock.fence, first)

    def test_processes_exclude_each_other(self):
        path = os.environ["TEST_DIR"] + "/counter"
        with open(path, "w", encoding="ascii") as file:
            file.write("0\n")
        context = multiprocessing.get_context("spawn")
        processes = [context.Process(target=count_up, args=(path, 25)) for _ in range(3)]
        for process in processes:
            process.start()
        for process in processes:
            process.join()
        self.assertEqual([process.exitcode for process in processes], [0, 0, 0])
        with open(path, encoding="ascii") as file:
            self.assertEqual(int(file.read()), 75)

    def test_other_threads_run_on_while_one_waits(self):
        with self.nodes.lock("threads", wait=5):
            waiter = self.nodes.lock("threads")
            thread, ends = begin_wait(waiter)
            # The wait has begun if it can be cancelled; that we get here at all shows the rest.
            while not waiter.cancel():
                time.sleep(0.001)
            thread.join()
            self.assertIsInstance(ends[0], redlock.Cancelled)

    def test_a_wait_gets_its_turn(self):
        with self.nodes.lock("turn", wait=5):
            waiter = self.nodes.lock("turn")
            thread, ends = begin_wait(waiter)
            self.assertEqual(ends, [])
        thread.join()
        self.assertEqual(ends, [True])
        self.assertTrue(waiter.held)
        waiter.release()

    def test_ctrl_c_ends_a_wait(self):
        with self.nodes.lock("ctrl-c", wait=5):
            timer = threading.Timer(0.3, os.kill, (os.getpid(), signal.SIGINT))
            timer.start()
            with self.assertRaises(KeyboardInterrupt):
                self.nodes.lock("ctrl-c").acquire()

    def test_a_lost_lease_is_seen(self):
        with self.assertRaises(redlock.Lost):
            with self.nodes.lock("lost", wait=60, ttl=0.5, renew=False) as lock:
                while lock.held:
                    time.sleep(0.01)
                with self.assertRaises(redlock.Lost):
                    lock.extend()
        with self.assertRaises(ZeroDivisionError):  # The first trouble is told.
            with self.nodes.lock("lost", wait=60, ttl=0.5, renew=False) as lock:
                while lock.held:
                    time.sleep(0.01)
                1 // 0

    def test_a_renewed_lease_outlives_its_ttl(self):
        with self.nodes.lock("renewed", wait=5, ttl=3, renew=True) as lock:
            time.sleep(4)
            self.assertTrue(lock.held)

    def test_a_new_server_votes_at_once_without_the_restart_guard(self):
        plain = [os.environ["PLAIN_NODE"]]
        with redlock.Client(plain) as nodes:
            with self.assertRaisesRegex(redlock.NoQuorum, "withheld"):
                nodes.lock("new", wait=0).acquire()
        with redlock.Client(plain, restart_guard=False) as nodes:
            with nodes.lock("new", wait=5) as lock:
                self.assertTrue(lock.held)

    def test_trouble_names_the_nodes(self):
        with redlock.Client(NOBODY) as nobody:
            with self.assertRaises(redlock.NoQuorum) as caught:
                nobody.lock("a", wait=0).acquire()
        self.assertEqual(caught.exception.status, -5)
        for port in (1, 2, 3):
            self.assertIn(f"127.0.0.1:{port}", str(caught.exception))
        self.assertIn(": unreachable", str(caught.exception))
        with self.assertRaisesRegex(redlock.Error, "URL of node 1: scheme"):
            redlock.Client(["http://127.0.0.1"])
        with self.assertRaisesRegex(redlock.Error, "resource: expected 1 to"):
            self.nodes.lock("")
        with self.assertRaisesRegex(redlock.Error, "ttl: 120 s is above .* max_ttl, 60 s"):
            self.nodes.lock("a", ttl=120)
        with self.assertRaisesRegex(redlock.Error, "may not end in"):
            self.nodes.lock("a:fence")

    def test_a_closed_client_holds_nothing(self):
        nodes = redlock.Client(URLS)
        lock, waiter = nodes.lock("closed", wait=5), nodes.lock("closed")
        lock.acquire()
        thread, ends = begin_wait(waiter)
        nodes.close()
        thread.join()
        self.assertEqual(ends[0].status, -10)
        self.assertFalse(lock.held)
        with self.assertRaises(redlock.Cancelled):
            lock.release()
        with self.assertRaises(redlock.Error):
            nodes.lock("closed")
        nodes.close()

    def test_acquire_says_whether_the_lock_is_held(self):
        lock, other = self.nodes.lock("a"), self.nodes.lock("a")
        self.assertIs(lock.acquire(), True)
        self.assertTrue(lock.locked())
        self.assertIs(other.acquire(blocking=False), False)
        self.assertIs(other.acquire(timeout=0.05), False)
        self.assertFalse(other.locked())
        lock.release()
        self.assertIs(other.acquire(timeout=60), True)
        other.release()
        self.assertIs(other.acquire(True, -1), True)

    def test_with_never_goes_on_without_the_lock(self):
        with self.nodes.lock("with"):
            with self.assertRaises(redlock.Held), self.nodes.lock("with", wait=0):
                self.fail("it is held by another one")

    def test_a_second_release_is_no_lost_lock(self):
        for options in ({}, {"token": "mine"}):
            lock = self.nodes.lock("twice", **options)
            for _ in range(2):
                lock.acquire()
                lock.release()
                with self.assertRaisesRegex(redlock.NotHeld, "released before"):
                    lock.release()
        with self.assertRaisesRegex(redlock.NotHeld, "never acquired"):
            self.nodes.lock("never").release()

    def test_a_lease_that_ended_is_lost(self):
        lock = self.nodes.lock("short", ttl=0.5)
        lock.acquire()
        while lock.locked():
            time.sleep(lock.validity)
        with self.assertRaises(redlock.Lost) as caught:
            lock.release()
        self.assertNotIsInstance(caught.exception, redlock.NotHeld)

    def test_names_are_texts_or_bytes(self):
        with self.nodes.lock("é"):
            self.assertFalse(self.nodes.lock("é".encode()).acquire(blocking=False))
        with self.nodes.lock(b"\0\xff1"):
            with self.nodes.lock(b"\0\xff2", wait=5) as lock:
                self.assertTrue(lock.held)

    def test_a_token_hands_a_lock_over(self):
        first = self.nodes.lock("token", token="of this job")
        first.acquire()
        with redlock.Client(URLS) as others:
            second = others.lock("token", token=b"of this job")
            second.extend()
            self.assertTrue(second.locked())
            second.release()
        with self.assertRaisesRegex(redlock.Error, "token: expected 1 to"):
            self.nodes.lock("token", token="")
