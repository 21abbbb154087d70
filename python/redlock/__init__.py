"""redlock - distributed locks on independent Redis or Valkey servers (the Redlock algorithm).

    with redlock.Client(["redis://a", "redis://b", "redis://c"]) as client:
        with client.lock("jobs:42", wait=5) as lock:
            ...                          # Work here while lock.held is true.

This module is for threads, gevent and eventlet. For event loops, use redlock.asyncio or
redlock.trio. With gevent or eventlet, monkey-patch the standard library before you use a lock.

You hold a lock once a quorum (a majority) of the servers has granted it. A lock is a lease: it
expires after its TTL unless it is renewed, as a `with` block does. Because renewal can fail, check
lock.held right before each step that needs the lock. All times are in seconds.

See help(redlock.Client) for the client options, and help(redlock.Client.lock) for the lock options.

Errors
    These exceptions derive from redlock.Error. Their messages explain the cause.

    Held       Another client holds the lock, or was competing for it. Try again later. Only with
               unless_held does this prove that another client got the lock.
    NoQuorum   Too few servers can vote, for example because they are unreachable. Other clients
               may still be able to get the lock. Alert an operator, and run `redlock status`.
               With unless_held, it is also raised if the wait ends without a confirmed holder.
    Mismatch   A client with different servers or a different max_ttl may hold the lock, or any
               setting differs and `mismatch` is "refuse". Give all clients the same settings.
    OtherData  A key that a read lock or a fenced lock needs holds an application's data. The
               message names it. Choose another name for the lock, or another key_format.
    Lost       The lease expired or was lost before you released or extended it. Stop working,
               because another client may have done the same work.
    NotHeld    You called release() or extend() without holding the lock, or a call on a shared Lock
               object could mean several leases. A subclass of Lost.
    Cancelled  Another thread called cancel(), or the client was drained or closed.

    A plain Error usually means a bug in the program, such as an invalid option or a thread that
    waits for a lock that it already holds.

The startup delay
    A server that has just started looks like one that has crashed and lost its locks, so it does
    not vote until it has been running for max_ttl (60 s by default). Servers that have been running
    for longer usually grant the first lock immediately. The exception is a single server on another
    machine, whose delay begins when the first client connects. The remaining time appears in the
    log and in the message of NoQuorum. For tests on throwaway servers, give all clients a short
    max_ttl.

TLS
    The client uses TLS for servers with a rediss:// URL, which requires OpenSSL 1.1.1, 3 or 4. The
    wheels do not include OpenSSL. They load the libssl that Python's ssl module uses, or else the
    system's.

Process exit
    When a program or a multiprocessing child exits, even with an uncaught exception, it releases
    the locks that it still holds. A lock that it gave up with leave() or keep=True stays on the
    servers. After SIGKILL, os._exit() or an unhandled SIGTERM, locks remain until their TTL
    expires. To finish the work in progress before exiting, see Client.drain().

    Locks are not released while a thread could still work under them. If a daemon thread is running
    at exit, the locks of a multiprocessing child, or of a client with on_quorum, credentials or
    trace, may therefore expire instead.

Logging
    The "redlock" logger warns when a lock has waited for two seconds because of the startup delay,
    or for three seconds because too few servers can vote for another reason. A client logs each of
    these two warnings at most once a minute, and never for a lock that has on_waiting. The logger
    also reports exceptions that your callbacks raise.

    In addition, it warns once about each of the following:
    - Other clients with conflicting settings, which could give a lock two holders.
    - A lease that expires or is lost inside a `with` block or a decorated function.
    - A lease that is no longer renewed, because the program has dropped its Lock object.
    - Settings that have no effect: TLS settings without a rediss:// server, and environment
      variables that are named like settings.
    - A thread or task that waits indefinitely for a lock that it holds through another Lock object.
    - A thread or task that waits indefinitely on a Lock object whose holder has ended without
      releasing it.
    - leave() in a block that has renewed its lease beyond the ttl that you chose.
"""

from __future__ import annotations

from typing import Any, Optional, Type, TypeVar

from ._callers import ends_its_block
from ._client import BaseClient, Holder
from ._errors import Cancelled, Error, Held, Lost, Mismatch, NoQuorum, NotHeld, OtherData
from ._lock import BaseLock
from ._nodes import Nodes
from ._options import Name
from ._threads import now, threads

__all__ = ["Cancelled", "Client", "Error", "Held", "Holder", "Lock", "Lost", "Mismatch"]
__all__ += ["NoQuorum", "NotHeld", "OtherData"]

_Self = TypeVar("_Self", bound="Lock")


class Lock(BaseLock):
    __doc__ = BaseLock.__doc__
    _host = threads

    def acquire(self, blocking: Optional[bool] = True, timeout: Optional[float] = None) -> bool:
        """Acquire the lock and return True.

        Without arguments, this waits as long as the lock's `wait` option allows, and raises Held if
        another client still holds the lock. With blocking=False or a timeout, it behaves like
        threading.Lock and returns False instead; timeout=-1 waits indefinitely. In either case, it
        raises NoQuorum if it fails because too few servers can vote.

        A caller can hold only one permit or read lock through each Lock object. Waiting for a
        second one raises Error, even with a timeout.
        """
        return now(self._acquire(blocking, timeout))

    def extend(self) -> None:
        """Renew the lease for its full TTL, counted from now.

        Raises the same errors as release(). After any error other than Lost, the existing lease
        remains valid until it expires.

        If the lock has the `token` option, this can take over a lease that another process has
        given up with leave(). If the takeover fails or is interrupted, it releases nothing.
        """
        now(self._extend())

    def release(self) -> None:
        """Release the lock.

        Raises NotHeld if there is nothing to release, as after leave(). Raises Lost if the lease
        had already expired or been lost, and NoQuorum if too few servers answered.
        """
        now(self._release(self._to_release()))

    def leave(self) -> None:
        """Give up the lock without releasing it, so that it stays taken until its lease expires.

        Use this to prevent other clients from repeating the work. Raises Lost if the lock was not
        held to the end. If you call it inside a `with` block, leaving the block does not release
        the lock. A block renews its lease, so if the TTL is meant to count from the start of the
        work, use keep=True or renew=False instead.

        To pass the lease on, read `token` (and `fence`), call this, and only if it succeeds, send
        them to one process, once. Any other way can give the lock two holders: see "Passing a
        lease to another process" in docs/leases.md.
        """
        now(self._keep())

    def __enter__(self: _Self) -> _Self:
        lease = self._new_for_block()
        try:
            now(self._take(self._wait, lease))
            return self._copy(lease)
        except BaseException as exc:
            self._drop(exc, lease, None)
            raise

    @ends_its_block
    def __exit__(
        self, kind: Optional[Type[BaseException]], *exception: Any, _block: Any = None
    ) -> None:
        lease = None
        try:
            lease = self._to_end(_block)
            now(self._exit(lease, kind, exception[0] if exception else None))
        except BaseException as exc:
            self._drop(exc, lease, _block)
            raise


class Client(BaseClient[Lock]):
    __doc__ = BaseClient.__doc__
    _lock_type = Lock

    def peek(self, resource: Name) -> Optional[Holder]:
        """Return the lock's current Holder, or None if the lock is free.

        This queries the servers without changing anything. A semaphore counts as held while any
        of its permits is, and `remaining` is the time until the first of them expires. To check
        only permit i of NAME, ask for "NAME#i".
        """
        return now(self._peek(resource))

    def set_nodes(self, nodes: Nodes = None, timeout: Optional[float] = None) -> None:
        """Switch to a different list of servers without giving up the locks that are held.

        `nodes` has the same form as the client's `urls`; None rereads this machine's settings. To
        replace all servers, first give every client both lists, as in [*old, "|", *new], and only
        then the new list alone.

        The call waits until enough of the new servers can vote. A server that no client has used
        before votes after 61 s, however long it has been running. If the timeout expires first, the
        call raises NoQuorum with the reason for each server. The client then keeps its current
        servers and switches as soon as it can. To cancel the pending switch, call set_nodes() with
        the current servers.
        """
        now(self._set_nodes(nodes, timeout))

    def drain(self, timeout: Optional[float] = None) -> bool:
        """Stop acquiring locks, and wait until all held locks have been released.

        Call this before close() to shut a service down gracefully. Calls that wait for a lock raise
        Cancelled, while locks that are already held are renewed and released as usual. Returns True
        once no lock is held, or False if the timeout expires first; close() then gives up the rest.

        In a signal handler, use timeout=0, because the handler has interrupted the very work that
        it would wait for. If the work runs in other threads or tasks, let the main one wait for the
        signal, and then call drain(timeout=20) and close(). In asyncio, it can wait for an event
        that loop.add_signal_handler(signal.SIGTERM, event.set) sets.
        """
        return now(self._drain(timeout))

    def close(self) -> None:
        """Give up all locks, cancel all waiting calls, and disconnect.

        The waiting calls raise Cancelled. Leaving the client's `with` statement calls this method.

        Locks from acquire() are released at once. A lock whose block is still running is no longer
        renewed: `held` becomes False, on_lost is called, and leaving the block raises Cancelled.
        However, other clients get that lock only when the block ends or the lease expires. With
        keep=True, it always stays until it expires. This method does not wait for such blocks, so
        call drain() first to let them finish.
        """
        self._close()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *exception: Any) -> None:
        self.close()
