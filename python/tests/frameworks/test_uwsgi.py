"""uWSGI imports web.py, and then forks its workers without running the hooks of Python."""

import os
import pathlib
import shutil
import signal
import unittest

from framework import FrameworkTest

UWSGI = shutil.which("uwsgi_python3")
MIGRATE = """
import web
with web.client.lock("migrate"):
    pass
"""


@unittest.skipUnless(UWSGI, "this needs uwsgi_python3")
class Uwsgi(FrameworkTest):
    def check(self, *options):
        command = [UWSGI, "--master", "--die-on-term", "--need-app", "--processes=2"]
        address = f"--http-socket=127.0.0.1:{self.port}"
        program = self.start_program(*command, address, *options, "--module=web")
        self.await_answer("/")
        self.check_invoices("/invoice", 100)
        program.send_signal(signal.SIGTERM)
        self.assertEqual(program.wait(), 0)
        self.check_free("invoices")

    def test_workers_exclude_each_other(self):
        self.check()

    def test_threads_of_a_worker_notice_the_fork_together(self):
        self.check("--threads=6")

    def test_a_block_in_the_master_does_not_hang_the_workers(self):
        module = pathlib.Path(os.environ["TEST_DIR"], "migrate.py")
        module.write_text(MIGRATE, encoding="ascii")
        # The pause is in C, where the master keeps the GIL.
        self.check(f"--import={module}", "--hook-post-app=exec:sleep 0.5")
