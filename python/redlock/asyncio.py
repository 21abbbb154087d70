"""redlock.asyncio - distributed locks for asyncio.

    async with redlock.asyncio.Client(["redis://a", "redis://b", "redis://c"]) as client:
        async with client.lock("jobs:42", wait=5) as lock:
            ...                          # Work here while lock.held is true.

The options and methods are the same as in the redlock module, but you must await the methods that
wait or contact the servers: acquire(), extend(), release(), peek(), set_nodes(), drain() and
close(). In addition, Lock.while_held() cancels your work when its lock is lost. See help(redlock)
for errors, logging, and what happens when the process exits.

If a waiting task is canceled, for example by asyncio.timeout(), it stops waiting and does not hold
the lock. Waiting does not occupy a thread.
"""

from __future__ import annotations

import asyncio
import concurrent.futures
import weakref
from typing import TYPE_CHECKING, Any, Awaitable, Callable, Optional, Type, TypeVar

from . import Client as BlockingClient
from ._awaited import AwaitedClient, AwaitedLock, described_as
from ._callers import for_its_caller
from ._forks import forget_after_fork
from ._lock import add_context
from ._operations import Completions, Host, Operation, report_all

if TYPE_CHECKING:
    from ._mutex import Mutex

Result = TypeVar("Result")


class _Event:
    """An asyncio.Event for a single waiter, which needs no queue of waiters."""

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self.future = loop.create_future()

    def set(self) -> None:
        if not self.future.done():  # Otherwise the waiter was canceled.
            self.future.set_result(None)

    def wait(self) -> Awaitable[None]:
        return self.future


class _LoopCompletions(Completions):
    """The completions of one loop."""

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        super().__init__()
        self.loop, self.reports = loop, False
        loop.add_reader(self.fd, self.take)

    def begin(self, operation: Operation, start: Callable[..., int]) -> None:
        Completions.begin(self, operation, start)
        if not self.reports and operation.mutex is not None:
            self.start_reports()

    def event(self) -> _Event:
        return _Event(self.loop)

    def start_reports(self) -> None:
        self.reports = True
        self.loop.call_later(1, self.report)

    def report(self) -> None:
        self.reports = False
        if report_all(self.operations) and not self.reports:
            self.start_reports()


class Loops(Host):
    def __init__(self) -> None:
        # Only the loop refers to its completions, so that pending operations are freed with it.
        self.known: weakref.WeakKeyDictionary[
            asyncio.AbstractEventLoop, weakref.ref[_LoopCompletions]
        ] = weakref.WeakKeyDictionary()
        forget_after_fork(self.known.clear)

    def me(self) -> object:
        try:
            return asyncio.current_task() or super().me()  # A plain callback has no task.
        except RuntimeError:  # Outside of a loop.
            return super().me()

    def completions(self) -> _LoopCompletions:
        loop = asyncio.get_running_loop()
        known = self.known.get(loop)
        completions = known() if known is not None else None
        if completions is None:
            completions = _LoopCompletions(loop)
            self.known[loop] = weakref.ref(completions)
        return completions


class _Limit:
    """Like asyncio.timeout(), but cancels its task when the lease is lost, and raises Lost."""

    def __init__(self, lock: AwaitedLock, mutex: Mutex) -> None:
        self.lock, self.mutex, self.loss = lock, mutex, 0
        self.ending = lock._ending(mutex)
        self.task: Any = asyncio.current_task()
        # Since Python 3.11, tasks count the calls of cancel(), which reveals those of other code.
        self.counts = hasattr(self.task, "uncancel")
        self.before = self.task.cancelling() if self.counts else 0

    def stop(self, status: int) -> None:
        loss = self.mutex.loss(status)
        if loss and self.task.cancel():
            self.loss = loss

    def __enter__(self) -> None:
        pass

    def __exit__(self, kind: Optional[Type[BaseException]], error: Any, _: Any) -> None:
        if self.loss:
            others = self.counts and self.task.uncancel() > self.before
            if kind is None or (kind is asyncio.CancelledError and not others):
                raise self.lock._lost(self.ending) from None
            add_context(error, self.lock._lost(self.ending))


class Lock(AwaitedLock):
    __doc__ = AwaitedLock.__doc__
    _host = Loops()

    @for_its_caller
    async def while_held(self, work: Awaitable[Result]) -> Result:
        """Await a coroutine, task or future, or cancel it if the lock is lost. Returns its result.

        As soon as the lease expires or is lost, the work is canceled and this method raises Lost,
        even if the work catches the cancellation and returns. The work is not canceled if your
        program calls release() or leave().

        A process that was paused may run one more step before the cancellation arrives, so check
        `held` right before any step that must not happen twice.
        """
        try:
            mutex = self._mine()
            if mutex is None or not mutex.held:
                raise await self._why_not_held(mutex)
        except BaseException:
            if asyncio.isfuture(work):  # It is already running.
                work.cancel()
                await asyncio.gather(work, return_exceptions=True)
            elif hasattr(work, "close"):
                work.close()
            raise
        limit = _Limit(self, mutex)
        with limit, limit.ending.notifying(limit.stop):
            return await work


class Client(AwaitedClient[Lock]):
    __doc__ = AwaitedClient.__doc__
    _lock_type = Lock

    @described_as(BlockingClient.close)
    async def close(self) -> None:
        # Closing waits a moment for servers that do not answer, so it runs in a thread. The loop's
        # own pool may be busy with calls that only closing will cancel.
        pool = concurrent.futures.ThreadPoolExecutor(1)
        try:
            closing = pool.submit(self._close)
        except RuntimeError:  # No thread can be started.
            self._close()
        else:
            pool.shutdown(wait=False)
            await asyncio.shield(asyncio.wrap_future(closing))
