"""Children of multiprocessing release at their end what they hold, however they were started."""

import gc
import multiprocessing
import os
import threading
import unittest

import redlock

CLIENT = redlock.Client(os.environ["REDLOCK_NODES"], ttl=60)


def hold_by_a_client_of_the_module(name):
    CLIENT.lock(name, renew=True).acquire()


def hold_by_a_client_of_its_own(name):
    client = redlock.Client(os.environ["REDLOCK_NODES"], ttl=60)
    client.lock(name).acquire()
    client.me = client


def hold_and_drop_both(name):
    redlock.Client(os.environ["REDLOCK_NODES"], ttl=60).lock(name).acquire()
    gc.collect()


def hold_after_a_callback(name):
    """Python lists the client's thread once that has asked for its Thread, as logging does."""
    client = redlock.Client(os.environ["REDLOCK_NODES"], ttl=60,
                            trace=lambda _: threading.current_thread())
    client.lock(name).acquire()


def work_in_a_thread(name, pipe, daemon):
    def work():
        threading.main_thread().join()  # The target has returned, and the finalizers have run.
        pipe.send(lock.held)
        pipe.recv()

    lock = CLIENT.lock(name, renew=True)
    lock.acquire()
    threading.Thread(target=work, daemon=daemon).start()


class Children(unittest.TestCase):
    def test_the_end_of_a_child_releases_what_it_holds(self):
        for method in multiprocessing.get_all_start_methods():
            context = multiprocessing.get_context(method)
            for hold in (
                hold_by_a_client_of_the_module,
                hold_by_a_client_of_its_own,
                hold_and_drop_both,
                hold_after_a_callback,
            ):
                with self.subTest(method=method, hold=hold.__name__):
                    name = f"{method} {hold.__name__}"
                    child = context.Process(target=hold, args=(name,))
                    child.start()
                    child.join()
                    self.assertEqual(child.exitcode, 0)
                    self.assertTrue(CLIENT.lock(name).acquire(timeout=20))

    def start_worker(self, method, name, daemon):
        context = multiprocessing.get_context(method)
        ours, theirs = context.Pipe()
        child = context.Process(target=work_in_a_thread, args=(name, theirs, daemon))
        child.start()
        self.addCleanup(child.kill)
        return child, ours

    def test_a_child_releases_only_after_its_threads_have_ended(self):
        for method in multiprocessing.get_all_start_methods():
            with self.subTest(method):
                child, pipe = self.start_worker(method, method, daemon=False)
                self.assertTrue(pipe.recv())
                self.assertIsNotNone(CLIENT.peek(method))
                pipe.send("finish")
                child.join()
                self.assertTrue(CLIENT.lock(method).acquire(timeout=20))

    def test_a_child_does_not_release_under_a_daemon_thread(self):
        child, _ = self.start_worker("fork", "daemon", daemon=True)
        child.join()
        self.assertIsNotNone(CLIENT.peek("daemon"))
