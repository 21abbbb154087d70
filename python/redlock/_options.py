"""What programs give as options, in the types and units of the library."""

from __future__ import annotations

import inspect
import math
import os
from typing import Any, Callable, Iterable, Optional, Sequence, Union

from . import _errors
from ._errors import Error

Name = Union[str, bytes]
Names = Union[str, bytes, Sequence[Name]]


def to_bytes(what: str, text: Name) -> bytes:
    if isinstance(text, str):
        return text.encode()
    if isinstance(text, (bytes, bytearray, memoryview)):
        return bytes(text)  # Of a number, this would make so many zeros.
    raise Error(_errors.EINVAL, f"{what}: expected a text or bytes, got {text!r}")


def wait_ms(seconds: Optional[float]) -> int:
    if seconds is None:  # REDLOCK_WAIT_FOREVER.
        return 2**64 - 1
    if not _is_between(-math.inf, seconds, math.inf):
        raise ValueError(f"the time to wait is not a number: {seconds!r}")
    return 2**64 - 1 if seconds > 1e15 else math.ceil(max(seconds, 0) * 1000)


def _is_between(least: float, number: Any, most: float) -> bool:
    try:
        return bool(least <= number <= most)
    except TypeError:
        return False


def option_ms(name: str, seconds: float) -> int:
    """Checks only that the time fits into the C type. The library checks the rest."""
    if not _is_between(0, seconds, (2**32 - 1) / 1000):
        raise Error(_errors.EINVAL, f"{name}: expected a number of seconds, got {seconds!r}")
    return math.ceil(seconds * 1000)


def option_number(name: str, number: int) -> int:
    if not isinstance(number, int) or not 0 <= number < 2**32:
        raise Error(_errors.EINVAL, f"{name}: expected 0 to 4294967295, got {number!r}")
    return number


def option_word(name: str, word: str, words: Sequence[str]) -> int:
    if word not in words:
        expected = ", ".join(map(repr, words[:-1]))
        raise Error(_errors.EINVAL, f"{name}: expected {expected} or {words[-1]!r}")
    return words.index(word)


# These set a member of the library's options. None leaves its default.


def set_time(options: object, name: str, seconds: Optional[float]) -> None:
    if seconds is not None:
        setattr(options, name + "_ms", option_ms(name, seconds))


def set_number(options: object, name: str, number: Optional[int]) -> None:
    if number is not None:
        setattr(options, name, option_number(name, number))


def set_text(options: object, name: str, text: Optional[Name]) -> None:
    if text is not None:  # The same on all machines, whatever their locale.
        setattr(options, name, to_bytes(name, text))


def set_path(options: object, name: str, path: Any) -> None:
    set_text(options, name, os.fsencode(path) if isinstance(path, (str, os.PathLike)) else path)


def set_paths(options: object, name: str, paths: Any) -> None:
    if isinstance(paths, Iterable) and not isinstance(paths, str):
        paths = "\n".join(os.fspath(path) for path in paths)
    set_path(options, name, paths)


def refuse_async(*callbacks: Optional[Callable[..., object]], name: Optional[str] = None) -> None:
    for callback in callbacks:
        if callback is not None and inspect.iscoroutinefunction(callback):
            words = f"{callback.__name__}: a callback cannot be async"
            raise Error(_errors.EINVAL, words, name)
