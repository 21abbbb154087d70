"""The address of a Sentinel is recognised as one, and the error says what to list instead."""

import os
import pathlib
import shutil
import subprocess
import unittest

import redlock
from support import until


class Sentinel(unittest.TestCase):
    def test_the_error_gives_directions(self) -> None:
        folder = pathlib.Path(os.environ["TEST_DIR"])
        path, configuration = folder / "sentinel", folder / "sentinel.conf"
        configuration.write_text(f"port 0\nunixsocket {path}\n", encoding="utf-8")
        program = shutil.which("redis-server") or "valkey-server"
        sentinel = subprocess.Popen(
            [program, configuration, "--sentinel"], stdout=subprocess.DEVNULL
        )
        self.addCleanup(sentinel.wait)
        self.addCleanup(sentinel.kill)

        def refusal() -> str:
            with redlock.Client([f"unix://{path}"]) as client:
                with self.assertRaises(redlock.NoQuorum) as caught:
                    client.lock("job").acquire(timeout=0)
            return str(caught.exception)

        until(lambda: "is a Sentinel" in refusal())
        self.assertRegex(refusal(), "keeps no locks. Next: list masters that share nothing")


if __name__ == "__main__":
    unittest.main(verbosity=2)
