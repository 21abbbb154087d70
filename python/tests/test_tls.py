"""TLS with the OpenSSL that Python finds.

`./dev package wheel` also runs this file, on systems without pytest or the conformance suite.
"""

import os
import pathlib
import unittest

import redlock
from support import IGNORE_FORK_WARNING, URLS, run_python, until

NODE, WRONG_HOST = os.environ["TLS_NODE"], os.environ["TLS_WRONG_HOST"]
DIR = pathlib.Path(os.environ["TEST_DIR"])
CA = str(DIR / "certs/ca.crt")
OPTIONS = dict(tls_ca_file=CA, restart_guard=False)


class Locks(unittest.TestCase):
    def test_a_certificate_for_another_host_is_refused(self):
        def is_refused():
            with self.assertRaises(redlock.NoQuorum) as caught:
                client.lock("tls refused", wait=0).acquire()
            return "redis.example, not localhost" in str(caught.exception)

        with redlock.Client(WRONG_HOST, **OPTIONS) as client:
            until(is_refused)

    def test_a_missing_file_is_named(self):
        """OpenSSL 1.1.1 and 3 encode this error differently."""
        with self.assertRaisesRegex(redlock.Error, "tls_ca_file: No such file"):
            redlock.Client(NODE, tls_ca_file=DIR / "missing")

    def test_python_needs_no_ssl_module(self):
        text = f"""
with redlock.Client({NODE!r}, **{OPTIONS}) as client, client.lock("no ssl", wait=30) as lock:
    print(lock.held)
"""
        first = "import sys; sys.modules['_ssl'] = None"
        self.assertEqual(run_python(text, first=first), (0, "True\n", ""))

    def test_loading_openssl_does_not_use_up_settings_in_a_pipe(self):
        text = f"""
import os
read, write = os.pipe()
os.write(write, b"nodes = {NODE}\\n")
os.close(write)
os.environ["REDLOCK_CONFIG"] = f"/dev/fd/{{read}}"
with redlock.Client(**{OPTIONS}) as client, client.lock("pipe", wait=30) as lock:
    print(lock.held)
"""
        self.assertEqual(run_python(text, REDLOCK_NODES=None), (0, "True\n", ""))


class UnusedSettings(unittest.TestCase):
    def test_a_fork_or_a_change_of_servers_does_not_repeat_the_warning(self):
        text = f"""
import os
client = redlock.Client({URLS}, tls_ca_file={CA!r})
for nodes in ({URLS[::-1]}, None):
    client.set_nodes(nodes)
    if os.fork() == 0:
        with client.lock("unused", wait=30, on_waiting=lambda *_: None):
            pass
        os._exit(0)
    assert os.wait()[1] == 0
"""
        status, _, log = run_python(text, first="import logging; logging.basicConfig(level=0)",
                                    PYTHONWARNINGS=IGNORE_FORK_WARNING)
        self.assertEqual(status, 0, log)
        [line] = log.splitlines()
        self.assertRegex(line, "^WARNING:redlock:tls_ca_file: .*TLS settings are ignored")
