"""Errors, and the statuses of the library that they stand for."""

from __future__ import annotations

from typing import Any, Dict, Optional, Tuple, Type, Union

_NAME_MAX = 100  # Characters of a name that a message shows.


def quoted(name: str) -> str:
    """A name for a message. It may come from anywhere, so it must not forge or flood a log."""
    return repr(name if len(name) <= _NAME_MAX else name[:_NAME_MAX] + "...")


class Error(Exception):
    """The text says what is wrong, with the reason of each server.

    name is the name of the lock, or None. status is the error of the C library: see libredlock(3).
    """

    def __init__(
        self, status: Union[int, str], words: str = "", name: Optional[str] = None
    ) -> None:
        if isinstance(status, str):  # Celery makes errors anew from their text alone.
            words = status
            status = next((of for of, kind in KINDS.items() if isinstance(self, kind)), EINVAL)
        super().__init__(words if name is None else f"lock {quoted(name)}: {words}")
        self.status, self.name = status, name

    def __reduce__(self) -> Tuple[Any, ...]:  # For programs that send it to another process.
        return _remake, (type(self), self.args, self.status, self.name)


def _remake(kind: Type[Error], args: Tuple[Any, ...], status: int, name: Optional[str]) -> Error:
    error = kind.__new__(kind, *args)
    error.args, error.status, error.name = args, status, name
    return error


class Held(Error):
    """Another owner has the lock, or had it until the wait was over."""


class Lost(Error):
    """The lease had ended before, so that another owner may have had the lock meanwhile."""


class NotHeld(Lost):
    """release() or extend() of a lock that was released before, or never acquired."""


class NoQuorum(Error):
    """Too few servers can vote."""


class Mismatch(Error):
    """Other clients use other servers, another key format or another longest TTL."""


class Cancelled(Error):
    """Another thread has called cancel(), or the client is drained or closed."""


EINVAL, EBUSY, EHELD, ENOQUORUM, ETIMEDOUT = -1, -3, -4, -5, -6
EEXPIRED, ELOST, ECANCELED, ECLOSED, EFORKED = -7, -8, -9, -10, -13
EMISMATCH = -16

KINDS: Dict[int, Type[Error]] = {
    EHELD: Held,
    ETIMEDOUT: Held,
    ENOQUORUM: NoQuorum,
    EEXPIRED: Lost,
    ELOST: Lost,
    ECANCELED: Cancelled,
    ECLOSED: Cancelled,
    EMISMATCH: Mismatch,
}

for _kind in (Error, Held, Lost, NotHeld, NoQuorum, Mismatch, Cancelled):
    _kind.__module__ = "redlock"  # As programs know them.
