"""`run` stops a job under the usual wrappers, most of which leave the process group."""

import os
import pathlib
import shutil

import pytest

from jobs import await_process, run_job
from processes import lives, shell, until
from servers import count

WRAPPERS = [
    ("timeout", "timeout 1h {}"),
    # These two create a session only for a user other than root.
    ("su", "su nobody -s /bin/sh -c '{}'"),
    ("runuser", "runuser nobody -s /bin/sh -c '{}'"),
    ("runuser", "runuser -u root -- {}"),
    ("sudo", "sudo -n {}"),
    # At a terminal, use_pty (the default on Debian) makes sudo create yet another session.
    ("sudo script", "script -qec 'sudo -n {}' /dev/null"),
    ("setsid", "setsid -w {}"),
    ("script", "script -qec '{}' /dev/null"),
    ("xargs timeout", "echo 1 | xargs -P 2 timeout 1h {}"),
    ("make timeout", "make -j 2 JOB='timeout 1h {}'"),
    ("bash", "bash -c 'set -m; {} & wait'"),
]


def require(programs, wrapper):
    for program in programs.split():
        if shutil.which(program) is None:
            pytest.skip(f"needs {program}")
        if program in ("su", "runuser", "sudo") and os.getuid() != 0:
            pytest.skip(f"needs root to run {program}")
    trial = shell(wrapper.format("true")).wait()
    if trial.code != 0:
        pytest.skip(f"{programs} does not work here: {trial.err}")


@pytest.mark.parametrize("programs, wrapper", WRAPPERS)
def test_a_wrapped_job_is_stopped_after_term_and_after_kill(nodes, monkeypatch, programs, wrapper):
    monkeypatch.setenv("SHELL", "/bin/sh")
    pathlib.Path("Makefile").write_text("all:\n\t$(JOB)\n", encoding="utf-8")
    os.chmod(".", 0o711)
    for name in ("first", "second"):
        pathlib.Path(name).touch()
        os.chmod(name, 0o666)
    require(programs, wrapper)

    tool = run_job(wrapper.format("./stubborn first") + "; true")
    work = await_process("first")
    assert tool.end().code == 143
    assert not lives(work)
    until(lambda: count(nodes, "job") == 0)

    tool = run_job(wrapper.format("./stubborn second") + "; true")
    work = await_process("second")
    tool.process.kill()
    until(lambda: not lives(work))
