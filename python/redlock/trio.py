"""redlock.trio - distributed locks for Trio.

    async with redlock.trio.Client(["redis://a", "redis://b", "redis://c"]) as client:
        async with client.lock("jobs:42", wait=5) as lock:
            ...                          # Work here while lock.held is true.

The options and methods are the same as in the redlock module, but you must await the methods that
wait or contact the servers: acquire(), extend(), release(), peek(), set_nodes(), drain() and
close(). In addition, Lock.while_held() cancels your work when its lock is lost. See help(redlock)
for errors, logging, and what happens when the process exits.

If a waiting task is canceled, for example by trio.move_on_after(), it stops waiting immediately
and does not hold the lock. Waiting does not occupy a thread.
"""

from __future__ import annotations

from typing import Any, Callable, Coroutine, Optional, TypeVar

import trio

from . import Client as BlockingClient
from ._awaited import AwaitedClient, AwaitedLock, described_as
from ._callers import for_its_caller
from ._lock import add_context
from ._operations import Completions, Host, report_all

Result = TypeVar("Result")


class _RunCompletions(Completions):
    def event(self) -> Any:
        return trio.Event()


class Runs(Host):
    def __init__(self) -> None:
        self.known = trio.lowlevel.RunVar("redlock")

    def me(self) -> object:
        try:
            return trio.lowlevel.current_task()
        except RuntimeError:  # Outside of trio.run().
            return super().me()

    def completions(self) -> Completions:
        """Return the queue of this trio.run(), which two system tasks serve until it returns."""
        completions: Optional[Completions] = self.known.get(None)
        if completions is None:
            completions = _RunCompletions()
            self.known.set(completions)
            trio.lowlevel.spawn_system_task(_take, completions)
            trio.lowlevel.spawn_system_task(_report, completions)
        return completions


async def _take(completions: Completions) -> None:
    while True:
        await trio.lowlevel.wait_readable(completions.fd)
        completions.take()


async def _report(completions: Completions) -> None:
    while True:
        await trio.sleep(1)
        report_all(completions.operations)


class Lock(AwaitedLock):
    __doc__ = AwaitedLock.__doc__
    _host = Runs()

    @for_its_caller
    async def while_held(
        self, work: Callable[..., Coroutine[Any, Any, Result]], *arguments: Any
    ) -> Result:
        """Await work(*arguments) and return its result, or cancel it if the lock is lost.

        As soon as the lease expires or is lost, the work is canceled and this method raises Lost,
        even if the work catches the cancellation and returns. The work is not canceled if your
        program calls release() or leave().

        A process that was paused may run one more step before the cancellation arrives, so check
        `held` right before any step that must not happen twice.
        """
        mutex = self._mine()
        if mutex is None or not mutex.held:
            raise await self._why_not_held(mutex)
        ending, loss = self._ending(mutex), mutex.loss
        scope = trio.CancelScope()
        try:
            with scope, ending.notifying(lambda status: scope.cancel() if loss(status) else None):
                result = await work(*arguments)
                if not scope.cancel_called:
                    return result
        except Exception as error:
            if scope.cancel_called:
                add_context(error, self._lost(ending))
            raise
        raise self._lost(ending)


class Client(AwaitedClient[Lock]):
    __doc__ = AwaitedClient.__doc__
    _lock_type = Lock

    @described_as(BlockingClient.close)
    async def close(self) -> None:
        # Closing waits a moment for servers that do not answer, so it runs in a thread.
        with trio.CancelScope(shield=True):
            await trio.to_thread.run_sync(self._close)
