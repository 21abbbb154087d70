"""A parent project that has this one as a subproject builds the library and nothing else, and links
it as its own default_library says.
"""

import json
import shutil
import subprocess

import pytest

from object_reuse import reuse_objects
from project import ROOT

PARENT = """project('parent', 'c')
dependencies = [dependency('redlock', fallback: 'redlock'), dependency('libuv')]
# The consumer includes uv.h, which needs POSIX.
test('consumer', executable('consumer', 'consumer.c', dependencies: dependencies,
  c_args: '-D_POSIX_C_SOURCE=200809L'))
"""


def introspect(topic):
    with open(f"build/meson-info/intro-{topic}.json", encoding="utf-8") as file:
        return json.load(file)


@pytest.mark.parametrize("kind", ["static", "shared"])
def test_a_parent_project_gets_only_the_library(place, kind):
    (place / "subprojects").mkdir()
    (place / "subprojects/redlock").symlink_to(ROOT)
    (place / "meson.build").write_text(PARENT, encoding="utf-8")
    shutil.copy(ROOT / "test/install/consumer.c", place)
    options = ["--wrap-mode=forcefallback", f"-Ddefault_library={kind}", "--buildtype=plain"]
    # Some versions of Meson pass the parent's standard on, and others need the second option.
    options += ["-Dc_std=c11", "-Dredlock:c_std=c11"]
    subprocess.run(["meson", "setup", "build", *options], check=True)
    targets = sorted((target["name"], target["type"]) for target in introspect("targets"))
    assert targets == [("consumer", "executable"), ("redlock", f"{kind} library"),
                       ("redlock-common", "static library")]
    assert [test["name"] for test in introspect("tests")] == ["consumer"]
    reuse_objects(place / "build")
    subprocess.run(["ninja", "-C", "build", "-j2"], check=True)
    subprocess.run(["build/consumer"], check=True)
