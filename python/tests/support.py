"""What the tests share."""

import gc
import importlib.util
import os
import pathlib
import re
import signal
import subprocess
import sys
import time

URLS = os.environ["REDLOCK_NODES"].split(",")
# Sockets of this test where nothing listens.
NOBODY = [f"unix://{os.environ['TEST_DIR']}/nobody{number}" for number in (1, 2, 3)]


def recipe(heading):
    """The first Python block under this heading of the guide."""
    guide = (pathlib.Path(__file__).parents[2] / "docs/python.md").read_text()
    return re.search(rf"# {heading}\n.*?```python[^\n]*\n(.*?)```", guide, re.DOTALL)[1]


def until(condition, seconds=30):
    """Wait for it; fail if it does not come."""
    end = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < end, "this did not come in time"
        time.sleep(0.01)


def begin(text, *arguments, python=sys.executable, first="", **surroundings):
    """A Python program of its own, with the module redlock. It runs on. Variables that are None
    are not set. The code in `first` runs before the module is imported."""
    there = {**os.environ, **surroundings}
    return subprocess.Popen(
        [python, "-c", f"{first}\nimport redlock, sys\n{text}", *arguments],
        env={name: value for name, value in there.items() if value is not None}, text=True,
        stdout=subprocess.PIPE, stderr=subprocess.PIPE, start_new_session=True,
    )  # fmt: skip


def end(program, seconds=60):
    """Returns its status, and what it wrote."""
    try:
        said, complained = program.communicate(timeout=seconds)
    except subprocess.TimeoutExpired:
        os.killpg(program.pid, signal.SIGKILL)  # With its children.
        said, complained = program.communicate()
        raise AssertionError(f"it hangs; it said {said!r}, {complained!r}") from None
    return program.returncode, said, complained


def play(text, *arguments, **how):
    """A program from its beginning to its end."""
    return end(begin(text, *arguments, **how))


def count(what):
    """Open files ("fd") or threads ("task") of this process."""
    gc.collect()
    return len(os.listdir(f"/proc/self/{what}"))


def start_server(name, *configuration):
    """A server without a disk, on a Unix socket of this name. Clients need restart_guard=False."""
    # The tests of the wheel start no servers, and run where test/support is not available.
    from servers import Server

    path = f"{os.environ['TEST_DIR']}/{name}"
    return Server(f"{path}.d", *configuration, path=path)


def need(*modules):
    """Go on in a Python that has them. Without one, this test is skipped."""
    if all(importlib.util.find_spec(module) for module in modules):
        return
    other = "/usr/bin/python3"
    text = """
import importlib.util, sys
sys.exit(not all(importlib.util.find_spec(module) for module in sys.argv[1:]))
"""
    if (
        sys.executable == other
        or not os.path.exists(other)
        or subprocess.run([other, "-c", text, *modules]).returncode != 0
    ):
        print("skipped: there is no Python with", *modules)
        sys.exit(77)
    os.execv(other, [other, *sys.argv])
