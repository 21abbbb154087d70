"""Builds the library and the command of an earlier release from the git history.

earlier_releases.txt has the commit of each release. Its sources and its build are kept for the next
run, in VERSION/tree and VERSION/build below DIRECTORY. Programs are tested against the LATEST
release, and stored data against all of them.
"""

import contextlib
import fcntl
import functools
import shutil
import subprocess

import pytest

from project import BUILD, ROOT

DIRECTORY = BUILD / "released"
LINES = (ROOT / "test/support/earlier_releases.txt").read_text(encoding="ascii").split()
COMMITS = dict(line.split("=") for line in LINES)
LATEST = list(COMMITS)[-1]
OPTIONS = ["-Dbuildtype=plain", "-Dtests=disabled", "-Dexamples=disabled", "-Dbench=disabled"]


def git(*arguments, check=False):
    return subprocess.run(["git", "-C", ROOT, *arguments], stdout=subprocess.PIPE, check=check)


def obstacle(commit):
    """Why the commit is not available, or None."""
    if not shutil.which("git"):
        return "git is not installed"
    if not (ROOT / ".git").exists():
        return "these sources are not a git checkout"
    if git("cat-file", "-e", commit).returncode == 0:
        return None
    return {
        b"true\n": "this clone is shallow: run git fetch --unshallow",
        b"false\n": f"this repository does not have commit {commit}",
    }.get(git("rev-parse", "--is-shallow-repository").stdout, "git cannot read this checkout")


@contextlib.contextmanager
def directory_of(version):
    """Locks the directory of a release, which other tests may need at the same time."""
    directory = DIRECTORY / version
    directory.mkdir(parents=True, exist_ok=True)
    with open(directory / "lock", "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield directory


@functools.cache
def sources(version):
    """Returns the source tree of a release. Skips the tests if the history is missing."""
    if reason := obstacle(COMMITS[version]):
        pytest.skip(
            f"earlier releases come from the git history, but {reason}", allow_module_level=True)
    with directory_of(version) as directory:
        tree, partial = directory / "tree", directory / "partial"
        if not tree.exists():
            partial.mkdir(exist_ok=True)
            archive = git("archive", COMMITS[version], check=True).stdout
            subprocess.run(["tar", "-x", "-C", partial], input=archive, check=True)
            partial.rename(tree)
    return tree


@functools.cache
def build(version):
    """Returns the build directory of a release."""
    tree = sources(version)
    with directory_of(version) as directory:
        output = directory / "build"
        if not (output / "build.ninja").exists():
            shutil.rmtree(output, ignore_errors=True)
            subprocess.run(["meson", "setup", *OPTIONS, output, tree], check=True)
        subprocess.run(["ninja", "-C", output, "cli/redlock"], check=True)
    return output


@functools.cache
def build_nodejs(version):
    """Adds the Node.js package to the build directory of a release."""
    tree, package = sources(version), build(version) / "nodejs"
    script, wasm = "tools/package/npm_package.sh", package / "redlock.wasm"
    with directory_of(version):
        if not (package / "package.json").exists():
            package.mkdir(exist_ok=True)
            hiredis = tree / "build-hiredis"  # ./dev has downloaded it for the current package.
            hiredis.unlink(missing_ok=True)
            hiredis.symlink_to(ROOT / hiredis.name)
            subprocess.run([script, "wasm", wasm], cwd=tree, check=True)
            subprocess.run([script, "files", version, wasm, package], cwd=tree, check=True)
