"""The base class of the locks for threads, asyncio and Trio.

Methods that wait are coroutines here, even for threads. Host in _operations.py explains why.
"""

from __future__ import annotations

import contextlib
import ctypes
import functools
import weakref
from types import MemberDescriptorType
from typing import TYPE_CHECKING, Any, Awaitable, Callable, Dict, Iterable, List, NoReturn
from typing import Optional, Set, Tuple, TypeVar, cast

from . import _errors
from . import _library as lib
from ._callers import Block
from ._decorator import decorate
from ._errors import Cancelled, Error, Held, Lost, NoQuorum, NotHeld
from ._expiry import Expiry
from ._forks import notice_fork
from ._leases import Lease, Leases
from ._mutex import Mutex, OpenClient
from ._operations import Host, Operation, call, log, logging_warnings
from ._options import Name, Names, check_callbacks, option_flag, option_ms, option_number
from ._options import to_bytes, wait_ms

if TYPE_CHECKING:
    from ._client import BaseClient

Function = TypeVar("Function", bound=Callable[..., Any])
Self = TypeVar("Self", bound="BaseLock")

_ONE_NAME = str, bytes, bytearray, memoryview
_DEFAULTS = lib.LockOptions()
lib.lock_options_init(lib.by(_DEFAULTS), ctypes.sizeof(_DEFAULTS))

# If a waiting task is destroyed, the garbage collector must not finalize its mutex first: the task
# still has to release what was granted.
_waiting: Set[Mutex] = set()

# The latest lease for each client, name and caller, to notice a caller that waits for itself. A
# WeakValueDictionary would run three Python functions for each name of each lease.
_holders: Dict[object, weakref.ref[Lease]] = {}

_AMBIGUOUS = (
    "this lock object has several leases, and the call could mean any of them: "
    "use a separate lock object for each lease"
)
# The new lease may be meant for another task, which a late release() must not take it from.
_UNRELEASED = "release the expired lease before acquire() runs in another task, as in wait_for()"


def add_context(error: BaseException, lost: Error) -> None:
    """Make the traceback of the program's exception show that the lease was lost, too."""
    if not isinstance(error, Lost):
        lost.__context__, error.__context__ = error.__context__, lost


@functools.lru_cache(maxsize=128)
def _how_to_copy(kind: Any) -> Tuple[Any, List[Any]]:
    """Return the class and the slots of a lock's copy. A finalizer must not run for a copy, because
    it might release the lease."""
    members = [each for base in kind.__mro__ for each in vars(base).values()]
    if hasattr(kind, "__del__"):
        kind = type(kind)(kind.__name__, (kind,), {"__del__": lambda _: None})
    return kind, [each for each in members if isinstance(each, MemberDescriptorType)]


class Unpicklable:
    """An object that cannot be sent to another process, since it has connections."""

    def __reduce__(self) -> NoReturn:
        kind = type(self).__name__
        raise TypeError(f"a redlock {kind} cannot be sent to another process: create one there")


class BaseLock(Unpicklable):
    """A lock on one name, or on several names that are acquired all together or not at all.

    Create one with Client.lock(), which also describes the options. Use it in a `with` statement
    (`async with` in an event loop), or call acquire() and release(). Entering the block raises Held
    if the wait times out, and leaving it raises Lost if the lease has expired or been lost. As a
    decorator, as in @client.lock("report"), it runs each call in such a block.

    Prefer one Lock object per use. However, threads and tasks can share one, unless it has the
    `token` option. Each acquire() call and each `with` block gets its own lease. A block always
    releases that lease, even if it finishes in a different thread or task. `with shared as lock`
    binds a copy of `shared` that sees only the block's lease, and any that you acquire through it.

    A lease belongs to the thread or task that acquired it until it is released, even if it has
    expired. `held`, release() and the other members refer to the caller's own lease. A caller that
    has none gets the object's only lease, unless it has itself competed for this object. If a call
    could mean several leases, it raises NotHeld.

    Only its owner can release the lease of a block early. A call in asyncio.wait_for() or shield()
    belongs to the task that made it. All jobs on one thread of a pool are one caller, unless each
    has its own context, as in FastAPI and Django. So if one job acquires and another releases, use
    a separate object for each lease.

    If you call __enter__() and __exit__() yourself or override them, the rule for callers also
    determines which lease a block releases.

    Dropping the last reference to this object does not release the lock. It is no longer renewed,
    and remains held until its lease expires. With renew=True, it is renewed until the client is
    closed or the program exits. The end of a thread or task does not stop renewal, because another
    one may continue the work.
    """

    _host = Host()  # Implements waiting for threads, asyncio or Trio.
    _is_awaited = False

    def __init__(
        self,
        client: BaseClient[Any],
        resource: Names,
        wait: Optional[float] = None,
        ttl: Optional[float] = 0,
        renew: Optional[bool] = None,
        fence: Optional[bool] = False,
        token: Optional[Name] = None,
        shared: Optional[bool] = False,
        permits: Optional[int] = 0,
        unless_held: Optional[bool] = False,
        quorum_wait: Optional[float] = None,
        keep: Optional[bool] = False,
        max_hold: Optional[float] = 0,
        at_risk: Optional[float] = 0,
        on_at_risk: Optional[Callable[[Any], object]] = None,
        on_lost: Optional[Callable[[Any], object]] = None,
        on_waiting: Optional[Callable[[Any, Error], object]] = None,
    ) -> None:
        names: Any = resource
        if isinstance(names, _ONE_NAME) or not isinstance(names, Iterable):
            self._names = [to_bytes("resource", names)]
        else:
            self._names = [to_bytes("resource", name) for name in names]
        self._client, self._name = client, b", ".join(self._names).decode(errors="backslashreplace")
        shared, keep = option_flag("shared", shared), option_flag("keep", keep)
        unless_held = option_flag("unless_held", unless_held)
        permits = option_number("permits", permits)
        self._wait, self._permits, self._shared = wait, permits, shared
        self._block_scope = lib.SCOPE_KEEPS if keep else lib.SCOPE_RELEASES
        self._block_end = lib.KEEP if keep else lib.UNLOCK
        wait_ms(wait)  # Raises if it is not a number.
        self._on_at_risk, self._on_lost, self._on_waiting = on_at_risk, on_lost, on_waiting
        if on_at_risk is not None or on_lost is not None or on_waiting is not None:
            check_callbacks(
                self.name, on_at_risk=on_at_risk, on_lost=on_lost, on_waiting=on_waiting
            )
        if keep and (shared or permits):
            message = "keep: cannot be combined with shared or permits"
            raise Error(_errors.EINVAL, message, self.name)
        options = lib.LockOptions.from_buffer_copy(_DEFAULTS)
        options.permits, options.shared, options.unless_held = permits, shared, unless_held
        options.ttl_ms, options.at_risk_ms = option_ms("ttl", ttl), option_ms("at_risk", at_risk)
        options.max_hold_ms = option_ms("max_hold", max_hold)
        if quorum_wait is not None:
            # At least 1 ms, because 0 means no limit in C.
            options.quorum_wait_ms = max(option_ms("quorum_wait", quorum_wait), 1)
        if renew is not None:
            options.auto_renew = option_flag("renew", renew)
        options.fence = option_flag("fence", fence)
        if token is not None:
            self._token = ctypes.create_string_buffer(to_bytes("token", token))
            options.token, options.token_len = ctypes.addressof(self._token), len(self._token) - 1
        self._options, self._own_token = options, token is not None
        self._start_unused()

    def _start_unused(self) -> None:
        self._leases = Leases()
        self._block: Optional[Lease] = None  # Set in the copy that `with ... as` binds.
        # This mutex checks the options. A wrong guess at its scope only costs a second one.
        scope = self._block_scope if self._client._expects_block else lib.SCOPE_NONE
        self._unused: List[Mutex] = [self._new_mutex(self._client._open_client(), scope)]

    def _copy(self: Self, block: Optional[Lease] = None) -> Self:
        """Return the `as` target of a block, or else a separate lock with the same options. This
        does not call __init__(), whose arguments a subclass may change."""
        kind: Any = type(self)
        kind, slots = _how_to_copy(kind)
        copy: Self = object.__new__(kind)
        vars(copy).update(vars(self), _block=block)
        for slot in slots:
            with contextlib.suppress(AttributeError):  # It is not set.
                slot.__set__(copy, slot.__get__(self))
        if block is None:
            copy._start_unused()
        return copy

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, BaseLock):
            return NotImplemented
        return self._leases is other._leases

    def __hash__(self) -> int:
        return hash(self._leases)

    def __call__(self, *function: Function, **keywords: Any) -> Function:
        """Decorate a function, so that each call runs in a `with` block on a copy of this lock.

        Use a redlock.Client for a plain function, and a client of redlock.asyncio or redlock.trio
        for an async function. The `token` option is refused, as is a function that returns a
        generator.
        """
        mixin = getattr(super(), "__call__", None)  # Such as contextlib.ContextDecorator.
        if mixin is not None:
            return cast(Function, mixin(*function, **keywords))
        if not (function or keywords):  # A Django template calls the lock in {{ lock.held }}.
            return cast(Function, self)
        return cast(Function, decorate(self, self._is_awaited, *function, **keywords))

    # Mutexes.

    @property
    def name(self) -> str:
        """The name of the lock, or its names separated by commas."""
        return self._name

    def _new_mutex(self, client: OpenClient, scope: int) -> Mutex:
        why, handle = lib.Why(), ctypes.c_void_p()

        def make(c_client: ctypes.c_void_p) -> Any:
            names, options, at = self._names, self._options, ctypes.addressof
            # Set these here, under the client's guard, because threads may share the options.
            options.error, options.scope = at(why), scope
            if len(names) == 1:
                return lib.mutex_new(at(handle), c_client, names[0], len(names[0]), at(options))
            resources = (lib.Resource * len(names))(*map(lib.Resource, names, map(len, names)))
            return lib.mutex_new_all(at(handle), c_client, resources, len(names), at(options))

        status = client.call(make)
        if status != 0:
            lib.check(status, why, self.name)
        report_as = None if self._options.auto_renew == 1 else self._name
        return Mutex(client, handle, scope, self._own_token, report_as)

    def _get_unused(self, in_block: bool) -> Mutex:
        client = self._client._open_client()
        scope = self._block_scope if in_block else lib.SCOPE_NONE
        self._client._expects_block = in_block
        while self._unused:
            mutex = self._unused.pop()
            # A mutex of another client belongs to a parent process.
            if mutex.client is client and mutex.scope == scope:
                return mutex
        return self._new_mutex(client, scope)

    def _get_for_other_process(self) -> Mutex:
        """A mutex for the lease that another process may hold with the same token. Raises NotHeld
        if another thread or task uses this object."""
        if self._leases.busy or any(lease.mutex for lease in list(self._leases.open)):
            raise self._not_held(_errors.EEXPIRED)
        return self._get_unused(self._new_or_resumed().in_block)

    def _recycle(self, mutex: Mutex, lease: Lease) -> None:
        if not self._unused and not lease.is_lent:
            self._unused.append(mutex)

    # Finding the caller's lease.

    def _caller(self) -> object:
        me = self._host.me()
        return self._leases.acts_for.get(me, me)

    def _my_lease(self) -> Optional[Lease]:
        caller = self._caller()
        leases = self._leases.meant_by(caller, self._block)
        if len(leases) > 1:
            raise NotHeld(_errors.EEXPIRED, _AMBIGUOUS, self.name)
        if leases and (self._block or leases[0].caller() is not caller):
            leases[0].is_lent = True
        return leases[0] if leases else None

    def _mine(self) -> Optional[Mutex]:
        lease = self._my_lease()
        return None if lease is None else lease.mutex

    def _to_release(self) -> Optional[Lease]:
        """A helper must not release the lease of a block under the work of that block."""
        lease, caller = self._my_lease(), self._caller()
        if lease and lease.in_block and lease.caller() is not caller and not lease.is_orphan():
            return lease if caller in self._leases.in_callback else None
        return lease

    def _to_end(self, block: Block) -> Optional[Lease]:
        """Return the lease of the block being exited. Programs may also call __exit__() directly,
        or store that method and call it for several leases."""
        block.caller = None
        lease = block.lease if block.leases is self._leases else None
        if lease is not None and lease.in_block:
            for own in self._leases.of(self._caller()) if len(self._leases.open) > 1 else ():
                if own.in_block and own.block is None:
                    raise NotHeld(_errors.EEXPIRED, _AMBIGUOUS, self.name)
            return lease
        mine = self._my_lease()
        if mine is None or mine.caller() is self._caller():
            return mine
        # Another caller's lease is not for a used exit method, or if it has an exit of its own.
        return None if lease or (mine.block and mine.awaits_exit()) else mine

    def _new_or_resumed(self) -> Lease:
        """Return the Lease for an acquire() or an adoption. Inside a block, it is the block's."""
        caller = self._caller()
        blocks = [each for each in self._leases.of(caller) if each.awaits_exit()]
        if len(blocks) > 1:
            raise NotHeld(_errors.EEXPIRED, _AMBIGUOUS, self.name)
        return blocks[0] if blocks else Lease(caller, self._block)

    def _new_for_block(self) -> Lease:
        me = self._host.me()
        lease, block = Lease(self._leases.acts_for.get(me, me), self._block), Block.take(me)
        lease.in_block = True
        if block is not None:
            block.lease, block.leases, lease.block = lease, self._leases, weakref.ref(block)
        return lease

    def _is_token_in_use(self) -> bool:
        """Two leases with one token would release each other."""
        busy, leases = self._leases.busy, self._leases.open
        return self._own_token and (bool(busy) or any(each.held for each in list(leases)))

    def _got(self, lease: Lease, caller: object, mutex: Mutex) -> None:
        for old in self._leases.of(caller):
            if old.held and old.mutex is not mutex:  # The caller had two calls under way.
                raise self._already_held(None)
            if old is not lease and not old.awaits_exit():
                self._leases.end(old)  # This comes first, so that a helper never finds both.
        mutex.acquired, mutex.ending, self._leases.has_left = True, None, False
        self._leases.got(lease, mutex)
        self._watch_block(lease, mutex)
        for key in self._keys(lease, self._shared):
            _holders[key] = weakref.ref(lease, functools.partial(_holders.pop, key))
        # This comes first, because the lease may already have expired.
        if self._on_at_risk is not None:
            Watch(self, lease, mutex, lib.UNTIL_AT_RISK, self._on_at_risk).begin()
        if self._on_lost is not None:
            Watch(self, lease, mutex, lib.UNTIL_LOST, self._on_lost).begin()

    def _watch_block(self, lease: Lease, mutex: Mutex) -> None:
        mutex.unwatch()
        if lease.in_block:
            mutex.expiry = Expiry(mutex, self._name)

    def _keys(self, lease: Lease, reads: bool) -> List[object]:
        client, caller = id(self._client), id(lease.caller)
        return [(client, name, reads, caller) for name in self._names]

    def _is_in_own_way(self, lease: Lease) -> bool:
        """Whether the caller has a lease through another lock object that excludes this one."""
        keys = self._keys(lease, False) + ([] if self._shared else self._keys(lease, True))
        found = [each() for each in map(_holders.get, keys) if each is not None]
        others = [each for each in found if each not in self._leases.open]
        return self._permits <= 1 and any(each and each.held for each in others)

    def _warn_of_deadlock(self, mutex: Mutex) -> None:
        """Call this when the mutex has waited for a while."""
        lease = self._leases.busy.get(mutex)
        if lease is None or not lease.may_warn:
            return
        if self._is_in_own_way(lease):
            lease.may_warn = False
            text = "this thread or task waits for itself: it holds the lock through another object"
            log.warning("%s", Error(_errors.EBUSY, text, self.name))
        for other in list(self._leases.open):
            theirs = None if other.was_reported else other.mutex
            if theirs and theirs.held and other.is_orphan() and lib.mutex_renews(theirs.handle):
                other.was_reported = True
                text = "the thread or task that acquired it has ended, but it is still renewed"
                log.warning("%s", Error(_errors.EBUSY, text + " until release()", self.name))

    # Operations.

    def _run(self, mutex: Mutex, what: int, wait: int = 0) -> Awaitable[Operation]:
        """Start an operation, and return an awaitable for its result."""
        # The callers of these have just checked for a fork.
        if what not in (lib.LOCK, lib.UNLOCK, lib.KEEP):
            notice_fork()  # The wait must not use the completions of a parent process.
        mutex.client.refuse_callbacks(self._name)
        operation = Operation(self, mutex) if what == lib.LOCK else Operation()
        return self._host.run(operation, mutex.starter(what, wait))

    async def _take(self, wait: Optional[float], lease: Lease) -> None:
        caller, limit, leases, waiting = lease.caller(), wait_ms(wait), self._leases, _waiting
        lease.is_delegated = bool(leases.acts_for) and self._host.me() is not caller
        for own in leases.of(caller):
            # Without a Block, __exit__() could not tell this caller's two blocks apart.
            if own.held or (own is not lease and own.in_block and own.block is None):
                raise self._already_held(wait)
            if lease.is_delegated and not own.is_delegated:
                raise Error(_errors.EBUSY, _UNRELEASED, self.name)
        if self._is_token_in_use():
            message = "token: only one thread or task at a time can use this lock object"
            raise Error(_errors.EBUSY, message, self.name)
        mutex, is_resumed = self._get_unused(lease.in_block), lease in leases.open
        try:
            waiting.add(mutex)
            leases.begin(lease, caller, mutex)
            lease.may_warn = limit == 2**64 - 1
            operation = await self._run(mutex, lib.LOCK, limit)
            if operation.status == 0:
                return self._got(lease, caller, mutex)
        except BaseException:  # For example Ctrl-C, a cancelled task or a timeout.
            mutex.abandon()
            lease.in_block &= is_resumed  # A new block is not entered.
            if lease.mutex is mutex:
                leases.end(lease)
            raise
        finally:
            leases.busy.pop(mutex, None)
            waiting.discard(mutex)
        self._recycle(mutex, lease)
        raise self._refusal(operation.status, operation.text, is_final=True)

    def _refusal(self, status: int, text: bytes, is_final: bool) -> Error:
        """Why the lock was not acquired, or is still waiting. With unless_held, programs skip their
        job on Held, so that is reserved for the result with which the library confirms a holder."""
        error = lib.lock_error(status, text, self.name)
        is_confirmed = is_final and status == _errors.EHELD
        if isinstance(error, Held) and self._options.unless_held and not is_confirmed:
            error = NoQuorum(status, str(error))
            error.name = self.name
        return error

    def _already_held(self, wait: Optional[float]) -> Error:
        message = "already held by this thread or task"
        # Another lease may be available.
        if (self._permits > 1 or self._shared) and wait_ms(wait) != 0:
            message += ": use a separate lock object for each lease"
            return Error(_errors.EBUSY, message, self.name)
        if wait is None:
            return Error(_errors.EBUSY, f"{message}, which would wait for itself", self.name)
        return Held(_errors.EHELD, message, self.name)  # Waiting could not succeed.

    async def _acquire(self, blocking: Optional[bool], timeout: Optional[float]) -> bool:
        blocking = option_flag("blocking", blocking, True)
        wait_ms(timeout, "timeout")  # Raises if it is not a number.
        if blocking and timeout is None:
            await self._take(self._wait, self._new_or_resumed())
            return True
        if not blocking:
            timeout = 0
        try:
            await self._take(None if timeout == -1 else timeout, self._new_or_resumed())
            return True
        except Held:
            return False

    async def _extend(self) -> None:
        lease = self._my_lease()
        mutex = (lease and lease.mutex) or self._get_for_other_process()
        if self._own_token and not mutex.held:
            if self._is_token_in_use():
                raise self._not_held(_errors.EEXPIRED)
            is_known = lease is not None and lease.mutex is mutex  # But it is no longer valid.
            operation = await self._adopt(lease if is_known else None, mutex)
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

    async def _adopt(self, lease: Optional[Lease], mutex: Mutex) -> Operation:
        """Take over the lease of another process. The library considers the program informed once
        the result is collected, but an exception or close() can still occur before this returns."""
        adopted = lease or self._new_or_resumed()
        caller = adopted.caller() or self._caller()
        try:
            self._leases.begin(adopted, caller, mutex)
            mutex.spare()
            operation = await self._run(mutex, lib.EXTEND)
            if operation.status in (0, _errors.ECANCELED) and mutex.closing:
                operation.status = _errors.ECLOSED
            if operation.status == 0:
                self._got(adopted, caller, mutex)
            return operation
        except BaseException:
            mutex.leave()
            if lease is None and adopted.mutex is mutex:
                self._leases.end(adopted)
            raise
        finally:
            self._leases.busy.pop(mutex, None)
            mutex.spare(False)

    async def _release(
        self, lease: Optional[Lease], end: int = lib.UNLOCK, ends_block: bool = False
    ) -> None:
        mutex = None if lease is None else lease.mutex
        if lease is None or mutex is None:
            if self._leases.has_left:  # A new mutex would release it by its token.
                raise self._not_held(_errors.EEXPIRED)
            lease, mutex = Lease(self._caller(), None), self._get_for_other_process()
        elif mutex.client.forked:
            self._leases.end(lease)
            raise NotHeld(_errors.EFORKED, "the lock belongs to the parent process", self.name)
        elif self._own_token and not mutex.held and self._is_token_in_use():
            return self._leave(lease)  # A later lease now has the token.
        was_open, through = lease.mutex is mutex, lease.through
        try:
            mutex.unwatch()
            self._leases.has_left |= end == lib.KEEP
            self._leases.busy[mutex] = lease
            self._leases.end(lease)  # The next lease can begin before the release returns.
            operation = await self._run(mutex, end)
        except BaseException:
            mutex.abandon(end)
            raise
        finally:
            self._leases.busy.pop(mutex, None)
        if operation.status == _errors.EBUSY:  # Another thread or task extends the lease.
            if ends_block:
                mutex.abandon(end)
                return
            if was_open:
                lease.through = through
                self._leases.got(lease, mutex)
                self._watch_block(lease, mutex)
            raise lib.lock_error(operation.status, operation.text, self.name)
        acquired, mutex.acquired = mutex.acquired, False
        self._recycle(mutex, lease)
        if operation.status in (_errors.EEXPIRED, _errors.ELOST) and not acquired:
            raise self._not_held(operation.status)
        if operation.status != 0:
            raise lib.lock_error(operation.status, operation.text, self.name)

    async def _keep(self) -> None:
        """Leave the lock, and ask the servers whether it was held to the end."""
        lease = self._my_lease()
        if lease is None or not lease.held or self._shared or self._permits:
            return self._leave(lease)  # It raises the reason.
        try:
            lease.left = True
            await self._release(lease, lib.KEEP)
        except NoQuorum:
            pass  # The lease was still valid.
        except Error:
            lease.left = False
            raise

    def _not_held(self, status: int) -> NotHeld:
        leases, caller = self._leases, self._caller()
        others = leases.busy or len(leases.open) > len(leases.of(caller))
        here = " by this thread or task" if others or leases.has_competed(caller) else ""
        message = f"the lock is not held{here}: it was released before, or never acquired"
        return NotHeld(status, message, self.name)

    async def _exit(self, lease: Optional[Lease], kind: object, error: object) -> None:
        try:
            # Without a lease, do not release by token: another process may have adopted the lock.
            if lease is None:
                raise self._not_held(_errors.EEXPIRED)
            mutex, left = lease.mutex, lease.left and lease.in_block
            lease.in_block = False
            if mutex is None:
                self._leases.end(lease)
                if not left:
                    raise self._not_held(_errors.EEXPIRED)
            elif self._own_token and not mutex.held and not mutex.client.forked:
                try:
                    self._leave(lease)
                except Cancelled:  # The client is closed, and has kept the keys for this block.
                    await self._release(lease, self._block_end, ends_block=True)
            else:
                await self._release(lease, self._block_end, ends_block=True)
        except NoQuorum:
            pass  # The work is done. The client retries the other servers, or the lease expires.
        except Error as exc:
            if kind is None:  # Otherwise the block's own exception takes precedence.
                raise
            if isinstance(error, BaseException) and type(exc) is Lost:
                add_context(error, exc.with_traceback(None))

    def _drop(self, exc: BaseException, lease: Optional[Lease], block: Optional[Block]) -> None:
        """Clean up after an interruption such as Ctrl-C, which may come right after a grant, or
        during the exit of `block`."""
        if isinstance(exc, Error):
            return
        if lease is None and block is not None:
            lease = self._to_end(block)
        if lease is not None:
            mutex, lease.in_block = lease.mutex, False
            end = self._block_end if block else lib.UNLOCK
            if mutex is not None:
                self._leases.has_left |= end == lib.KEEP
                mutex.abandon(end)
            self._leases.end(lease)

    # Methods that contact no server.

    def _leave(self, lease: Optional[Lease]) -> None:
        mutex = None if lease is None else lease.mutex
        status = _errors.EEXPIRED
        if mutex is not None:
            mutex.client.refuse_callbacks(self._name)
            mutex.unwatch()
            # After a block, the program may never start another operation.
            with logging_warnings(mutex, is_wanted=mutex.scope != lib.SCOPE_NONE):
                status = lib.mutex_leave(mutex.handle)
                self._leases.has_left |= status == 0
        if lease and mutex and status in (0, _errors.EEXPIRED, _errors.ELOST):
            lease.left, mutex.acquired = status == 0, False
            self._leases.end(lease)
            self._recycle(mutex, lease)
        elif lease and mutex:
            self._watch_block(lease, mutex)
        lib.check(status, None, self.name)

    def cancel(self) -> bool:
        """Cancel another thread's acquire() or extend(). Returns False if none is in progress."""
        mutexes = [*list(self._leases.busy), *(lease.mutex for lease in list(self._leases.open))]
        return any([lib.mutex_cancel(mutex.handle) == 0 for mutex in mutexes if mutex])

    def locked(self) -> bool:
        """Return the same value as `held`.

        To find out whether another client holds the lock, use Client.peek().
        """
        return self.held

    @property
    def held(self) -> bool:
        """Whether the lease is valid right now. Reading this does not contact the servers."""
        lease = self._leases.meant_by_all(self._block) or self._my_lease()
        mutex = None if lease is None else lease.mutex
        if lease is None or mutex is None or not mutex.held:
            return False
        # Another lease may have reused the mutex meanwhile, or the client may be closing.
        return lease.mutex is mutex and mutex.client.handle is not None

    @property
    def validity(self) -> float:
        """The number of seconds for which the lease remains valid, or 0 if it is not held."""
        mutex = self._mine()
        return 0.0 if mutex is None else float(lib.mutex_validity_ms(mutex.handle) / 1000)

    @property
    def fence(self) -> int:
        """The fencing token, or 0 if the lock is not held, was adopted, or lacks fence=True."""
        mutex = self._mine()
        return 0 if mutex is None else int(lib.mutex_fence(mutex.handle))

    @property
    def token(self) -> Optional[bytes]:
        """The owner token, or None if the lock is not held. Keep it secret.

        A generated token that you have read here gives no control over any later lease.
        """
        mutex = self._mine()
        # The call itself copies the token. After it, another thread could reuse the mutex.
        token: Optional[bytes] = None if mutex is None else lib.mutex_token(mutex.handle, None)
        if token is not None and self._own_token:  # It may contain a NUL.
            return self._token.raw[:-1]
        return token

    @property
    def permit(self) -> int:
        """The index of the held permit, starting at 0, or -1 if no permit is held."""
        mutex = self._mine()
        return -1 if mutex is None else int(lib.mutex_slot(mutex.handle))


class Watch(Operation):
    """Calls on_at_risk or on_lost when a lease is at risk or lost."""

    always_has_text = True

    def __init__(
        self, lock: BaseLock, lease: Lease, mutex: Mutex, until: int, callback: Callable[..., Any]
    ) -> None:
        super().__init__()
        self.lease, self.its_mutex = lease, mutex
        self.watched, self.until, self.callback = lock, until, callback

    def begin(self) -> None:
        self.watched._host.completions().begin(self, self.its_mutex.starter(self.until))

    def end(self) -> None:
        self.over = True
        # Skip the callback if the lock was released, or if the other watch reports the loss.
        if self.its_mutex.loss(self.status) if self.until == lib.UNTIL_LOST else self.status == 0:
            self.watched._host.start(self.notify)

    def notify(self) -> None:
        if self.status == 0:
            # on_at_risk receives only the lock, so the reason goes to the log. Without renewal,
            # the callback may be the program's usual way to extend the lease.
            renews = lib.mutex_renews(self.its_mutex.handle)
            write = log.warning if renews or self.watched._options.max_hold_ms else log.info
            text = self.text.decode(errors="backslashreplace")
            write("lock %s: %s", _errors.quoted(self.watched.name), text)
        lock, me = self.watched, self.watched._host.me()
        try:  # Inside the callback, the lock refers to this lease, or to none if it is gone.
            is_current = self.lease.mutex is self.its_mutex
            lock._leases.in_callback[me] = [self.lease] if is_current else []
            call(self.callback, lock)
        finally:
            lock._leases.in_callback.pop(me, None)
        if self.status == 0:  # The lease can be at risk again, unless the client is closed.
            with contextlib.suppress(Cancelled):
                Watch(lock, self.lease, self.its_mutex, self.until, self.callback).begin()
