"""Holds the _AtExit object of _mutex.py, whose finalizer closes all clients when the program exits.

At exit, Python clears a module's variables unless a daemon thread is running one of its functions.
This module therefore has no functions.
"""

from __future__ import annotations

from typing import Any

end: Any = None
