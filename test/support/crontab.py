"""Parses a crontab as Debian's cron does (see crontab(5))."""

import os
import pathlib
import re
import signal

SETTING = re.compile(r"^\s*(\w+)\s*=\s*(.*?)\s*$")
# Five fields for the time; the rest of the line is the command.
JOB = re.compile(r"^\s*(?:\S+\s+){5}(.*)$")
PERCENT = re.compile(r"(?<!\\)%")


def read(text):
    """The variables of a crontab, and its commands: each as (command, standard input)."""
    settings, jobs = {"SHELL": "/bin/sh", "PATH": "/usr/bin:/bin"}, []
    for line in text.splitlines():
        if setting := SETTING.match(line):
            settings[setting[1]] = setting[2].strip("\"'")
        elif job := JOB.match(line):
            # The command ends at the first %; what follows is its input, with % for line ends.
            command, *lines = [part.replace("\\%", "%") for part in PERCENT.split(job[1])]
            jobs.append((command, "\n".join(lines)))
    return settings, jobs


def child_of(pid):
    return int(pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text("ascii").split()[0])


def end_job(process):
    """Terminates the redlock command that runs below @process, and waits for @process to exit."""
    pid = process.pid
    while pathlib.Path(f"/proc/{pid}/comm").read_text("utf-8") != "redlock\n":
        pid = child_of(pid)
    os.kill(pid, signal.SIGTERM)
    process.wait()
