"""Pending operations, and how their results are collected.

The library starts an operation and returns immediately. The result arrives in a completion queue,
whose file descriptor is readable while it contains results. An event loop therefore needs only one
descriptor for any number of waiting tasks. A thread borrows a queue from a pool while it waits.
"""

from __future__ import annotations

import contextlib
import ctypes
import itertools
import logging
import time
from typing import TYPE_CHECKING, Any, Callable, Dict, Iterator, List, Optional

from . import _errors
from . import _library as lib
from ._callers import this_thread

if TYPE_CHECKING:
    from ._lock import BaseLock
    from ._mutex import Mutex

log = logging.getLogger("redlock")

# Shorter waits are not logged. A wait for the restart guard is no passing glitch, so it is logged
# sooner: within 2.5 s, given one report per second.
GUARD_QUIET_S, OTHER_QUIET_S = 1.5, 2.5

_numbers = itertools.count(1)


class Operation:
    """A pending or finished operation."""

    always_has_text = False  # If False, `text` is set only on failure.

    def __init__(self, lock: Optional[BaseLock] = None, mutex: Optional[Mutex] = None) -> None:
        self.lock, self.mutex = lock, mutex  # Set only for an acquire.
        self.over, self.status, self.text = False, 0, b""
        self.holder: Optional[lib.Holder] = None
        self.ended: Any = None  # The event to set, unless the waiting thread collects the result.
        self.since = time.monotonic()

    def end(self) -> None:
        self.over = True
        if self.ended is not None:
            self.ended.set()

    def report(self, may_log: bool = True) -> None:
        """Report why the lock is waiting; call this once a second. The reason goes to on_waiting,
        or else to the log if too few servers have been able to vote for a few seconds."""
        lock, mutex = self.lock, self.mutex
        if lock is None or mutex is None:
            return
        waited = time.monotonic() - self.since
        if waited > GUARD_QUIET_S:
            lock._warn_of_deadlock(mutex)
        on_waiting = lock._on_waiting
        if on_waiting is None and not (may_log and waited > GUARD_QUIET_S):
            return
        why = lib.Why()
        # A wait may never end, so it must not hold back the warnings, which may say why.
        with logging_warnings(mutex, is_wanted=mutex.client.fetch_warnings_now()):
            status = lib.mutex_why(mutex.handle, lib.by(why))
        if status not in _REASONS:
            return
        exc = lock._refusal(why.status, why.text, is_final=False)
        if on_waiting is not None:
            call(on_waiting, lock, exc)
        elif why.status != _errors.EHELD:
            is_guard = mutex.client.is_in_restart_guard()
            if (is_guard or waited > OTHER_QUIET_S) and mutex.client.log_now(is_guard):
                log.warning("%s; waiting for %.0f s", exc, waited)


def call(callback: Callable[..., object], lock: BaseLock, *arguments: Any) -> None:
    """Run a callback of the program. An exception is logged, since no caller could catch it."""
    try:
        callback(lock, *arguments)
    except Exception:
        log.exception("lock %s: exception in a callback", _errors.quoted(lock.name))


def log_warnings(lines: bytes) -> None:
    """Log the library's warnings. The library itself suppresses repetitions."""
    for line in lines.splitlines():
        log.warning("%s", line.decode(errors="backslashreplace"))


_REASONS = {_errors.EHELD, _errors.ENOQUORUM, _errors.EEXPIRED}


class Completions:
    """A completion queue, and the pending operations whose results it will receive."""

    def __init__(self) -> None:
        self.handle = ctypes.c_void_p()
        self.operations: Dict[int, Operation] = {}
        if lib.completions_new(lib.by(self.handle)) != 0:
            raise _errors.Error(-2, "out of memory, or too many open files (ulimit -n)")
        self.fd: int = lib.completions_fd(self.handle)
        self._next = lib.Completion()
        self._error, self._holder = self._next.error, self._next.holder  # They share its memory.
        self._next_at, self._next_size = ctypes.addressof(self._next), ctypes.sizeof(self._next)

    def __del__(self, free: Callable[..., Any] = lib.completions_free) -> None:
        free(self.handle)

    def begin(self, operation: Operation, start: Callable[..., int]) -> None:
        """Start an operation with a function that takes the queue and the `data` of the result."""
        number = next(_numbers)
        self.operations[number] = operation
        status = start(self.handle, number)
        if status != 0:
            del self.operations[number]
            lib.check(status, None, operation.lock.name if operation.lock else None)

    def event(self) -> Any:
        """Create an event of the event loop that serves this queue. One task waits for it, once."""
        raise NotImplementedError

    def take(self) -> None:
        """Collect all available results, and complete their operations."""
        over = self._next
        while lib.completions_take(self.handle, self._next_at, self._next_size):
            if over.warnings:  # They need not be about this operation.
                log_warnings(over.warnings)
            operation = self.operations.pop(over.data, None)
            if operation is not None and not operation.over:  # Otherwise it was abandoned.
                operation.status = status = self._error.status
                if status != 0 or operation.always_has_text:
                    operation.text = self._error.text
                elif self._holder.held:
                    operation.holder = lib.Holder.from_buffer_copy(self._holder)
                operation.end()
            if not self.operations:
                return  # There can be no further results.


@contextlib.contextmanager
def logging_warnings(mutex: Mutex, is_wanted: bool) -> Iterator[None]:
    """Log the warnings up to the end of a call that has no completion to carry them. A watch of the
    lease fetches them, so the mutex must have no lease after the call."""
    completions = None
    if is_wanted:
        with contextlib.suppress(_errors.Error):
            completions = Completions()
            completions.begin(Operation(), mutex.starter(lib.UNTIL_LOST))
    yield
    if completions is not None:
        completions.take()


def report_all(operations: Dict[int, Operation]) -> bool:
    """Call report() for an event loop's pending acquires. Returns whether there are any."""
    waiting: List[Operation] = [
        operation
        for operation in list(operations.values())
        if operation.mutex is not None and not operation.over
    ]
    logged_clients = set()
    for operation in waiting:
        # Of the locks without on_waiting, one for each client may write to the log.
        client = operation.mutex and operation.mutex.client
        uses_log = operation.lock is not None and operation.lock._on_waiting is None
        operation.report(may_log=uses_log and client not in logged_clients)
        if uses_log:
            logged_clients.add(client)
    return bool(waiting)


class Host:
    """Implements waiting for one concurrency model: threads, asyncio or Trio.

    So that the models can share code, every method that waits is a coroutine. An event loop awaits
    it. With threads, run() blocks, so the coroutine never yields and finishes in one step.
    """

    def me(self) -> object:
        """Return the calling task, or else the thread. It supports weak references."""
        return this_thread()

    async def run(self, operation: Operation, start: Callable[..., int]) -> Operation:
        """Start an operation, and wait until it is over."""
        completions = self.completions()
        operation.ended = completions.event()
        completions.begin(operation, start)
        try:
            await operation.ended.wait()
        finally:
            operation.over = True
        return operation

    def completions(self) -> Completions:
        """Return the queue for background operations, whose end() calls into the program."""
        raise NotImplementedError

    def start(self, work: Callable[[], object]) -> None:
        """Run a function that calls into the program, which may block a thread or greenlet."""
        work()
