"""The source tree and the build under test, which is build/ unless REDLOCK_BUILD names another."""

import json
import os
import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(os.environ.get("REDLOCK_BUILD", ROOT / "build")).resolve()
COMMAND = BUILD / "cli/redlock"
LIBRARY = BUILD / "lib/libredlock.so.0"


def introspect(topic):
    """The result of `meson introspect --TOPIC`."""
    return json.loads((BUILD / f"meson-info/intro-{topic}.json").read_text(encoding="utf-8"))


def has(feature):
    """Whether the build has "tls", "cli", "man", "bindings", "nodejs", "go" or "sanitizers"."""
    return settings()[feature] == "1"


def compiler(language):
    """The command for "c" or "cpp" as a list, which is empty if there is no such compiler."""
    return settings()[language].split()


def settings():
    """What test/meson.build has recorded about the build."""
    return json.loads((BUILD / "test/project.json").read_text(encoding="utf-8"))
