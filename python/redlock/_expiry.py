"""Logs a lease that ends while its `with` block is still running, or whose lock was dropped.

One thread polls the open blocks, and exits when there are none. A REDLOCK_UNTIL_LOST operation
would wake a thread at the end of every block, and an event loop cannot log while it is blocked.
"""

from __future__ import annotations

import _thread
import atexit
import contextlib
import sys
import threading
import weakref
from typing import TYPE_CHECKING, Callable, Dict, Optional, Union

from ._errors import quoted
from ._forks import forget_after_fork, notice_fork
from ._operations import log
from ._signals import ALL_SIGNALS, run_with_mask

if TYPE_CHECKING:
    from ._mutex import Mutex

INTERVAL_S = 0.1

# Signal handlers and finalizers use locks too, so these rely on atomic operations, not on a mutex.
_watched: Dict[Union[Expiry, Dropped], bool] = {}
_pollers: Dict[str, Optional[_Poller]] = {}  # At most one entry, which is None after the exit.
forget_after_fork(_watched.clear)
forget_after_fork(_pollers.clear)


def _warn(text: str, name: str) -> None:
    with contextlib.suppress(Exception):  # From a log handler of the program.
        log.warning("lock %s: " + text, quoted(name))


class Expiry:
    """Watches one lease, without keeping its mutex alive."""

    def __init__(self, mutex: Mutex, name: str) -> None:
        self.mutex, self.name = weakref.ref(mutex), name
        _watch(self)

    def check(self, warn: Callable[[str, str], None]) -> None:
        mutex = self.mutex()
        if mutex is None:
            _watched.pop(self, False)
        elif not mutex.held and _watched.pop(self, False):
            if mutex.client.handle is not None and not mutex.client.forked:
                warn("the lease expired or was lost before the work had finished", self.name)

    def stop(self) -> None:
        self.check(_warn)
        _watched.pop(self, False)


class Dropped:
    """A lease that is no longer renewed, because the program has dropped its lock. The finalizer
    does not log that itself: a script drops its lock when main() returns, and then exits."""

    def __init__(self, name: str) -> None:
        self.name = name
        _watch(self)

    def check(self, warn: Callable[[str, str], None]) -> None:
        if _watched.pop(self, False):
            warn(
                "it was garbage-collected while it was held, so its lease is no longer renewed: "
                "keep the lock in a variable, and release it",
                self.name,
            )


def _watch(lease: Union[Expiry, Dropped]) -> None:
    _watched[lease] = True
    if not _pollers and not _is_uwsgi_master():
        run_with_mask(ALL_SIGNALS, _Poller().start)


def _is_uwsgi_master() -> bool:
    """The uWSGI master forks without running Python's hooks, so a thread that waits for the GIL
    would hang a worker."""
    worker_id = getattr(sys.modules.get("uwsgi"), "worker_id", None)
    return worker_id is not None and bool(worker_id() == 0)


def _warn_in_thread(text: str, name: str) -> None:
    """Logging would add the poller to threading.enumerate(), as a dummy that cannot be joined."""
    try:
        threading.Thread(target=_warn, args=(text, name), name="redlock", daemon=False).start()
    except RuntimeError:  # No thread can be started.
        _warn(text, name)


class _Poller:
    """Not a threading.Thread, because a block may wait for all threads that Python lists."""

    def __init__(self) -> None:
        self.stopped, self.ended = threading.Lock(), threading.Lock()
        self.stopped.acquire()
        self.ended.acquire()

    def is_chosen(self) -> bool:
        return _pollers.setdefault("only", self) is self

    def start(self) -> None:
        if self.is_chosen():
            try:
                _thread.start_new_thread(self.run, ())
            except RuntimeError:  # No thread can be started. Exiting the block still logs the loss.
                _pollers.clear()

    def run(self) -> None:
        try:
            while not self.stopped.acquire(timeout=INTERVAL_S):
                for expiry in _watched.copy():
                    expiry.check(_warn_in_thread)
                if not _watched:
                    _pollers.clear()
                    if not (_watched and self.is_chosen()):  # A block may just have begun.
                        return
        finally:
            self.ended.release()


@atexit.register
def _stop_polling() -> None:
    """Python does not finalize the objects that a running thread can reach, such as open files."""
    notice_fork()
    poller, _pollers["only"] = _pollers.get("only"), None
    if poller is not None:
        poller.stopped.release()
        poller.ended.acquire(timeout=1)
