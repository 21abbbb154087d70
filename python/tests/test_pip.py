"""The package, installed by pip in each documented way, and used from outside the checkout."""

import os
import re
import shutil
import subprocess
import sys

import pytest

from project import ROOT


def run(*command, status=0, **variables):
    """Run a command that can neither import from the checkout nor reach a package index."""
    env = {name: value for name, value in os.environ.items() if not name.startswith("PYTHON")}
    env.update(PYTHONDONTWRITEBYTECODE="1", PIP_NO_INDEX="1", PIP_DISABLE_PIP_VERSION_CHECK="1")
    result = subprocess.run(command, env={**env, **variables}, capture_output=True, text=True)
    assert result.returncode == status, result.stdout + result.stderr
    return result


@pytest.fixture(scope="module")
def python(tmp_path_factory):
    """The interpreter of a new virtual environment."""
    pytest.importorskip("ensurepip", reason="this needs ensurepip (on Debian, python3-venv)")
    directory = tmp_path_factory.mktemp("venv")
    run(sys.executable, "-m", "venv", directory)
    return directory / "bin/python"


def assert_installs(python, source):
    run(python, "-m", "pip", "install", "--force-reinstall", source)
    run(python, "-c", "import redlock.asyncio")


def test_pip_installs_from_a_checkout(python):
    assert_installs(python, ROOT)


@pytest.mark.skipif(not shutil.which("git"), reason="this needs git")
def test_pip_installs_from_a_git_url(python, place):
    shutil.copy(ROOT / "pyproject.toml", place)
    for folder in "python", "include":
        shutil.copytree(ROOT / folder, folder)
    run("git", "init")
    run("git", "add", ".")
    run("git", "-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "-m", "test")
    assert_installs(python, f"git+file://{place}")


def test_a_wheel_of_the_source_archive_works_and_names_a_missing_library(python, place):
    # These are the steps of "python -m build", which is not installed everywhere.
    build = "import build_redlock; print(build_redlock.build_sdist('.'))"
    archive = run(python, "-c", build, PYTHONPATH=ROOT / "python").stdout.strip()
    run(python, "-m", "pip", "wheel", place / archive)
    assert_installs(python, *place.glob("*.whl"))

    shutil.copy(ROOT / "python/tests/test_asyncio.py", place)
    run(python, "-X", "dev", "-W", "error", "-m", "unittest", "test_asyncio")

    result = run(python, "-c", "import redlock", status=1, REDLOCK_LIBRARY=place / "missing.so")
    assert len(re.findall("missing.so: .*Install libredlock", result.stderr)) == 1
