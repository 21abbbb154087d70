"""Who calls a method of a lock, and which `with` block ends.

The current thread or task does not tell: a pool runs unrelated jobs on one thread, a generator can
end its block on another one, and asyncio.wait_for() runs a call in a task of its own.
"""

from __future__ import annotations

import contextvars
import functools
import sys
import threading
import weakref
from types import FrameType, MethodType
from typing import TYPE_CHECKING, Any, Callable, Dict, Optional, Tuple, TypeVar, cast

if TYPE_CHECKING:
    from ._uses import Use

    Who = weakref.ref[Any]  # What Host.me() returns; weak, so that it can be freed.

Method = TypeVar("Method", bound=Callable[..., Any])


def has_ended(caller: Any) -> bool:
    if isinstance(caller, threading.Thread):
        return not caller.is_alive()
    return caller is None or (hasattr(caller, "done") and bool(caller.done()))


# Blocks.


class Block:
    """Connects one call of __enter__() with its __exit__().

    `with`, `async with` and the exit stacks of contextlib all look up the exit method first, and
    then call the enter method from the same frame. So each lookup gets a Block of its own."""

    use: Optional[Use] = None
    _not_entered: weakref.WeakValueDictionary[object, Block] = weakref.WeakValueDictionary()

    def __init__(self, frame: Optional[FrameType]) -> None:
        self._key = id(frame), frame and frame.f_code
        self._not_entered[self._key] = self

    @classmethod
    def entered_from(cls, frame: Optional[FrameType]) -> Optional[Block]:
        return cls._not_entered.pop((id(frame), frame and frame.f_code), None)

    def ends(self) -> Optional[Use]:
        """None if the program calls the two methods itself."""
        if self.use is None and self._not_entered.get(self._key) is self:
            self._not_entered.pop(self._key, None)
        return self.use


class _Exit:
    def __init__(self, method: Callable[..., Any]) -> None:
        self.method = method

    def __get__(self, lock: object, kind: object = None) -> Callable[..., Any]:
        method = functools.partial(self.method, _block=Block(sys._getframe().f_back))
        return method if lock is None else MethodType(method, lock)


def ends_its_block(method: Method) -> Method:
    """The exit method gets its Block as the argument _block."""
    return cast(Method, _Exit(method))


# Tasks.

_acts_for: Dict[int, Tuple[Who, ...]] = {}


def callers_of(me: object) -> Tuple[Who, ...]:
    """The caller, and then the tasks that have handed the call to it."""
    return (weakref.ref(me), *_acts_for.get(id(me), ()))


class _Delegable:
    def __init__(self, method: Callable[..., Any]) -> None:
        self.method = method

    def __get__(self, lock: Any, kind: object = None) -> Callable[..., Any]:
        if lock is None:
            return self.method
        askers = callers_of(lock._host.me())

        @functools.wraps(self.method)
        async def run(lock: Any, *arguments: Any, **keywords: Any) -> Any:
            me = lock._host.me()
            if me is askers[0]() or id(me) in _acts_for:
                return await self.method(lock, *arguments, **keywords)
            key, table = id(me), _acts_for
            table[key] = askers
            del me  # A task that refers to itself is freed late.
            try:
                return await self.method(lock, *arguments, **keywords)
            finally:
                table.pop(key, None)

        return MethodType(run, lock)


def for_its_caller(method: Method) -> Method:
    """The coroutine acts for the task that wrote the call, whichever task runs it."""
    return cast(Method, _Delegable(method))


# Threads.


class _Visit:
    """A thread in one context. AnyIO, and so FastAPI, runs each job in a copy of a context."""

    def __init__(self) -> None:
        self.thread = threading.current_thread()
        _visit.set(self)  # So that the token does not keep an inherited visit alive.
        self.token = _visit.set(self)

    def is_here(self) -> bool:
        if self.thread is not threading.current_thread():
            return False
        try:
            _visit.reset(self.token)
        except (ValueError, RuntimeError):  # It is from the context of which this is a copy.
            return False
        self.token = _visit.set(self)
        return True

    def done(self) -> bool:
        if self.thread is threading.current_thread():
            return not self.is_here()
        return not self.thread.is_alive()


_visit: contextvars.ContextVar[_Visit] = contextvars.ContextVar("redlock")


def job_or_thread() -> object:
    """The future of the ThreadPoolExecutor's job that runs here, or this thread in its context."""
    if threading.current_thread() is threading.main_thread():  # No pool has it.
        return threading.main_thread()
    frame = sys._getframe().f_back
    pool = getattr(sys.modules.get("concurrent.futures.thread"), "__dict__", None)
    while pool is not None and frame is not None:
        if frame.f_globals is pool:
            future = getattr(frame.f_locals.get("self"), "future", None)
            if future is not None:
                return future
        frame = frame.f_back
    visit = _visit.get(None)
    return visit if visit is not None and visit.is_here() else _Visit()
