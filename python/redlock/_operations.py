"""Operations that are under way, and how to learn that they are over.

The library begins an operation and returns at once. The result is later collected from a set of
completions, whose file is readable while results are there. So any number of waiting tasks need one
file per event loop. A thread borrows a set while it waits, and leaves it to the next thread.
"""

from __future__ import annotations

import ctypes
import itertools
import logging
import time
from typing import TYPE_CHECKING, Any, Callable, Dict, List, Optional

from . import _errors
from . import _library as lib
from ._forks import forget_after_fork as forget_after_fork  # noqa: F401

if TYPE_CHECKING:
    from ._lock import BaseLock
    from ._mutex import Mutex

log = logging.getLogger("redlock")

# Shorter waits are not logged. The restart guard is certain, so it is logged sooner: with a report
# each second, within 2.5 s.
GUARD_QUIET_S, OTHER_QUIET_S = 1.5, 2.5

_numbers = itertools.count(1)


class Operation:
    """An operation, under way or over. In end(), subclasses wake the thread or task that waits."""

    always_has_text = False  # Else only if it fails.

    def __init__(self, lock: Optional[BaseLock] = None, mutex: Optional[Mutex] = None) -> None:
        self.lock, self.mutex = lock, mutex  # If it acquires a lock.
        self.over, self.status, self.text = False, 0, b""
        self.holder: Optional[lib.Holder] = None
        self.since = time.monotonic()

    def end(self) -> None:
        self.over = True

    def report(self, may_log: bool = True) -> None:
        """Call this once a second while the lock waits. It reports why: to on_waiting; or to the
        log, if too few servers could vote for a few seconds."""
        lock, mutex = self.lock, self.mutex
        if lock is None or mutex is None:
            return
        waited = time.monotonic() - self.since
        if waited > GUARD_QUIET_S:
            lock._warn_of_own_lease(mutex)
        on_waiting = lock._on_waiting
        if on_waiting is None and not (may_log and waited > GUARD_QUIET_S):
            return
        why = lib.Why()
        if lib.mutex_why(mutex.handle, lib.by(why)) not in _REASONS:
            return
        trouble = lock._refusal(why.status, why.text, is_final=False)
        if on_waiting is not None:
            call(on_waiting, lock, trouble)
        elif why.status != _errors.EHELD:
            is_guard = mutex.client.is_in_restart_guard()
            if (is_guard or waited > OTHER_QUIET_S) and mutex.client.log_now(is_guard):
                log.warning("%s; waiting for %.0f s", trouble, waited)


def call(callback: Callable[..., object], lock: BaseLock, *arguments: Any) -> None:
    """Run a callback of the program. An exception is logged, since no caller could catch it."""
    try:
        callback(lock, *arguments)
    except Exception:
        log.exception("lock %s: exception in a callback", _errors.quoted(lock.name))


def log_warnings(lines: bytes) -> None:
    """The library has worded them, and gives each only once."""
    for line in lines.splitlines():
        log.warning("%s", line.decode(errors="backslashreplace"))


_REASONS = {_errors.EHELD, _errors.ENOQUORUM, _errors.EEXPIRED}


class Completions:
    """Where operations report that they are over."""

    def __init__(self) -> None:
        self.handle = ctypes.c_void_p()
        self.operations: Dict[int, Operation] = {}
        if lib.completions_new(lib.by(self.handle)) != 0:
            raise _errors.Error(-2, "out of memory, or too many open files (ulimit -n)")
        self.fd: int = lib.completions_fd(self.handle)
        self._next = lib.Completion()
        self._next_at, self._next_size = ctypes.addressof(self._next), ctypes.sizeof(self._next)

    def __del__(self, free: Callable[..., Any] = lib.completions_free) -> None:
        free(self.handle)

    def begin(self, operation: Operation, function: Callable[..., int], *arguments: Any) -> None:
        number = next(_numbers)
        self.operations[number] = operation
        status = function(*arguments, self.handle, number)
        if status != 0:
            del self.operations[number]
            lib.check(status, None, operation.lock.name if operation.lock else None)

    def take(self) -> None:
        """End all operations that are over."""
        over = self._next
        while lib.completions_take(self.handle, self._next_at, self._next_size):
            if over.warnings:  # They need not be about this operation.
                log_warnings(over.warnings)
            operation = self.operations.pop(over.data, None)
            if operation is not None and not operation.over:  # Else nothing waits for it any more.
                operation.status = status = over.error.status
                if status != 0 or operation.always_has_text:
                    operation.text = over.error.text
                elif over.holder.held:
                    operation.holder = lib.Holder.from_buffer_copy(over.holder)
                operation.end()
            if not self.operations:
                return  # Nothing else can be over.


def report_all(operations: Dict[int, Operation]) -> bool:
    """Once a second for all operations of an event loop. Returns whether any waits for a lock."""
    waiting: List[Operation] = [
        operation
        for operation in list(operations.values())
        if operation.mutex is not None and not operation.over
    ]
    heard = set()
    for operation in waiting:
        # Of the locks without on_waiting, one for each client may write to the log.
        client = operation.mutex and operation.mutex.client
        speaks = operation.lock is not None and operation.lock._on_waiting is None
        operation.report(may_log=speaks and client not in heard)
        if speaks:
            heard.add(client)
    return bool(waiting)


class Host:
    """How programs of one kind wait.

    In the files that all kinds share, a method that waits is a coroutine. An event loop awaits it.
    With threads the coroutine never yields, since run() blocks: so it ends in one step.
    """

    def me(self) -> object:
        """The thread or task that calls, or the host itself. It can be referred to weakly."""
        raise NotImplementedError

    async def run(
        self,
        lock: Optional[BaseLock],
        mutex: Optional[Mutex],
        function: Callable[..., int],
        *arguments: Any,
    ) -> Operation:
        """Begin an operation, and wait for its end. lock and mutex: if it acquires a lock."""
        raise NotImplementedError

    def completions(self) -> Completions:
        """Where operations report whose end() calls the program."""
        raise NotImplementedError

    def start(self, work: Callable[[], object]) -> None:
        """Run work that calls the program. With threads or greenlets, the program may block
        there."""
        work()

    def event(self) -> Any:
        """A new event of this kind of event loop."""
        raise NotImplementedError
