"""The leases of a lock object, and which of them a call means: see Leases.meant_by().

Other threads may change these containers at any moment, so list() copies them before a loop.
"""

from __future__ import annotations

import weakref
from typing import TYPE_CHECKING, Dict, List, Optional, Set

if TYPE_CHECKING:
    from ._callers import Block
    from ._mutex import Mutex


class Lease:
    """One acquire() or `with` block, from the start of its wait until its release or exit."""

    def __init__(self, caller: object, through: Optional[Lease]) -> None:
        self.caller = weakref.ref(caller)
        self.through = through  # The block whose `as` target acquired this lease, if any.
        self.mutex: Optional[Mutex] = None  # Only while there is something to release.
        # Set unless the program called __enter__() directly.
        self.block: Optional[weakref.ref[Block]] = None
        self.in_block = self.left = False
        self.is_delegated = False  # Whether its caller has let another task run acquire().
        self.may_warn = False  # Whether it waits indefinitely, and no deadlock was logged yet.
        self.was_reported = False  # Whether a waiter has logged that it is an orphan.
        self.is_lent = False  # Whether a helper thread may be about to use its mutex: no reuse.

    @property
    def held(self) -> bool:
        mutex = self.mutex
        return mutex is not None and mutex.held

    def awaits_exit(self) -> bool:
        """Whether __exit__() is still to come. A program may also drop an ExitStack."""
        return self.in_block and (self.block is None or self.block() is not None)

    def is_orphan(self) -> bool:
        """Whether its caller has finished, and no block is going to end it."""
        caller = self.caller()
        has_ended = caller is None or (hasattr(caller, "done") and caller.done())
        return has_ended and not self.awaits_exit()


class Leases:
    def __init__(self) -> None:
        self.open: Dict[Lease, None] = {}  # Granted and not yet released. They may have expired.
        self.busy: Dict[Mutex, Lease] = {}  # Waits, adoptions and releases that are under way.
        self.acts_for: Dict[object, object] = {}  # See for_its_caller().
        self.in_callback: Dict[object, List[Lease]] = {}  # What a running callback is about.
        self.has_left = False  # Whether the latest lease was left on the servers.
        self.is_contended = False  # Whether two callers have ever used the object at once.
        self._askers: Set[weakref.ref[object]] = set()  # A WeakSet is slow to create.
        self._limit = self._askers_limit = 4

    def meant_by(self, caller: object, block: Optional[Lease]) -> List[Lease]:
        """Return the leases that a call can mean. If there are several, it is ambiguous. `block` is
        set if the call is made on the `as` target of that block."""
        if caller in self.in_callback:
            return self.in_callback[caller]
        leases = [each for each in list(self.open) if block in (None, each, each.through)]
        own = [each for each in leases if each.caller() is caller]
        if own:
            return own
        if block in self.open:
            return [block]
        return [] if self.has_competed(caller) else leases

    def meant_by_all(self, block: Optional[Lease]) -> Optional[Lease]:
        """Return the lease that meant_by() gives to any caller, if there is one. It is usually
        so, and identifying the caller takes longer than all else in a call of `held`."""
        leases = list(self.open)
        if len(leases) != 1 or self.is_contended or self.in_callback:
            return None
        return leases[0] if block is None or block is leases[0] else None

    def of(self, caller: object) -> List[Lease]:
        return [each for each in list(self.open) if each.caller() is caller] if self.open else []

    def has_competed(self, caller: object) -> bool:
        return self.is_contended and weakref.ref(caller) in self._askers

    def begin(self, lease: Lease, caller: object, mutex: Mutex) -> None:
        # Register before checking, so that two concurrent threads notice each other.
        self.busy[mutex] = lease
        self._askers.add(weakref.ref(caller))
        self.in_callback.pop(caller, None)
        if not self.is_contended:
            for other in list(self.busy.values()) + list(self.open):
                if other.caller() is not caller:
                    self.is_contended = True
        if len(self.open) > self._limit:
            self._forget_orphans()
        if len(self._askers) > self._askers_limit:
            self._askers.difference_update([each for each in list(self._askers) if each() is None])
            self._askers_limit = max(4, 2 * len(self._askers))

    def got(self, lease: Lease, mutex: Mutex) -> None:
        lease.mutex, lease.left = mutex, False
        self.open[lease] = None

    def end(self, lease: Lease) -> None:
        """Record that there is nothing to release. A block's lease stays open until its exit."""
        lease.mutex = None
        if not lease.awaits_exit():
            self.open.pop(lease, None)
            lease.through = None

    def _forget_orphans(self) -> None:
        """Bound the leases that expired without a release. One of them stays, so that a late
        release() remains ambiguous."""
        for lease in [each for each in list(self.open) if each.is_orphan() and not each.held][1:]:
            self.end(lease)
        self._limit = max(4, 2 * len(self.open))
