"""Django: views in its own server and in gunicorn, and commands that want the same lock."""

import os
import signal

from framework import FrameworkTest
from support import needs

SETTINGS = {"DJANGO_SETTINGS_MODULE": "shop.settings"}


@needs("django", "gunicorn")
class Django(FrameworkTest):
    def test_views_in_gunicorn_exclude_each_other(self):
        address = f"--bind=127.0.0.1:{self.port}"
        views = "django.core.wsgi:get_wsgi_application()"
        server = self.start("gunicorn", "--preload", "--workers=2", address, views, **SETTINGS)
        self.await_answer("/")
        self.check_invoices("/invoice", 60)
        server.send_signal(signal.SIGTERM)
        self.assertEqual(server.wait(), 0)
        self.check_free("invoices")

    def test_views_and_commands_exclude_each_other(self):
        server = self.start("django", "runserver", f"127.0.0.1:{self.port}", **SETTINGS)
        self.await_answer("/")
        commands = [self.start("django", "make_invoices", "10", **SETTINGS) for _ in range(3)]
        numbers = self.get_many("/invoice", 30)
        for command in commands:
            self.assertEqual(command.wait(), 0)
            numbers += command.log.read_text(encoding="ascii").split()
        self.assertEqual(sorted(map(int, numbers)), list(range(1, 61)))
        self.check_free("invoices")
        with self.nodes.lock("invoices", ttl=60), self.expect_no_answer("/invoice"):
            self.await_waiting("invoices")
            self.assertEqual(self.get("/"), "hello")  # Each request has a thread.
            os.killpg(server.pid, signal.SIGINT)  # As Ctrl-C does.
            server.wait()
        self.check_free("invoices")
