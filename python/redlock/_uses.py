"""Which lease a caller means when threads or tasks share a lock object: see BaseLock for the rule.

Other threads may change these containers at any moment, so list() copies them before a loop.
"""

from __future__ import annotations

import weakref
from typing import TYPE_CHECKING, Any, Dict, FrozenSet, Optional, Sequence

from ._callers import Worker, has_ended, job_of

if TYPE_CHECKING:
    from ._callers import Block, Who
    from ._mutex import Mutex
    from ._views import View

FEW = 4  # Up to this many uses are cheap enough to examine in every acquire().


class Use:
    """One acquire() or `with` block, from the start of its wait until its release or exit."""

    callers: Sequence[Who] = ()  # The waiting caller, followed by those on whose behalf it waits.
    mutex: Optional[Mutex] = None  # Only while there is a lease to release.
    left = over = has_rivals = waits = False
    may_warn = False  # Whether it waits indefinitely, and no deadlock warning was logged yet.
    was_reported = False  # Whether a waiter has logged that it is an orphan.
    marks: FrozenSet[object] = frozenset()  # The marks of the views through which it was acquired.
    # If set, a helper thread may be about to use its mutex, which must therefore not be reused.
    is_viewed = False

    def __init__(self, in_block: bool = False, block: Optional[Block] = None) -> None:
        self.in_block = in_block
        self.block = None if block is None else weakref.ref(block)
        if block is not None:
            block.use = self

    @property
    def held(self) -> bool:
        mutex = self.mutex
        return mutex is not None and mutex.held

    def can_resume(self, who: Who) -> bool:
        return self.in_block and self.callers[0] is who and not self.waits

    def is_bound(self) -> bool:
        """Whether a `with` statement or an ExitStack is going to end it."""
        return self.in_block and self.block is not None and self.block() is not None

    def is_orphan(self) -> bool:
        """Whether all its callers have finished, so that only others can release it."""
        return not self.is_bound() and all(has_ended(who()) for who in self.callers)


class Uses:
    def __init__(self) -> None:
        self.open: Dict[Use, None] = {}  # Granted and not yet finished. The lease may have expired.
        self.busy: Dict[Mutex, Use] = {}  # Waits, adoptions and releases that are under way.
        self.latest: weakref.WeakKeyDictionary[Any, Use] = weakref.WeakKeyDictionary()
        self.contended = False  # While False, every caller refers to the only lease.
        self.has_marks = False  # While False, each view refers to the lease of its block.
        self._newest: Optional[Use] = None
        self._limit = FEW

    def own(self, callers: Sequence[Who]) -> Optional[Use]:
        """Return the caller's own use, or None. A use that had rivals is returned even after it has
        finished, so that its caller never sees a rival's lease."""
        for who in callers:
            use = self._latest_of(who)
            if use is not None and (use.has_rivals or not use.over):
                return use
        return None

    def only(self) -> Optional[Use]:
        uses = list(self.open) if len(self.open) == 1 else ()
        return uses[0] if len(uses) == 1 else None

    def seen_through(self, view: View, callers: Sequence[Who]) -> Optional[Use]:
        """The use of the view's block, unless the view has itself served as a lock object."""
        use = self.own(callers)
        if use is None or not (use is view.use or view.mark in use.marks):
            later = [each for each in list(self.open) if view.use.over and view.mark in each.marks]
            if len(later) > 1:
                return None
            use = later[0] if later else view.use
        use.is_viewed = True
        return use

    def _latest_of(self, who: Who) -> Optional[Use]:
        one = who()
        if isinstance(one, Worker):  # A job without a lease inherits its thread's oldest one.
            uses = [use for use in list(self.open) if use.callers[0] is who]
            if uses:
                return self.of_job(who) if self.of_job(who) in uses else uses[0]
        return None if one is None else self.latest.get(one)

    def of_job(self, who: Who) -> Optional[Use]:
        return self.latest.get(job_of(who()))

    def _without_lease(self, who: Who) -> Optional[Use]:
        """The caller's open use, if its lease has ended."""
        old = self._latest_of(who)
        return old if old and old in self.open and not old.held and who in old.callers else None

    def resumes_block(self, callers: Sequence[Who]) -> bool:
        """Whether begin() would give a lease from acquire() or extend() to the caller's block."""
        for who in callers if self.open else ():
            old = self._without_lease(who)
            if old is not None and old.can_resume(who):
                return True
        return False

    def begin(self, use: Use, callers: Sequence[Who], mutex: Mutex) -> Use:
        """Return the use that gets the lease. A block that acquires again keeps its old use."""
        for who in callers if self.open else ():
            old = self._without_lease(who)
            if old is None:
                continue
            if not use.in_block and old.can_resume(who):
                self.busy[mutex], old.mutex, old.waits = old, None, True
                self.latest[job_of(who())] = old
                return old
            if not old.in_block and (who is callers[0] or old.callers[0] is not who):
                self.end(old)
        if self.open:
            self._forget_orphans()
        # Register before checking, so that two concurrent threads notice each other.
        self.busy[mutex] = self._newest = use
        if len(self.busy) > 1 or self.open:
            use.has_rivals = self.contended = True
        use.callers, use.waits = callers, True
        self.latest[callers[0]()] = self.latest[job_of(callers[0]())] = use
        self._share(use)
        return use

    def got(self, use: Use, mutex: Mutex) -> None:
        use.mutex, use.left, use.over, use.waits = mutex, False, False, False
        self.open[use] = None
        self._share(use)

    def _share(self, use: Use) -> None:
        for who in use.callers[1:]:
            one = who()
            if one is not None and self.latest.get(one) not in self.open:
                self.latest[one] = use

    def end(self, use: Use) -> None:
        """Record that the use has no lease. A block's use stays open until the block exits."""
        use.mutex, use.waits = None, False
        if not (use.in_block and use in self.open):
            use.has_rivals |= not use.over and self._newest is not use
            use.over = True
            self.open.pop(use, None)

    def _forget_orphans(self) -> None:
        """Forget orphaned uses whose leases have expired without a release. While other callers
        compete, keep one of them, so that a late release() remains ambiguous."""
        if len(self.open) <= FEW or len(self.open) > self._limit:
            uses = list(self.open)
            kept = 1 if self.busy or any(use.held for use in uses) else 0
            # Without a Block, the program called __enter__() directly and will call __exit__().
            uses = [use for use in uses if not use.held and (use.block or not use.in_block)]
            for use in [use for use in uses if use.is_orphan()][kept:]:
                use.in_block = False
                self.end(use)
            self._limit = max(FEW, 2 * len(self.open))
