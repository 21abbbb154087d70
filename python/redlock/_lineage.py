"""Passes a value from a process to its descendants, even to those that were forked earlier.

Each process writes to its own block of shared memory, and can read the blocks of its ancestors.
There is no lock, because a writer can be killed at any moment. Instead, a block has two slots with
checksums, which are written in turn, so one of them is always intact.
"""

from __future__ import annotations

import binascii
import contextlib
import itertools
import mmap
import struct
import time
import weakref
from typing import List, Optional, Tuple

from ._forks import forget_after_fork, notice_fork

# Several times the longest list of servers. Only the pages that are touched take up memory.
_SLOT = 1 << 19
_HEADER = struct.Struct("II")  # The length and checksum of the record.
_TIME = struct.Struct("Q")  # A record is the time of writing, followed by the value.


def _read(block: mmap.mmap, offset: int) -> Optional[Tuple[int, bytes]]:
    length, checksum = _HEADER.unpack_from(block, offset)
    start = offset + _HEADER.size
    record = block[start:start + length]
    if length < _TIME.size or binascii.crc32(record) != checksum:
        return None
    return _TIME.unpack_from(record)[0], record[_TIME.size:]


class Lineage:
    """The blocks of this process and its ancestors."""

    def __init__(self) -> None:
        notice_fork()
        self._blocks: List[mmap.mmap] = []
        self._offsets = itertools.cycle((0, _SLOT))
        self._own: Optional[mmap.mmap] = None
        self._own_block()
        _all.add(self)

    def _own_block(self) -> mmap.mmap:
        if self._own is None:
            self._own = mmap.mmap(-1, 2 * _SLOT)
            self._blocks.append(self._own)
        return self._own

    def branch(self) -> None:
        """Give a new child its own block at once, because it may fork before it writes."""
        self._own = None
        with contextlib.suppress(OSError):  # publish() tries again, and raises.
            self._own_block()

    def publish(self, value: bytes) -> None:
        record = _TIME.pack(time.monotonic_ns()) + value
        slot = _HEADER.pack(len(record), binascii.crc32(record)) + record
        offset = next(self._offsets)
        self._own_block()[offset:offset + min(len(slot), _SLOT)] = slot

    def latest(self) -> Optional[bytes]:
        """The value that this process or an ancestor published last, if there is one."""
        records = (_read(block, offset) for block in self._blocks for offset in (0, _SLOT))
        newest = max(filter(None, records), default=None)
        return None if newest is None else newest[1]


_all: weakref.WeakSet[Lineage] = weakref.WeakSet()


def _branch_all() -> None:
    for lineage in list(_all):
        lineage.branch()


forget_after_fork(_branch_all)
