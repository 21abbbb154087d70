"""Runs the short version of examples/demo.sh."""

import re
import shutil
import subprocess

import pytest

import manual
from project import BUILD, ROOT


def lines_without_digits(text):
    return re.sub(r"\d", "", text).splitlines()


@pytest.mark.skipif(not shutil.which("bash"), reason="needs bash")
def test_the_demo_ends_with_the_lines_that_the_readme_shows(first_port):
    command = [ROOT / "examples/demo.sh", "--quick", "--build", BUILD, "--port", str(first_port)]
    demo = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    print(demo.stdout)
    assert demo.returncode == 0
    shown = manual.block("README.md", "demo")
    assert lines_without_digits(demo.stdout)[-4:] == lines_without_digits(shown)
