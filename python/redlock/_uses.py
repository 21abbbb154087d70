"""Which thread or task has which mutex of a lock object that they share."""

from __future__ import annotations

import threading
import weakref
from typing import TYPE_CHECKING, Any, Dict, List, Optional, Set, Tuple

from ._mutex import Mutex

if TYPE_CHECKING:
    Who = weakref.ref[object]  # A thread or task; weak, so that it can be freed.


def _has_ended(who: Who) -> bool:
    one: Any = who()
    if isinstance(one, threading.Thread):
        return not one.is_alive()
    return one is None or (hasattr(one, "done") and bool(one.done()))  # A task.


class Uses:
    """Threads or tasks that use the object at the same time are rivals: each has a lease of its
    own, and acts on that alone. All others act on the lease that was acquired last, but do not
    release what another one has for a `with` block.

    These are plain dicts and sets, and list() copies them first, so that other threads can change
    them meanwhile.
    """

    def __init__(self) -> None:
        self._by: Dict[Who, Mutex] = {}
        # Threads and tasks in a `with` block, and whether leave() has given up its lease.
        self._inside: Dict[Who, bool] = {}
        self._rivals: Set[Who] = set()
        self._last: Optional[Mutex] = None  # The one that was acquired last.

    def own(self, me: object) -> Optional[Mutex]:
        return self._by.get(weakref.ref(me))

    def find(self, me: object) -> Optional[Mutex]:
        """What this thread or task has acquired; or what another one has acquired for it."""
        own = self.own(me)
        if own is not None or self.is_rival(me):
            return own
        return None if any(mutex is not self._last for mutex in self.all()) else self._last

    def find_to_release(self, me: object) -> Optional[Mutex]:
        mutex = self.find(me)
        if mutex is None or mutex is self.own(me):
            return mutex
        blocks = [who for who in list(self._inside) if self._by.get(who) is mutex]
        return mutex if all(map(_has_ended, blocks)) else None

    def is_rival(self, me: object) -> bool:
        return weakref.ref(me) in self._rivals

    def all(self) -> List[Mutex]:
        return list(self._by.values())

    def has(self, mutex: Mutex) -> bool:
        return mutex is self._last or mutex in self.all()

    def put(self, me: object, mutex: Optional[Mutex]) -> Optional[Mutex]:
        """Let this thread or task use the mutex, or none. Returns the mutex that it used before."""
        before = self.own(me)
        if mutex is not None:
            self._by[weakref.ref(me)] = mutex
        elif before is not None:
            del self._by[weakref.ref(me)]
        return before

    def is_busy(self, me: object) -> bool:
        """Whether another thread or task has a lease, or waits for one."""
        mine = weakref.ref(me)
        others = [mutex for who, mutex in list(self._by.items()) if who != mine]
        return any(mutex is not self._last or mutex.held for mutex in others)

    def begin(self, me: object, mutex: Mutex) -> None:
        """This thread or task begins to wait. Others may still release their leases later."""
        mine = weakref.ref(me)
        for who, used in list(self._by.items()):
            if who() is None and not used.held:
                self._by.pop(who, None)
            elif who != mine:
                self._rivals.update((mine, who))
        if len(self._rivals) > 100:  # Most of them may have ended.
            self._rivals = {who for who in list(self._rivals) if who() is not None}
        self._by[mine] = mutex

    def got(self, me: object, mutex: Mutex) -> None:
        self._by[weakref.ref(me)] = self._last = mutex

    def forget(self, mutex: Mutex) -> None:
        if self._last is mutex:
            self._last = None
        for who, used in list(self._by.items()):
            if used is mutex:
                self._by.pop(who, None)

    def enter(self, me: object) -> None:
        """This thread or task has acquired the lock for a `with` block."""
        self._inside[weakref.ref(me)] = False

    def note_left(self, mutex: Mutex) -> None:
        for who in list(self._inside):
            if self._by.get(who) is mutex:
                self._inside[who] = True

    def end_block(self, me: object) -> Tuple[Optional[Mutex], bool]:
        """The same as find(), at the end of the block; and whether there is no mutex because of
        leave(). If the lease was released in there, the next one is not that of the block.
        Generators may end the block in another thread or task."""
        mine, blocks = weakref.ref(me), self._inside.copy()
        if mine in blocks:
            mutex, was_left = self.own(me), blocks[mine]
        else:
            mutex, was_left = self.find(me), any(blocks.values())
        for who in blocks:
            ends_here = mine not in blocks and self._by.get(who) is mutex
            if who == mine or who() is None or ends_here:
                self._inside.pop(who, None)
        return mutex, mutex is None and was_left
