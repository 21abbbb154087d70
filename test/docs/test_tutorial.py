"""Follows the tutorial: makes each change to its program, and runs each version."""

import re
import subprocess
import time

import pytest

import manual
from processes import Program, until


def apply_diff(source, diff):
    for hunk in re.split(r"(?m)^@@.*\n", diff)[1:]:
        lines = hunk.splitlines(keepends=True)
        old, new = ("".join(line[1:] for line in lines if line[0] != sign) for sign in "+-")
        assert source.count(old) == 1, hunk
        source = source.replace(old, new)
    return source


def versions():
    """Yields each console block, with the program as it is at that point."""
    for label, code, *_ in manual.parse("docs/tutorial.md"):
        if label == "c async.c":
            source = code
        elif label.startswith("c above "):
            start = re.search(rf"(?m)^\w.* {label.split()[-1]}\(", source).start()
            source = f"{source[:start]}{code}\n{source[start:]}"
        elif label == "diff":
            source = apply_diff(source, code)
        elif label == "console":
            yield code, source


def test_the_last_version_is_the_example():
    *_, (_, source) = versions()
    assert source == manual.text("examples/async.c").split(" */\n", 1)[1]


def test_each_version_prints_what_the_tutorial_shows(urls, place):
    for session, source in versions():
        # One version loses its lock, and the last one is terminated by timeout(1).
        status = 1 if "\nlost: " in session else 124 if "$ timeout" in session else 0
        if "it was not renewed" in session:  # The tutorial of 1.0.1 needs this upgrade step.
            source = source.replace("init(&options);", "init(&options); options.auto_renew = 0;")
        (place / "async.c").write_text(source, encoding="utf-8")
        commands, shown = manual.console(session)
        # A compiler warning appears in the output.
        done = subprocess.run(
            ["sh", "-ec", commands.replace("cc ", "cc -Wall -Wextra ")], stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True, timeout=60, check=False)
        assert manual.shows(shown, done.stdout), done.stdout
        assert done.returncode == status, done.stdout


@pytest.mark.skipif(
    "ledger.c" not in manual.text("docs/tutorial.md"), reason="this tutorial has no service")
def test_the_service_finishes_its_request_despite_an_outage_and_more_signals(
    installed, new_servers, place, monkeypatch
):
    (server,) = new_servers(1)
    monkeypatch.setenv("REDLOCK_NODES", server.url)
    (place / "ledger.c").write_text(manual.block("docs/tutorial.md", "c ledger.c"), "utf-8")
    commands, _ = manual.console(manual.block("docs/tutorial.md", "console run"))
    subprocess.run(["sh", "-c", commands.splitlines()[0]], check=True)
    service = Program("stdbuf", "-oL", "./ledger")
    until(lambda: "writing" in service.out)
    server.freeze()
    deadline = time.monotonic() + 60
    while service.code is None and time.monotonic() < deadline:
        service.process.terminate()
        time.sleep(0.05)
    assert service.code == 0 and service.out.endswith("done\n")
