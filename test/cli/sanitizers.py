"""Collects the sanitizer reports of all processes that the tests start.

A test cannot rely on the exit status or on standard error, because it may expect the command to
fail, and nothing waits for some of its processes. The reports therefore go to files.
"""

import os
import re

VARIABLES = "ASAN_OPTIONS", "UBSAN_OPTIONS"


def log_to(directory):
    directory.chmod(0o1777)  # Some tests run the command as another user.
    # Together with ASan, GCC's UBSan writes only its summary to the file, and the rest to stderr.
    for name in VARIABLES:
        os.environ[name] = f"{os.environ.get(name, '')}:log_path={directory}/report:print_summary=1"


def environment():
    """The variables for a process that does not inherit the environment of the tests."""
    return {name: os.environ[name] for name in VARIABLES if name in os.environ}


def check(directory):
    """Fails if there are reports, and removes them. A file with only a warning does not count:
    the leak checker writes one if its process is killed during the check."""
    reports = ""
    for path in directory.iterdir():
        text = path.read_text(errors="replace")
        if re.search("Sanitizer|runtime error", text):
            reports += text
            path.unlink()
    assert not reports, reports
