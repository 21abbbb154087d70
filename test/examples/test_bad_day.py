"""No sample starts a step without its lock, or exits with status 0 after it has lost the lock.

The samples keep their own waits and TTLs, so most of the time is spent waiting. The trials
therefore run side by side, each on its own server.
"""

import concurrent.futures
import contextlib
import os
import pathlib
import signal
import subprocess
import tempfile
import time

import pytest

from free_ports import free_ports
from processes import PATIENCE_S, until
from project import COMMAND, ROOT
from servers import INCARNATION, Server
from working_samples import SAMPLES, WAITS

WATCH_S = 4  # Longer than any sample's pause between two steps.


class Trial:
    """One run of a sample, in its own directory."""

    def __init__(self, scope, sample, command):
        self.scope, self.sample, self.command = scope, sample, command
        self.keys = sample.keys.split()
        self.place = pathlib.Path(scope.enter_context(tempfile.TemporaryDirectory()))
        self.server = Server(self.place / "server", port=free_ports(1, scope))
        scope.callback(self.server.end)
        hash_tag = sample.keys[:sample.keys.find("}") + 1]
        self.server.vote_at_once(hash_tag + INCARNATION)
        (self.place / "step").symlink_to(ROOT / "test/examples/step.sh")

    def start(self):
        arguments = self.sample.arguments.format(url=self.server.url).split()
        environment = dict(
            os.environ, REDLOCK_NODES=self.server.url, PYTHONPATH=ROOT / "python",
            PYTHONDONTWRITEBYTECODE="1", PATH=f"{COMMAND.parent}:{os.environ['PATH']}")
        with open(self.place / "errors", "wb") as errors:
            self.process = subprocess.Popen(
                [*self.command, *arguments], cwd=self.place, env=environment,
                stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=errors,
                start_new_session=True)
        self.scope.callback(self.kill)

    def kill(self):
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()

    def steps(self):
        return len(list(self.place.glob("step.*")))

    def status(self, within_s=2 * PATIENCE_S):
        """The exit status, or None if the sample is still running after that time."""
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(within_s)
        return self.process.returncode

    def errors(self):
        return (self.place / "errors").read_text(encoding="utf-8")

    def assert_reported(self, message):
        assert not message or self.errors().count(message) == 1, self.errors()

    def give_lock_away(self):
        """Returns the seconds until the sample's lease must have expired."""
        with self.server.connect() as connection:
            connection.ask("MULTI")
            for key in self.keys:
                connection.ask("PTTL", key)
                connection.ask("SET", key, "g" * 32, "PX", 600000)  # As if generated.
            return max(connection.ask("EXEC")[::2]) / 1000


def count_steps(trial):
    trial.start()
    assert trial.status() == 0 and trial.steps(), trial.errors()
    return trial.steps()


def refuse_lock(trial):
    trial.give_lock_away()
    trial.start()
    if trial.sample.refused is WAITS:
        until(lambda: "redlock" in trial.server.ask("CLIENT", "LIST"))
        status = trial.status(WATCH_S)
    else:
        status = trial.status()
    assert (status, trial.steps()) == (trial.sample.refused, 0), trial.errors()
    trial.assert_reported(trial.sample.refusal)


def lose_lock(trial, step):
    slow = trial.place / f"slow.{step}"
    slow.touch()
    trial.start()
    until(lambda: trial.steps() >= step)
    time.sleep(trial.give_lock_away())
    steps = trial.steps()
    slow.unlink()
    trial.status(WATCH_S)
    assert trial.steps() == steps, trial.errors()
    trial.server.ask("DEL", *trial.keys)  # The sample may have other jobs, which are still waiting.
    assert trial.status() == trial.sample.lost, trial.errors()
    trial.assert_reported(trial.sample.loss)


def lose_lock_unnoticed(trial, step):
    """The last step ends before the next renewal, so only the release can find the loss."""
    slow = trial.place / f"slow.{step}"
    slow.touch()
    trial.start()
    until(lambda: trial.steps() >= step)
    trial.give_lock_away()
    slow.unlink()
    trial.status(WATCH_S)
    trial.server.ask("DEL", *trial.keys)  # The sample may have other jobs, which are still waiting.
    assert trial.status() == trial.sample.lost, trial.errors()


def fail_work(trial):
    (trial.place / "failing").touch()
    trial.start()
    assert trial.status() and trial.steps(), trial.errors()


def try_sample(sample, command):
    def run(scenario, *arguments):
        with contextlib.ExitStack() as scope:
            return scenario(Trial(scope, sample, command), *arguments)

    last = run(count_steps)
    run(refuse_lock)
    for step in {1, last}:
        run(lose_lock, step)
    if sample.language in ("c", "cpp"):
        run(lose_lock_unnoticed, last)
    if sample.language == "sh":  # Only a shell ignores a failure by default.
        run(fail_work)


@pytest.fixture(scope="module")
def results(request, tmp_path_factory):
    """A future for each selected sample. All are built first, so that no compiler delays a run."""
    items = [item for item in request.session.items if item.module is request.module]
    samples = [item.callspec.params["sample"] for item in items]
    commands = {
        sample: sample.build(tmp_path_factory.mktemp("sample"))
        for sample in samples if not sample.obstacle()
    }
    pool = concurrent.futures.ThreadPoolExecutor(14)
    yield {sample: pool.submit(try_sample, sample, commands[sample]) for sample in commands}
    pool.shutdown(cancel_futures=True)


@pytest.mark.parametrize("sample", SAMPLES, ids=str)
def test_a_sample_survives_a_refused_and_a_lost_lock(sample, results):
    if sample.obstacle():
        pytest.skip(sample.obstacle())
    results[sample].result()
