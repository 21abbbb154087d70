"""Functions of the program that the library calls on the thread of a client.

A client lives on while it holds a lock, even if nothing refers to it, and it may call back once
more while it ends. So the library gets functions that are never freed, and a number by which they
find the callbacks of the program. That reference is weak until the client is dropped, since a
callback is often a method of the object that has the client.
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
_here = threading.local()  # The number of the callbacks that run on this thread.


def lend(callbacks: Callbacks, options: lib.Options) -> int:
    """Put the callbacks into the options of a client. Returns their number; 0: there are none."""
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
    """The client is dropped, but may live on."""
    if number != 0:
        _known[number] = lambda: callbacks


def _find(name: str, number: int) -> Any:
    known = _known.get(number)
    return known and getattr(known(), name, None)


def take_back(number: int) -> None:
    """The client is closed."""
    _known.pop(number, None)


def is_in(number: int) -> bool:
    """Whether this thread runs one of these callbacks, and so must not wait for the client."""
    return number != 0 and getattr(_here, "number", 0) == number


@contextlib.contextmanager
def _run(number: int) -> Iterator[None]:
    before, _here.number = getattr(_here, "number", 0), number
    try:
        yield
    finally:
        _here.number = before  # One may lead to another.


def _call(name: str, number: int, argument: Any) -> None:
    callback = _find(name, number)
    try:
        if callback is not None:
            with _run(number):
                callback(argument)
    except Exception:  # There is no caller to raise it to.
        log.exception("exception in the client's %s callback", name)


def _tell_quorum(_: int, status: int, report: int, number: int) -> None:
    why = lib.Why()
    lib.report_text(report, status, lib.by(why))
    _call("on_quorum", number, None if status == 0 else lib.error(status, why.text))


def _ask(_: int, address: bytes, at: int, number: int) -> int:
    try:
        with _run(number):
            user, password = _find("credentials", number)(address.decode())
        user = to_c_text("user", user) if user else None
        return int(lib.credentials_set(at, user, to_c_text("password", password)))
    except BaseException as trouble:  # Its text may have the secret, and ctypes would print it.
        return int(lib.credentials_fail(at, type(trouble).__name__.encode()))


def _tell_line(_: int, line: bytes, number: int) -> None:
    _call("trace", number, line.decode(errors="backslashreplace"))


_trace = lib.Trace(_tell_line)
_credentials = lib.Credentials(_ask)
_on_quorum = lib.OnQuorum(_tell_quorum)
ENTRY_POINTS = _trace, _credentials, _on_quorum
