"""Gives every pytest suite in the tree the modules and fixtures of test/support."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent / "test/support"))

from fixtures import *  # noqa: E402, F401, F403
