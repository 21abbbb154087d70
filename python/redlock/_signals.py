"""Keeps signals away from the package's threads, which inherit the mask of their creator.

A signal that the program has blocked would otherwise be delivered to one of those threads.
"""

from __future__ import annotations

import signal
from typing import Callable, Iterable

# Python 3.7 lacks valid_signals().
ALL_SIGNALS: Iterable[int] = getattr(signal, "valid_signals", lambda: range(1, signal.NSIG))()


def current_mask() -> Iterable[int]:
    return signal.pthread_sigmask(signal.SIG_BLOCK, ())


def run_with_mask(mask: Iterable[int], work: Callable[[], object]) -> None:
    """Block exactly these signals during the work, which must not switch to another greenlet."""
    before = current_mask()  # The next call may change the mask and still raise, from a handler.
    try:
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)
        work()
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)
