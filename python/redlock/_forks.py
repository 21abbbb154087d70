"""Notices that this process is a forked child.

Python's hook is not enough: a server that forks in C, such as uWSGI, does not run it. So code that
may come first in a child calls notice_fork(), which compares the process id.
"""

from __future__ import annotations

import os
import threading
from typing import Callable, Dict, List

_pid = os.getpid()
_clears: List[Callable[[], object]] = []
# One lock per process ID, because a thread of the parent may have held its lock during the fork.
_guards: Dict[int, threading.RLock] = {}


def forget_after_fork(clear: Callable[[], object]) -> None:
    """Call `clear` in each child, before it uses a client."""
    _clears.append(clear)


def notice_fork() -> None:
    if _pid != os.getpid():
        # Only one thread may reset the state.
        with _guards.setdefault(os.getpid(), threading.RLock()):
            if _pid != os.getpid():
                _forget()


def _forget() -> None:
    global _pid
    for clear in _clears:
        clear()
    _pid = os.getpid()
    _guards.clear()


# This also covers a child that has the same PID as its parent, in another PID namespace.
os.register_at_fork(after_in_child=_forget)
