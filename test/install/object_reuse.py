"""Saves a new build from compiling what the build under test has already compiled.

An object is reused only if both builds compile its source with the same command, apart from the
options for optimization, debugging and warnings. All other objects are compiled as usual.
"""

import json
import re
import shutil

from project import BUILD

IGNORED = re.compile(r" -(O\w|g|W[\w=-]+|(MQ|MF|o|c) \S+)(?= |$)")


def objects(build):
    """Maps the source and the relevant arguments of each compilation to its output."""
    found = {}
    for entry in json.loads((build / "compile_commands.json").read_text(encoding="utf-8")):
        key = [(build / entry["file"]).resolve()]
        for argument in IGNORED.sub("", entry["command"]).split():
            if not argument.startswith("-I"):
                key.append(argument)
            # The library and the command have no generated headers.
            elif not (directory := (build / argument[2:]).resolve()).is_relative_to(build):
                key.append(directory)
        found[tuple(key)] = entry["output"]
    return found


def reuse_objects(build):
    """Copies the objects to the newly configured @build, and disables their rules for Ninja."""
    existing = objects(BUILD)
    rules = (build / "build.ninja").read_text(encoding="utf-8")
    for key, output in objects(build.resolve()).items():
        if key in existing and (BUILD / existing[key]).exists():
            (build / output).parent.mkdir(exist_ok=True)
            shutil.copy(BUILD / existing[key], build / output)
            rules = rules.replace(f"build {output}: c_COMPILER ", f"build {output}: phony ")
    (build / "build.ninja").write_text(rules, encoding="utf-8")
