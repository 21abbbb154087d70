"""The package's exceptions, and the C status codes that they correspond to."""

from __future__ import annotations

from typing import Any, Dict, Optional, Tuple, Type, Union

_NAME_MAX = 100  # The maximum number of characters of a name that a message shows.


def quoted(name: str) -> str:
    """A name for a message. It may come from anywhere, so it must not forge or flood a log."""
    return repr(name if len(name) <= _NAME_MAX else name[:_NAME_MAX] + "...")


class Error(Exception):
    """The base class of this package's errors.

    The message explains what went wrong, including the reason for each server. `name` is the name
    of the lock, or None. `status` is the error code of the C library; see libredlock(3).
    `option` is the name of the invalid option or argument, if it is known, and `node` is the
    position of an invalid URL, counting from 1. Otherwise they are None.
    """

    option: Optional[str] = None
    node: Optional[int] = None

    def __init__(
        self, status: Union[int, str], words: str = "", name: Optional[str] = None
    ) -> None:
        if isinstance(status, str):  # Celery recreates exceptions from their message alone.
            words = status
            status = next((of for of, kind in KINDS.items() if isinstance(self, kind)), EINVAL)
        super().__init__(words if name is None else f"lock {quoted(name)}: {words}")
        self.status, self.name = status, name

    def __reduce__(self) -> Tuple[Any, ...]:  # For programs that send it to another process.
        about = {"option": self.option, "node": self.node}
        return _remake, (type(self), self.args, self.status, self.name), about


def _remake(kind: Type[Error], args: Tuple[Any, ...], status: int, name: Optional[str]) -> Error:
    error = kind.__new__(kind, *args)
    error.args, error.status, error.name = args, status, name
    return error


def invalid(option: str, reason: str) -> Error:
    error = Error(EINVAL, f"{option}: {reason}")
    error.option = option
    return error


class Held(Error):
    """Another owner holds the lock, or held it until the wait timed out."""


class Lost(Error):
    """The lease has expired or been lost, so another owner may have acquired the lock."""


class NotHeld(Lost):
    """release() or extend() was called on a lock that was already released or never acquired."""


class NoQuorum(Error):
    """Too few servers can vote, for example because they are unreachable or have just started.

    With unless_held, it can also mean that they neither granted the lock nor confirmed a holder.
    """


class Mismatch(Error):
    """Other clients use different servers, a different key_format or a different max_ttl."""


class OtherData(Error):
    """A key that a read lock or a fenced lock needs holds an application's data, or a lock with
    unless_held has found a key that never expires."""


class Cancelled(Error):
    """Another thread called cancel(), or the client was drained or closed."""


EINVAL, EBUSY, EHELD, ENOQUORUM, ETIMEDOUT = -1, -3, -4, -5, -6
EEXPIRED, ELOST, ECANCELED, ECLOSED, EFORKED = -7, -8, -9, -10, -13
EMISMATCH, EOTHERDATA = -16, -17

KINDS: Dict[int, Type[Error]] = {
    EHELD: Held,
    ETIMEDOUT: Held,
    ENOQUORUM: NoQuorum,
    EEXPIRED: Lost,
    ELOST: Lost,
    ECANCELED: Cancelled,
    ECLOSED: Cancelled,
    EMISMATCH: Mismatch,
    EOTHERDATA: OtherData,
}

for _kind in (Error, Held, Lost, NotHeld, NoQuorum, Mismatch, OtherData, Cancelled):
    _kind.__module__ = "redlock"  # Tracebacks show the public name.
