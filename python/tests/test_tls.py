"""Locks over TLS, on the servers of test/support/tls_servers.py. tools/package/wheel.sh also runs
this file."""

import asyncio
import os
import pathlib
import unittest

import redlock
import redlock.asyncio
from support import URLS, play, until

NODE, WRONG_HOST = os.environ["TLS_NODE"], os.environ["TLS_WRONG_HOST"]
DIR = pathlib.Path(os.environ["TEST_DIR"])
CA = str(DIR / "certs/ca.crt")
OPTIONS = dict(tls_ca_file=CA, restart_guard=False)
LEASE = dict(wait=30, ttl=6, renew=True)


def renewal(lock):
    """A condition that comes true when the lease has grown, which only a renewal makes it do."""
    seen = [lock.validity]

    def has_happened():
        seen.append(lock.validity)
        return seen[-1] > seen[-2] + 0.5

    return has_happened


class Locks(unittest.TestCase):
    def test_a_thread_takes_and_renews_a_lock(self):
        with redlock.Client(NODE, **OPTIONS) as client:
            with client.lock("tls threads", **LEASE) as lock:
                until(renewal(lock))
                self.assertTrue(lock.held)
                self.assertEqual(client.peek("tls threads").token, lock.token)

    def test_a_task_takes_and_renews_a_lock(self):
        async def main():
            async with redlock.asyncio.Client(NODE, **OPTIONS) as client:
                async with client.lock("tls asyncio", **LEASE) as lock:
                    await asyncio.get_running_loop().run_in_executor(None, until, renewal(lock))
                    self.assertTrue(lock.held)
                    self.assertEqual((await client.peek("tls asyncio")).token, lock.token)

        asyncio.run(main())

    def assert_refused(self, node, reason, **options):
        with redlock.Client(node, restart_guard=False, **options) as client:

            def is_refused():
                with self.assertRaises(redlock.NoQuorum) as caught:
                    client.lock("tls refused", wait=0).acquire()
                return reason in str(caught.exception)

            until(is_refused)

    def test_a_certificate_for_another_host_is_refused(self):
        self.assert_refused(WRONG_HOST, "redis.example, not localhost", tls_ca_file=CA)

    def test_a_certificate_of_an_unknown_authority_is_refused(self):
        self.assert_refused(NODE, "unknown CA", tls_ca_file=DIR / "certs/stranger.crt")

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
        self.assertEqual(play(text, first=first), (0, "True\n", ""))

    def test_settings_can_come_from_a_pipe(self):
        text = f"""
import os
read, write = os.pipe()
os.write(write, b"nodes = {NODE}\\n")
os.close(write)
os.environ["REDLOCK_CONFIG"] = f"/dev/fd/{{read}}"
with redlock.Client(**{OPTIONS}) as client, client.lock("pipe", wait=30) as lock:
    print(lock.held)
"""
        self.assertEqual(play(text, REDLOCK_NODES=None), (0, "True\n", ""))


class UnusedSettings(unittest.TestCase):
    def logged(self, text, **surroundings):
        first = "import logging; logging.basicConfig(level=logging.DEBUG)"
        status, _, log = play(text, first=first, **surroundings)
        self.assertEqual(status, 0, log)
        return log.splitlines()

    def test_each_client_warns_once(self):
        for kind in (redlock.Client, redlock.asyncio.Client, redlock.Client):
            with self.assertLogs("redlock", "DEBUG") as logs:
                kind(URLS, tls_ca_file=CA)
            [line] = logs.output
            self.assertRegex(line, "^WARNING:redlock:tls_ca_file: no node has a rediss:// URL")

    def test_a_fork_or_a_change_of_servers_does_not_repeat_the_warning(self):
        text = f"""
import os, warnings
warnings.simplefilter("ignore", DeprecationWarning)  # Of fork() with threads.
client = redlock.Client({URLS}, tls_ca_file={CA!r})
for nodes in ({URLS[::-1]}, None):
    client.set_nodes(nodes)
    if os.fork() == 0:
        with client.lock("unused", wait=30, on_waiting=lambda *_: None):
            pass
        os._exit(0)
    assert os.wait()[1] == 0
"""
        [line] = self.logged(text)
        self.assertIn("TLS settings are ignored", line)

    def test_the_warning_names_the_line_of_the_settings_file(self):
        path = DIR / "unused.conf"
        path.write_text(f"tls-ca = {CA}\n")
        [line] = self.logged("redlock.Client()", REDLOCK_CONFIG=str(path))
        self.assertRegex(line, "^WARNING:redlock:.*unused.conf: line 1: .*TLS settings are ignored")

    def test_other_clients_log_nothing(self):
        text = f"""
redlock.Client()
redlock.Client({URLS})
redlock.Client({[NODE, *URLS[:2]]}, tls_ca_file={CA!r})
"""
        self.assertEqual(self.logged(text), [])


if __name__ == "__main__":
    unittest.main(verbosity=2)
