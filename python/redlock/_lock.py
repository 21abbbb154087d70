"""What a lock does, for threads and event loops alike.

Methods that wait are coroutines here: see Host.
"""

from __future__ import annotations

import contextlib
import ctypes
from typing import TYPE_CHECKING, Any, Awaitable, Callable, Iterable, List, NoReturn, Optional, Set
from typing import Type

from . import _errors
from . import _library as lib
from ._errors import Cancelled, Error, Held, NoQuorum, NotHeld
from ._mutex import Mutex, OpenClient
from ._operations import Host, Operation, call
from ._options import Name, Names, check_callbacks, option_ms, option_number, to_bytes, wait_ms
from ._uses import Uses

if TYPE_CHECKING:
    from ._client import BaseClient

_DEFAULTS = lib.LockOptions()
lib.lock_options_init(lib.by(_DEFAULTS), ctypes.sizeof(_DEFAULTS))

# If a waiting task is destroyed, the garbage collector must not finalize its mutex first: the task
# still has to release what was granted.
_waiting: Set[Mutex] = set()


class Unsent:
    """An object that cannot be sent to another process, since it has connections."""

    def __reduce__(self) -> NoReturn:
        kind = type(self).__name__
        raise TypeError(f"a redlock {kind} cannot be sent to another process: make one there")


class BaseLock(Unsent):
    """A lock for one name, or for several at once: all of them or none. Client.lock() makes one,
    and describes its options. Use `with` (in an event loop: `async with`), or acquire() and
    release(). `with` raises Held when the wait is over, and Lost at its end if the lease had ended.

    Threads and tasks can share a lock object, unless it has a token. Those that use the object at
    the same time have a lease each, and `held`, extend() and release() are about the caller's
    lease. Any other thread or task may ask about the only lease, and extend it. It may also release
    that lease, unless a `with` block holds it.

    A lock stays held even if the program no longer refers to this object: until its lease ends or,
    with renew=True, until the client is closed or the program ends. So use `with`, or release().
    """

    _host: Host  # What the lock is used by: threads, or event loops of one kind.

    def __init__(
        self,
        client: BaseClient[Any],
        resource: Names,
        wait: Optional[float] = None,
        ttl: float = 0,
        renew: bool = False,
        fence: bool = False,
        token: Optional[Name] = None,
        *,
        shared: bool = False,
        permits: int = 0,
        unless_held: bool = False,
        quorum_wait: Optional[float] = None,
        keep: bool = False,
        max_hold: float = 0,
        at_risk: float = 0,
        on_at_risk: Optional[Callable[[Any], object]] = None,
        on_lost: Optional[Callable[[Any], object]] = None,
        on_waiting: Optional[Callable[[Any, Error], object]] = None,
    ) -> None:
        names: Any = resource
        if isinstance(resource, (str, bytes)) or not isinstance(resource, Iterable):
            names = [resource]
        self._client, self._names = client, [to_bytes("resource", name) for name in names]
        self._wait, self._keep, self._permits = wait, keep, option_number("permits", permits)
        wait_ms(wait)  # Raises if it is no number.
        self._on_at_risk, self._on_lost, self._on_waiting = on_at_risk, on_lost, on_waiting
        check_callbacks(self.name, on_at_risk=on_at_risk, on_lost=on_lost, on_waiting=on_waiting)
        options: Any
        if permits:
            options = lib.SemaphoreOptions()
            lib.semaphore_options_init(lib.by(options), ctypes.sizeof(options))
            if token is not None or shared or unless_held or keep or len(self._names) != 1:
                words = "permits: not with several names, token, shared, unless_held or keep"
                raise Error(_errors.EINVAL, words, self.name)
        else:
            options = lib.LockOptions.from_buffer_copy(_DEFAULTS)
            options.shared, options.unless_held = shared, unless_held
            if shared and keep:
                raise Error(_errors.EINVAL, "keep: not with shared", self.name)
        if ttl != 0:
            options.ttl_ms = option_ms("ttl", ttl)
        if at_risk != 0:
            options.at_risk_ms = option_ms("at_risk", at_risk)
        if max_hold != 0:
            options.max_hold_ms = option_ms("max_hold", max_hold)
        if quorum_wait is not None:
            options.quorum_wait_ms = max(option_ms("quorum_wait", quorum_wait), 1)  # 0: no limit.
        options.auto_renew, options.fence = renew, fence
        if token is not None:
            self._token = ctypes.create_string_buffer(to_bytes("token", token))
            options.token, options.token_len = ctypes.addressof(self._token), len(self._token) - 1
        self._options, self._own_token = options, token is not None
        self._uses = Uses()
        self._unused: List[Mutex] = [self._new_mutex(client._open_client())]

    # Mutexes.

    @property
    def name(self) -> str:
        """The name of the lock. Several are separated by commas."""
        return ", ".join(name.decode(errors="backslashreplace") for name in self._names)

    def _new_mutex(self, client: OpenClient) -> Mutex:
        why, handle, names, count = lib.Why(), ctypes.c_void_p(), self._names, len(self._names)
        at, options = lib.by(handle), lib.by(self._options)
        first = (names[0], len(names[0])) if names else ()

        def make(of: ctypes.c_void_p) -> Any:
            # Here, since threads that share this object come here one after the other.
            self._options.error = ctypes.addressof(why)
            if self._permits:
                return lib.mutex_new_permit(at, of, *first, self._permits, options)
            if count == 1:
                return lib.mutex_new(at, of, *first, options)
            all_names = (lib.Resource * count)(*[lib.Resource(name, len(name)) for name in names])
            return lib.mutex_new_all(at, of, all_names, count, options)

        status = client.call(make)
        if status != 0:
            lib.check(status, why, self.name)
        return Mutex(client, handle, self._own_token)

    def _get_unused(self) -> Mutex:
        client = self._client._open_client()
        while self._unused:
            mutex = self._unused.pop()
            if mutex.client is client:  # Else the mutex belongs to a parent process.
                return mutex
        return self._new_mutex(client)

    def _get_for_other_process(self) -> Mutex:
        """A mutex for the lease that another process may hold with the same token. Raises NotHeld
        if another thread or task uses this object."""
        if self._uses.all():
            raise self._not_held(_errors.EEXPIRED)
        return self._get_unused()

    def _mine(self) -> Optional[Mutex]:
        return self._uses.find(self._host.me())

    def _got(self, me: object, mutex: Mutex) -> None:
        mutex.acquired, mutex.ending = True, None
        self._uses.got(me, mutex)
        if self._on_at_risk is not None:  # First, since the lease may be over already.
            Watch(self, mutex, lib.UNTIL_AT_RISK, self._on_at_risk).begin()
        if self._on_lost is not None:
            Watch(self, mutex, lib.UNTIL_LOST, self._on_lost).begin()

    def _forget(self, mutex: Mutex, reuse: bool = True) -> None:
        self._uses.forget(mutex)
        if reuse and not self._unused:
            self._unused.append(mutex)

    # Operations.

    def _run(self, mutex: Mutex, what: int, wait: int = 0) -> Awaitable[Operation]:
        """Run the operation to its end."""
        mutex.client.refuse_callbacks(self.name)
        waits = (self, mutex) if what == lib.LOCK else (None, None)
        return self._host.run(*waits, lib.mutex_start, mutex.handle, what, wait)

    async def _take(self, wait: Optional[float], in_block: bool = False) -> None:
        me, limit = self._host.me(), wait_ms(wait)
        mine = self._uses.own(me)
        if mine is not None and mine.held:
            if wait is not None:  # The wait would be in vain.
                raise Held(_errors.EHELD, "held by this thread or task", self.name)
            words = "held by this thread or task, which would wait for itself"
            raise Error(_errors.EBUSY, words, self.name)
        if self._own_token and self._uses.is_busy(me):  # They would release each other's lease.
            words = "token: only one thread or task at a time can use this lock object"
            raise Error(_errors.EBUSY, words, self.name)
        mutex, waiting = self._get_unused(), _waiting
        try:
            waiting.add(mutex)
            self._uses.begin(me, mutex)
            operation = await self._run(mutex, lib.LOCK, limit)
            if operation.status == 0:
                self._got(me, mutex)
                if in_block:
                    self._uses.enter(me)
                return
        except BaseException:  # Ctrl-C, a task that was cancelled, a time limit.
            self._abandon(mutex)
            raise
        finally:
            waiting.discard(mutex)
        self._forget(mutex)
        raise lib.lock_error(operation.status, operation.text, self.name)

    def _abandon(self, mutex: Mutex) -> None:
        mutex.abandon()
        self._forget(mutex, reuse=False)

    async def _acquire(self, blocking: bool, timeout: Optional[float]) -> bool:
        if blocking and timeout is None:
            await self._take(self._wait)
            return True
        if not blocking:
            timeout = 0
        try:
            await self._take(None if timeout == -1 else timeout)
            return True
        except Held:
            return False

    async def _extend(self) -> None:
        mutex = self._mine() or self._get_for_other_process()
        if self._own_token and not mutex.held:
            operation = await self._adopt(mutex)
        else:
            try:
                operation = await self._run(mutex, lib.EXTEND)
            except BaseException:  # The lease stays as it is.
                lib.mutex_cancel(mutex.handle)
                raise
        if operation.status in (_errors.EEXPIRED, _errors.ELOST) and not mutex.acquired:
            raise self._not_held(operation.status)
        if operation.status != 0:
            raise lib.lock_error(operation.status, operation.text, self.name)

    async def _adopt(self, mutex: Mutex) -> Operation:
        """Continue the lease of another process. For the library, the program knows of a success
        once it is collected. But an exception or close() can still come before this returns."""
        known = self._uses.has(mutex)  # It has had a lease before, which has ended.
        try:
            mutex.spare()
            operation = await self._run(mutex, lib.EXTEND)
            if operation.status == 0 and mutex.closing:
                operation.status = _errors.ECLOSED
            if operation.status == 0:
                self._got(self._host.me(), mutex)
            return operation
        except BaseException:
            mutex.leave()
            if not known:
                self._forget(mutex, reuse=False)
            raise
        finally:
            mutex.spare(False)

    async def _release(self, mutex: Optional[Mutex]) -> None:
        if mutex is None:
            mutex = self._get_for_other_process()
        elif mutex.client.forked:
            self._forget(mutex)
            raise NotHeld(_errors.EFORKED, "the lock belongs to the parent process", self.name)
        try:
            operation = await self._run(mutex, lib.UNLOCK)
        except BaseException:
            self._abandon(mutex)
            raise
        if operation.status == _errors.EBUSY:  # Another thread uses the mutex.
            raise lib.lock_error(operation.status, operation.text, self.name)
        acquired, mutex.acquired = mutex.acquired, False
        self._forget(mutex)
        if operation.status in (_errors.EEXPIRED, _errors.ELOST) and not acquired:
            raise self._not_held(operation.status)
        if operation.status != 0:
            raise lib.lock_error(operation.status, operation.text, self.name)

    def _not_held(self, status: int) -> NotHeld:
        others = self._uses.all() or self._uses.is_rival(self._host.me())
        here = " by this thread or task" if others else ""
        words = f"the lock is not held{here}: it was released before, or never acquired"
        return NotHeld(status, words, self.name)

    async def _exit(self, kind: Optional[Type[BaseException]]) -> None:
        mutex, was_left = self._uses.end_block(self._host.me())
        if was_left:
            return
        try:
            # Without a lease, do not release by the token: another process may have continued it.
            if mutex is None:
                raise self._not_held(_errors.EEXPIRED)
            if self._keep or (self._own_token and not mutex.held and not mutex.client.forked):
                self._leave(mutex)
            else:
                await self._release(mutex)
        except NoQuorum:
            pass  # The work is done. The client asks the other servers later, or the lease ends.
        except Error:
            if kind is None:  # Else the exception of the block is reported.
                raise

    # Methods that ask no server.

    def leave(self) -> None:
        """Give up the lock without releasing it: no other client gets it until the lease ends. Use
        this so that the work is not done again, or to hand the lease over to a process that has its
        token. Inside `with`, the end of the block then does nothing."""
        self._leave(self._mine())

    def _leave(self, mutex: Optional[Mutex]) -> None:
        status = _errors.EEXPIRED if mutex is None else lib.mutex_leave(mutex.handle)
        if mutex is not None and status in (0, _errors.EEXPIRED, _errors.ELOST):
            if status == 0:
                self._uses.note_left(mutex)
            mutex.acquired = False
            self._forget(mutex)
        lib.check(status, None, self.name)

    def cancel(self) -> bool:
        """End another thread's acquire() or extend(). False: none has begun."""
        return any([lib.mutex_cancel(mutex.handle) == 0 for mutex in self._uses.all()])

    def locked(self) -> bool:
        """The same as held: whether this object has the lock. For other clients, see
        Client.peek()."""
        return self.held

    @property
    def held(self) -> bool:
        """Whether the lease is valid at this moment. This asks no server."""
        mutex = self._mine()
        return mutex is not None and mutex.held

    @property
    def validity(self) -> float:
        """How long the lease is still valid; 0 if the lock is not held."""
        mutex = self._mine()
        return 0.0 if mutex is None else float(lib.mutex_validity_ms(mutex.handle) / 1000)

    @property
    def fence(self) -> int:
        """The fencing token; 0 if the lock is not held, or has none."""
        mutex = self._mine()
        return 0 if mutex is None else int(lib.mutex_fence(mutex.handle))

    @property
    def token(self) -> Optional[bytes]:
        """The owner token, a secret; None if the lock is not held."""
        mutex, length = self._mine(), ctypes.c_size_t()
        at = None if mutex is None else lib.mutex_token(mutex.handle, lib.by(length))
        return ctypes.string_at(at, length.value) if at else None

    @property
    def permit(self) -> int:
        """With permits: the number of the one that is held, from 0 on; else -1."""
        mutex = self._mine()
        return -1 if mutex is None else int(lib.mutex_slot(mutex.handle))


class Watch(Operation):
    """Calls the program when a lease is at risk, or lost."""

    def __init__(
        self, lock: BaseLock, mutex: Mutex, until: int, callback: Callable[[Any], object]
    ) -> None:
        super().__init__()
        self.watched, self.lease, self.until, self.callback = lock, mutex, until, callback

    def begin(self) -> None:
        completions = self.watched._host.completions()
        completions.begin(self, lib.mutex_start, self.lease.handle, self.until, 0)

    def end(self) -> None:
        self.over = True
        # Else the lock was released, or the other watch reports the loss.
        if self.lease.loss(self.status) if self.until == lib.UNTIL_LOST else self.status == 0:
            self.watched._host.start(self.tell)

    def tell(self) -> None:
        lock, me = self.watched, self.watched._host.me()
        before = lock._uses.put(me, self.lease)  # The callback asks about this lease.
        call(self.callback, lock)
        if lock._uses.own(me) in (self.lease, None):
            lock._uses.put(me, before)
        if self.status == 0:  # The risk can come again, unless the client is closed.
            with contextlib.suppress(Cancelled):
                Watch(lock, self.lease, self.until, self.callback).begin()
