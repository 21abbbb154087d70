"""The web application of test_service_recipe.py."""

import os
import pathlib
import subprocess
from collections.abc import Callable

BUSY = pathlib.Path(os.environ["TEST_DIR"], "busy")


def application(environ: dict[str, str], start_response: Callable[..., object]) -> list[bytes]:
    """Answers with the worker's process ID. /slow first waits in a child until BUSY is removed."""
    if environ["PATH_INFO"] == "/slow":
        script = ': >"$0"; while [ -e "$0" ]; do sleep 0.02; done'
        subprocess.run(["sh", "-c", script, BUSY], check=True)
    start_response("200 OK", [])
    return [str(os.getpid()).encode()]
