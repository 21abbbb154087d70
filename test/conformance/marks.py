"""Marks for scenarios that use what the driver for C cannot do."""

import pytest

only_with_work = pytest.mark.not_in(c="C has no function that runs work under a lock")
only_with_a_collector = pytest.mark.not_in(c="C has no garbage collector")
