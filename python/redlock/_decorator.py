"""A lock as a decorator. It refuses functions whose body would run after the release."""

from __future__ import annotations

import functools
import inspect
from typing import Any

from . import _errors
from ._hints import WrongCall
from ._options import is_of

_ASYNC = "an async function needs a client of redlock.asyncio or redlock.trio"
_PLAIN = "a function that is not async needs a redlock.Client"
_GENERATOR = "a generator runs after the call has returned, so use a `with` block inside it"
_COROUTINE = "a returned coroutine would run after the release, so await it in the function"
_NO_FUNCTION = "expected a function; put @staticmethod, @classmethod or @property above the lock"
_TOKEN = "calls with the same token would be one owner, so omit the token option"


def decorate(lock: Any, is_awaited: bool, function: Any) -> Any:
    if not callable(function) or isinstance(function, (type, staticmethod)):
        raise _refusal(lock, _NO_FUNCTION)
    if lock._own_token:
        raise _refusal(lock, _TOKEN)
    if _is_generator(function):
        raise _refusal(lock, _GENERATOR)
    if is_awaited and not (_is_async(function) or _is_async(inspect.unwrap(function))):
        raise _refusal(lock, _GENERATOR if _is_generator(inspect.unwrap(function)) else _PLAIN)
    if not is_awaited and _is_async(function):
        raise _refusal(lock, _ASYNC)

    def locked(*arguments: Any, **keywords: Any) -> Any:
        with lock._copy():
            return _finished(lock, function, function(*arguments, **keywords))

    async def awaited(*arguments: Any, **keywords: Any) -> Any:
        async with lock._copy():
            return _finished(lock, function, await function(*arguments, **keywords))

    return functools.wraps(function)(awaited if is_awaited else locked)


def _finished(lock: Any, function: Any, result: object) -> object:
    """Refuse a result whose work is still to be done."""
    if inspect.iscoroutine(result):
        result.close()
        raise _refusal(lock, _COROUTINE if lock._is_awaited else _ASYNC)
    if inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise _refusal(lock, _GENERATOR)
    if _is_generator(inspect.unwrap(function)):  # Behind a decorator such as contextmanager.
        if any(hasattr(result, f"__{name}__") for name in ("next", "anext", "enter", "aenter")):
            raise _refusal(lock, _GENERATOR)
    return result


def _refusal(lock: Any, reason: str) -> WrongCall:
    return WrongCall(_errors.EINVAL, f"cannot be used as a decorator here: {reason}", lock.name)


def _is_async(function: Any) -> bool:
    return is_of(function, inspect.iscoroutinefunction)


def _is_generator(function: Any) -> bool:
    return is_of(function, inspect.isgeneratorfunction, inspect.isasyncgenfunction)
