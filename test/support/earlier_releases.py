"""Builds the library and the command of an earlier release from the git history.

earlier_releases.txt has the commit of each release. Its sources and its build are kept for the next
run, in VERSION/tree and VERSION/build below DIRECTORY.
"""

import fcntl
import functools
import shutil
import subprocess

import pytest

from project import BUILD, ROOT

DIRECTORY = BUILD / "released"
LINES = (ROOT / "test/support/earlier_releases.txt").read_text(encoding="ascii").split()
COMMITS = dict(line.split("=") for line in LINES)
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


@functools.cache
def build(version):
    """Returns the build directory of a release. Skips the test if the history is missing."""
    if reason := obstacle(COMMITS[version]):
        pytest.skip(f"earlier releases are built from the git history, but {reason}")
    tree, output = DIRECTORY / version / "tree", DIRECTORY / version / "build"
    tree.mkdir(parents=True, exist_ok=True)
    with open(tree.with_name("lock"), "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # Other tests may need this release at the same time.
        if not (output / "build.ninja").exists():
            shutil.rmtree(output, ignore_errors=True)
            archive = git("archive", COMMITS[version], check=True).stdout
            subprocess.run(["tar", "-x", "-C", tree], input=archive, check=True)
            subprocess.run(["meson", "setup", *OPTIONS, output, tree], check=True)
        subprocess.run(["ninja", "-C", output, "cli/redlock"], check=True)
    return output
