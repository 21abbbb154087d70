"""The shell commands and the pytest file of docs/testing.md. test_documents.py runs its other code."""

import os
import pathlib
import re
import shutil
import socket
import subprocess
import tempfile
import unittest

PAGE = (pathlib.Path(__file__).parents[2] / "docs/testing.md").read_text()
CLI = pathlib.Path(os.environ["REDLOCK_LIBRARY"]).resolve().parents[1] / "cli"
PYTEST = shutil.which("pytest-3") or shutil.which("pytest")


def block(info: str) -> str:
    return re.findall(rf"^```{info}\n(.*?)^```", PAGE, re.MULTILINE | re.DOTALL)[0]


@unittest.skipUnless(shutil.which("redis-server"), "there is no redis-server")
class TestingPage(unittest.TestCase):
    def run_with(self, name: str, text: str, *command: str) -> str:
        """Save the text under this name, run the command on it, and return its output."""
        with tempfile.TemporaryDirectory() as place:
            pathlib.Path(place, name).write_text(text)
            env = {**os.environ, "PATH": f"{CLI}:{os.environ['PATH']}", "TMPDIR": place}
            done = subprocess.run(
                [*command, name], cwd=place, capture_output=True, text=True, timeout=60, env=env,
                check=False,
            )  # fmt: skip
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_a_new_server_grants_a_lock_within_seconds(self) -> None:
        with socket.socket() as unused:
            unused.bind(("127.0.0.1", 0))
            port = unused.getsockname()[1]
        stop = re.findall(r"`(redis-cli .* shutdown)`", PAGE)[0]
        script = f"trap '{stop}' EXIT\n{block('sh')}".replace("6390", str(port))
        self.assertIn("One process at a time.", self.run_with("start.sh", script, "sh", "-eu"))

    @unittest.skipUnless(PYTEST, "there is no pytest")
    def test_the_pytest_example_passes(self) -> None:
        name = "test_report.py"
        self.assertIn("3 passed", self.run_with(name, block(f"python {name}"), str(PYTEST)))


if __name__ == "__main__":
    unittest.main(verbosity=2)
