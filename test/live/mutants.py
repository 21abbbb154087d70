#!/usr/bin/env python3
"""Do the tests on real servers notice when a rule is broken? Break one after the other, and see.

usage: mutants.py BUILD [NAME...]

Each patch in test/live/mutants breaks a rule of what the library says to servers, or has them do.
Its first line says which one, and how; the second one names the program and the test that have to
notice, and the server, if the machine's own does not show it: one of build-servers, where
`./dev test --server NAME` puts it. A copy of the sources is built in BUILD, which takes a minute or
two. Fails if a test notices nothing, or fails where nothing is broken.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
PATCHES = ROOT / "test/live/mutants"
SERVERS = ROOT / "build-servers"


def do(*command, cwd):
    done = subprocess.run(command, cwd=cwd, capture_output=True, text=True, errors="replace")
    if done.returncode != 0:
        sys.exit(f"{' '.join(map(str, command))}: {done.stdout}{done.stderr}")


class Mutant:
    def __init__(self, name):
        self.name = name
        self.patch = PATCHES / f"{name}.patch"
        self.breakage, noticed = self.patch.read_text(encoding="utf-8").split("\n")[:2]
        self.program, self.test, *server = noticed.split()
        self.server = SERVERS / server[0] / "bin/redis-server" if server else None


class MutantBuilder:
    def __init__(self, room):
        """Copy the sources, and what is not under version control yet, to ROOM."""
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
        do("meson", "setup", self.build, self.tree, cwd=room)

    def apply(self, mutant, *options):
        do("patch", "-p1", "--batch", *options, "-i", mutant.patch, cwd=self.tree)

    def passes(self, mutant):
        """Does the test pass on what is in the tree now? And its seconds."""
        folder = "test/live/tls" if mutant.program.startswith("test_tls_") else "test/live"
        program = f"{folder}/{mutant.program}"
        do("ninja", program, cwd=self.build)
        env = dict(os.environ, CK_RUN_CASE=mutant.test)
        if mutant.server:
            env["REDLOCK_TEST_SERVER"] = str(mutant.server)
        start = time.monotonic()
        done = subprocess.run(self.build / program, env=env, capture_output=True, text=True)
        if "Checks: " not in done.stdout or "Checks: 0" in done.stdout:
            sys.exit(f"{mutant.test}: {done.stdout}{done.stderr}")
        return done.returncode == 0, time.monotonic() - start


def main():
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    names = sys.argv[2:] or sorted(patch.stem for patch in PATCHES.glob("*.patch"))
    sound, survivors = {}, 0
    build = pathlib.Path(sys.argv[1]).resolve()
    with tempfile.TemporaryDirectory(prefix="live-mutants.", dir=build) as room:
        builder = MutantBuilder(pathlib.Path(room))
        for mutant in map(Mutant, names):
            if mutant.server and not mutant.server.exists():
                print(f"{'skipped':>9}        {mutant.name}: there is no {mutant.server}")
                continue
            case = (mutant.program, mutant.test, mutant.server)
            if case not in sound:
                sound[case], _ = builder.passes(mutant)
            builder.apply(mutant)
            passed, seconds = builder.passes(mutant)
            builder.apply(mutant, "--reverse")
            survivors += passed or not sound[case]
            verdict = "NOT" if passed else "noticed" if sound[case] else "ALWAYS"
            print(f"{verdict:>9} {seconds:>5.1f}  {mutant.name}: {mutant.breakage}", flush=True)
    print(f"{len(names)} mutants, {survivors} that no test notices, or one that always fails")
    sys.exit(survivors != 0)


main()
