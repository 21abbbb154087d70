#!/usr/bin/env python3
"""Print what has to be built for some suites or tests, as paths for ninja.

usage: needed_targets.py BUILD_DIR SUITE...|TEST...

A test or suite that the build lacks is an error, unless REDLOCK_OPTIONAL_SUITES lists that suite.
"""

import json
import os
import pathlib
import sys


def main() -> None:
    build = pathlib.Path(sys.argv[1]).resolve()
    names = set(sys.argv[2:])
    if len({" " in name for name in names}) > 1:
        sys.exit("error: name either suites or tests, not both")
    info = build / "meson-info"
    targets = json.loads((info / "intro-targets.json").read_text(encoding="utf-8"))
    tests = json.loads((info / "intro-tests.json").read_text(encoding="utf-8"))
    files = {target["id"]: target["filename"] for target in targets}
    # Meson prefixes the name of a suite with that of the project.
    labels = [{test["name"], *(suite.split(":")[-1] for suite in test["suite"])} for test in tests]
    # Meson would silently ignore a test or a suite that does not exist.
    if unknown := names.difference(*labels, os.environ.get("REDLOCK_OPTIONAL_SUITES", "").split()):
        kind = "test" if " " in min(unknown) else "tests in the suite"
        sys.exit(f"error: this build has no {kind} '{min(unknown)}'")
    wanted = [test for test, its_labels in zip(tests, labels) if names & its_labels]
    paths = {path for test in wanted for target in test["depends"] for path in files[target]}
    print("\n".join(sorted(os.path.relpath(path, build) for path in paths)))


main()
