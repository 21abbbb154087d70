"""Wrappers for the C library's clients and mutexes, and their cleanup on collection and at exit.

A lock stays held even if the program no longer refers to the lock or to its client:

    if Client().lock("nightly", ttl=60).acquire(blocking=False):
        work()

The library keeps such leases, and an unreferenced client is closed once it holds none. When the
program exits, all clients are closed, which releases their locks. The exception is an adopted lease
whose result has been collected, but whose task has not resumed yet: it stays on the servers.

close() does not wait for a running `with` block, because the block may be waiting for the caller: a
helper thread, a child task, a callback or a signal handler. The C client stays behind to release
the block's lock, and is freed later like an unreferenced one.
"""

from __future__ import annotations

import atexit
import contextlib
import ctypes
import functools
import gc
import math
import sys
import threading
import time
import weakref
from typing import Any, Callable, Dict, List, Optional, Sequence, Set, Tuple

from . import _anchor, _errors
from . import _library as lib
from ._callbacks import ENTRY_POINTS, Callbacks, in_callback, keep, register, unregister
from ._expiry import Dropped, Expiry
from ._forks import forget_after_fork, notice_fork


def _is_foreign(thread: threading.Thread) -> bool:
    """Whether C code has started the thread, as it does that of a client. Python lists such a
    thread as a daemon that cannot be joined, even after it has ended."""
    try:
        if thread.daemon and thread.is_alive():
            thread.join(0)
        return False
    except (AssertionError, RuntimeError):
        return True


def _other_threads() -> List[threading.Thread]:
    """Threads of the program that could still work under a lock when it exits."""
    ending = threading.main_thread(), threading.current_thread()
    return [
        thread
        for thread in threading.enumerate()
        if thread not in ending and thread.name != "redlock" and not _is_foreign(thread)
    ]


class _LastClose:
    """Closes a client, even while the interpreter is finalizing and has cleared this module.

    From then on, Python stops any thread that calls it, so a client with callbacks may never finish
    closing. It cannot stay open either, because a still later callback would crash the process. A
    native thread therefore closes it, and the wait for that thread is limited.
    """

    def __init__(self) -> None:
        libc = ctypes.CDLL(None)
        self.create, self.try_join = libc.pthread_create, getattr(libc, "pthread_tryjoin_np", None)
        self.close, self.sleep = lib.blocking_close_at_exit, libc.usleep
        self.finalizing = sys.is_finalizing
        self.thread = ctypes.c_void_p()
        self.thread_at = lib.by(self.thread)
        self.entry_points = ENTRY_POINTS  # They must outlive the clients.

    def __call__(self, handle: Optional[ctypes.c_void_p], callbacks: int) -> None:
        if not (handle and callbacks and self.finalizing()):
            self.close(handle)
        elif self.create(self.thread_at, None, self.close, handle) == 0:
            for _ in range(100):
                self.sleep(10_000)
                if self.try_join is not None and self.try_join(self.thread, None) == 0:
                    return


class _AtExit:
    """Tracks the open clients, and closes them when the program exits.

    This object is freed once no other thread can run. The clients then release their locks, so that
    the next program need not wait for the leases to expire.
    """

    def __init__(self) -> None:
        self.clients: weakref.WeakSet[OpenClient] = weakref.WeakSet()
        # The handle and callback ID of each unreferenced or closed client that still had a lock
        # when it was last checked.
        self.dropped: List[Tuple[ctypes.c_void_p, int]] = []
        self.is_hooked = False  # Whether hook_multiprocessing() has taken effect.
        self.spared: Set[Mutex] = set()  # Closing their clients must not release them.
        self.remains: weakref.WeakValueDictionary[int, _Remains] = weakref.WeakValueDictionary()

    def close_unused(
        self,
        close: Callable[..., int] = lib.blocking_close_unused,
        is_finalizing: Callable[[], bool] = sys.is_finalizing,
    ) -> None:
        """Close the unreferenced clients that no longer hold a lock."""
        if is_finalizing():  # __del__() is about to close them.
            return
        for _ in range(len(self.dropped)):
            try:
                handle, number = self.dropped.pop(0)
            except IndexError:  # Another thread is handling them.
                return
            # The callbacks of a dropped client can keep its mutexes from ever being freed.
            for reference in self.remains.valuerefs() if number else ():
                remains = reference()
                if remains and remains.callbacks == number and not lib.mutex_held(remains.handle):
                    remains.detach()
            if close(handle) == _errors.EBUSY:
                self.dropped.append((handle, number))
            else:
                unregister(number)
        if self.dropped and _after_collection not in gc.callbacks:
            gc.callbacks.append(_after_collection)

    def close_later(self, handle: ctypes.c_void_p, client: OpenClient) -> None:
        keep(client.callbacks, client.callback_functions)
        self.dropped.append((handle, client.callbacks))
        self.close_unused()

    def hook_multiprocessing(self) -> None:
        """Register a finalizer in a multiprocessing child, because it exits with os._exit()."""
        util: Any = sys.modules.get("multiprocessing.util")
        if util is None or self.is_hooked or not hasattr(util.process, "parent_process"):
            return
        self.is_hooked = True
        if util.process.parent_process() is not None:
            # This priority runs it after the program's own finalizers.
            util.Finalize(None, self.end_child, exitpriority=-100)
        else:  # With the "forkserver" start method, this may be a child that is not set up yet.
            util.register_after_fork(self, _AtExit.hook_again)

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

    def hook_again(self) -> None:
        self.is_hooked = False
        self.hook_multiprocessing()

    # Default arguments stay valid when Python has already cleared the module.
    def __del__(
        self,
        close: _LastClose = _LastClose(),
        is_finalizing: Callable[[], bool] = sys.is_finalizing,
    ) -> None:
        for client in list(self.clients):
            # During finalization, test the counter instead of the guard: a thread that was stopped
            # in call() holds the guard forever, and the locks of gevent and eventlet no longer
            # work.
            late, guard = is_finalizing(), client.guard
            if not client.active_calls if late else guard.acquire(blocking=False):
                handle, client.handle = client.handle, None
                if not late:
                    guard.release()
                client.leave_spared()
                close(handle, client.callbacks)
        while self.dropped:
            close(*self.dropped.pop())


_anchor.end = _AtExit()


def _end() -> _AtExit:
    end: _AtExit = _anchor.end
    return end


def _after_collection(
    phase: str,
    info: Dict[str, int],
    end: Callable[[], Optional[_AtExit]] = weakref.ref(_anchor.end),
) -> None:
    """The last lease of a dropped client may have expired since the previous full collection."""
    cleanup = end() if phase == "stop" and info["generation"] == 2 else None
    if cleanup is not None:
        cleanup.close_unused()


class OpenClient:
    """Wraps a struct redlock_blocking."""

    def __init__(self, urls: Sequence[bytes], options: lib.Options, callbacks: Callbacks) -> None:
        self.handle: Optional[ctypes.c_void_p] = None
        # Whether it was inherited through a fork. Read it through `forked`.
        self.is_inherited = False
        self.lingers = False  # Whether it was closed under a running block.
        notice_fork()
        # The time of the last warning about the restart guard (key True) and about anything else
        # (key False). The guard often follows an outage, whose warning must not suppress it.
        self.logged = {True: -math.inf, False: -math.inf}
        self.fetched_warnings = -math.inf
        # The time and result of the last query by is_in_restart_guard().
        self.restart_guard = -math.inf, False
        # The client must not close while another thread begins an operation. The guard is
        # reentrant, since a signal handler may drain the client in the middle of such a call.
        self.guard = threading.RLock()
        self.active_calls = 0
        self.spared = _end().spared  # All clients share this set.
        self.callback_functions, self.callbacks = callbacks, register(callbacks, options)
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
        end.hook_multiprocessing()
        if self.callbacks:
            _clients_with_callbacks.add(self)

    @property
    def forked(self) -> bool:
        """Whether this is a child of the process that opened the client."""
        notice_fork()
        return self.is_inherited

    def is_stuck(self, is_finalizing: Callable[[], bool] = sys.is_finalizing) -> bool:
        """Whether the client's thread may hang, because it may call Python during finalization."""
        return self.callbacks != 0 and is_finalizing()

    def call(self, function: Callable[[ctypes.c_void_p], Any]) -> int:
        """Call the function with the handle of the client. The function may wait for the thread of
        the client, so that thread must never wait for the guard."""
        self.refuse_callbacks()
        with self.guard:
            self.active_calls += 1
            try:
                return _errors.ECLOSED if self.handle is None else int(function(self.handle))
            finally:
                self.active_calls -= 1

    def refuse_callbacks(self, name: Optional[str] = None) -> None:
        """Raise if the caller must not wait for the client's thread."""
        if not self.callbacks:
            return
        if self.is_stuck():
            raise _errors.Cancelled(_errors.ECLOSED, "the program is exiting", name)
        if in_callback(self.callbacks):
            message = "cannot be called from a client callback: the client would wait for itself"
            raise _errors.Error(_errors.EBUSY, message, name)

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

    def fetch_warnings_now(self) -> bool:
        """Whether a waiting lock should fetch the warnings. False if another has just done so."""
        now = time.monotonic()
        is_due = now - self.fetched_warnings > 0.5
        if is_due:
            self.fetched_warnings = now
        return is_due

    def leave_spared(self) -> None:
        """Give up the spared leases without releasing them. Call this before closing."""
        for mutex in list(self.spared):
            if mutex.client is self:
                mutex.closing = True
                mutex.leave()
                mutex.spare(False)

    def close(self, close: Callable[..., int] = lib.blocking_close_early) -> int:
        if self.is_stuck():
            return 0
        if in_callback(self.callbacks):  # The client's thread cannot join itself.
            return 0 if self.handle is None else _errors.EBUSY
        self.leave_spared()
        with self.guard:
            handle, self.handle = self.handle, None
        if handle is None:
            return 0
        status = int(close(handle))
        if status == _errors.EHELD:  # A block is still running.
            self.lingers = True
            _end().close_later(handle, self)
            return 0
        if status == _errors.EBUSY:  # Called in a callback.
            self.handle = handle
        else:
            unregister(self.callbacks)
        return status

    def __del__(
        self,
        end: Callable[[], Optional[_AtExit]] = weakref.ref(_anchor.end),
        close: _LastClose = _LastClose(),
    ) -> None:
        cleanup = end()
        if cleanup is None or self.is_stuck():  # The program is exiting.
            handle, self.handle = self.handle, None
            close(handle, self.callbacks)
        elif self.handle:
            # A callback may refer to this object and resurrect it. It then counts as closed.
            handle, self.handle = self.handle, None
            cleanup.close_later(handle, self)
        elif not self.lingers:  # It was closed, or never opened.
            unregister(self.callbacks)


class _Remains:
    """Detaches a Mutex that was finalized with a lease, once that object is really freed.

    The garbage collector finalizes a suspended generator and its mutex together, in any order, and
    an event loop closes the generator later still. The generator needs the handle to release its
    lock. This object is created during that collection, so it is not finalized by it.
    """

    def __init__(self, mutex: Mutex) -> None:
        self.handle: ctypes.c_void_p = mutex.handle
        self.callbacks: int = mutex.client.callbacks
        self.report_as = mutex.report_as if lib.mutex_renews(mutex.handle) else None

    def detach(self, detach: Callable[..., Any] = lib.mutex_detach) -> bool:
        address, self.handle.value = self.handle.value, None  # The Mutex shares the handle.
        return bool(detach(address))  # The library keeps a lease that is still held.

    def __del__(
        self,
        end: Callable[[], Optional[_AtExit]] = weakref.ref(_anchor.end),
        is_finalizing: Callable[[], bool] = sys.is_finalizing,
    ) -> None:
        if self.detach() and self.report_as is not None and not is_finalizing():
            Dropped(self.report_as)
        cleanup = end()
        if cleanup is not None:  # This mutex may have been all that kept its client open.
            cleanup.close_unused()


class Mutex:
    """Wraps a struct redlock_mutex, which holds or waits for one lease at a time."""

    __slots__ = (
        "client", "handle", "acquired", "ending", "closing", "expiry", "remains", "scope",
        "report_as", "__weakref__",
    )  # fmt: skip

    def __init__(
        self,
        client: OpenClient,
        handle: ctypes.c_void_p,
        scope: int,
        acquired: bool,
        report_as: Optional[str],
    ) -> None:
        self.client, self.handle, self.scope = client, handle, scope
        self.report_as = report_as  # The lock's name, unless renewal goes on when it is dropped.
        # Whether there is something to release. With a caller-supplied token, that may be the lease
        # of another process.
        self.acquired = acquired
        self.ending: Any = None  # A weak reference to this lease's Ending (_awaited.py), or None.
        self.closing = False  # Whether the lease was given up because the client is closing.
        self.expiry: Optional[Expiry] = None  # Set if the lease belongs to a `with` block.

    def starter(self, what: int, wait_ms: int = 0) -> Callable[..., int]:
        """Return the function with which Completions.begin() starts an operation."""
        return functools.partial(lib.mutex_start, self.handle, what, wait_ms)

    def unwatch(self) -> None:
        """Call this before giving up the lease, which would otherwise be logged as lost."""
        expiry, self.expiry = self.expiry, None
        if expiry is not None:
            expiry.stop()

    def spare(self, on: bool = True) -> None:
        """Set whether the lease stays on the servers if the client closes or the program exits."""
        (self.client.spared.add if on else self.client.spared.discard)(self)

    def leave(
        self,
        cancel: Callable[..., int] = lib.mutex_cancel,
        leave: Callable[..., int] = lib.mutex_leave,
    ) -> None:
        """Cancel any pending operation, and give up the lease without releasing it."""
        if not self.client.is_stuck():
            self.unwatch()
            cancel(self.handle)
            leave(self.handle)

    def loss(self, status: int) -> int:
        """Map a watch's status to the reason for the loss, or to 0 if the lease was given up."""
        if status != _errors.ECANCELED:
            return status
        return _errors.ECLOSED if self.closing else 0

    def abandon(self, end: int = lib.UNLOCK) -> None:
        """Cancel the wait, and release or keep the lock in the background if it has keys."""
        if self.client.is_stuck():
            return
        self.unwatch()
        lib.mutex_cancel(self.handle)
        if self.held or self.client.lingers:
            lib.mutex_start(self.handle, end, 0, None, None)

    def __del__(
        self,
        detach: Callable[..., Any] = lib.mutex_detach,
        end: Callable[[], Optional[_AtExit]] = weakref.ref(_anchor.end),
        is_finalizing: Callable[[], bool] = sys.is_finalizing,
    ) -> None:
        cleanup = end()
        if cleanup is not None and not is_finalizing() and self.held:
            self.remains = _Remains(self)
            cleanup.remains[id(self)] = self.remains
            return
        detach(self.handle)
        self.handle.value = None  # A coroutine that is collected with it may still cancel it.
        if cleanup is not None and self.client.handle is None:
            cleanup.close_unused()  # In a cycle, its client may have been collected first.

    @property
    def held(self) -> bool:
        return lib.mutex_held(self.handle)


_clients_with_callbacks: weakref.WeakSet[OpenClient] = weakref.WeakSet()


@atexit.register
def _close_clients_with_callbacks() -> None:
    """Close the clients that have callbacks, while their threads can still call Python. However,
    daemon threads still run, so a client whose leases they may be using is left to _LastClose."""

    def drain(handle: ctypes.c_void_p) -> int:
        return int(lib.blocking_drain(handle, 0)) if _other_threads() else 0

    notice_fork()
    for client in list(_clients_with_callbacks):
        client.leave_spared()
        if client.call(drain) == 0:
            client.close(lib.blocking_close_at_exit)
    for dropped in list(_end().dropped):
        if dropped[1]:
            _end().dropped.remove(dropped)
            if drain(dropped[0]) != 0:
                _end().dropped.append(dropped)
            else:
                lib.blocking_close_at_exit(dropped[0])


def _after_fork() -> None:
    for client in list(_end().clients):
        client.is_inherited = True
        # A thread of the parent may have held the guard during the fork.
        client.guard, client.active_calls = threading.RLock(), 0
    del _end().dropped[:]
    _end().spared.clear()
    _end().is_hooked = False


forget_after_fork(_after_fork)
