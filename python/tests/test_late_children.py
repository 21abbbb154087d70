"""A forked child that connects late uses the current servers, not those of the time of the fork."""

import os
import pathlib
import unittest

from support import run_python, start_server

# A program forks an idle worker, changes the servers, and then lets the worker take a lock.
PRELUDE = """
import contextlib, os, pathlib
old, new = sys.argv[1:]
steps = [f"{old} | {new}", new]
settings = pathlib.Path(os.environ["REDLOCK_CONFIG"])

def write(nodes):
    settings.write_text(f"nodes = {nodes}\\n")

def connect(*nodes):
    return redlock.Client(*nodes, restart_guard=False, mismatch="ignore", ttl=60)

@contextlib.contextmanager
def idle_worker():
    wake, waker = os.pipe()
    child = os.fork()
    if child == 0:
        os.close(waker)
        os.read(wake, 1)
        os._exit(not client.lock("job").acquire(timeout=20))
    yield
    os.write(waker, b"!")
    assert os.waitpid(child, 0)[1] == 0

def continue_in_child():
    if os.fork() != 0:
        os._exit(os.wait()[1] != 0)

write(old)
"""


class LateChildren(unittest.TestCase):
    def check(self, text, locks_on):
        servers = {name: start_server(name) for name in ("old", "new")}
        for server in servers.values():
            self.addCleanup(server.end)
        settings = pathlib.Path(os.environ["TEST_DIR"], "late.conf")
        status, _, log = run_python(
            PRELUDE + text, *(server.url for server in servers.values()),
            REDLOCK_CONFIG=str(settings), REDLOCK_NODES=None,
        )  # fmt: skip
        self.assertEqual(status, 0, log)
        found = [name for name, server in servers.items() if server.ask("EXISTS", "job")]
        self.assertEqual(found, [locks_on])

    def test_the_settings_file_has_changed(self):
        self.check("""
client = connect()
with idle_worker():
    write(new)
""", locks_on="new")

    def test_the_parent_has_set_other_nodes(self):
        self.check("""
client = connect()
with idle_worker():
    for nodes in steps:
        client.set_nodes(nodes)
""", locks_on="new")

    def test_the_parent_has_followed_a_file_that_the_child_cannot_read(self):
        self.check("""
client = connect()
with idle_worker():
    for nodes in steps:
        write(nodes)
        client.set_nodes()
    settings.unlink()
""", locks_on="new")

    def test_the_parent_is_a_daemon_that_had_not_connected_yet(self):
        self.check("""
client = connect(old)
continue_in_child()
with idle_worker():
    for nodes in steps:
        client.set_nodes(nodes)
""", locks_on="new")

    def test_a_child_passes_on_the_list_that_it_has_read(self):
        self.check("""
client = connect()
client.set_nodes()
continue_in_child()
with idle_worker():
    write(new)
    client.metrics()
    settings.unlink()
""", locks_on="new")

    def test_a_broken_settings_file_changes_nothing(self):
        self.check("""
client = connect()
with idle_worker():
    settings.write_text("nonsense")
""", locks_on="old")

    def test_the_file_does_not_replace_servers_that_the_program_named(self):
        self.check("""
client = connect(old)
with idle_worker():
    write(new)
""", locks_on="old")

    def test_a_list_that_was_refused_is_not_passed_on(self):
        self.check("""
client = connect(old)
with idle_worker(), contextlib.suppress(redlock.Error):
    client.set_nodes(new)
""", locks_on="old")

    def test_a_sibling_changes_only_its_own_servers(self):
        self.check("""
client = connect(old)
with idle_worker():
    if os.fork() == 0:
        for nodes in steps:
            client.set_nodes(nodes)
        os._exit(0)
    assert os.wait()[1] == 0
""", locks_on="old")
