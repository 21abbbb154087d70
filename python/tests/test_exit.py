"""The end of a program releases its locks at once, however it comes."""

import unittest

import redlock
from support import URLS, result_of, run_python, start_python, start_server

BEGIN = """
import atexit, os, threading, time
name = sys.argv[1]
client = redlock.Client(ttl=60)
"""
HOLD = """
lock = client.lock(name, renew=True)
lock.acquire()
"""
# What they do when they have the lock. They print that, and end with this status.
PROGRAMS = {
    "daemon threads that work": (0, HOLD + """
def work():
    while True:
        with client.lock("busy"):
            pass
for _ in range(3):
    threading.Thread(target=work, daemon=True).start()
time.sleep(0.1)
print('has it')
"""),
    "a lock that is watched": (0, """
lock = client.lock(name, renew=True, on_lost=print, on_at_risk=print, on_waiting=print)
lock.acquire()
print('has it')
"""),
    "exit in a with block": (3, """
with client.lock(name):
    print('has it')
    sys.exit(3)
"""),
    "exit without a block": (4, HOLD + """
print('has it')
raise SystemExit(4)
"""),
    "an exception": (1, HOLD + """
print('has it')
sys.stderr = None
1 / 0
"""),
    "callbacks of the client": (0, """
client = redlock.Client(ttl=60, trace=lambda _: None)
refused = redlock.Client(credentials=lambda _: (None, 'these servers have no password'))
lock = refused.lock(name)
""" + HOLD + "print('has it')"),
    "a callback and a daemon thread": (0, """
threading.Thread(target=time.sleep, args=(600,), daemon=True).start()
client = redlock.Client(ttl=60, on_quorum=id)
""" + HOLD + "print('has it')"),
    "a function at exit": (0, """
def late():
    with client.lock(name, renew=True):
        pass
    redlock.Client(ttl=60).lock(name, renew=True).acquire()
    print("has it")
atexit.register(late)
"""),
    "a loop of asyncio": (0, """
import asyncio, redlock.asyncio
async def main():
    global client
    client = redlock.asyncio.Client(ttl=60)
    await client.lock(name, renew=True, on_lost=print).acquire()
    asyncio.create_task(client.lock(name).acquire())
    await asyncio.sleep(0.1)
    print("has it")
asyncio.run(main())
"""),
}  # fmt: skip
EARLY = """
import atexit
for name in list(sys.modules):  # It was not imported yet.
    if name.split(".")[0] == "redlock":
        del sys.modules[name]
def early():
    sys.kept = redlock.Client(ttl=60)
    sys.kept.lock(sys.argv[1], renew=True).acquire()
    # Nothing can call Python when this one is closed, so its locks may stay. The program ends.
    sys.traced = redlock.Client(ttl=1, trace=lambda _: None)
    sys.traced.lock("traced early").acquire()
    print("has it")
atexit.register(early)
import redlock
"""
# This function is registered before the import, so it runs after those of the package.
LAST = """
import atexit
atexit.register(lambda: print(redlock.Client().peek(sys.argv[1]) is not None))
"""
DAEMON = """
threading.Thread(target=time.sleep, args=(600,), daemon=True).start()
client = redlock.Client(ttl=60, trace=id)
def rows(**options):
    with client, client.lock(f"{name} {options}", **options):
        yield
"""
# Python frees sys.last_value before the modules, so the client is still open. Its thread then calls
# trace for the lost connection, and Python terminates that thread or, since 3.14, blocks it.
LATE_CALLBACK = """
import os, socket, threading, time
threading.Thread(target=time.sleep, args=(600,), daemon=True).start()
client = redlock.Client("unix://" + sys.argv[1], ttl=60, trace=id, restart_guard=False)
client.lock("late callback").acquire()
server = socket.socket(socket.AF_UNIX)
server.connect(sys.argv[1])
class Disconnect:
    def __del__(self):
        server.sendall(b"CLIENT KILL TYPE normal\\r\\n")
        os.write(1, server.recv(100).strip())
        time.sleep(0.2)
sys.last_value = Disconnect()
"""


class Ends(unittest.TestCase):
    def setUp(self):
        self.client = redlock.Client(URLS)
        self.addCleanup(self.client.close)

    def check(self, name, program, wanted):
        self.assertEqual(result_of(program), (wanted, "has it\n", ""))
        with self.client.lock(name, wait=20) as lock:  # Its lease would last longer.
            self.assertTrue(lock.held)

    def test_programs_release_what_they_hold(self):
        begun = {name: start_python(BEGIN + text, name) for name, (_, text) in PROGRAMS.items()}
        for name, program in begun.items():
            with self.subTest(end=name):
                self.check(name, program, PROGRAMS[name][0])

    def test_functions_at_exit_that_are_older_than_the_package(self):
        self.check("early", start_python(EARLY, "early"), 0)

    def test_a_client_with_callbacks_does_not_release_under_a_daemon_thread(self):
        for name, text in {
            "kept client": "",
            "dropped client": "del client, lock",
            "blocks that end late": "late = rows(), rows(keep=True); list(map(next, late))",
        }.items():
            with self.subTest(name):
                program = start_python(BEGIN + DAEMON + HOLD + text, name, first=LAST)
                self.assertEqual(result_of(program), (0, "True\n", ""))

    def test_a_callback_during_finalization_does_not_keep_the_program_from_exiting(self):
        server = start_server("late")
        self.addCleanup(server.end)
        self.assertEqual(run_python(LATE_CALLBACK, server.path), (0, ":1", ""))
