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

FEW = 4  # So many uses can be examined at each acquire().


class Use:
    """One acquire() or `with` block, from the start of its wait until its release or its end."""

    callers: Sequence[Who] = ()  # The one that waits, then those for which it does so.
    mutex: Optional[Mutex] = None  # Only while there is a lease to release.
    left = over = has_rivals = waits = False
    may_warn = False  # It waits without a limit, and has not been told of a deadlock.
    marks: FrozenSet[object] = frozenset()  # Of the views through which it was acquired.
    is_viewed = False  # A helper thread may be about to use its mutex, so no later lease gets that.

    def __init__(self, in_block: bool = False, block: Optional[Block] = None) -> None:
        self.in_block = in_block
        self.block = None if block is None else weakref.ref(block)
        if block is not None:
            block.use = self

    @property
    def held(self) -> bool:
        mutex = self.mutex
        return mutex is not None and mutex.held

    def is_bound(self) -> bool:
        """Whether a `with` statement or an ExitStack is going to end it."""
        return self.in_block and self.block is not None and self.block() is not None

    def is_orphan(self) -> bool:
        """Whether its callers have ended, so that only others can release it."""
        return not self.is_bound() and all(has_ended(who()) for who in self.callers)


class Uses:
    def __init__(self) -> None:
        self.open: Dict[Use, None] = {}  # Granted, and not over. The lease may have expired.
        self.busy: Dict[Mutex, Use] = {}  # Waits, adoptions and releases that are under way.
        self.latest: weakref.WeakKeyDictionary[Any, Use] = weakref.WeakKeyDictionary()
        self.contended = False  # Until then, all callers mean the only lease.
        self.has_marks = False  # Until then, each view means the lease of its block.
        self._newest: Optional[Use] = None
        self._limit = FEW

    def own(self, callers: Sequence[Who]) -> Optional[Use]:
        """A caller that has competed with others never means their lease, even after its own."""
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
        if isinstance(one, Worker):  # A job without a lease continues the oldest of its thread.
            uses = [use for use in list(self.open) if use.callers[0] is who]
            if uses:
                return self.of_job(who) if self.of_job(who) in uses else uses[0]
        return None if one is None else self.latest.get(one)

    def of_job(self, who: Who) -> Optional[Use]:
        return self.latest.get(job_of(who()))

    def begin(self, use: Use, callers: Sequence[Who], mutex: Mutex) -> Use:
        """Returns the use that gets the lease: a block that acquires again continues with it."""
        for who in callers:
            old = self._latest_of(who)
            if old is None or old not in self.open or old.held or who not in old.callers:
                continue
            if old.in_block and old.callers[0] is who and not (use.in_block or old.waits):
                self.busy[mutex], old.mutex, old.waits = old, None, True
                self.latest[job_of(who())] = old
                return old
            if not old.in_block and (who is callers[0] or old.callers[0] is not who):
                self.end(old)
        if self.open:
            self._forget_orphans()
        # In this order, so that of two threads that come at once, each learns of the other.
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
        """The use has no lease any more. That of a block stays open until the block ends."""
        use.mutex, use.waits = None, False
        if not (use.in_block and use in self.open):
            use.has_rivals |= not use.over and self._newest is not use
            use.over = True
            self.open.pop(use, None)

    def _forget_orphans(self) -> None:
        """Leases may expire without a release. While others compete, one of those is kept, so that
        a late release() remains ambiguous."""
        if len(self.open) <= FEW or len(self.open) > self._limit:
            uses = list(self.open)
            kept = 1 if self.busy or any(use.held for use in uses) else 0
            # Without a Block, the program has called __enter__() itself, and __exit__() is to come.
            uses = [use for use in uses if not use.held and (use.block or not use.in_block)]
            for use in [use for use in uses if use.is_orphan()][kept:]:
                use.in_block = False
                self.end(use)
            self._limit = max(FEW, 2 * len(self.open))
