"""Keeps signals away from the package's threads, which inherit the mask of their creator.

A signal that the program has blocked would otherwise be delivered to one of those threads.

This calls the C library, because signal.pthread_sigmask() raises and catches an exception for each
real-time signal in the mask that it returns. That takes longer than acquiring a lock.
"""

from __future__ import annotations

import ctypes
import signal
from typing import Callable

_libc = ctypes.PyDLL(None)


class Mask(ctypes.Structure):
    """Room for the sigset_t of any platform. A new one is empty."""

    _fields_ = [("bits", ctypes.c_uint64 * 16)]


ALL_SIGNALS = Mask()
_libc.sigfillset(ctypes.byref(ALL_SIGNALS))


def current_mask() -> Mask:
    mask = Mask()
    _libc.pthread_sigmask(signal.SIG_BLOCK, None, ctypes.byref(mask))
    return mask


def run_with_mask(mask: Mask, work: Callable[[], object]) -> None:
    """Block exactly these signals during the work, which must not switch to another greenlet."""
    before = ctypes.byref(current_mask())  # A signal handler may raise right after the next call.
    try:
        _libc.pthread_sigmask(signal.SIG_SETMASK, ctypes.byref(mask), None)
        work()
    finally:
        _libc.pthread_sigmask(signal.SIG_SETMASK, before, None)
