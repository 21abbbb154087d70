"""Waiting in threads, and in greenlets if gevent or eventlet has monkey-patched threading."""

from __future__ import annotations

import select
import sys
import threading
import time
from typing import Any, Callable, Coroutine, Dict, List, TypeVar

from ._callers import this_thread
from ._forks import forget_after_fork
from ._operations import Completions, Host, Operation, report_all
from ._signals import ALL_SIGNALS, Mask, current_mask, run_with_mask

Result = TypeVar("Result")

READERS_MAX = 32  # Each reader uses a file descriptor. Only idle readers are evicted.


# Look up select's functions on each call, because gevent and eventlet replace them.
def _is_readable(fd: int, seconds: float) -> bool:
    if not hasattr(select, "poll"):  # eventlet removes it.
        return bool(select.select([fd], [], [], seconds)[0])
    poll = select.poll()
    poll.register(fd, select.POLLIN)
    return bool(poll.poll(seconds * 1000))


def _is_green() -> bool:
    gevent: Any = sys.modules.get("gevent.monkey")
    eventlet: Any = sys.modules.get("eventlet.patcher")
    return bool(
        (gevent is not None and gevent.is_module_patched("threading"))
        or (eventlet is not None and eventlet.is_monkey_patched("thread"))
    )


def _calls_back(operation: Operation) -> bool:
    """Whether the waiting thread or greenlet must call on_waiting once a second."""
    return operation.lock is not None and operation.lock._on_waiting is not None


class _Reader(Completions):
    """A queue whose results a dedicated thread collects while any operation is pending."""

    def __init__(self) -> None:
        super().__init__()
        self.guard = threading.Lock()
        self.runs = False
        self.program_mask = Mask()  # For callbacks, whose child processes inherit it.

    def begin(self, operation: Operation, start: Callable[..., int]) -> None:
        super().begin(operation, start)
        with self.guard:
            if self.runs:
                return
            if _is_green():
                self.start()
            else:
                self.program_mask = current_mask()
                run_with_mask(ALL_SIGNALS, self.start)

    def start(self) -> None:
        threading.Thread(target=self.run, name="redlock", daemon=True).start()
        self.runs = True

    def has_work(self) -> bool:
        # A new thread avoids the guard, so that it is asleep when begin() returns. A fork that
        # skips Python's hooks breaks the child's GIL if a thread is waiting for it.
        if self.operations:
            return True
        with self.guard:
            self.runs = bool(self.operations)
            return self.runs

    def run(self) -> None:
        pause = 1 if _is_green() else 3600  # Real threads call report() themselves.
        report_s = time.monotonic() + pause
        while self.has_work():
            _is_readable(self.fd, max(0, report_s - time.monotonic()))
            self.take()
            if time.monotonic() >= report_s:
                waiting = list(self.operations.items())
                report_all({number: each for number, each in waiting if not _calls_back(each)})
                report_s = time.monotonic() + pause


class _Polled(Completions):
    """Completions that one thread at a time waits for."""

    def __init__(self) -> None:
        super().__init__()
        self.poll = select.poll()
        self.poll.register(self.fd, select.POLLIN)


class Threads(Host):
    """A thread borrows a completion queue from a pool while it waits. Greenlets can outnumber the
    available file descriptors, so one greenlet collects results for all others in its thread."""

    def __init__(self) -> None:
        self.unused: List[_Polled] = []
        self.readers: Dict[int, _Reader] = {}  # Keyed by native thread ID. Usually one entry.
        forget_after_fork(self.unused.clear)
        forget_after_fork(self.readers.clear)

    def me(self) -> object:
        return threading.current_thread() if _is_green() else this_thread()

    async def run(self, operation: Operation, start: Callable[..., int]) -> Operation:
        if _is_green() or not hasattr(select, "poll"):
            return self.run_green(operation, start)
        try:
            completions = self.unused.pop()
        except IndexError:
            completions = _Polled()
        try:
            completions.begin(operation, start)
            while not operation.over:
                # The timeout also lets Python deliver asynchronous exceptions to this thread.
                if not completions.poll.poll(1000):
                    operation.report()
                completions.take()
        finally:
            operation.over = True
            self.unused.append(completions)
        return operation

    def run_green(self, operation: Operation, start: Callable[..., int]) -> Operation:
        operation.ended = threading.Event()
        try:
            self.completions().begin(operation, start)
            # The reader calls report() for the locks without on_waiting.
            while not operation.ended.wait(1 if _calls_back(operation) else None):
                operation.report()
        finally:
            operation.over = True
        return operation

    def start(self, work: Callable[[], object]) -> None:
        if _is_green():  # The work may wait for a result that only this greenlet collects.
            threading.Thread(target=work, name="redlock", daemon=True).start()
        else:
            run_with_mask(self.completions().program_mask, work)

    def completions(self) -> _Reader:
        thread = getattr(threading, "get_native_id", int)() if _is_green() else 0
        if thread not in self.readers:
            if len(self.readers) >= READERS_MAX:  # Most of their threads may have exited.
                for other, reader in list(self.readers.items()):
                    if not reader.runs:
                        self.readers.pop(other, None)
            self.readers[thread] = _Reader()
        return self.readers[thread]


threads = Threads()


def now(steps: Coroutine[Any, Any, Result]) -> Result:
    """Run a coroutine that never yields, and return its result."""
    try:
        steps.send(None)
    except StopIteration as end:
        result: Result = end.value
        return result
    raise AssertionError("the coroutine has yielded")
