"""Helpers for the tests of the Python package.

The wheel's tests import this module on systems that have neither pytest nor test/support.
"""

import gc
import importlib.util
import os
import pathlib
import signal
import subprocess
import sys
import sysconfig
import time
import unittest

URLS = os.environ["REDLOCK_NODES"].split(",")
# Unix sockets on which no server listens.
NOBODY = [f"unix://{os.environ['TEST_DIR']}/nobody{number}" for number in (1, 2, 3)]
# For PYTHONWARNINGS. Since version 3.12, Python warns of each fork in a program with threads.
IGNORE_FORK_WARNING = "ignore:This process (pid=:DeprecationWarning"


def until(condition, seconds=30):
    """Wait until the condition is true, and fail after the timeout."""
    end = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < end, "timed out waiting for the condition"
        time.sleep(0.01)


def start_python(text, *arguments, first="", **variables):
    """Start a Python program that imports redlock and sys, and runs `text`. The code in `first`
    runs before the imports. Environment variables whose value is None are removed."""
    env = {**os.environ, **variables}
    return subprocess.Popen(
        [sys.executable, "-c", f"{first}\nimport redlock, sys\n{text}", *arguments],
        env={name: value for name, value in env.items() if value is not None}, text=True,
        stdout=subprocess.PIPE, stderr=subprocess.PIPE, start_new_session=True,
    )  # fmt: skip


def result_of(program, seconds=60):
    """Wait for the program to exit, and return its status, stdout and stderr."""
    try:
        stdout, stderr = program.communicate(timeout=seconds)
    except subprocess.TimeoutExpired:
        os.killpg(program.pid, signal.SIGKILL)  # This also kills its children.
        stdout, stderr = program.communicate()
        raise AssertionError(f"the program hangs after printing {stdout!r}, {stderr!r}") from None
    return program.returncode, stdout, stderr


def run_python(text, *arguments, **options):
    """Run a program to completion, and return its status, stdout and stderr."""
    return result_of(start_python(text, *arguments, **options))


def count(what):
    """Count the file descriptors ("fd") or threads ("task") of this process."""
    gc.collect()
    return len(os.listdir(f"/proc/self/{what}"))


def start_server(name, *configuration):
    """Start an in-memory server on a Unix socket. Clients need restart_guard=False."""
    from servers import Server  # The wheel's tests never get here.

    path = f"{os.environ['TEST_DIR']}/{name}"
    return Server(f"{path}.d", *configuration, path=path)


def is_installed(module):
    """Debian's Pythons share their packages, but a package may be compiled for only one of them."""
    package = importlib.util.find_spec(module.partition(".")[0])
    if not (package and importlib.util.find_spec(module)):
        return False
    compiled = [file.name for file in pathlib.Path(package.origin).parent.glob("*.cpython-*.so")]
    suffix = sysconfig.get_config_var("EXT_SUFFIX")
    return not compiled or any(name.endswith(suffix) for name in compiled)


def needs(*modules):
    """A decorator that skips a test or class unless these modules are installed."""
    missing = [name for name in modules if not is_installed(name)]
    reason = f"{' or '.join(missing)} is not installed for Python {sysconfig.get_python_version()}"
    return unittest.skipIf(missing, reason)
