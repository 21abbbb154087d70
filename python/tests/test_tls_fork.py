"""Forks at random moments, while clients look up names, shake hands, reconnect and close."""

import os
import unittest

from support import run_python

FORKS, PER_PROGRAM = int(os.environ.get("REDLOCK_TEST_FORKS", 100)), 20

# Many short programs, because OpenSSL and the resolver take most of their locks on first use.
PROGRAM = """
import os, random, signal, subprocess, threading, time
url, ca, forks = sys.argv[1:]
options = dict(tls_ca_file=ca, restart_guard=False, reconnect_min=0.001, reconnect_max=0.001)
admin = subprocess.Popen(
    ["redis-cli", "--tls", "--cacert", ca, "-p", url.split(":")[-1]],
    stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0,
)

def cut_connections():
    admin.stdin.write(b"CLIENT KILL TYPE normal\\n")
    int(admin.stdout.readline())

def open_and_close():
    while not done.is_set():
        with redlock.Client(url, **options):
            time.sleep(random.random() / 200)

cut_connections()
client, done = redlock.Client(url, **options), threading.Event()
thread = threading.Thread(target=open_and_close)
thread.start()
wake, waker = os.pipe()
children = []
for number in range(int(forks)):
    time.sleep(random.random() / 500)
    children.append(os.fork())
    if children[-1] == 0:
        os.close(waker)
        os.read(wake, 1)
        signal.alarm(30)
        with client.lock(f"job {os.getpid()}"):
            os._exit(0)
    if number % 4 == 3:
        cut_connections()
done.set()
thread.join()
os.close(waker)
print(sum(os.waitpid(child, 0)[1] != 0 for child in children))
admin.communicate()
"""


class Forks(unittest.TestCase):
    def test_a_child_can_lock_whenever_it_was_forked(self):
        given = os.environ["TLS_NODE"], os.environ["TEST_DIR"] + "/certs/ca.crt", str(PER_PROGRAM)
        for _ in range(0, FORKS, PER_PROGRAM):
            status, failed, log = run_python(PROGRAM, *given)
            self.assertEqual((status, failed), (0, "0\n"), log)
