"""The object that is freed when the program ends: see _End.

Python clears the variables of a module then, unless a daemon thread is in one of its functions.
This module has none.
"""

from __future__ import annotations

from typing import Any

end: Any = None
