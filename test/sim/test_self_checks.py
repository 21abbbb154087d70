"""The simulator can fail: its judge reports violations, and its invariants are compiled in."""

import os
import re
import subprocess

import pytest

import project
from project import BUILD

SCENES, CHAOS = BUILD / "test/sim/test_sim_scenes", BUILD / "test/sim/test_sim_chaos"
# For each assumption, the violation that the judge must report without it, and further options.
ASSUMPTIONS = {
    "clocks": ("with its key on", "--seeds 50"),
    "data": ("promised .* to another", "--seeds 100"),
    "addresses": ("a server that was replaced", "--seeds 1000"),
    "agreement": ("both hold", "--seeds 400"),
    "witnesses": ("both hold|continues a term", "--seeds 1000 --groups"),
}


@pytest.mark.parametrize("assumption", ASSUMPTIONS)
def test_leases_are_not_exclusive_without_an_assumption(assumption):
    violation, options = ASSUMPTIONS[assumption]
    command = [CHAOS, "--as-it-is", "--seed", "1", *options.split(), "--lift", assumption]
    emulator = os.environ.get("MESON_EXE_WRAPPER", "").split()  # In a cross build.
    done = subprocess.run(emulator + command, stdout=subprocess.PIPE, text=True, check=False)
    print(done.stdout)
    assert done.returncode != 0
    assert re.search(rf"first in seed \d+: .*({violation})", done.stdout)


def checks_invariants(binary):
    """A binary contains the text of each assertion that it checks."""
    return b"state_allows(lock, step.next)" in binary.read_bytes()


def test_the_simulator_checks_the_invariants():
    assert checks_invariants(SCENES) and checks_invariants(CHAOS)


def test_the_library_checks_the_invariants_only_with_a_sanitizer():
    options = {option["name"]: option["value"] for option in project.introspect("buildoptions")}
    if project.has("sanitizers") and options["b_ndebug"] != "false":
        pytest.skip("this build has no assertions")
    for library in project.LIBRARY, BUILD / "lib/libredlock.a":
        assert checks_invariants(library) == project.has("sanitizers")
