"""Functions of the program that the library calls on the thread of a client.

A client lives on while it holds a lock, even if nothing refers to it, and it may call back once
more while it ends. So the library gets functions that are never freed, and a number by which they
find the callbacks of the program.
"""

from __future__ import annotations

import contextlib
import itertools
import threading
from typing import Any, Callable, Dict, Iterator, NamedTuple, Optional, Tuple

from . import _library as lib
from ._errors import Error
from ._operations import log


class Callbacks(NamedTuple):
    """The callbacks of one client."""

    trace: Optional[Callable[[str], object]]
    credentials: Optional[Callable[[str], Tuple[Optional[str], str]]]
    on_quorum: Optional[Callable[[Optional[Error]], object]]


_known: Dict[int, Callbacks] = {}
_numbers = itertools.count(1)
_here = threading.local()  # The number of the callbacks that run on this thread.


def lend(callbacks: Callbacks, options: lib.Options) -> int:
    """Put the callbacks into the options of a client. Returns their number; 0: there are none."""
    if callbacks == (None, None, None):
        return 0
    number = next(_numbers)
    _known[number] = callbacks
    options.trace_data = options.credentials_data = options.on_quorum_data = number
    if callbacks.trace is not None:
        options.trace = _trace
    if callbacks.credentials is not None:
        options.credentials = _credentials
    if callbacks.on_quorum is not None:
        options.on_quorum = _on_quorum
    return number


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
    callback = getattr(_known.get(number), name, None)
    try:
        if callback is not None:
            with _run(number):
                callback(argument)
    except Exception:  # There is no caller to raise it to.
        log.exception("in the callback %s of a client", name)


def _tell_quorum(_: int, status: int, report: int, number: int) -> None:
    why = lib.Why()
    lib.report_text(report, status, lib.by(why))
    _call("on_quorum", number, None if status == 0 else lib.error(status, why.text))


def _ask(_: int, address: bytes, at: int, number: int) -> int:
    try:
        ask: Any = _known[number].credentials
        with _run(number):
            user, password = ask(address.decode())
        return int(lib.credentials_set(at, user.encode() if user else None, password.encode()))
    except Exception as trouble:  # Its text may have the secret.
        return int(lib.credentials_fail(at, type(trouble).__name__.encode()))


_trace = lib.Trace(lambda _, line, number: _call("trace", number, line.decode()))
_credentials = lib.Credentials(_ask)
_on_quorum = lib.OnQuorum(_tell_quorum)
