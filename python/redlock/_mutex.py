"""Clients and mutexes of the library, and what becomes of them when nothing refers to them.

A lock stays held though the program refers to neither the lock nor its client any more:

    if Client().lock("nightly", ttl=60).acquire(blocking=False):
        work()

The library keeps such leases. A client that was dropped is closed when it has none any more. At the
end of the program all clients are closed, which releases what they hold. The exception is an
adoption whose result was collected while the task that asked for it has not run yet: it is left.
"""

from __future__ import annotations

import atexit
import contextlib
import ctypes
import gc
import math
import sys
import threading
import time
import weakref
from typing import Any, Callable, Dict, List, Optional, Sequence, Set, Tuple

from . import _anchor, _errors
from . import _library as lib
from ._callbacks import ENTRY_POINTS, Callbacks, is_in, keep, lend, take_back
from ._expiry import Expiry
from ._forks import forget_after_fork, notice_fork


def _other_threads() -> List[threading.Thread]:
    """Threads of the program that could still work under a lock when it exits. Python lists a
    thread that C code has started, such as that of a client, even after it has ended."""
    ending = threading.main_thread(), threading.current_thread()
    return [
        thread
        for thread in threading.enumerate()
        if thread not in ending and thread.name != "redlock"
        and not isinstance(thread, threading._DummyThread)
    ]  # fmt: skip


class _LastClose:
    """Closes a client, even if Python has ended and has cleared this module.

    From then on, Python stops any thread that calls it, so a client with callbacks may never finish
    closing. It cannot stay open either, because a still later callback would crash the process. A
    native thread therefore closes it, and the wait for that thread is limited.
    """

    def __init__(self) -> None:
        libc = ctypes.CDLL(None)
        self.create, self.try_join = libc.pthread_create, getattr(libc, "pthread_tryjoin_np", None)
        self.close, self.sleep, self.is_late = lib.blocking_close, libc.usleep, sys.is_finalizing
        self.thread = ctypes.c_void_p()
        self.thread_at = lib.by(self.thread)
        self.entry_points = ENTRY_POINTS  # They must outlive the clients.

    def __call__(self, handle: Optional[ctypes.c_void_p], callbacks: int) -> None:
        if not (handle and callbacks and self.is_late()):
            self.close(handle)
        elif self.create(self.thread_at, None, self.close, handle) == 0:
            for _ in range(100):
                self.sleep(10_000)
                if self.try_join is not None and self.try_join(self.thread, None) == 0:
                    return


class _End:
    """Clients that are open when the program ends.

    This object is freed when no other thread can run any more. The clients then release their
    locks, so that the next program need not wait until the leases are over.
    """

    def __init__(self) -> None:
        self.clients: weakref.WeakSet[OpenClient] = weakref.WeakSet()
        # Of clients that nothing refers to any more, but that had a lock when they were looked at:
        # with the number of their callbacks.
        self.dropped: List[Tuple[ctypes.c_void_p, int]] = []
        self.comes = False  # Before the end of this process, even if it is a child.
        self.spared: Set[Mutex] = set()  # Closing their clients must not release them.
        self.remains: weakref.WeakValueDictionary[int, _Remains] = weakref.WeakValueDictionary()

    def close_unused(
        self,
        close: Callable[..., int] = lib.blocking_close_unused,
        is_late: Callable[[], bool] = sys.is_finalizing,
    ) -> None:
        """Close the clients that were dropped and have no lock any more."""
        if is_late():  # __del__() is about to close them.
            return
        for _ in range(len(self.dropped)):
            try:
                handle, number = self.dropped.pop(0)
            except IndexError:  # Another thread looks after them.
                return
            # The callbacks of a dropped client can keep its mutexes from ever being freed.
            for reference in self.remains.valuerefs() if number else ():
                remains = reference()
                if remains and remains.callbacks == number and not lib.mutex_held(remains.handle):
                    remains.detach()
            if close(handle) == _errors.EBUSY:
                self.dropped.append((handle, number))
            else:
                take_back(number)
        if self.dropped and _after_collection not in gc.callbacks:
            gc.callbacks.append(_after_collection)

    def come_in_time(self) -> None:
        """Children of multiprocessing end by os._exit(), after their finalizers."""
        util: Any = sys.modules.get("multiprocessing.util")
        if util is None or self.comes or not hasattr(util.process, "parent_process"):
            return
        self.comes = True
        if util.process.parent_process() is not None:
            util.Finalize(None, self.end_child, exitpriority=-100)  # After those of the program.
        else:  # It may be a child that does not know yet: see its start method "forkserver".
            util.register_after_fork(self, _End.come_again)

    def end_child(self) -> None:
        """Older versions of Python wait for a child's threads only after its finalizers."""
        if all(thread.daemon for thread in _other_threads()):
            self.close_if_alone()
        else:
            with contextlib.suppress(RuntimeError):  # Without a thread, the leases expire.
                threading.Thread(target=self.outlast_threads, name="redlock", daemon=False).start()

    def outlast_threads(self) -> None:
        running = [threading.main_thread()]
        while running:
            running[0].join()
            running = [each for each in _other_threads() if each.is_alive() and not each.daemon]
        self.close_if_alone()

    def close_if_alone(self) -> None:
        """Daemon threads run until os._exit(), so it is never safe to release under them."""
        if not _other_threads():
            self.__del__()

    def come_again(self) -> None:
        self.comes = False
        self.come_in_time()

    # Default arguments stay valid when Python has already cleared the module.
    def __del__(
        self,
        close: _LastClose = _LastClose(),
        is_late: Callable[[], bool] = sys.is_finalizing,
    ) -> None:
        for client in list(self.clients):
            # A thread that was stopped while it began something has the guard for ever, and guards
            # of gevent and eventlet cannot be used any more.
            late, guard = is_late(), client.guard
            if not client.begins if late else guard.acquire(blocking=False):
                handle, client.handle = client.handle, None
                if not late:
                    guard.release()
                client.leave_spared()
                close(handle, client.callbacks)
        while self.dropped:
            close(*self.dropped.pop())


_anchor.end = _End()


def _end() -> _End:
    end: _End = _anchor.end
    return end


def _after_collection(
    phase: str, info: Dict[str, int], end: Callable[[], Optional[_End]] = weakref.ref(_anchor.end)
) -> None:
    """The last lease of a dropped client may have expired since the previous full collection."""
    others = end() if phase == "stop" and info["generation"] == 2 else None
    if others is not None:
        others.close_unused()


class OpenClient:
    """A client of the library."""

    def __init__(self, urls: Sequence[bytes], options: lib.Options, callbacks: Callbacks) -> None:
        self.handle: Optional[ctypes.c_void_p] = None
        self.is_parents = False  # See forked.
        notice_fork()
        # When it last warned of the restart guard (True), and of anything else. The guard often
        # follows an outage, whose warning must not hide it.
        self.logged = {True: -math.inf, False: -math.inf}
        self.restart_guard = -math.inf, False  # When is_in_restart_guard() last asked; its answer.
        # The client must not close while another thread begins an operation. The guard is
        # reentrant, since a signal handler may drain the client in the middle of such a call.
        self.guard = threading.RLock()
        self.begins = 0
        self.spared = _end().spared  # Of all clients.
        self.lent, self.callbacks = callbacks, lend(callbacks, options)
        why, handle = lib.Why(), ctypes.c_void_p()
        texts = (ctypes.c_char_p * len(urls))(*urls)
        status = lib.blocking_open(lib.by(handle), texts, len(urls), lib.by(options), lib.by(why))
        lib.check(status, why)
        self.handle = handle
        # After a success, any text but "ok" is a warning, for example about unused TLS settings.
        self.warning = b"" if why.text == lib.strerror(0) else why.text
        end = _end()
        end.clients.add(self)
        end.close_unused()
        end.come_in_time()
        if self.callbacks:
            _callers.add(self)

    @property
    def forked(self) -> bool:
        """Whether this is a child of the process that opened the client."""
        notice_fork()
        return self.is_parents

    def is_stuck(self, is_late: Callable[[], bool] = sys.is_finalizing) -> bool:
        """Whether its thread may never answer, because it has called Python after Python ended."""
        return self.callbacks != 0 and is_late()

    def call(self, function: Callable[[ctypes.c_void_p], Any]) -> int:
        """Call the function with the handle of the client. The function may wait for the thread of
        the client, so that thread must never wait for the guard."""
        self.refuse_callbacks()
        with self.guard:
            self.begins += 1
            try:
                return _errors.ECLOSED if self.handle is None else int(function(self.handle))
            finally:
                self.begins -= 1

    def refuse_callbacks(self, name: Optional[str] = None) -> None:
        """Call this before waiting for the thread of the client."""
        if self.is_stuck():
            raise _errors.Cancelled(_errors.ECLOSED, "the program is exiting", name)
        if is_in(self.callbacks):
            words = "cannot be called from a client callback: the client would wait for itself"
            raise _errors.Error(_errors.EBUSY, words, name)

    def is_in_restart_guard(self) -> bool:
        """Whether a server that is connected does not vote yet, as it is new or was restarted.

        The caller must have a mutex of this client, which keeps the handle valid. Holding
        self.guard instead could deadlock with a callback that runs on the client's thread."""
        asked, found = self.restart_guard
        if time.monotonic() - asked < 0.5:  # Every waiting lock asks once a second.
            return found
        handle, node, stats, found = self.handle, 0, lib.NodeStats(), False
        into = lib.by(stats), ctypes.sizeof(stats)
        while not found and lib.blocking_node_stats(handle, node, *into) == 0:
            found = stats.state == lib.NODE_UP and stats.guard_now_ms > 0 and not stats.can_vote_now
            node += 1
        self.restart_guard = time.monotonic(), found
        return found

    def log_now(self, of_restart_guard: bool) -> bool:
        """Whether to log now. False if such a warning was logged within the last minute."""
        with self.guard:
            may = time.monotonic() - self.logged[of_restart_guard] > 60
            if may:
                self.logged[of_restart_guard] = time.monotonic()
        return may

    def leave_spared(self) -> None:
        """Call this before the client is closed."""
        for mutex in list(self.spared):
            if mutex.client is self:
                mutex.closing = True
                mutex.leave()
                mutex.spare(False)

    def close(self) -> int:
        if self.is_stuck():
            return 0
        if is_in(self.callbacks):  # The thread of the client cannot wait for its own end.
            return 0 if self.handle is None else _errors.EBUSY
        self.leave_spared()
        with self.guard:
            handle, self.handle = self.handle, None
        status = int(lib.blocking_close(handle))
        if status == _errors.EBUSY:  # Called in a callback.
            self.handle = handle
        else:
            take_back(self.callbacks)
        return status

    def __del__(
        self,
        end: Callable[[], Optional[_End]] = weakref.ref(_anchor.end),
        close: _LastClose = _LastClose(),
    ) -> None:
        others = end()
        if others is None or self.is_stuck():  # The program ends.
            handle, self.handle = self.handle, None
            close(handle, self.callbacks)
        elif self.handle:
            # A callback may refer to this object, and so bring it back: then it counts as closed.
            handle, self.handle = self.handle, None
            keep(self.callbacks, self.lent)
            others.dropped.append((handle, self.callbacks))
            others.close_unused()
        else:  # It was closed, or never opened.
            take_back(self.callbacks)


class _Remains:
    """Detaches a Mutex that was finalized with a lease, once that object is really freed.

    The garbage collector finalizes a suspended generator and its mutex together, in any order, and
    an event loop closes the generator later still. The generator needs the handle to release its
    lock. This object is created during that collection, so it is not finalized by it.
    """

    def __init__(self, handle: ctypes.c_void_p, callbacks: int) -> None:
        self.handle, self.callbacks = handle, callbacks

    def detach(self, detach: Callable[..., Any] = lib.mutex_detach) -> None:
        address, self.handle.value = self.handle.value, None  # The Mutex shares the handle.
        detach(address)  # The library keeps what is held.

    def __del__(self, end: Callable[[], Optional[_End]] = weakref.ref(_anchor.end)) -> None:
        self.detach()
        others = end()
        if others is not None:  # This mutex may have been all that kept its client open.
            others.close_unused()


class Mutex:
    """A mutex of the library: it has one lease at a time, or waits for one."""

    __slots__ = (
        "client", "handle", "acquired", "ending", "closing", "expiry", "remains", "__weakref__",
    )  # fmt: skip

    def __init__(self, client: OpenClient, handle: ctypes.c_void_p, acquired: bool) -> None:
        self.client = client
        self.handle = handle
        # Whether there is something to release. With a token of the program, that may be the lease
        # of another process.
        self.acquired = acquired
        self.ending: Any = None  # What waits for the end of this lease: see Ending.
        self.closing = False  # Its lease is left because the client closes.
        self.expiry: Optional[Expiry] = None  # If the lease belongs to a block.

    def unwatch(self) -> None:
        """Call this before giving up the lease, which would otherwise be logged as lost."""
        expiry, self.expiry = self.expiry, None
        if expiry is not None:
            expiry.stop()

    def spare(self, on: bool = True) -> None:
        """Whether the lease stays on the servers if the client is closed, or the program ends."""
        (self.client.spared.add if on else self.client.spared.discard)(self)

    def leave(
        self,
        cancel: Callable[..., int] = lib.mutex_cancel,
        leave: Callable[..., int] = lib.mutex_leave,
    ) -> None:
        """End what is under way, and give up the lease without releasing it."""
        if not self.client.is_stuck():
            self.unwatch()
            cancel(self.handle)
            leave(self.handle)

    def loss(self, status: int) -> int:
        """Why the lease is lost, given the status of its watch. 0: the program has given it up."""
        if status != _errors.ECANCELED:
            return status
        return _errors.ECLOSED if self.closing else 0

    def abandon(self) -> None:
        """End the wait, and release the lock in the background if it is held."""
        if self.client.is_stuck():
            return
        self.unwatch()
        lib.mutex_cancel(self.handle)
        if self.held:
            lib.mutex_start(self.handle, lib.UNLOCK, 0, None, None)

    def __del__(
        self,
        detach: Callable[..., Any] = lib.mutex_detach,
        end: Callable[[], Optional[_End]] = weakref.ref(_anchor.end),
        is_late: Callable[[], bool] = sys.is_finalizing,
    ) -> None:
        others = end()
        if others is not None and not is_late() and self.held:
            self.remains = _Remains(self.handle, self.client.callbacks)
            others.remains[id(self)] = self.remains
            return
        detach(self.handle)
        self.handle.value = None  # A coroutine that is collected with it may still cancel it.
        if others is not None and self.client.handle is None:
            others.close_unused()  # In a cycle, its client may have been collected first.

    @property
    def held(self) -> bool:
        return bool(lib.mutex_held(self.handle))


_callers: weakref.WeakSet[OpenClient] = weakref.WeakSet()


@atexit.register
def _close_callers() -> None:
    """Threads of the library cannot call Python any more when it has ended. However, daemon threads
    still run now, so a client whose leases they may be using is left to _LastClose."""

    def drain(handle: ctypes.c_void_p) -> int:
        return int(lib.blocking_drain(handle, 0)) if _other_threads() else 0

    notice_fork()
    for client in list(_callers):
        client.leave_spared()
        if client.call(drain) != _errors.ETIMEDOUT:
            client.close()
    for dropped in list(_end().dropped):
        if dropped[1]:
            _end().dropped.remove(dropped)
            if drain(dropped[0]) == _errors.ETIMEDOUT:
                _end().dropped.append(dropped)
            else:
                lib.blocking_close(dropped[0])


def _after_fork() -> None:
    for client in list(_end().clients):
        client.is_parents = True
        client.guard, client.begins = threading.RLock(), 0  # A thread that is not here may have it.
    del _end().dropped[:]
    _end().spared.clear()
    _end().comes = False


forget_after_fork(_after_fork)
