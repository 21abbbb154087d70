#!/usr/bin/env python3
"""Print what has to be built for the tests of some suites, as paths for ninja.

usage: needed_targets.py BUILD_DIR SUITE...
"""

import json
import os
import pathlib
import sys


def main() -> None:
    build = pathlib.Path(sys.argv[1]).resolve()
    suites = set(sys.argv[2:])
    info = build / "meson-info"
    targets = json.loads((info / "intro-targets.json").read_text(encoding="utf-8"))
    tests = json.loads((info / "intro-tests.json").read_text(encoding="utf-8"))
    files = {target["id"]: target["filename"] for target in targets}
    # Meson puts the project's name before a suite's.
    wanted = [test for test in tests if suites & {suite.split(":")[-1] for suite in test["suite"]}]
    paths = {path for test in wanted for target in test["depends"] for path in files[target]}
    print("\n".join(sorted(os.path.relpath(path, build) for path in paths)))


main()
