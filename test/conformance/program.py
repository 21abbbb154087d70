"""A driver as the scenarios see it: a program with clients and locks. README.md has the protocol.

Methods wait for the reply, and raise Failure for an error. Those that begin with "start" return a
Request instead. Times are in milliseconds, and options have their names in Python.
"""

import contextlib
import dataclasses
import itertools
import os
import subprocess
import tempfile
import threading
import urllib.parse

import pytest

from processes import PATIENCE_S, until

DURATIONS = """at_risk connect_timeout deadline max_hold max_ttl node_timeout quorum_wait
    reconnect_max reconnect_min retry_max retry_min timeout ttl wait""".split()
CALLBACKS = "alarms on_quorum on_waiting trace".split()


@dataclasses.dataclass
class Native:
    """A value that only a language with dynamic types can pass, as an expression in each. A test
    with such a parameter is deselected in the languages for which it has no expression."""

    python: str = ""
    nodejs: str = ""


def quote(value):
    return urllib.parse.quote(os.fsencode(value), safe="")


def encode(name, value, family):
    if value is None:
        return "unset:"
    if isinstance(value, Native):
        source = getattr(value, family, "")
        assert source, f"{value} has no expression for {family}"
        return "native:" + quote(source)
    if isinstance(value, bool):
        return f"{'callback' if name in CALLBACKS else 'flag'}:{int(value)}"
    if isinstance(value, (int, float)):
        return f"{'duration' if name in DURATIONS else 'number'}:{value}"
    if isinstance(value, list):
        return "list:" + ",".join(map(quote, value))
    return f"{'bytes' if isinstance(value, bytes) else 'text'}:{quote(value)}"


class Message:
    """A reply or an event. Its fields are attributes, as text; those that it lacks are empty."""

    def __init__(self, kind, words):
        pairs = (word.split("=", 1) for word in words)
        self.kind = kind
        self.fields = {name: urllib.parse.unquote_to_bytes(value) for name, value in pairs}
        self.codes = set(self.code.split(",")) - {""}

    def __getattr__(self, name):
        return self.fields.get(name, b"").decode(errors="backslashreplace")

    def __repr__(self):
        return f"{self.kind} {self.fields}"


class Failure(Exception):
    """An error in the program. `codes` has the statuses that it matches, such as EHELD; `shown` is
    all that a log could get of it; `has_work` says whether the work's own error is part of it."""

    def __init__(self, reply):
        super().__init__(f"{reply.code}: {reply.text}")
        self.codes, self.text, self.shown = reply.codes, reply.text, reply.shown
        self.has_work = reply.work == "1"
        self.option, self.node = reply.option, int(reply.node or 0)


@contextlib.contextmanager
def fails(*codes):
    """The block has to fail with one of these codes. `.value` of the result is the Failure."""
    with pytest.raises(Failure) as caught:
        yield caught
    assert caught.value.codes & set(codes), caught.value


class Request:
    def __init__(self, subject=None):
        self.subject, self.reply, self.over = subject, None, threading.Event()

    @property
    def done(self):
        return self.over.is_set()

    def result(self):
        """The client or lock that was asked for, or else the reply."""
        assert self.over.wait(PATIENCE_S), "the driver does not reply"
        assert self.reply is not None, "the driver has exited"
        if self.reply.kind == "error":
            raise Failure(self.reply)
        assert self.reply.kind == "ok", self.reply
        return self.subject or self.reply


class Program:
    def __init__(self, language, command, environment):
        self.language, self.family = language, language.split("-")[0]
        self.numbers, self.requests, self.events = itertools.count(1), {}, []
        self.errors = tempfile.TemporaryFile()
        self.process = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", *command], env=environment, text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self.errors)
        self.reader = threading.Thread(target=self.read)
        self.reader.start()

    def read(self):
        for line in self.process.stdout:
            if not line.endswith("\n"):  # The driver was killed while it wrote.
                break
            number, kind, *words = line.split()
            if number == "-":
                self.events.append(Message(kind, words))
            else:
                request = self.requests.pop(number)
                request.reply = Message(kind, words)
                request.over.set()
        for request in list(self.requests.values()):
            request.over.set()

    def start(self, verb, subject=None, /, **arguments):
        words = [f"{name}={encode(name, value, self.family)}" for name, value in arguments.items()]
        number = str(next(self.numbers))
        request = self.requests[number] = Request(subject)
        print(number, verb, *words, file=self.process.stdin, flush=True)
        return request

    def ask(self, verb, /, **arguments):
        return self.start(verb, **arguments).result()

    def open(self, servers=None, **options):
        """A client with exactly these arguments."""
        client = Client(self)
        return self.start("open", client, client=client.id, servers=servers, **options).result()

    @property
    def log(self):
        """What the program has written to standard error, the default log of each language."""
        return os.pread(self.errors.fileno(), 1 << 22, 0).decode(errors="replace")

    def warnings(self, *words):
        """The lines of the log that have all of these words, in any case."""
        lines = self.log.splitlines()
        return [line for line in lines if all(word.lower() in line.lower() for word in words)]

    def end(self):
        """Kill the program. What is printed here is shown if the scenario has failed."""
        self.process.kill()
        self.process.wait()
        self.reader.join()
        print(f"{self.language}: events {self.events[-20:]}\n{self.log[-4000:]}")
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.close()
        self.process.stdout.close()


class Subject:
    """Something in the program that has a number, and events."""

    def __init__(self, program):
        self.program, self.id = program, str(next(program.numbers))

    def events(self, kind):
        return [each for each in self.program.events if (each.kind, each.of) == (kind, self.id)]

    def event(self, kind, index=0):
        """Wait for the first event of this kind, or a later one."""
        return until(lambda: self.events(kind)[index:])[0]


class Client(Subject):
    def start(self, verb, subject=None, /, **arguments):
        return self.program.start(verb, subject, client=self.id, **arguments)

    def start_acquire(self, name, **options):
        """`name` may be a list. The subject of the request is the lock, which can be cancelled."""
        lock = Lock(self.program)
        return self.start("acquire", lock, lock=lock.id, name=name, **options)

    def acquire(self, name, **options):
        return self.start_acquire(name, **options).result()

    def start_adopt(self, name, token, **options):
        lock = Lock(self.program)
        return self.start("adopt", lock, lock=lock.id, name=name, token=token, **options)

    def adopt(self, name, token, **options):
        return self.start_adopt(name, token, **options).result()

    def start_run(self, name, **options):
        """Begin work in a scope: using(), Do, a `with` block, or in C the option `scope`."""
        work = Work(self.program)
        work.request = self.start("run", lock=work.id, name=name, **options)
        return work

    def run(self, name, **options):
        """The same, and wait until the work has the lock."""
        work = self.start_run(name, **options)
        until(lambda: work.request.done or work.events("entered"))
        if not work.events("entered"):
            work.request.result()
        return work

    def peek(self, name):
        """None if the lock is free. Else the time that is left, or -1."""
        reply = self.start("peek", name=name).result()
        return float(reply.remaining) if reply.held == "1" else None

    def metrics(self, label=None):
        return self.start("metrics", label=label).result().text

    def set_nodes(self, servers=None, **options):
        self.start("set_nodes", servers=servers, **options).result()

    def drain(self):
        self.start("drain").result()

    def close(self):
        self.start("close").result()

    def shown(self):
        """All that the language prints for the client."""
        return self.start("show").result().shown

    def drop(self):
        """Let the program forget the client."""
        assert self.program.family != "c", "mark this scenario with @only_with_a_collector"
        self.start("drop").result()


class Lock(Subject):
    def start(self, verb, /, **arguments):
        return self.program.start(verb, lock=self.id, **arguments)

    def extend(self):
        self.start("extend").result()

    def release(self):
        self.start("release").result()

    def leave(self):
        self.start("leave").result()

    def cancel(self):
        """End the wait for this lock, in the way of the language."""
        self.start("cancel").result()

    def drop(self):
        """Let the program forget the lock, without releasing it."""
        self.start("drop").result()

    def state(self, **arguments):
        return self.start("state", **arguments).result()

    held = property(lambda self: self.state().held == "1")
    validity = property(lambda self: float(self.state().validity))
    fence = property(lambda self: int(self.state().fence))
    permit = property(lambda self: int(self.state().permit))
    token = property(lambda self: self.state(with_token=True).fields["token"])
    shown = property(lambda self: self.state().shown)


class Work(Lock):
    """Work that goes on until finish(). It has the event "interrupted" when the language tells it
    to stop: by its signal, its context, a cancellation in while_held(), or on_lost."""

    request = None

    def finish(self, how="return"):
        """Let the work "return", "throw" its own error, or "release" or "leave" the lock or "close"
        its client and then return. Raises Failure if the call that ran the work has failed."""
        self.start("finish", how=how).result()
        self.request.result()
