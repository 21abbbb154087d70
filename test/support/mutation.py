"""Applies one patch after the other to a copy of the sources, and sees whether a test notices.

The first line of a patch says what it breaks. The second one names the test that has to fail.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time

import mutant_patches

ROOT = pathlib.Path(__file__).resolve().parents[2]


class Unavailable(Exception):
    """The test cannot run on this machine."""


def do(*command, cwd):
    done = subprocess.run(command, cwd=cwd, capture_output=True, text=True, errors="replace")
    if done.returncode != 0:
        sys.exit(f"{' '.join(map(str, command))}: {done.stdout}{done.stderr}")


class Copy:
    """A copy of the sources, including untracked files, and a build directory for it."""

    def __init__(self, room, options):
        self.tree = room / "tree"
        self.build = room / "build"
        top = str(ROOT)
        shutil.copytree(
            ROOT,
            self.tree,
            symlinks=True,
            ignore=lambda at, names: [
                name for name in names if at == top and (name == ".git" or name.startswith("build"))
            ],
        )
        # The WebAssembly module is built from these sources of hiredis.
        (self.tree / "build-hiredis").symlink_to(ROOT / "build-hiredis")
        do("meson", "setup", self.build, self.tree, *options, cwd=room)

    def generate(self):
        # The build does not read the .lua files, which a patch may have changed.
        do(sys.executable, "tools/generate/generate_scripts.py", cwd=self.tree)

    def make(self, *targets):
        do("ninja", *targets, cwd=self.build)

    def passes_check(self, program, test, **variables):
        """Build a program of Check tests, and return whether this one of its tests passes."""
        self.make(program)
        env = dict(os.environ, CK_RUN_CASE=test, **variables)
        done = subprocess.run(self.build / program, env=env, capture_output=True, text=True)
        if "Checks: " not in done.stdout or "Checks: 0" in done.stdout:
            sys.exit(f"{test}: {done.stdout}{done.stderr}")
        return done.returncode == 0


def main(usage, patches, passes, *options):
    """Run the patches of the folder @patches that the command line names, or all of them.
    passes(copy, *words) runs the test that the words of a patch's second line name.
    @options are for `meson setup`."""
    if len(sys.argv) < 2:
        sys.exit(usage)
    names = sys.argv[2:] or sorted(patch.stem for patch in patches.glob("*.patch"))
    sound, survivors = {}, 0
    build = pathlib.Path(sys.argv[1]).resolve()
    with tempfile.TemporaryDirectory(prefix="mutants.", dir=build) as room:
        copy = Copy(pathlib.Path(room), options)
        for name in names:
            patch = patches / f"{name}.patch"
            breakage, test = patch.read_text(encoding="utf-8").split("\n")[:2]
            try:
                if test not in sound:
                    sound[test] = passes(copy, *test.split())
            except Unavailable as why:
                print(f"{'skipped':>9}        {name}: {why}")
                continue
            start = time.monotonic()
            former = mutant_patches.apply(patch, copy.tree)
            copy.generate()
            passed = passes(copy, *test.split())
            mutant_patches.write(copy.tree, former)
            copy.generate()
            survivors += passed or not sound[test]
            verdict = "NOT" if passed else "noticed" if sound[test] else "ALWAYS"
            print(f"{verdict:>9} {time.monotonic() - start:>5.1f}  {name}: {breakage}", flush=True)
    print(f"{len(names)} mutants, {survivors} that no test notices, or one that always fails")
    sys.exit(survivors != 0)
