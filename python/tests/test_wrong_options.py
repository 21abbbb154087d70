"""Wrong options that only Python can pass, and how it words its errors."""

import pickle
import traceback
import unittest
from urllib.parse import urlparse

import redlock
from support import URLS


class Wrong(unittest.TestCase):
    """The error names what is wrong."""

    def check(self, call, cases):
        for name, values in cases.items():
            for value in values:
                with self.subTest(**{name: value}):
                    with self.assertRaisesRegex((redlock.Error, TypeError, ValueError), name):
                        call(**{name: value})

    def test_options_of_a_lock(self):
        with redlock.Client(URLS) as client:
            self.check(lambda **options: client.lock("wrong", **options), {
                "ttl": [[], float("nan")],
                "at_risk": ["5"],
                "max_hold": ["5"],
                "quorum_wait": ["5"],
                "wait": [float("nan")],
                "permits": [1.5],
                "token": ["", ["a"]],
                "tll": [5],
            })  # fmt: skip
            self.check(client.lock, {"resource": [5, None, [5], ["a", 5]]})
            self.check(client.peek, {"resource": [[], 5, None]})
            with self.assertRaisesRegex(redlock.Error, "lock 'same, same': "):
                client.lock(["same", "same"])
            with self.assertRaisesRegex(ValueError, "time to wait"):
                client.lock("wrong").acquire(timeout="5")

            async def tell(lock):
                pass

            with self.assertRaisesRegex(redlock.Error, "tell: a callback cannot be async"):
                client.lock("wrong", on_lost=tell)

    def test_options_of_a_client(self):
        self.check(lambda **options: redlock.Client(URLS, **options).close(), {
            "ttl": [True],
            "node_timeout": ["5"],
            "drift_ppm": [1.5],
            "credentials_file": [5, [5], b"a\0", ["a\nb"]],
            "tls_ca_file": [5],
            "client_name": [5],
            "tll": [5],
        })  # fmt: skip
        for urls in ("", [5]):
            with self.subTest(urls=str(urls)[:30]):
                with self.assertRaisesRegex((redlock.Error, TypeError), "(?i)urls?|nodes?"):
                    redlock.Client(urls)

    def test_servers_that_are_neither_text_nor_list(self):
        class Connection:  # That of redis-py looks like a list, and would be asked for its items.
            def __getitem__(self, key):
                raise AssertionError("asked")

        for urls, kind in ((Connection(), "Connection"), (URLS[0].encode(), "bytes"), (5, "int")):
            with self.subTest(kind=kind):
                with self.assertRaisesRegex(redlock.Error, f"urls: expected .* got an? {kind}"):
                    redlock.Client(urls)

    def test_calls_for_other_libraries_get_a_hint_without_the_password(self):
        url, parts = "redis://:sesame@127.0.0.1:1", {"host": "127.0.0.1", "password": "sesame"}
        with redlock.Client(URLS) as client:
            calls = [lambda: redlock.Client(**parts), lambda: redlock.Client(*[url] * 5)]
            calls += [lambda: client.set_nodes(url, url)]
            for nodes in (parts, [parts], urlparse(url), [urlparse(url)], [("127.0.0.1", 1)]):
                calls += [lambda n=nodes: redlock.Client(n), lambda n=nodes: client.set_nodes(n)]
            for call in calls:
                with self.assertRaisesRegex(redlock.Error, "redis://:PASSWORD@HOST") as caught:
                    call()
                shown = traceback.format_exception(redlock.Error, caught.exception, None)
                self.assertNotIn("sesame", "".join(shown))
            with self.assertRaisesRegex(TypeError, "blocking_timeout: .* use wait"):
                client.lock("hint", blocking_timeout=5)

    def test_sentinel_and_cluster_clients_get_the_url_to_use(self):
        def instance(name):
            return type(name, (), {})()

        master = instance("Redis")
        master.connection_pool = instance("SentinelConnectionPool")
        for arguments, scheme in (
            ({"urls": instance("Sentinel")}, "sentinel"),
            ({"urls": [master]}, "sentinel"),
            ({"service_name": "main"}, "sentinel"),
            ({"urls": instance("RedisCluster")}, "cluster"),
            ({"startup_nodes": []}, "cluster"),
        ):
            with self.assertRaisesRegex(redlock.Error, rf"redis\+{scheme}://HOST"):
                redlock.Client(**arguments)

    def test_errors_of_the_library_have_the_names_and_the_unit_of_python(self):
        for options, words in (
            ({"ttl": 20, "max_ttl": 5}, "^ttl: expected 0.001 s to max_ttl"),
            ({"max_ttl": 100000}, "^max_ttl: expected 0.001 s to 86400 s$"),
            ({"credentials_file": "/ttl_ms/5"}, "^credentials_file: /ttl_ms/5: "),
        ):
            with self.assertRaisesRegex(redlock.Error, words):
                redlock.Client(URLS, **options)

    def test_what_has_connections_is_not_sent_to_another_process(self):
        with redlock.Client(URLS) as client:
            for sent, kind in ((client, "Client"), (client.lock("sent"), "Lock")):
                with self.assertRaisesRegex(TypeError, f"redlock {kind} .* create one there"):
                    pickle.dumps(sent)
