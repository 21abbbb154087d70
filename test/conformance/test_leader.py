"""The programs under "Leader election" in the guides, exactly as they are printed there."""

import contextlib
import os
import pathlib
import subprocess
from collections.abc import Callable, Iterator

import pytest

import manual
from processes import PATIENCE_S, until
from project import BUILD, ROOT
from servers import Server, renewed

pytestmark = pytest.mark.not_in(
    c="its guide has no such program", python="the package's own tests run its program",
    nodejs_worker="the program uses no worker thread")

UP, DOWN = "Leading.", "Stepping down."


@pytest.fixture
def command(place: pathlib.Path, family: str) -> list[str]:
    """The blocks never end, so they are marked "javascript" and "golang", which the docs suite
    does not run."""
    code = manual.block(f"docs/{family}.md", heading="Leader election")
    if family == "nodejs":
        (place / "node_modules").mkdir()
        (place / "node_modules/libredlock").symlink_to(BUILD / "nodejs")
        return ["node", "--input-type=module", "-e", code]
    (place / "main.go").write_text(code)
    (place / "go.mod").write_text(
        f'module leader\ngo 1.19\nrequire redlock v0.0.0\nreplace redlock => "{ROOT}/go"\n')
    # With the settings of the driver, whose build has left the package in Go's cache.
    subprocess.run(["go", "build", "-buildvcs=false"], check=True,
                   env={**os.environ, "CGO_ENABLED": "0", "GOTOOLCHAIN": "local", "GOPROXY": "off"})
    return ["./leader"]


@pytest.fixture
def campaign(place: pathlib.Path, command: list[str],
             urls: list[str]) -> Iterator[Callable[[], subprocess.Popen[bytes]]]:
    """Starts a candidate. All of them print to one file, which keeps their lines in order."""
    settings = place / "redlock.conf"
    settings.write_text("ttl = 4s\nnode-timeout = 2s\n")
    environment = {**os.environ, "REDLOCK_CONFIG": str(settings), "REDLOCK_NODES": ",".join(urls)}

    def start() -> subprocess.Popen[bytes]:
        process = stack.enter_context(subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", *command], env=environment, stdout=output))
        stack.callback(process.kill)
        return process

    with open("output", "ab") as output, contextlib.ExitStack() as stack:
        yield start


def expect(*lines: str) -> None:
    output = pathlib.Path("output")
    until(lambda: output.read_text().count("\n") >= len(lines))
    assert tuple(output.read_text().splitlines()) == lines


def await_queue(servers: list[Server], length: int) -> None:
    until(lambda: all(server.ask("ZCARD", "leader:line") == length for server in servers))


def test_one_candidate_leads_until_it_is_stopped_or_crashes(
        campaign: Callable[[], subprocess.Popen[bytes]], servers: list[Server]) -> None:
    first = campaign()
    expect(UP)
    second, third = campaign(), campaign()
    await_queue(servers, 2)
    assert renewed(servers[0], "leader")
    expect(UP)
    for candidate in third, first:
        candidate.terminate()
        assert candidate.wait(PATIENCE_S) == 0
    expect(UP, DOWN, UP)
    await_queue(servers, 0)
    campaign()
    await_queue(servers, 1)
    second.kill()
    expect(UP, DOWN, UP, UP)


def test_a_leader_that_loses_its_lease_steps_down_and_campaigns_again(
        campaign: Callable[[], subprocess.Popen[bytes]], servers: list[Server]) -> None:
    campaign()
    expect(UP)
    for server in servers:
        server.ask("SET", "leader", "another owner")
    expect(UP, DOWN)
    for server in servers:
        server.ask("DEL", "leader")
    expect(UP, DOWN, UP)
    for server in servers[:2]:
        server.freeze()
    expect(UP, DOWN, UP, DOWN)
    for server in servers:
        server.thaw()
    expect(UP, DOWN, UP, DOWN, UP)
