"""The base classes of the locks and clients for asyncio and Trio."""

from __future__ import annotations

import contextlib
import weakref
from typing import Any, Callable, Iterator, List, Optional, Type, TypeVar

from . import Client, Lock, _errors
from . import _library as lib
from ._callers import ends_its_block, for_its_caller
from ._client import BaseClient, Holder
from ._lock import BaseLock
from ._mutex import Mutex
from ._nodes import Nodes
from ._operations import Completions, Operation
from ._options import Name

Self = TypeVar("Self", bound="AwaitedLock")
SameClient = TypeVar("SameClient", bound="AwaitedClient[Any]")
Kind = TypeVar("Kind", bound="AwaitedLock")
Method = TypeVar("Method", bound=Callable[..., Any])


def described_as(blocking: Callable[..., Any]) -> Callable[[Method], Method]:
    """Give a method the docstring of its blocking counterpart, so that help() has all of it."""

    def describe(method: Method) -> Method:
        method.__doc__ = blocking.__doc__
        return method

    return describe


class Ending(Operation):
    """Waits until a lease is released or lost. Leases can be long, so listeners share one wait."""

    def __init__(self, completions: Completions) -> None:
        super().__init__()
        self.completions = completions
        self.listeners: List[Callable[[int], object]] = []

    def end(self) -> None:
        self.over = True
        for listener in list(self.listeners):
            listener(self.status)

    @contextlib.contextmanager
    def notifying(self, listener: Callable[[int], object]) -> Iterator[None]:
        """Within the block, call the listener with a status when the lease is released or lost."""
        self.listeners.append(listener)
        try:
            yield
        finally:
            self.listeners.remove(listener)


class AwaitedLock(BaseLock):
    __doc__ = BaseLock.__doc__
    _is_awaited = True

    @for_its_caller
    @described_as(Lock.acquire)
    async def acquire(
        self, blocking: Optional[bool] = True, timeout: Optional[float] = None
    ) -> bool:
        return await self._acquire(blocking, timeout)

    @for_its_caller
    @described_as(Lock.extend)
    async def extend(self) -> None:
        await self._extend()

    @for_its_caller
    @described_as(Lock.release)
    async def release(self) -> None:
        await self._release(self._to_release())

    def leave(self) -> None:
        """Give up the lock without releasing it, to pass its lease on; see redlock.Lock.leave().

        This is not awaited, so it raises Lost only for a loss that is already known. To end a job
        that other clients must not repeat, use a block with keep=True, which asks the servers.
        """
        self._leave(self._my_lease())

    @for_its_caller
    async def lost(self) -> None:
        """Wait until the lease has expired, been lost or been released."""
        mutex = self._mine()
        if mutex is not None:
            over = self._host.completions().event()
            with self._ending(mutex).notifying(lambda _: over.set()):
                await over.wait()

    def _lost(self, ending: Optional[Operation] = None) -> _errors.Error:
        """Return the error for while_held(), which is Lost even if the client was closed."""
        if ending is not None and ending.status in (_errors.ELOST, _errors.EEXPIRED):
            return lib.lock_error(ending.status, ending.text, self.name)
        return lib.error(_errors.EEXPIRED, b"", self.name)

    async def _why_not_held(self, mutex: Optional[Mutex]) -> _errors.Error:
        if mutex is not None and mutex.acquired:
            with contextlib.suppress(_errors.Error):  # The client is closed, or was forked.
                return self._lost(await self._run(mutex, lib.UNTIL_LOST))
        return self._lost()

    def _ending(self, mutex: Mutex) -> Ending:
        completions = self._host.completions()
        ending: Optional[Ending] = mutex.ending and mutex.ending()
        if ending is None or ending.over or ending.completions is not completions:
            ending = Ending(completions)
            # A mutex must not keep the loop and its tasks alive.
            mutex.ending = weakref.ref(ending)
            completions.begin(ending, mutex.starter(lib.UNTIL_LOST))
        return ending

    async def __aenter__(self: Self) -> Self:
        lease = self._new_for_block()
        try:
            await self._take(self._wait, lease)
            return self._copy(lease)
        except BaseException as exc:
            self._drop(exc, lease, None)
            raise

    @ends_its_block
    async def __aexit__(
        self, kind: Optional[Type[BaseException]], *exception: Any, _block: Any = None
    ) -> None:
        lease = None
        try:
            lease = self._to_end(_block)
            await self._exit(lease, kind, exception[0] if exception else None)
        except BaseException as exc:
            self._drop(exc, lease, _block)
            raise


class AwaitedClient(BaseClient[Kind]):
    __doc__ = BaseClient.__doc__

    @described_as(Client.peek)
    async def peek(self, resource: Name) -> Optional[Holder]:
        return await self._peek(resource)

    @described_as(Client.set_nodes)
    async def set_nodes(self, nodes: Nodes = None, timeout: Optional[float] = None) -> None:
        await self._set_nodes(nodes, timeout)

    @described_as(Client.drain)
    async def drain(self, timeout: Optional[float] = None) -> bool:
        return await self._drain(timeout)

    async def __aenter__(self: SameClient) -> SameClient:
        return self

    async def __aexit__(self: Any, *exception: Any) -> None:
        await self.close()
