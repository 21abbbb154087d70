"""The program's callbacks, which the library calls on the client's thread.

A client stays open while it holds a lock, even if nothing refers to it, and it may call back once
more while it closes. The library therefore gets entry points that are never freed, and an ID with
which they look up the program's callbacks. That reference is weak until the client is dropped,
because a callback is often a method of the object that owns the client.
"""

from __future__ import annotations

import contextlib
import itertools
import threading
import weakref
from dataclasses import dataclass
from typing import Any, Callable, Dict, Iterator, Optional, Tuple

from . import _library as lib
from ._errors import Error
from ._operations import log
from ._options import to_c_text


@dataclass(repr=False)
class Callbacks:
    """The callbacks of one client."""

    trace: Optional[Callable[[str], object]]
    credentials: Optional[Callable[[str], Tuple[Optional[str], str]]]
    on_quorum: Optional[Callable[[Optional[Error]], object]]


_known: Dict[int, Callable[[], Optional[Callbacks]]] = {}
_numbers = itertools.count(1)
_this_thread = threading.local()  # Its `number` is the ID of the running callbacks.


def register(callbacks: Callbacks, options: lib.Options) -> int:
    """Install the callbacks in a client's options. Returns their ID, or 0 if there are none."""
    if callbacks == Callbacks(None, None, None):
        return 0
    number = next(_numbers)
    _known[number] = weakref.ref(callbacks)
    options.trace_data = options.credentials_data = options.on_quorum_data = number
    if callbacks.trace is not None:
        options.trace = _trace
    if callbacks.credentials is not None:
        options.credentials = _credentials
    if callbacks.on_quorum is not None:
        options.on_quorum = _on_quorum
    return number


def keep(number: int, callbacks: Callbacks) -> None:
    """Keep the callbacks alive, because their client is unreferenced but may stay open."""
    if number != 0:
        _known[number] = lambda: callbacks


def _find(name: str, number: int) -> Any:
    known = _known.get(number)
    return known and getattr(known(), name, None)


def unregister(number: int) -> None:
    """Forget the callbacks of a client that has been closed."""
    _known.pop(number, None)


def in_callback(number: int) -> bool:
    """Whether this thread runs one of these callbacks, and so must not wait for the client."""
    return number != 0 and getattr(_this_thread, "number", 0) == number


@contextlib.contextmanager
def _run(number: int) -> Iterator[None]:
    before, _this_thread.number = getattr(_this_thread, "number", 0), number
    try:
        yield
    finally:
        _this_thread.number = before  # Callbacks can be nested.


def _call(name: str, number: int, argument: Any) -> None:
    callback = _find(name, number)
    try:
        if callback is not None:
            with _run(number):
                callback(argument)
    except Exception:  # There is no caller to raise it to.
        log.exception("exception in the client's %s callback", name)


def _call_on_quorum(_: int, status: int, report: int, number: int) -> None:
    why = lib.Why()
    lib.report_text(report, status, lib.by(why))
    _call("on_quorum", number, None if status == 0 else lib.error(status, why.text))


def _call_credentials(_: int, address: bytes, at: int, number: int) -> int:
    try:
        with _run(number):
            user, password = _find("credentials", number)(address.decode())
        user = to_c_text("user", user) if user else None
        return int(lib.credentials_set(at, user, to_c_text("password", password)))
    # Its message may contain the secret, and ctypes would print it.
    except BaseException as exc:
        return int(lib.credentials_fail(at, type(exc).__name__.encode()))


def _call_trace(_: int, line: bytes, number: int) -> None:
    _call("trace", number, line.decode(errors="backslashreplace"))


_trace = lib.Trace(_call_trace)
_credentials = lib.Credentials(_call_credentials)
_on_quorum = lib.OnQuorum(_call_on_quorum)
ENTRY_POINTS = _trace, _credentials, _on_quorum
