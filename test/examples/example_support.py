"""Starts the example programs, and observes their output and their locks."""

import re
import shutil

import pytest

from processes import Program, redlock, until
from project import BUILD

needs_pkg_config = pytest.mark.skipif(not shutil.which("pkg-config"), reason="needs pkg-config")


def example(name, *arguments):
    return Program(str(BUILD / "examples" / name), *arguments)


def lines(text, pattern):
    """The number of lines that match."""
    return sum(bool(re.search(pattern, line)) for line in text.splitlines())


def wait_for_output(program, pattern):
    until(lambda: lines(program.out, pattern) or program.code is not None)
    return program


def is_held(name):
    return '"held":true' in redlock("status --json", name).out


def has_waiter(name):
    return '"in_line":1' in redlock("status --json", name).out


def stop(servers):
    for server in servers:
        server.end()
