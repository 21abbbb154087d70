"""The base class of the locks for threads, asyncio and Trio.

Methods that wait are coroutines here, even for threads. Host in _operations.py explains why.
"""

from __future__ import annotations

import contextlib
import ctypes
import weakref
from typing import TYPE_CHECKING, Any, Awaitable, Callable, Dict, Iterable, List, NoReturn, Optional
from typing import Sequence, Set, TypeVar, cast

from . import _errors
from . import _library as lib
from ._callers import Block
from ._decorator import decorate
from ._errors import Cancelled, Error, Held, Lost, NoQuorum, NotHeld
from ._expiry import Expiry
from ._forks import notice_fork
from ._mutex import Mutex, OpenClient
from ._operations import Host, Operation, call, log, logging_warnings
from ._options import Name, Names, check_callbacks, option_flag, option_ms, option_number
from ._options import to_bytes, wait_ms
from ._uses import Use, Uses
from ._views import Viewable

if TYPE_CHECKING:
    from ._callers import Who
    from ._client import BaseClient

Function = TypeVar("Function", bound=Callable[..., Any])

_DEFAULTS = lib.LockOptions()
lib.lock_options_init(lib.by(_DEFAULTS), ctypes.sizeof(_DEFAULTS))

# If a waiting task is destroyed, the garbage collector must not finalize its mutex first: the task
# still has to release what was granted.
_waiting: Set[Mutex] = set()

# The latest use for each client, name and caller, to notice a caller that waits for itself.
_holders: weakref.WeakValueDictionary[object, Use] = weakref.WeakValueDictionary()

_AMBIGUOUS = (
    "this lock object has several leases, and none belongs to this thread or task: "
    "use a separate lock object for each lease"
)


def add_context(error: BaseException, lost: Error) -> None:
    """Make the traceback of the program's exception show that the lease was lost, too."""
    if not isinstance(error, Lost):
        lost.__context__, error.__context__ = error.__context__, lost


class Unpicklable:
    """An object that cannot be sent to another process, since it has connections."""

    def __reduce__(self) -> NoReturn:
        kind = type(self).__name__
        raise TypeError(f"a redlock {kind} cannot be sent to another process: create one there")


class BaseLock(Unpicklable, Viewable):
    """A lock on one name, or on several names that are acquired all together or not at all.

    Create one with Client.lock(), which also describes the options. Use it in a `with` statement
    (`async with` in an event loop), or call acquire() and release(). Entering the block raises Held
    if the wait times out, and leaving it raises Lost if the lease has expired or been lost. As a
    decorator, as in @client.lock("report"), it runs each call in such a block.

    Prefer one Lock object per use. However, threads and tasks can share one, unless it has the
    `token` option. Each acquire() call and each `with` block gets its own lease, and a block always
    releases that lease, even if it finishes in a different thread or task.

    `with shared as lock` binds an object that equals `shared` and has the same attributes, but
    refers to that block's lease from any thread or task, even after the block. It sees another
    lease only if you acquire one through it. A helper can extend the block's lease through it, but
    not release it. It has the class and hash of `shared`, but `lock is shared` is false, and
    callbacks receive `shared`.

    On `shared` itself, the lease that `held`, extend(), release() and the other members refer to
    depends on the caller:

    - A caller that acquired the lock sees its own lease, even if that has expired.
    - A caller that has competed with others for the lock never sees their lease.
    - Any other caller, such as a child task, sees the object's only lease, but cannot release it if
      it belongs to a `with` block. If the object has several leases (readers, permits, or an
      expired lease that has not been released yet), this caller sees none: methods raise NotHeld or
      Lost, and `held` is False and logs a warning.

    Each job in a thread pool counts as a separate caller, except in a ThreadPoolExecutor with a
    single worker, where the thread is the caller. A call that is wrapped in asyncio.wait_for() or
    shield() belongs to the task that made the call. Under ASGI, Django 4.0 and later runs the
    synchronous middleware and view of each request on a single worker. Older versions use one
    thread for all requests, so store a separate Lock on each request there.

    Also use separate objects if one caller needs several permits or read locks, or if one job
    calls acquire() and another release() in a pool that serves several holders. If the lease
    expires in between, the late release() cannot always be told from that of the next holder.

    If a subclass overrides __enter__() or __exit__(), the rules for callers also determine which
    lease a block releases. Its __enter__() should return the result of super().__enter__().

    Dropping the last reference to this object does not release the lock. It is no longer renewed,
    and remains held until its lease expires. With renew=True, it is renewed until the client is
    closed or the program exits. The end of a thread or task does not stop renewal, because another
    one may continue the work.
    """

    _host: Host  # Implements waiting for threads, asyncio or Trio.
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
        *,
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
        if isinstance(resource, (str, bytes, bytearray, memoryview)):
            names = [resource]
        elif not isinstance(resource, Iterable):
            names = [resource]
        self._client, self._names = client, [to_bytes("resource", name) for name in names]
        self._name = b", ".join(self._names).decode(errors="backslashreplace")
        shared, keep = option_flag("shared", shared), option_flag("keep", keep)
        unless_held = option_flag("unless_held", unless_held)
        permits = 0 if permits is None else option_number("permits", permits)
        self._wait, self._permits, self._shared = wait, permits, shared
        self._block_scope = lib.SCOPE_KEEPS if keep else lib.SCOPE_RELEASES
        self._block_end = lib.KEEP if keep else lib.UNLOCK
        wait_ms(wait)  # Raises if it is not a number.
        self._on_at_risk, self._on_lost, self._on_waiting = on_at_risk, on_lost, on_waiting
        if (on_at_risk, on_lost, on_waiting) != (None, None, None):
            check_callbacks(
                self.name, on_at_risk=on_at_risk, on_lost=on_lost, on_waiting=on_waiting
            )
        if keep and (shared or permits):
            message = "keep: cannot be combined with shared or permits"
            raise Error(_errors.EINVAL, message, self.name)
        options = lib.LockOptions.from_buffer_copy(_DEFAULTS)
        options.permits, options.shared, options.unless_held = permits, shared, unless_held
        for option, seconds in ("ttl", ttl), ("at_risk", at_risk), ("max_hold", max_hold):
            ms = 0 if seconds is None else option_ms(option, seconds)
            if ms != 0:
                setattr(options, option + "_ms", ms)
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
        self._allow_views()
        self._uses, self._has_warned, self._has_left = Uses(), False, False
        self._acts_for: Dict[Who, Sequence[Who]] = {}  # See for_its_caller().
        # This mutex checks the options. A wrong guess at its scope only costs a second one.
        scope = self._block_scope if self._client._expects_block else lib.SCOPE_NONE
        self._unused: List[Mutex] = [self._new_mutex(self._client._open_client(), scope)]

    def _copy(self) -> BaseLock:
        """Another lock object with the same names and options."""
        copy = self._detached()
        copy._start_unused()
        return copy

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
        why, handle, names, count = lib.Why(), ctypes.c_void_p(), self._names, len(self._names)
        at, options = lib.by(handle), lib.by(self._options)
        first = (names[0], len(names[0])) if names else ()

        def make(c_client: ctypes.c_void_p) -> Any:
            # Set these here, under the client's guard, because threads may share the options.
            self._options.error, self._options.scope = ctypes.addressof(why), scope
            if count == 1:
                return lib.mutex_new(at, c_client, *first, options)
            all_names = (lib.Resource * count)(*[lib.Resource(name, len(name)) for name in names])
            return lib.mutex_new_all(at, c_client, all_names, count, options)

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
        if self._uses.busy or any(use.mutex for use in list(self._uses.open)):
            raise self._not_held(_errors.EEXPIRED)
        return self._get_unused(self._uses.resumes_block(self._callers()))

    def _recycle(self, mutex: Mutex, use: Use) -> None:
        if not self._unused and not use.is_viewed:
            self._unused.append(mutex)

    # Finding the caller's lease.

    def _callers(self) -> Sequence[Who]:
        """Return the current thread or task, followed by the tasks on whose behalf it runs."""
        me = weakref.ref(self._host.me())
        return (me, *self._acts_for.get(me, ()))

    def _my_use(self) -> Optional[Use]:
        uses, view = self._uses, self._views.get(id(self))
        if view is not None:
            return uses.seen_through(view, self._callers() if uses.has_marks else ())
        only = uses.only()
        if not uses.contended:  # Avoids the cost of identifying the caller.
            return only
        return uses.own(self._callers()) or only

    def _mine(self) -> Optional[Mutex]:
        use = self._my_use()
        if use is None and not self._has_warned and self._is_ambiguous():
            self._has_warned = True
            log.warning("%s", self._not_held(_errors.EEXPIRED))
        return None if use is None else use.mutex

    def _to_release(self) -> Optional[Use]:
        callers = self._callers()
        own = self._uses.own(callers)
        use = self._my_use() if id(self) in self._views else own or self._uses.only()
        if use is None or use is own or use.callers[0] in callers:
            return use
        return None if use.in_block and not use.is_orphan() else use

    def _to_end(self, block: Optional[Block]) -> Optional[Use]:
        """Return the Use of the block being exited. Programs may also call __exit__() directly."""
        use = None if block is None else block.use
        if use in self._uses.open:
            return use
        if use is not None:  # The program has stored the exit method, and calls it again.
            use = self._uses.own(self._callers())
            return None if use is None or use.is_bound() else use
        use = self._my_use()
        if use is not None and use.is_bound() and use.callers[0]() is not self._host.me():
            return None
        return use

    def _is_ambiguous(self) -> bool:
        return len(self._uses.open) > 1 and self._my_use() is None

    def _is_token_in_use(self) -> bool:
        """Two leases with one token would release each other."""
        uses = self._uses
        return self._own_token and (bool(uses.busy) or any(use.held for use in list(uses.open)))

    def _begin_use(self, use: Use, callers: Sequence[Who], mutex: Mutex) -> Use:
        use, view = self._uses.begin(use, callers, mutex), self._views.get(id(self))
        if view is not None:
            self._uses.has_marks = True
            use.marks |= {view.mark}
        return use

    def _got(self, use: Use, mutex: Mutex) -> None:
        mutex.acquired, mutex.ending, self._has_left = True, None, False
        self._uses.got(use, mutex)
        self._watch_block(use, mutex)
        for key in self._keys(use.callers):
            _holders[key] = use
        # This comes first, because the lease may already have expired.
        if self._on_at_risk is not None:
            Watch(self, use, mutex, lib.UNTIL_AT_RISK, self._on_at_risk).begin()
        if self._on_lost is not None:
            Watch(self, use, mutex, lib.UNTIL_LOST, self._on_lost).begin()

    def _watch_block(self, use: Use, mutex: Mutex) -> None:
        mutex.unwatch()
        if use.in_block:
            mutex.expiry = Expiry(mutex, self._name)

    def _keys(self, callers: Sequence[Who], as_reader: Optional[bool] = None) -> List[object]:
        client, reads = id(self._client), self._shared if as_reader is None else as_reader
        return [(client, name, reads, id(who)) for name in self._names for who in callers]

    def _is_in_own_way(self, callers: Sequence[Who]) -> bool:
        """Whether the caller has a lease through another lock object that excludes this one."""
        keys = self._keys(callers, False) + ([] if self._shared else self._keys(callers, True))
        uses = [use for use in map(_holders.get, keys) if use and use not in self._uses.open]
        return self._permits <= 1 and any(use.held for use in uses)

    def _warn_of_deadlock(self, mutex: Mutex) -> None:
        """Call this when the mutex has waited for a while."""
        use = self._uses.busy.get(mutex)
        if use is None or not use.may_warn:
            return
        if self._is_in_own_way(use.callers):
            use.may_warn = False
            text = "this thread or task waits for itself: it holds the lock through another object"
            log.warning("%s", Error(_errors.EBUSY, text, self.name))
        for other in list(self._uses.open):
            lease = None if other.was_reported else other.mutex
            if lease and lease.held and other.is_orphan() and lib.mutex_renews(lease.handle):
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
        waits = (self, mutex) if what == lib.LOCK else (None, None)
        return self._host.run(*waits, lib.mutex_start, mutex.handle, what, wait)

    async def _take(self, wait: Optional[float], use: Use) -> None:
        callers, limit = self._callers(), wait_ms(wait)
        mine = self._uses.own(callers[:1]) if self._uses.open else None
        if mine is not None and mine.held and mine.callers[0] is callers[0]:
            # A Worker may wait for the lease of an earlier job, which another thread can release.
            if mine is self._uses.of_job(callers[0]) or (limit == 0 and not use.in_block):
                raise self._already_held(wait)
        if self._is_token_in_use():
            message = "token: only one thread or task at a time can use this lock object"
            raise Error(_errors.EBUSY, message, self.name)
        mutex = self._get_unused(use.in_block or self._uses.resumes_block(callers))
        waiting, new = _waiting, use
        before = None if mine is None else mine.mutex
        try:
            waiting.add(mutex)
            use = self._begin_use(new, callers, mutex)
            use.may_warn = limit == 2**64 - 1
            operation = await self._run(mutex, lib.LOCK, limit)
            if operation.status == 0:
                self._got(use, mutex)
                return
        except BaseException:  # For example Ctrl-C, a cancelled task or a timeout.
            mutex.abandon()
            new.in_block = False  # The block is not entered.
            self._uses.end(use)
            raise
        finally:
            self._uses.busy.pop(mutex, None)
            waiting.discard(mutex)
        self._uses.end(use)
        if before is not None and before.client.forked:  # release() must still refuse that lease.
            new.in_block = False
            self._uses.got(use, before)
        self._recycle(mutex, use)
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
            await self._take(self._wait, Use())
            return True
        if not blocking:
            timeout = 0
        try:
            await self._take(None if timeout == -1 else timeout, Use())
            return True
        except Held:
            return False

    async def _extend(self) -> None:
        use = self._my_use()
        mutex = (use and use.mutex) or self._get_for_other_process()
        if self._own_token and not mutex.held:
            if self._is_token_in_use():
                raise self._not_held(_errors.EEXPIRED)
            operation = await self._adopt(use, mutex)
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

    async def _adopt(self, use: Optional[Use], mutex: Mutex) -> Operation:
        """Take over the lease of another process. The library considers the program informed once
        the result is collected, but an exception or close() can still occur before this returns."""
        # The mutex had a lease that is no longer valid.
        known = use is not None and use.mutex is mutex
        try:
            self._uses.busy[mutex] = use or Use()
            mutex.spare()
            operation = await self._run(mutex, lib.EXTEND)
            self._uses.busy.pop(mutex, None)  # Otherwise the new use would count this as a rival.
            if operation.status in (0, _errors.ECANCELED) and mutex.closing:
                operation.status = _errors.ECLOSED
            if operation.status == 0:
                if use is None or not known:
                    use = self._begin_use(Use(), self._callers(), mutex)
                self._got(use, mutex)
            return operation
        except BaseException:
            mutex.leave()
            if not known and use is not None and use.mutex is mutex:
                self._uses.end(use)
            raise
        finally:
            self._uses.busy.pop(mutex, None)
            mutex.spare(False)
            if not known:
                self._uses.busy.pop(mutex, None)

    async def _release(
        self, use: Optional[Use], end: int = lib.UNLOCK, ends_block: bool = False
    ) -> None:
        mutex = None if use is None else use.mutex
        if use is None or mutex is None:
            if self._has_left:  # A new mutex would not know that, and would release by token.
                raise self._not_held(_errors.EEXPIRED)
            use, mutex = Use(), self._get_for_other_process()
        elif mutex.client.forked:
            self._uses.end(use)
            raise NotHeld(_errors.EFORKED, "the lock belongs to the parent process", self.name)
        elif not mutex.held and self._is_token_in_use():  # A later lease now has the token.
            return self._leave(use)
        try:
            mutex.unwatch()
            self._has_left = self._has_left or end == lib.KEEP
            self._uses.busy[mutex] = use
            self._uses.end(use)  # Now, since the next lease can begin before the release returns.
            operation = await self._run(mutex, end)
        except BaseException:
            mutex.abandon(end)
            raise
        finally:
            self._uses.busy.pop(mutex, None)
        if operation.status == _errors.EBUSY:  # Another thread or task extends the lease.
            if ends_block:
                mutex.abandon(end)
                return
            if use.callers:
                self._uses.got(use, mutex)
                self._watch_block(use, mutex)
            raise lib.lock_error(operation.status, operation.text, self.name)
        acquired, mutex.acquired = mutex.acquired, False
        self._recycle(mutex, use)
        if operation.status in (_errors.EEXPIRED, _errors.ELOST) and not acquired:
            raise self._not_held(operation.status)
        if operation.status != 0:
            raise lib.lock_error(operation.status, operation.text, self.name)

    async def _keep(self) -> None:
        """Leave the lock, and ask the servers whether it was held to the end."""
        use = self._to_leave()
        if use is None or not use.held or self._shared or self._permits:
            return self._leave(use)  # It raises the reason.
        try:
            use.left = True
            await self._release(use, lib.KEEP)
        except NoQuorum:
            pass  # The lease was still valid.
        except Error:
            use.left = False
            raise

    def _not_held(self, status: int) -> NotHeld:
        if self._is_ambiguous():
            return NotHeld(status, _AMBIGUOUS, self.name)
        mine = self._uses.own(self._callers())
        others = len(self._uses.open) > (mine in self._uses.open) or (mine and mine.has_rivals)
        here = " by this thread or task" if others or self._uses.busy else ""
        message = f"the lock is not held{here}: it was released before, or never acquired"
        return NotHeld(status, message, self.name)

    async def _exit(self, use: Optional[Use], kind: object, error: object) -> None:
        try:
            # Without a lease, do not release by token: another process may have adopted the lock.
            if use is None:
                raise self._not_held(_errors.EEXPIRED)
            mutex, left = use.mutex, use.left and use.in_block
            use.in_block = False
            if mutex is None:
                self._uses.end(use)
                if not left:
                    raise self._not_held(_errors.EEXPIRED)
            elif self._own_token and not mutex.held and not mutex.client.forked:
                try:
                    self._leave(use)
                except Cancelled:  # The client is closed, and has kept the keys for this block.
                    await self._release(use, self._block_end, ends_block=True)
            else:
                await self._release(use, self._block_end, ends_block=True)
        except NoQuorum:
            pass  # The work is done. The client retries the other servers, or the lease expires.
        except Error as exc:
            if kind is None:  # Otherwise the block's own exception takes precedence.
                raise
            if isinstance(error, BaseException) and type(exc) is Lost:
                add_context(error, exc.with_traceback(None))

    def _drop(self, exc: object, use: Optional[Use], end: int = lib.UNLOCK) -> None:
        """Clean up after an interruption such as Ctrl-C, which may come right after a grant."""
        if use is not None and not isinstance(exc, Error):
            mutex, use.in_block = use.mutex, False
            if mutex is not None:
                self._has_left = self._has_left or end == lib.KEEP
                mutex.abandon(end)
            self._uses.end(use)

    # Methods that contact no server.

    def _to_leave(self) -> Optional[Use]:
        if self._is_ambiguous():
            raise self._not_held(_errors.EEXPIRED)
        return self._my_use()

    def _leave(self, use: Optional[Use]) -> None:
        mutex = None if use is None else use.mutex
        status = _errors.EEXPIRED
        if mutex is not None:
            mutex.client.refuse_callbacks(self._name)
            mutex.unwatch()
            # After a block, the program may never start another operation.
            with logging_warnings(mutex, is_wanted=mutex.scope != lib.SCOPE_NONE):
                status = lib.mutex_leave(mutex.handle)
                self._has_left = self._has_left or status == 0
        if use and mutex and status in (0, _errors.EEXPIRED, _errors.ELOST):
            use.left, mutex.acquired = status == 0, False
            self._uses.end(use)
            self._recycle(mutex, use)
        elif use and mutex:
            self._watch_block(use, mutex)
        lib.check(status, None, self.name)

    def cancel(self) -> bool:
        """Cancel another thread's acquire() or extend(). Returns False if none is in progress."""
        mutexes = [*list(self._uses.busy), *(use.mutex for use in list(self._uses.open))]
        return any([lib.mutex_cancel(mutex.handle) == 0 for mutex in mutexes if mutex])

    def locked(self) -> bool:
        """Return the same value as `held`.

        To find out whether another client holds the lock, use Client.peek().
        """
        return self.held

    @property
    def held(self) -> bool:
        """Whether the lease is valid right now. Reading this does not contact the servers."""
        mutex = self._mine()
        return mutex is not None and mutex.held and mutex.client.handle is not None  # Not closing.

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
        self, lock: BaseLock, use: Use, mutex: Mutex, until: int, callback: Callable[[Any], object]
    ) -> None:
        super().__init__()
        self.use = use
        self.watched, self.lease, self.until, self.callback = lock, mutex, until, callback

    def begin(self) -> None:
        completions = self.watched._host.completions()
        completions.begin(self, lib.mutex_start, self.lease.handle, self.until, 0)

    def end(self) -> None:
        self.over = True
        # Skip the callback if the lock was released, or if the other watch reports the loss.
        if self.lease.loss(self.status) if self.until == lib.UNTIL_LOST else self.status == 0:
            self.watched._host.start(self.notify)

    def notify(self) -> None:
        if self.status == 0:
            # on_at_risk receives only the lock, so the reason goes to the log. Without renewal,
            # the callback may be the program's usual way to extend the lease.
            renews = lib.mutex_renews(self.lease.handle)
            write = log.warning if renews or self.watched._options.max_hold_ms else log.info
            text = self.text.decode(errors="backslashreplace")
            write("lock %s: %s", _errors.quoted(self.watched.name), text)
        lock, me, latest = self.watched, self.watched._host.me(), self.watched._uses.latest
        before, lock._uses.contended = latest.pop(me, None), True
        # Inside the callback, the lock refers to this lease, or to none if it is gone.
        use = latest[me] = self.use if self.use.mutex is self.lease else Use()
        use.marks = self.use.marks
        call(self.callback, lock)
        if latest.get(me) is use:
            del latest[me]
            if before is not None:
                latest[me] = before
        if self.status == 0:  # The lease can be at risk again, unless the client is closed.
            with contextlib.suppress(Cancelled):
                Watch(lock, self.use, self.lease, self.until, self.callback).begin()
