"""The wheel with the C library inside, where nothing else is installed: see tools/package/wheel.sh.

That also runs test_tls.py. The tests here are about where OpenSSL comes from.
"""

import ast
import pathlib
import shutil
import tempfile
import unittest

import redlock
from support import URLS, run_python
from test_tls import NODE, OPTIONS

# Takes a lock, and prints the files of OpenSSL that the process has loaded.
LOCK = """
import re
with redlock.Client({}, **{}) as client, client.lock("openssl", wait=30):
    with open("/proc/self/maps") as maps:
        print(sorted(set(re.findall(r"/.*/lib(?:ssl|crypto)[.].*", maps.read()))))
"""


class Wheel(unittest.TestCase):
    def test_a_lock_is_held_by_one_client(self):
        with redlock.Client(URLS) as nodes, redlock.Client(URLS) as others:
            with nodes.lock("wheel", ttl=60) as lock:
                self.assertTrue(lock.held)
                self.assertFalse(others.lock("wheel").acquire(blocking=False))
            self.assertTrue(others.lock("wheel").acquire(timeout=20))


class OpenSSL(unittest.TestCase):
    def setUp(self):
        self.dir = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.dir)

    def loaded(self, urls, options, **surroundings):
        status, output, errors = run_python(LOCK.format(repr(urls), options), **surroundings)
        self.assertEqual(status, 0, errors)
        return ast.literal_eval(output)

    def ways_to_name(self, nodes):
        """The argument of a client, and its environment."""
        path = self.dir / "redlock.conf"
        path.write_text(f"nodes = {nodes}\n")
        yield nodes, {}
        yield nodes.replace("redis", "valkey"), {}
        yield None, dict(REDLOCK_NODES=nodes)
        yield None, dict(REDLOCK_NODES=None, REDLOCK_CONFIG=str(path))

    def test_the_wheel_has_no_other_library(self):
        folder = pathlib.Path(redlock.__file__).parent
        self.assertEqual([path.name for path in folder.rglob("*.so*")], ["libredlock.so"])
        self.assertFalse(b"OPENSSLDIR" in (folder / "libredlock.so").read_bytes())

    def test_plain_nodes_do_not_load_it(self):
        for urls, surroundings in self.ways_to_name(",".join(URLS)):
            with self.subTest(surroundings):
                self.assertEqual(self.loaded(urls, {}, **surroundings), [])

    def test_that_of_python_is_preferred(self):
        """As in conda, the module _ssl brings a private copy, which the loader would not find."""
        copies = [shutil.copy(path, str(self.dir)) for path in self.loaded(NODE, OPTIONS)]
        self.assertEqual(len(copies), 2)  # libcrypto and libssl.
        (self.dir / "_ssl.py").write_text(f"import ctypes; list(map(ctypes.CDLL, {copies}))")
        for urls, surroundings in self.ways_to_name(NODE):
            with self.subTest(surroundings):
                loaded = self.loaded(urls, OPTIONS, PYTHONPATH=str(self.dir), **surroundings)
                self.assertEqual(loaded, copies)

    def test_without_it_plain_locks_work_and_the_error_says_what_to_install(self):
        for name in ("libssl.so.4", "libssl.so.3", "libssl.so.1.1"):
            (self.dir / name).touch()  # The loader gives up at an empty file.
        text = f"""
try:
    redlock.Client({NODE!r})
except redlock.Error as error:
    print(error)
with redlock.Client() as client, client.lock("no openssl", wait=30) as lock:
    print(lock.held)
"""
        status, output, errors = run_python(text, LD_LIBRARY_PATH=str(self.dir))
        self.assertEqual(status, 0, errors)
        self.assertRegex(output, r"needs OpenSSL 1.1.1 or 3: install .*libssl.*\nTrue\n$")
