"""Runs the redlock command and other programs, also at a terminal, and keeps their output."""

import os
import pathlib
import pty
import re
import select
import shlex
import shutil
import signal
import subprocess
import tempfile
import time
import weakref

PATIENCE_S = 30  # Only a hang takes this long.
# The signals that the redlock command handles.
SIGNALS = [getattr(signal, f"SIG{name}") for name in "INT TERM HUP QUIT USR1 USR2".split()]
started = []  # Programs that the current test has started.


def until(condition):
    """Wait until the condition is true, and return its value."""
    end = time.monotonic() + PATIENCE_S
    while not (result := condition()):
        assert time.monotonic() < end, "the condition did not become true in time"
        time.sleep(0.01)
    return result


class Program:
    """A process whose output goes to files, so it never blocks. @feed is its standard input, as a
    string or a file."""

    def __init__(self, *words, feed=subprocess.DEVNULL):
        self.words = words
        # No file stays open: a test may start more programs than a user has file descriptors.
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="redlock-output-"))
        weakref.finalize(self, shutil.rmtree, self.folder, ignore_errors=True)
        with (
            open(self.folder / "in", "w+b") as text,
            open(self.folder / "out", "wb") as out,
            open(self.folder / "err", "wb") as err,
        ):
            if isinstance(feed, str):
                text.write(feed.encode())
                text.seek(0)
                feed = text
            self.process = subprocess.Popen(words, stdin=feed, stdout=out, stderr=err)
        self.pid = self.process.pid
        started.append(self)

    def said(self, stream):
        with open(self.folder / stream, "rb") as file:
            return file.read(1 << 20).decode(errors="replace")

    out = property(lambda self: self.said("out"))
    err = property(lambda self: self.said("err"))
    # None while it runs, and -N if signal N has terminated it.
    code = property(lambda self: self.process.poll())

    def wait(self):
        self.process.wait(PATIENCE_S)
        return self

    def end(self, number=signal.SIGTERM):
        self.process.send_signal(number)
        return self.wait()

    def runs_on(self):
        """Whether the process is still running a moment later."""
        time.sleep(0.2)
        return self.code is None

    def clear_up(self):
        """Kills the process, and prints its output, which pytest shows if the test has failed."""
        print("$", shlex.join(self.words), "=", self.code)
        print(self.out, self.err, sep="")
        self.process.kill()
        self.process.wait()


def shell(script, *words):
    return Program("sh", "-c", script, *words)


def start(line, *words, **options):
    """Start the redlock command. @line is split as by a shell, and @words are appended to it."""
    return Program(os.environ["REDLOCK_TOOL"], *shlex.split(line), *words, **options)


def redlock(line, *words, **options):
    """Like start(), but wait for the command to exit."""
    return start(line, *words, **options).wait()


def take(name):
    """Acquire a lock, and return its owner token."""
    result = redlock("lock -n --ttl 60s", name)
    assert result.code == 0
    return result.out.strip()


def hold(line):
    """Start a `redlock run` that holds its lock until it is terminated, and wait until it has the
    lock. Its output is the process ID of its job."""
    tool = start(f"run {line} sh -c 'echo $$; exec sleep 600'")
    until(lambda: tool.out.endswith("\n"))
    return tool


class Terminal:
    """The user's end of a terminal on which a program runs."""

    def __init__(self, *words, width=200):
        self.screen = ""
        self.pid, self.file = pty.fork()
        if self.pid == 0:
            os.execvp("sh", ["sh", "-c", f'stty cols {width} -echo; exec "$@"', "sh", *words])
        started.append(self)

    def look(self):
        """Read pending output. Returns false once the program has closed the terminal."""
        if select.select([self.file], [], [], 0.01)[0]:
            try:
                self.screen += os.read(self.file, 1 << 16).decode(errors="replace")
            except OSError:
                return False
        return True

    def rest(self):
        """Wait for the program to close the terminal, and return its remaining output."""
        until(lambda: not self.look())
        return self.screen

    def expect(self, *texts):
        """Wait for each text in turn. Returns the output that preceded the last one."""
        before = ""
        for text in texts:
            until(lambda: text in self.screen or not self.look())
            before, found, self.screen = self.screen.partition(text)
            assert found, f"missing from the output: {text}"
        return before

    def type(self, keys):
        os.write(self.file, keys.encode())

    def enter(self, line, *texts):
        """Type a line, and wait for @texts."""
        self.type(line + "\n")
        self.expect(*texts)

    def hang_up(self):
        os.close(self.file)
        self.file = None

    def clear_up(self):
        print("on the screen:", self.screen)
        if self.file is not None:
            self.hang_up()
        until(lambda: os.waitpid(self.pid, os.WNOHANG)[0])


def read(name):
    """What a command has written into a file, once its last line is complete."""
    path = pathlib.Path(name)
    text = path.read_text(encoding="utf-8") if path.exists() else ""
    return text if text.endswith("\n") else ""


def stat(pid):
    """The state and the parent of a process. The state is "X" if the process does not exist."""
    try:
        text = pathlib.Path(f"/proc/{pid}/stat").read_text(encoding="utf-8")
    except (FileNotFoundError, ProcessLookupError):
        return "X", "0"
    return text.rpartition(")")[2].split()[:2]


def lives(pid):
    return stat(pid)[0] not in "XZ"


def parent(pid):
    return int(stat(pid)[1])


def listens(pid):
    """Whether the redlock command has installed its signal handlers, of which USR2's is last."""
    status = pathlib.Path(f"/proc/{pid}/status").read_text(encoding="utf-8")
    caught = int(re.search(r"SigCgt:\s*(\w+)", status)[1], 16)
    return caught >> (signal.SIGUSR2 - 1) & 1
