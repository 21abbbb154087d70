#!/usr/bin/env python3
"""Does the conformance suite notice when a promise is broken? Put one bug after the other back.

usage: mutants.py BUILD [NAME...]

Each patch in test/conformance/mutants is a bug that a package or the library once had. Its first
line describes the bug; the second one has the language, the topic and the scenario that has to
notice. A copy of the sources is built in BUILD. Fails if a scenario notices nothing, or fails where
nothing is broken.
"""

import os
import pathlib
import shutil
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "support"))

from mutation import main  # noqa: E402

TARGETS = {
    "nodejs": ["nodejs/redlock.wasm", "nodejs/package.json"],
    "go": ["test/conformance/driver_go"],
}


def passes(copy, language, topic, scenario):
    copy.make("test/conformance/driver_c", *TARGETS.get(language.split("-")[0], []))
    command = [shutil.which("pytest-3") or "pytest", "-qx"]
    command += [f"test/conformance/test_{topic}.py::{scenario}", "--language", language]
    env = dict(os.environ, REDLOCK_BUILD=str(copy.build), PYTHONDONTWRITEBYTECODE="1")
    done = subprocess.run(command, cwd=copy.tree, env=env, capture_output=True, text=True)
    if done.returncode not in (0, 1):  # There is no such scenario, for example.
        sys.exit(f"{scenario}: {done.stdout}{done.stderr}")
    return done.returncode == 0


if __name__ == "__main__":
    main(__doc__, HERE / "mutants", passes, "-Dbindings=enabled")
