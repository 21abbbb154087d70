"""Real lock libraries compete with libredlock for one lock. compete.py runs and judges them."""

import subprocess
import sys

import pytest

import project
from compete import SKIP

needs_nodejs = pytest.mark.skipif(not project.has("nodejs"), reason="needs the Node.js package")


@pytest.mark.skipif(project.has("sanitizers"), reason="a sanitizer build has no soak client")
@pytest.mark.parametrize("library, ours, share", [
    ("redsync", "line,pauses,fence", 20),
    ("redis-py", "line,pauses,fence", 20),
    pytest.param("node-redis", "node,node,line", 10, marks=needs_nodejs),
])
def test_each_client_gets_its_share_and_no_two_hold_the_lock_at_once(library, ours, share):
    options = f"--with {library},{library} --we {ours} --grants 400 --each {share}".split()
    command = [sys.executable, project.ROOT / "test/interop/compete.py", project.BUILD, *options]
    result = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    if result.returncode == SKIP:
        pytest.skip(result.stdout.split("skipped: ")[-1].strip())
    assert result.returncode == 0, result.stdout
