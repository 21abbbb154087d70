"""Validates the program's options, and converts them to the library's types and units."""

from __future__ import annotations

import contextlib
import functools
import inspect
import math
import numbers
import os
from typing import Any, Callable, Iterable, Mapping, Optional, Sequence, Union

from . import _errors
from ._errors import Error, invalid

Name = Union[str, bytes]
Names = Union[str, bytes, Sequence[Name]]


class InvalidValue(Error, ValueError):
    """For the mistakes that programs also catch as a ValueError."""


def kind_of(value: object) -> str:
    """Describe a value's type for an error message, because the value could be a secret."""
    kind = type(value).__name__
    return "None" if value is None else f"{'an' if kind[:1] in 'aeioAEIO' else 'a'} {kind}"


def _shown(value: object) -> str:
    return repr(value) if type(value) in (bool, int, float) else kind_of(value)


def _is_bool(value: object) -> bool:
    kind = type(value)
    return kind is bool or (kind.__module__ == "numpy" and kind.__name__ in ("bool", "bool_"))


def _is_between(minimum: float, number: Any, maximum: float) -> bool:
    """False counts as 0, as in wait=False. True is rejected, because it is not an amount."""
    if type(number) in (int, float):
        return bool(minimum <= number <= maximum)
    try:
        return bool(minimum <= number <= maximum) and not (_is_bool(number) and number)
    except (TypeError, ValueError, ArithmeticError):  # Also an array, or Decimal("NaN").
        return False


def to_bytes(what: str, text: Name) -> bytes:
    if not isinstance(text, str):
        if isinstance(text, (bytes, bytearray, memoryview)):
            return bytes(text)  # The type matters: bytes(n) would turn a number into n zero bytes.
        raise invalid(what, f"expected a string or bytes, got {kind_of(text)}")
    try:
        return text.encode()
    except UnicodeEncodeError:
        pass  # The exception contains the text, so it must not become the context of our error.
    raise InvalidValue(_errors.EINVAL, f"{what}: the string is not valid Unicode")


def wait_ms(seconds: Optional[float], name: str = "wait") -> int:
    if seconds is None:  # REDLOCK_WAIT_FOREVER.
        return 2**64 - 1
    if not _is_between(-math.inf, seconds, math.inf):
        words = f"{name}: the time to wait is not a number of seconds (got {_shown(seconds)})"
        raise InvalidValue(_errors.EINVAL, words)
    return 2**64 - 1 if seconds > 1e15 else math.ceil(max(seconds, 0) * 1000)


def option_ms(name: str, seconds: Optional[float]) -> int:
    """Checks only that the time fits into the C type. The library checks the rest."""
    if seconds is None or (type(seconds) is int and seconds == 0):
        return 0
    if not _is_between(0, seconds, 2**32 // 1000):  # 2**32 - 1 ms means "not set".
        raise invalid(name, f"expected a number of seconds, got {_shown(seconds)}")
    return math.ceil(seconds * 1000)


def option_number(name: str, number: Optional[int]) -> int:
    if number is None or (type(number) is int and number == 0):
        return 0
    if not isinstance(number, (int, numbers.Integral)) or not _is_between(0, number, 2**32 - 1):
        raise invalid(name, f"expected 0 to 4294967295, got {_shown(number)}")
    return int(number)


def option_flag(name: str, value: object, default: bool = False) -> bool:
    if value is True or value is False:
        return value
    if value is None:
        return default
    if _is_bool(value) or (isinstance(value, numbers.Integral) and value in (0, 1)):
        return bool(value)
    raise invalid(name, f"expected True or False, got {_shown(value)}")


def to_c_text(what: str, text: Name) -> bytes:
    """Encode a C string. A NUL is rejected, because the library would truncate the text there."""
    encoded = to_bytes(what, text)
    if b"\0" in encoded:
        raise invalid(what, "contains a NUL character")
    return encoded


def _to_path(name: str, path: object) -> bytes:
    """Return an absolute path, because a later login or a child may read it after chdir()."""
    if not isinstance(path, (str, bytes, os.PathLike)):
        raise invalid(name, f"expected a path, got {kind_of(path)}")
    encoded = to_c_text(name, os.fsencode(path))
    with contextlib.suppress(OSError):  # The working directory was deleted.
        return encoded and os.path.join(os.getcwdb(), encoded)
    return encoded


# These set a member of the library's options. None leaves it as it is.


def set_time(options: object, name: str, seconds: Optional[float]) -> None:
    if seconds is not None:
        setattr(options, name + "_ms", option_ms(name, seconds))


def set_number(options: object, name: str, number: Optional[int]) -> None:
    if number is not None:
        setattr(options, name, option_number(name, number))


def set_flag(options: object, name: str, flag: Optional[bool]) -> None:
    if flag is not None:
        setattr(options, name, option_flag(name, flag))


def set_word(options: object, name: str, word: Optional[str], words: Sequence[str]) -> None:
    if word is None:
        return
    if not isinstance(word, str) or word not in words:
        expected = ", ".join(map(repr, words[:-1]))
        raise invalid(name, f"expected {expected} or {words[-1]!r}")
    setattr(options, name, words.index(word))


def set_text(options: object, name: str, text: Optional[Name]) -> None:
    if text is not None:  # Always UTF-8, so that it is the same on all machines.
        setattr(options, name, to_c_text(name, text))


def set_path(options: object, name: str, path: object) -> None:
    if path is not None:
        setattr(options, name, _to_path(name, path))


def set_paths(options: object, name: str, paths: Any) -> None:
    """The library takes one path on each line."""
    if paths is None:
        return
    if isinstance(paths, str):
        paths = paths.split("\n")
    elif isinstance(paths, (bytes, Mapping)) or not isinstance(paths, Iterable):
        paths = [paths]
    lines = [_to_path(name, path) for path in paths]
    if any(b"\n" in line for line in lines):
        raise invalid(name, "a path contains a line break")
    setattr(options, name, b"\n".join(lines))


def check_callbacks(name: Optional[str] = None, **callbacks: object) -> None:
    """Raise unless each keyword argument is None or a plain function. `name` names the lock."""
    for option, callback in callbacks.items():
        if callback is None:
            continue
        if not callable(callback):
            words = f"{option}: expected a function, got {kind_of(callback)}"
            raise Error(_errors.EINVAL, words, name)
        if is_of(callback, inspect.iscoroutinefunction, inspect.isasyncgenfunction):
            called = getattr(callback, "__name__", type(callback).__name__)
            raise Error(_errors.EINVAL, f"{option}: {called}: a callback cannot be async", name)


def is_of(function: Any, *kinds: Callable[[Any], bool]) -> bool:
    """Whether a callable is of one of these kinds, such as inspect.iscoroutinefunction."""
    while isinstance(function, functools.partial):  # Python 3.7 does not look inside.
        function = function.func
    return any(kind(function) or kind(type(function).__call__) for kind in kinds)
