"""redlock - a distributed lock over independent Redis or Valkey servers.

    with redlock.Client(["redis://a", "redis://b", "redis://c"]) as client:
        with client.lock("jobs:42", wait=5) as lock:
            ...                          # as long as lock.held

This is for threads, gevent and eventlet; redlock.asyncio and redlock.trio are for event loops. With
gevent and eventlet, patch the standard library before the first lock.

A lock is a lease: it can end before it is released, so ask lock.held right before each step that
needs the lock. A server votes when its answer counts, and a lock needs the votes of a majority.
Times are in seconds.

help(redlock.Client) has the options of a client, and help(redlock.Client.lock) those of a lock.

Errors
    Each is a redlock.Error, and its text says why.

    Held       Another client has the lock. Leave the work to that client, or try later.
    NoQuorum   Too few servers can vote for this client; others may still get the lock. Raise an
               alarm, and run `redlock status`.
    Mismatch   Other clients use other servers, another key format or another longest TTL, and
               `mismatch` is "refuse". Give all clients the same settings.
    Lost       The lease ended before the lock was released or extended. Stop: another client may
               have done the same work.
    NotHeld    A Lost: release() or extend() without a lock. Correct the program.
    Cancelled  Another thread has called cancel(), or has drained or closed the client.
    Any other  An option is wrong, or a thread waits for a lock that it holds. Correct the program.

The startup delay
    A server that has just started looks like one that has crashed and lost its locks, so it does
    not vote until it has run for max_ttl, 60 s by default. Servers that have run for longer usually
    grant the first lock at once. A single server on another machine is an exception: its delay
    begins when the first client connects. The log, or NoQuorum, has the time that is left. For
    tests on throw-away servers, give all clients a short max_ttl.

TLS
    Servers with a rediss:// URL are reached over TLS, which needs OpenSSL 1.1.1 or 3. A wheel
    contains no OpenSSL: it loads the libssl of Python's ssl module, or else the system's.

The end of a process
    A program that ends, also by an exception, releases all its locks, except those of `with`
    blocks with keep=True. So does a child of multiprocessing. After SIGTERM without a handler,
    SIGKILL or os._exit(), the locks end with their TTL. To finish the work first, see
    Client.drain().

Log
    The logger "redlock" warns if a lock without on_waiting has waited for two seconds because of
    the startup delay, or for three because too few servers can vote for another reason. A client
    logs each of the two at most once a minute. The logger also reports exceptions in callbacks.

    It warns once of each of these:
    - Anything that could give a lock two holders: other clients with conflicting settings, a server
      that may evict keys, or one whose failover would go unnoticed.
    - Settings that have no effect: TLS settings without a rediss:// server, and environment
      variables that are named like settings.
    - A thread or task that waits without a limit for a lock that it holds through another object.
    - A lock object with several leases, if a caller that has none of them asks for `held`, `fence`
      or the like.
"""

from __future__ import annotations

import concurrent.futures
import sys
import time
from typing import Any, Callable, Optional, Type, TypeVar

from ._callers import Block, ends_its_block
from ._client import BaseClient, Holder
from ._errors import Cancelled, Error, Held, Lost, Mismatch, NoQuorum, NotHeld
from ._lock import BaseLock
from ._nodes import Nodes
from ._options import Name
from ._threads import now, threads
from ._uses import Use

__all__ = ["Cancelled", "Client", "Error", "Held", "Holder", "Lock", "Lost", "Mismatch"]
__all__ += ["NoQuorum", "NotHeld"]

Result = TypeVar("Result")


class Lock(BaseLock):
    __doc__ = BaseLock.__doc__
    _host = threads

    def acquire(self, blocking: Optional[bool] = True, timeout: Optional[float] = None) -> bool:
        """Acquire the lock, and return True.

        Without arguments this waits as the option `wait` says, and raises Held when that time is
        over. With blocking=False or a timeout, as for a threading.Lock, it returns False instead.
        It raises NoQuorum if too few servers can vote.
        """
        return now(self._acquire(blocking, timeout))

    def extend(self) -> None:
        """Renew the lease for its full TTL from now on. If this fails, the old lease stays valid
        until its end, unless the error is Lost. Raises the same errors as release().

        With the option `token`, this can continue the lease of another process. If that is
        interrupted or fails, the other process keeps its lock."""
        now(self._extend())

    def release(self) -> None:
        """Release the lock. Raises NotHeld if there is nothing to release, and Lost if the lease
        had ended before."""
        now(self._release(self._to_release()))

    def abandon(self, waiting: concurrent.futures.Future[bool]) -> None:
        """End an acquire() that another thread has started, and release the lock if it was
        acquired."""
        while not waiting.done():
            self.cancel()
            time.sleep(0.005)  # acquire() may not have begun yet, so cancel again.
        if waiting.exception() is None and waiting.result():
            use = self._uses.latest.get(waiting)  # A job of a pool is known by its future.
            now(self._exit(use or self._to_end(None), Cancelled, None))

    def __enter__(self) -> Lock:
        use = Use(True, Block.entered_from(sys._getframe().f_back))
        try:
            now(self._take(self._wait, use))
        except BaseException as trouble:
            self._drop(trouble, use)
            raise
        return self

    @ends_its_block
    def __exit__(
        self, kind: Optional[Type[BaseException]], *exception: Any, _block: Optional[Block] = None
    ) -> None:
        use = None
        try:
            use = self._to_end(_block)
            now(self._exit(use, kind, exception[0] if exception else None))
        except BaseException as trouble:
            self._drop(trouble, use or self._to_end(_block), self._keep)
            raise

    def _drop(self, trouble: BaseException, use: Optional[Use], keep: bool = False) -> None:
        """Ctrl-C can come at any moment, also when the lock has just been acquired."""
        if use is not None and not isinstance(trouble, Error):
            mutex, use.in_block = use.mutex, False
            if mutex is not None:
                if keep:
                    mutex.leave()
                mutex.abandon()
            self._uses.end(use)


class Client(BaseClient[Lock]):
    __doc__ = BaseClient.__doc__
    _lock_type = Lock

    def peek(self, resource: Name) -> Optional[Holder]:
        """Return the Holder of the lock, with its owner token and the time left of its lease; or
        None if the lock is free. This asks the servers, and changes nothing there."""
        return now(self._peek(resource))

    def set_nodes(self, nodes: Nodes = None, timeout: Optional[float] = None) -> None:
        """Move to other servers while the program runs. Locks that are held stay held.

        `nodes` is as `urls` of a client; None reads the settings of this machine again. To replace
        all servers, first give every client both lists, as in [*old, "|", *new], and only then the
        new list alone.

        This waits until enough of the new servers can vote; an unused server votes after 61 s,
        however long it has run. When the timeout is over, it raises NoQuorum with the reason of
        each server. The client then keeps its present servers, and changes as soon as it can. To
        cancel that change, call set_nodes() with the present servers."""
        now(self._set_nodes(nodes, timeout))

    def drain(self, timeout: Optional[float] = None) -> bool:
        """Stop acquiring locks, and wait until none is held. Call this before close() when a
        service ends. Calls that wait for a lock raise Cancelled. Locks that are held are renewed
        and released as before. Returns False if the timeout is over and a lock is still held;
        close() releases that lock.

        A signal handler interrupts the work, so it must not wait for the work: use timeout=0 there.
        If threads or tasks do the work, let the main one wait for the signal, and then call
        drain(timeout=20) and close(). In asyncio, loop.add_signal_handler(signal.SIGTERM,
        event.set) ends such a wait."""
        return now(self._drain(timeout))

    def close(self) -> None:
        """Release all locks, end all waits with Cancelled, and disconnect. `with` calls this. The
        lock of a `with` block with keep=True is left, not released."""
        self._close()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *exception: Any) -> None:
        self.close()


def start(call: Callable[..., Result], *arguments: Any) -> concurrent.futures.Future[Result]:
    """Run the call in a new thread: a shared pool may be full of calls that wait for a lock."""
    pool = concurrent.futures.ThreadPoolExecutor(1)
    future = pool.submit(call, *arguments)
    pool.shutdown(wait=False)
    return future
