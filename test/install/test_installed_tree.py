"""Build and install into a folder outside the loader's path. The command runs from there; programs
in C and C++ are built on it as docs/installing.md says, shared, static and by CMake, and run. The
examples take a lock over TLS.
"""

import os
import re
import shutil
import subprocess

import pytest

import manual
import project
import servers
from object_reuse import reuse_objects
from processes import Program, until
from project import ROOT

STANDARDS = {"c": "-std=gnu11", "cpp": "-std=c++11"}
CONSUMERS = {"c": ROOT / "test/install/consumer.c", "cpp": ROOT / "test/install/consumer.cc"}
CMAKE_VERSIONS = """find_package(redlock 0.1 REQUIRED)
find_package(redlock 99 QUIET)
if(redlock_FOUND)
  message(FATAL_ERROR "a later version than the installed one was found")
endif()
"""
WRONG_HOST = "certificate is for redis.example, *.redis.example, not 127.0.0.1"


def run(*command):
    subprocess.run(command, check=True)


def pkg_config(*arguments):
    return subprocess.check_output(["pkg-config", *arguments], text=True).split()


@pytest.fixture(scope="module")
def prefix(tmp_path_factory):
    home = tmp_path_factory.mktemp("install")
    # Optimisation would only make the test slower.
    run("meson", "setup", home / "build", ROOT, "--prefix", home / "tree", "--libdir=lib",
        "--buildtype=plain", "-Dtests=disabled", "-Dbench=disabled", "-Dexamples=disabled")
    reuse_objects(home / "build")
    run("ninja", "-C", home / "build", "-j2", "install")
    shutil.rmtree(home / "build")
    yield home / "tree"
    shutil.rmtree(home)


@pytest.fixture
def tree(prefix, monkeypatch):
    """The installed tree, which pkg-config finds and the loader does not."""
    monkeypatch.setenv("PKG_CONFIG_PATH", str(prefix / "lib/pkgconfig"))
    monkeypatch.delenv("LD_LIBRARY_PATH", raising=False)
    return prefix


def build(language, source, *flags, static=False):
    """Builds with what pkg-config says and nothing else, and returns the program."""
    if not project.compiler(language):
        pytest.skip("there is no C++ compiler")
    if static:
        libraries = ["-static", *pkg_config("--static", "--cflags", "--libs", "redlock")]
    else:
        libraries = pkg_config("--cflags", "--libs", "redlock", "libuv")
    (libdir,) = pkg_config("--variable=libdir", "redlock")
    run(*project.compiler(language), *flags, "-o", source.stem, source, *libraries,
        f"-Wl,-rpath,{libdir}")
    return os.path.abspath(source.stem)


def has_static_dependencies():
    """The archives of the other libraries are the system's part."""
    tls = {"openssl"}.intersection(pkg_config("--print-requires-private", "redlock"))
    for uv in "libuv", "libuv-static":
        try:
            libraries = pkg_config("--static", "--libs", "hiredis", *tls, uv)
            subprocess.run([*project.compiler("c"), "-static", "-xc", "-", "-xnone", *libraries],
                           input=b"int main(void) { return 0; }", check=True)
            return True
        except subprocess.CalledProcessError:
            continue
    return False


def test_the_default_build_uses_no_tools_of_go_nodejs_or_webassembly(place):
    run("meson", "setup", place, ROOT)
    log = (place / "meson-logs/meson-log.txt").read_text(encoding="utf-8")
    rules = (place / "build.ninja").read_text(encoding="utf-8")
    assert not re.findall(r"^Program (go|node|nodejs|wasm-ld) ", log, re.MULTILINE)
    assert not re.findall(r"tools/package/\S+\.sh", rules)


def test_share_doc_has_only_documents_and_examples(tree):
    for path in tree.glob("share/doc/**/*"):
        name = str(path.relative_to(tree))
        assert not re.search(r"/(include|tests?|model)/|\.(h|hpp|ts|pml)$", name)


def test_the_links_of_the_installed_documents_lead_somewhere(tree):
    pages = list(tree.glob("share/doc/**/*.md"))
    assert pages
    for page in pages:
        for link in re.findall(r"\]\(([^)#:\n]*)[)#]", page.read_text(encoding="utf-8")):
            assert (page.parent / link).exists(), f"{page}: {link} is not installed"


def test_the_command_finds_its_library(tree):
    run(tree / "bin/redlock", "--version")


@pytest.mark.parametrize("language", CONSUMERS)
@pytest.mark.parametrize("static", [False, True], ids=["shared", "static"])
def test_a_program_is_built_with_pkg_config(tree, language, static):
    if static and not has_static_dependencies():
        pytest.skip("this system cannot link its own libraries statically as their .pc files say")
    flags = [STANDARDS[language], "-Wall", "-Wextra", "-Werror"]
    run(build(language, CONSUMERS[language], *flags, static=static))


@pytest.mark.skipif(not shutil.which("cmake"), reason="CMake is not installed")
def test_cmake_needs_only_the_prefix_even_if_that_has_been_moved(tree, place, monkeypatch):
    shown = manual.block("docs/installing.md", "cmake CMakeLists.txt")
    (place / "CMakeLists.txt").write_text(shown + CMAKE_VERSIONS, encoding="utf-8")
    shutil.copy(CONSUMERS["c"], "lock.c")
    monkeypatch.delenv("PKG_CONFIG_PATH")
    moved = tree.rename(tree.with_name("moved"))
    try:
        run("cmake", "-S", ".", "-B", "build", f"-DCMAKE_PREFIX_PATH={moved}")
        run("cmake", "--build", "build")
        run("build/lock")
    finally:
        moved.rename(tree)


@pytest.mark.skipif(not servers.program(), reason="redis-server is not installed")
def test_the_examples_use_tls_and_check_the_host(certs, tree, new_servers, place, monkeypatch):
    (place / "lock.c").write_text(manual.block("README.md", "c lock.c"), encoding="utf-8")
    lock, job = build("c", place / "lock.c"), build("c", ROOT / "examples/async.c")
    # The programs name no CA, so OpenSSL's default applies.
    monkeypatch.setenv("SSL_CERT_FILE", str(certs / "ca.crt"))
    (good,) = new_servers(1, cert=certs / "server.crt")
    (wrong,) = new_servers(1, cert=certs / "other.crt")
    # These two try for five seconds, so the rest is done meanwhile.
    refused = [Program("env", f"REDLOCK_NODES={wrong.url}", lock), Program(job, wrong.url)]
    once = Program("env", f"REDLOCK_NODES={good.url}", lock).wait()
    assert once.code == 0 and once.out.startswith("acquired")
    no_url = Program("env", f"REDLOCK_NODES={good.address}", lock).wait()
    assert no_url.code == 1 and "redis://" in no_url.err
    long = Program(job, good.url)
    until(lambda: "acquired" in long.out)
    assert servers.renewed(good, "report")
    assert "released" in long.end().out
    for each in refused:
        assert (each.wait().code, each.out) == (1, "") and WRONG_HOST in each.err
