"""Helpers for tests of jobs that consist of several processes."""

import contextlib
import os
import pathlib
import signal
import subprocess

from built import SLOW_SCAN
from processes import read, start, started, until
from servers import preloading

# Writes its process ID to the file $1. Closing its terminal does not stop it, and neither does any
# signal that a wrapper forwards.
STUBBORN = "trap '' TERM INT HUP; echo $$ >$1; exec sleep 60"
# Writes its process ID to the file "leader", and runs until the file "go" exists.
UNTIL_GO = "echo $$ >leader; until [ -e go ]; do sleep 0.05; done; exit 0"


class Leftover:
    """Kills a process after the test, if it is still there."""

    def __init__(self, pid):
        self.fd = os.open(f"/proc/{pid}", os.O_RDONLY)

    def clear_up(self):
        with contextlib.suppress(OSError):
            signal.pidfd_send_signal(self.fd, signal.SIGKILL)
        os.close(self.fd)


def write_script(name, text):
    path = pathlib.Path(name)
    path.write_text(f"#!/bin/sh\n{text}\n", encoding="utf-8")
    path.chmod(0o755)


def run_job(script, options="--ttl 60s --kill-after 50ms"):
    """Start a shell script under the lock "job". The script can call ./stubborn."""
    write_script("stubborn", STUBBORN)
    return start(f"run {options} job sh -c", script)


def run_job_with_slow_scans(monkeypatch, script, options):
    """Start a script and then UNTIL_GO with slow_scan.c, and return redlock and the script's ID."""
    with monkeypatch.context() as environment:
        for name, value in preloading(SLOW_SCAN).items():
            environment.setenv(name, value)
        environment.setenv("ASAN_OPTIONS", "verify_asan_link_order=0", prepend=":")
        return run_job(f"{script}\n{UNTIL_GO}", options), await_process("leader")


def await_process(name):
    """Wait for a process to write its ID to the file @name, and return the ID."""
    pid = int(until(lambda: read(name)))
    started.append(Leftover(pid))
    return pid


def guardian_of(tool):
    return int(subprocess.check_output(["pgrep", "-P", str(tool.pid), "redlock-guard"]))


def kill(pid, number=signal.SIGKILL):
    os.kill(pid, number)
