"""What `with lock as view` binds: a second object for the same lock, tied to the block's lease.

Only the object that a helper thread was given can identify the block that it works for. A view has
the class of its lock and the very same __dict__, so subclasses work without knowing about views.
"""

from __future__ import annotations

import contextlib
import functools
import weakref
from types import MemberDescriptorType
from typing import TYPE_CHECKING, Any, Dict, NamedTuple, TypeVar

if TYPE_CHECKING:
    from ._uses import Use

Self = TypeVar("Self", bound="Viewable")


class View(NamedTuple):
    lock: Viewable  # The object that the program created.
    use: Use
    mark: object  # Identifies the uses that were acquired through this view: see Use.marks.
    cleanup: object  # The weak reference whose callback removes this entry.


class Viewable:
    # Each lock has its own table, by the id() of the view. A slot would be simpler, but then a
    # subclass could not have another base class with slots.
    _views: Dict[int, View] = {}
    _copied_from: Any = None  # The lock of which this one is a copy.

    def _allow_views(self) -> None:
        """Python 3.13 stores attributes inside the object, and its garbage collector can clear them
        while a view still shares them. Replacing __dict__ moves them out."""
        self._views = {}
        with contextlib.suppress(TypeError):  # See _view_of().
            for attributes in ({}, self.__dict__):
                object.__setattr__(self, "__dict__", attributes)

    def _view_of(self: Self, use: Use) -> Self:
        lock = _original(self)
        try:
            view: Self = object.__new__(_view_class(lock.__class__))
        except TypeError:  # The class also derives from a built-in type, whose state is hidden.
            return self
        object.__setattr__(view, "__dict__", lock.__dict__)
        cleanup = weakref.ref(view, functools.partial(self._views.pop, id(view)))
        self._views[id(view)] = View(lock, use, object(), cleanup)
        return view

    def _detached(self: Self) -> Self:
        """A shallow copy. It does not call __init__(), whose arguments a subclass may change."""
        lock = _original(self)
        copy: Self = object.__new__(_view_class(lock.__class__))
        vars(copy).update(vars(lock), _copied_from=_slot_owner(lock))
        return copy

    def __eq__(self, other: object) -> bool:
        return super(Viewable, _original(self)).__eq__(_original(other))

    def __hash__(self) -> int:
        return super(Viewable, _original(self)).__hash__()


def _original(lock: Any) -> Any:
    view = lock._views.get(id(lock)) if issubclass(type(lock), Viewable) else None
    return lock if view is None else view.lock


def _slot_owner(lock: Any) -> Any:
    return _original(lock) if lock._copied_from is None else lock._copied_from


class _Alias:
    """Keeps the hooks of a program's subclass from running for classes and objects of ours."""

    def __init_subclass__(cls) -> None:
        pass

    def __del__(self) -> None:
        pass


def _forwarded(name: str) -> property:
    return property(
        lambda view: object.__getattribute__(_slot_owner(view), name),
        lambda view, value: object.__setattr__(_slot_owner(view), name, value),
        lambda view: object.__delattr__(_slot_owner(view), name),
    )


@functools.lru_cache(maxsize=128)
def _view_class(kind: Any) -> Any:
    """The class itself, unless it has slots to forward or a finalizer to suppress."""
    names = {name: each for base in reversed(kind.__mro__) for name, each in vars(base).items()}
    slots = [name for name, each in names.items() if isinstance(each, MemberDescriptorType)]
    if not slots and "__del__" not in names:
        return kind
    members: Dict[str, Any] = {name: _forwarded(name) for name in slots}
    members.update(__class__=kind, __module__=kind.__module__, __doc__=kind.__doc__)
    return type(kind)(kind.__name__, (_Alias, kind), members)
