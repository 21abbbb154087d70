"""Each example can be built with nothing but the command in its first comment."""

import re
import shutil

import pytest

from example_support import needs_pkg_config
from processes import Program, shell
from project import BUILD, ROOT, has, pkg_config_path

SOURCES = sorted([*ROOT.glob("examples/*.c"), *ROOT.glob("examples/*.cpp")])


def build_command(source):
    joined = re.sub(r"\\\n.{3} *", " ", source.read_text(encoding="utf-8"))
    return re.search(r"^(?: \*|//)   ((?:cc|c\+\+) .*)", joined, re.MULTILINE)[1]


@needs_pkg_config
@pytest.mark.parametrize("source", SOURCES, ids=lambda source: source.name)
def test_the_program_is_built_and_prints_its_usage(source, place, monkeypatch):
    if source.suffix == ".cpp" and not shutil.which("c++"):
        pytest.skip("needs c++")
    if "sqlite3" in build_command(source) and not has("sqlite"):
        pytest.skip("needs SQLite")
    shutil.copy(source, ".")
    for name in "CFLAGS", "CXXFLAGS":
        monkeypatch.delenv(name, raising=False)
    # Use the build as if it were installed.
    monkeypatch.setenv("PKG_CONFIG_PATH", pkg_config_path(place))
    assert shell(f"set -eu; {build_command(source)}").wait().code == 0
    monkeypatch.setenv("LD_LIBRARY_PATH", f"{BUILD}/lib")
    assert Program(f"./{source.stem}").wait().code == 64
