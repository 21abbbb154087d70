"""How ./dev builds, also on other systems, with and without apt-get.

A copy of it runs with a PATH that has neither nproc nor readlink, and in which meson, ninja and
pkg-config are stand-ins. OLD_BASH may name a real bash 3.2.
"""

import os
import pathlib
import re
import shutil
import subprocess

import pytest

from project import ROOT

UTILITIES = "bash cat dirname env getconf grep ln mkdir mktemp rm sed tr".split()
MANUAL_STEPS = [
    "brew install .*openssl", "pkg install .*openssl", "dnf install .*openssl-devel",
    "dnf, add --prefix=/usr", "meson setup build-install", "meson compile -C build-install",
    "meson install -C build-install",
]


def stand_in(name, script=":", directory="bin"):
    """Create a program that records its arguments in the file "calls"."""
    path = pathlib.Path(directory, name)
    path.parent.mkdir(exist_ok=True)
    path.write_text(f'#!/bin/sh\necho "{name} $*" >>"{os.getcwd()}/calls"\n{script}\n')
    path.chmod(0o755)


def calls():
    return pathlib.Path("calls").read_text()


def dev(line, status=0, prints=(), bash="bash", **variables):
    done = subprocess.run(
        [bash, "tree/dev", *line.split()], env={"PATH": os.path.abspath("bin"), **variables},
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    assert done.returncode == status, done.stdout
    assert not re.search("not found|syntax error|invalid option", done.stdout)
    for pattern in prints:
        assert re.search(pattern, done.stdout, re.MULTILINE), done.stdout
    return done.stdout


@pytest.fixture(autouse=True)
def bare_system(place):
    shutil.copytree(ROOT / "tools", "tree/tools")
    shutil.copy(ROOT / "dev", "tree")
    stand_in("uname", "echo Linux")
    for name in UTILITIES:
        (place / "bin" / name).symlink_to(shutil.which(name))


@pytest.fixture
def installed():
    for name in "cc ninja scdoc python3 redis-cli redis-server pytest pgrep openssl patch".split():
        stand_in(name)
    stand_in("pkg-config")
    stand_in("meson", "mkdir -p build")


@pytest.fixture
def debian_user(installed):
    stand_in("id", "echo 1000")
    stand_in("apt-get")
    stand_in("sudo", "exit 1")


def test_the_help_lists_and_describes_every_verb():
    verbs = re.findall(r"^  (\w+) ", dev("help", prints=["usage: ./dev VERB"]), re.MULTILINE)
    assert {"help", *verbs} == set(os.listdir(ROOT / "tools/verbs"))
    for verb in verbs:
        assert dev(f"help {verb}").startswith(f"./dev {verb}")


@pytest.mark.parametrize("verb", ["tset", "../lib/apt.sh"])
def test_an_unknown_verb_is_an_error(verb):
    dev(verb, 1, ["usage: ./dev VERB", f"unknown verb '{verb}'"])


@pytest.mark.parametrize("verb", ["build", "demo"])
def test_without_apt_get_it_names_the_packages_and_the_manual_steps(verb):
    dev(verb, 1, ["no apt-get.* meson .*libssl-dev", *MANUAL_STEPS])


def test_it_names_only_what_is_missing(installed):
    stand_in("pkg-config", 'case "$*" in *openssl*) exit 1 ;; esac')
    dev("build", 1, [": libssl-dev$", *MANUAL_STEPS])


@pytest.mark.parametrize("system", ["Linux", "Darwin"])
def test_it_builds_without_what_only_a_static_link_needs(installed, system):
    stand_in("pkg-config", 'case "$*" in *--static*) echo -lssl -lz ;; *zlib*) exit 1 ;; esac')
    stand_in("uname", f"echo {system}")
    dev("build")
    assert "meson setup build" in calls() and "ninja -C build" in calls()


@pytest.mark.parametrize("verb", ["demo", "bench"])
def test_the_demo_and_the_benchmark_need_no_tools_of_the_tests_or_the_manual(installed, verb):
    for name in "scdoc pytest pgrep openssl patch".split():
        os.remove(f"bin/{name}")
    stand_in("pkg-config", 'case "$*" in *check*) exit 1 ;; esac')
    stand_in("demo.sh", directory="tree/examples")
    stand_in("bench.py", directory="tree/bench")
    dev(verb)
    assert f"\n{verb}." in calls()
    dev("test", 1, [": scdoc check python3-pytest procps openssl patch$"])


def test_the_benchmark_reports_an_old_python(installed):
    stand_in("python3", 'case "$*" in *version_info*) exit 1 ;; --version) echo Python 3.9 ;; esac')
    dev("bench", 1, ["need Python 3.10 or later, but python3 is Python 3.9$"])


def test_the_demo_needs_linux(installed):
    stand_in("uname", "echo Darwin")
    dev("demo", 1, ["need Linux"])


@pytest.mark.parametrize("task", ["test", "test cluster", "bench contend shards", "test cli go"])
def test_a_build_prints_one_line_and_enables_bindings_only_to_run_them(installed, task):
    stand_in("bench.py", directory="tree/bench")
    stand_in("ninja", "echo compiling")
    output = re.sub("== (this takes|the quorum tests use) .*\n", "", dev(task))
    assert output == "== building in build/\n"
    assert re.findall(r"bindings\S*", calls()) == (["bindings=enabled"] if "go" in task else [])


@pytest.mark.parametrize("new", ["test file", "package"])
def test_a_new_test_file_or_package_makes_meson_look_again(installed, place, new):
    (place / "bin/cmp").symlink_to(shutil.which("cmp"))
    stand_in("bench.py", directory="tree/bench")
    stand_in("meson", "mkdir -p build/meson-info; : >build/build.ninja")
    if new == "package":
        os.remove("bin/pytest")
    dev("bench")
    (place / "tree/build/meson-info/intro-buildoptions.json").write_text(
        " ".join(f'"name": "{name}", "value": "auto"' for name in ("tests", "bench", "examples")))
    dev("bench")
    assert "--reconfigure" not in calls()
    if new == "package":
        stand_in("pytest")
    else:
        os.makedirs("tree/test/unit")
        (place / "tree/test/unit/test_new.c").touch()
    dev("test unit")
    assert "--reconfigure" in calls()


@pytest.mark.parametrize("program", ["meson", "ninja"])
def test_neither_a_failure_nor_a_warning_is_hidden(installed, program):
    stand_in(program, f"echo the log of {program}; exit 1")
    dev("bench", 1, [f"the log of {program}"])
    dev("test", 1, [f"the log of {program}"])
    stand_in(program, f"mkdir -p build; echo warning: from {program}")
    dev("build", 0, [f"warning: from {program}"])


def test_the_server_of_redis_tools_is_provided_without_root(debian_user):
    os.rename("bin/redis-server", "bin/redis-check-rdb")
    stand_in("demo.sh", "redis-server --version", "tree/examples")
    dev("build")
    dev("demo")
    assert "redis-server --version" in calls() and "sudo" not in calls()


def test_only_apt_get_runs_as_root_and_only_if_installing_is_allowed(debian_user):
    os.remove("bin/scdoc")
    os.remove("bin/ninja")
    dev("build", 1, ["^ninja-build scdoc$"], REDLOCK_NO_INSTALL="1")
    assert "sudo" not in calls()
    dev("build", 1, ["installing ninja-build scdoc", "dpkg --configure -a"])
    as_root = re.findall("^sudo .*", calls(), re.MULTILINE)
    assert as_root and all("apt-get " in line for line in as_root)


@pytest.mark.parametrize("verb", ["help", "build", "demo"])
def test_an_old_bash_is_reported(place, verb):
    if "OLD_BASH" not in os.environ:
        # BASH_VERSINFO is read-only, so the copy reads another variable.
        script = place / "tree/tools/lib/apt.sh"
        script.write_text(script.read_text().replace("BASH_VERSINFO", "old_version"))
        (place / "old.sh").write_text("old_version=(3 2); enable -n mapfile")
    dev(verb, 1, ["needs bash 4.4", *MANUAL_STEPS], os.environ.get("OLD_BASH", "bash"),
        BASH_ENV=str(place / "old.sh"))
