"""Meson runs every test file of the parts that this build has."""

import fnmatch
import shutil

import project
import servers
from project import BUILD, ROOT, has
from source_files import tracked

TEST_FILES = ["test_*.py", "test_*.c", "test_*.cc", "test_*.cpp", "*.test.js", "test/sim/scene*.c"]
RUN_ELSEWHERE = [
    "test/cluster/readme/*",  # These manage the compose cluster, so they have their own check.
    "test/install/debian/*",  # ./dev package runs these on the Debian packages.
    "python/tests/test_wheel.py",  # ./dev package wheel runs this on an installed wheel.
]


def disabled_parts():
    """Patterns for the tests that need something which this build or this machine lacks."""
    options = {option["name"]: option["value"] for option in project.introspect("buildoptions")}
    server = servers.program()
    enabled = {
        "*.cc": project.compiler("cpp"),
        "*.cpp": project.compiler("cpp"),
        "bench/*": options["bench"] != "disabled",
        "nodejs/*": has("nodejs") and server,
        "python/*": has("bindings") and has("cli") and server,
        "test/cli/*": has("cli"),
        "test/cluster/*.py": not has("sanitizers"),
        "test/conformance/*": has("bindings") and server,
        "test/examples/*": options["examples"] != "disabled" and has("cli") and server,
        "test/examples/test_bank*": has("sqlite"),
        "test/go/*": has("go") and has("cli") and server,
        "test/groups/*": has("cli") and server,
        "test/live/tls/*": has("tls") and shutil.which("openssl"),
        "test/soak/*": not has("sanitizers") and shutil.which("setpriv"),
    }
    return [pattern for pattern in enabled if not enabled[pattern]]


def files_that_meson_runs():
    """The files on the command lines of the tests, and the sources of the programs among them."""
    arguments = {argument for test in project.introspect("tests") for argument in test["cmd"]}
    paths = {(BUILD / argument).resolve() for argument in arguments}
    for target in project.introspect("targets"):
        if (BUILD / target["filename"][0]).resolve() in paths:
            for group in target["target_sources"]:
                paths |= {(BUILD / source).resolve() for source in group.get("sources", [])}
    return paths


def test_meson_runs_every_test_file():
    tests = {path for path in tracked(ROOT) if any(map(path.match, TEST_FILES)) and path.is_file()}
    assert tests
    not_run = {str(path.relative_to(ROOT)) for path in tests - files_that_meson_runs()}
    for pattern in RUN_ELSEWHERE + disabled_parts():
        not_run -= set(fnmatch.filter(not_run, pattern))
    assert not not_run, (
        f"no Meson test runs {', '.join(sorted(not_run))}. "
        f"For a new file, run: meson setup --reconfigure {BUILD} {ROOT}"
    )


def test_the_tests_that_run_elsewhere_exist():
    for pattern in RUN_ELSEWHERE:
        assert list(ROOT.glob(pattern)), pattern
