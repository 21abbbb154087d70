"""Functions of the program that the library calls."""

import gc
import unittest

import redlock
from support import URLS, run_python, start_server, until

WELL = """
lock = client.lock("callback")
assert lock.acquire(timeout=20)
lock.release()
client.close()
print("well")
"""


class Callbacks(unittest.TestCase):
    def test_an_exception_of_the_function_for_credentials_is_named_by_its_type(self):
        def ask(_):
            raise LookupError

        with redlock.Client(URLS, credentials=ask) as client:
            with self.assertRaisesRegex(redlock.NoQuorum, "LookupError"):
                client.lock("secret", wait=0).acquire()

    def test_a_lock_can_be_made_while_a_callback_runs(self):
        calls = """
import threading, time
begun = threading.Event()
def slow(*_):
    if not begun.is_set():
        begun.set()
        time.sleep(0.3)
    return None, "unused"
"""
        for option in ("trace", "credentials"):
            with self.subTest(option=option):
                text = f"client = redlock.Client(sys.argv[1:], {option}=slow); begun.wait()"
                if option == "credentials":  # These servers have no password.
                    text += "; client.lock('made'); print('well')"
                else:
                    text += WELL
                self.assertEqual(run_python(calls + text, *URLS), (0, "well\n", ""))

    def test_a_client_that_nothing_refers_to_calls_on_while_it_holds_a_lock(self):
        text = """
import gc, socket, time
told = []
def begin():
    client = redlock.Client(sys.argv[1], restart_guard=False, trace=lambda line: told.append(line))
    client.lock("on", renew=True).acquire()
begin()
gc.collect()
before = len(told)
with socket.socket(socket.AF_UNIX) as connection:
    connection.connect(sys.argv[2])
    connection.sendall(b"CLIENT KILL TYPE normal\\r\\n")
    connection.recv(100)
while len(told) == before:
    time.sleep(0.01)
print("well")
"""
        server = start_server("on")
        self.addCleanup(server.end)
        self.assertEqual(run_python(text, server.url, server.path), (0, "well\n", ""))

    def test_a_callback_cannot_wait_for_its_client(self):
        locks, troubles = [], []

        def use(_):
            if not locks or troubles:
                return
            for wait in (locks[0].acquire, locks[0].release, client.drain, client.close,
                         lambda: client.peek("a"), lambda: client.lock("a")):
                try:
                    wait()
                except redlock.Error as trouble:
                    troubles.append(trouble.status)

        client = redlock.Client(URLS, trace=use)
        with client, client.lock("waits", wait=20) as lock:
            locks.append(client.lock("in a callback"))
            with client.lock("traced", wait=20):
                until(lambda: troubles)
            self.assertEqual(troubles, [-3] * 6)  # REDLOCK_EBUSY.
            self.assertTrue(lock.held)

    def test_a_callback_that_uses_its_client_does_not_deadlock_with_metrics(self):
        text = """
import threading, time
armed, inside, statuses = threading.Event(), threading.Event(), []
def use(_):
    if not armed.is_set() or inside.is_set():
        return
    inside.set()
    while not client._opened.active_calls:  # Until metrics() waits for this thread.
        time.sleep(0.01)
    for call in (lambda: client.lock("a"), client.metrics, client.close):
        try:
            call()
        except redlock.Error as trouble:
            statuses.append(trouble.status)
client = redlock.Client(trace=use)
traced = client.lock("metrics", wait=20)
armed.set()
threading.Thread(target=traced.acquire).start()
inside.wait()
client.metrics()
assert statuses == [-3] * 3, statuses
"""
        self.assertEqual(run_python(text + WELL), (0, "well\n", ""))

    def test_a_dropped_client_closes_although_its_callback_refers_to_it(self):
        class Service:
            def __init__(self, url):
                self.client = redlock.Client([url], restart_guard=False, trace=self.note)
                self.lock = self.client.lock("dropped", wait=20)

            def note(self, line):
                pass

        def connections():
            gc.collect()
            return server.ask("CLIENT", "LIST").count("name=libredlock")

        server = start_server("dropped")
        self.addCleanup(server.end)
        service = Service(server.url)
        with service.lock:
            self.assertGreater(connections(), 0)
        del service
        until(lambda: connections() == 0)

        service = Service(server.url)
        service.lock = service.client.lock("dropped with a lease", wait=20, ttl=1)
        service.lock.acquire()
        del service
        until(lambda: connections() == 0)
