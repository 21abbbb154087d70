"""A schedule that fails is shrunk: seen on a core that is broken on purpose."""

import pathlib
import re
import subprocess
import tempfile

import pytest

from mutant_builder import CHAOS, MutantBuilder
from project import BUILD

# How the core is broken, and to how many decisions its failure comes down at most.
MUTANTS = {"GUARD_OFF": 25, "DEBT_FORGOTTEN": 15, "FENCE_NO_FLOOR": 20}


@pytest.fixture(scope="module")
def builder():
    return MutantBuilder(BUILD)


@pytest.mark.parametrize("mutant", MUTANTS)
def test_a_failing_schedule_is_shrunk(builder, mutant):
    with tempfile.TemporaryDirectory(prefix=f"{mutant}.", dir=builder.build) as room:
        builder.break_rule(mutant, pathlib.Path(room))
        command = [f"{room}/{CHAOS}", "--stop", "--seeds", "20000"]
        done = subprocess.run(command, capture_output=True, text=True)
    said = done.stdout
    print(said)
    violation = re.search(r"VIOLATION in seed \d+ at .*? ms: (.*)", said)
    shrunk = re.search(r"shrunk from (\d+) decisions to (\d+)", said)
    assert done.returncode != 0 and violation and shrunk, "it is not noticed, or not shrunk"
    before, after = int(shrunk.group(1)), int(shrunk.group(2))
    assert after < before and after <= MUTANTS[mutant]
    assert re.search(r"^\[.*\] FAILED: ", said.rstrip().split("\n")[-1])
