"""A parent project gets the library from Git, with the wrap file that the manual shows."""

import re
import shutil
import subprocess

import pytest

import earlier_releases
import manual
from project import ROOT

WRAP = manual.block("docs/installing.md", "ini redlock.wrap")
PARENT = """project('parent', 'c')
executable('consumer', 'consumer.c', dependencies: [dependency('redlock'), dependency('libuv')])
"""


def test_the_wrap_file_builds_the_version_that_the_manual_names(place):
    if reason := earlier_releases.obstacle(earlier_releases.COMMITS[earlier_releases.LATEST]):
        pytest.skip(f"the wrap file needs the git history, but {reason}")
    (version,) = re.findall(r"This revision is version (\S+)\.", manual.text("docs/installing.md"))
    (place / "subprojects").mkdir()
    (place / "subprojects/redlock.wrap").write_text(
        re.sub(r"(?m)^url = .*", f"url = {ROOT}", WRAP), encoding="utf-8")
    (place / "meson.build").write_text(PARENT, encoding="utf-8")
    shutil.copy(ROOT / "test/install/consumer.c", place)
    # Without the fallback, Meson would prefer a library that is installed.
    options = ["--force-fallback-for=redlock", "--buildtype=plain"]
    subprocess.run(["meson", "setup", "build", *options], check=True)
    subprocess.run(["ninja", "-C", "build", "-j2"], check=True)
    subprocess.run(["build/consumer"], check=True)
    header = place / "subprojects/redlock/include/redlock/redlock.h"
    assert f'#define REDLOCK_VERSION "{version}"' in header.read_text(encoding="utf-8")
