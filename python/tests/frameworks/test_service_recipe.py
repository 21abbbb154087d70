"""gunicorn reloads and stops gracefully under the command lines of the recipe for services."""

import concurrent.futures
import os
import pathlib
import re
import subprocess
import sys

from billing import BUSY
from framework import FrameworkTest
from processes import until
from project import ROOT
from support import needs

# The docs suite checks that the recipe is an excerpt of this file.
UNIT = ROOT / "examples/billing.service"


def setting(name: str) -> str:
    return str(re.findall(f"(?m)^{name}=(.*)", UNIT.read_text(encoding="utf-8"))[0])


@needs("gunicorn")
class Service(FrameworkTest):
    def setUp(self) -> None:
        super().setUp()
        pool = concurrent.futures.ThreadPoolExecutor(1)
        self.addCleanup(pool.shutdown)
        self.addCleanup(BUSY.unlink, missing_ok=True)
        redlock = [os.environ["REDLOCK_TOOL"], *setting("ExecStart").split()[1:-1]]
        gunicorn = [sys.executable, "-m", "gunicorn", "--workers=2", f"-b127.0.0.1:{self.port}"]
        self.service = self.start_program(*redlock, *gunicorn, "billing")
        self.await_answer("/")
        self.request = pool.submit(self.get, "/slow")
        until(BUSY.exists)
        self.idle_worker = pathlib.Path("/proc", self.get("/"))

    def finish_request(self) -> str:
        self.assertIsNotNone(self.nodes.peek("billing"))
        BUSY.unlink()
        return str(self.request.result())

    def test_a_reload_drops_no_request(self) -> None:
        reload = setting("ExecReload").replace("$MAINPID", str(self.service.pid))
        subprocess.run(reload.split(), check=True)
        until(lambda: self.get_many("/", 20) and not self.idle_worker.exists())
        self.assertNotIn(self.finish_request(), self.get_many("/", 20))
        self.service.terminate()
        self.assertEqual(self.service.wait(60), 0)

    def test_a_stop_finishes_the_request_under_the_lock(self) -> None:
        self.service.terminate()
        until(lambda: not self.idle_worker.exists())
        self.finish_request()
        self.assertEqual(self.service.wait(60), 0)
        self.assertIsNone(self.nodes.peek("billing"))
