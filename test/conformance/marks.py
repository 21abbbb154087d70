"""Marks for scenarios that do not run in every language."""

import pytest

only_with_work = pytest.mark.not_in(c="C has no function that runs work, and judges its result")
only_with_a_collector = pytest.mark.not_in(c="C has no garbage collector")
only_in_c = pytest.mark.not_in(**dict.fromkeys(
    ["python", "nodejs", "go"], "this takes seconds, and involves only the C library"))
