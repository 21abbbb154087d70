"""`run --once`: of several machines that have the same line in their crontab, one runs the job."""

import json
import os
import signal
import time

import pytest

from once_helpers import JOB, ONCE, end, winner_of
from processes import lives, parent, redlock, shell, start, until
from server_faults import freeze
from servers import count


@pytest.mark.parametrize("size, rounds", [(2, 4), (10, 2)])
def test_of_machines_that_start_in_the_same_instant_one_runs_the_job(nodes, place, size, rounds):
    for number in range(rounds):
        job = f'exec "$REDLOCK_TOOL" {ONCE} same-{number} {JOB}'
        machines = [shell(f"until [ -e go-{number} ]; do :; done; {job}") for _ in range(size)]
        (place / f"go-{number}").touch()
        winner = winner_of(machines)
        end(winner)
        assert [machine for machine in machines if machine.out] == [winner]
        assert winner.err == ""


def test_a_machine_that_is_late_skips_the_job_until_the_time_is_over(nodes):
    began = time.monotonic()
    first = start("run --once 4s --ttl 4s late sh -c 'echo ran; exit 7'")
    until(lambda: first.out)
    while time.monotonic() < began + 3:
        late = redlock(f"{ONCE} --once 4s --ttl 4s late echo again")
        # A machine that ended later than this may have asked after the time was over.
        if time.monotonic() < began + 4:
            assert (late.code, late.out, late.err) == (0, "", "")
    assert (first.wait().code, first.out, first.err) == (7, "ran\n", "")
    assert time.monotonic() >= began + 4


def test_a_skipped_job_is_reported_if_asked_for(nodes):
    first = start(f"{ONCE} told echo ran")
    until(lambda: first.out)
    assert "told: held by another owner" in redlock(f"{ONCE} -v told true").err
    result = redlock(f"{ONCE} --json told true")
    said = json.loads(result.err)
    assert (result.code, said["exit"], said["status"]) == (0, 0, "REDLOCK_EHELD")


def test_a_minority_that_hangs_changes_nothing(nodes):
    freeze(nodes[:2])
    end(winner_of([start(f"{ONCE} hung {JOB}") for _ in range(4)]))


# The first one is killed with all that it has: its lease ends by itself.
def test_after_the_death_of_the_winner_another_machine_can_run_the_job(nodes):
    first = start("run --once 1h --ttl 2s dead sh -c 'echo $$; exec sleep 600'")
    until(lambda: first.out.endswith("\n"))
    first.end(signal.SIGKILL)
    until(lambda: not lives(int(first.out)))

    def run_again():
        second = start(f"{ONCE} --ttl 2s dead {JOB}")
        until(lambda: second.out or second.code is not None)
        return second.out and second

    end(until(run_again))


# ---- Signals -------------------------------------------------------------------------------------


def left_ms(nodes, key):
    """How much longer a quorum has the key."""
    return sorted(server.ask("PTTL", key) for server in nodes)[2]


@pytest.mark.parametrize("duration, lasts_ms", [("1h", 60_000), ("45s", 45_000)])
def test_a_signal_after_a_failed_job_leaves_its_key_for_up_to_max_ttl(nodes, duration, lasts_ms):
    first = start(f"run -v --once {duration} --also other done sh -c 'exit 7'")
    until(lambda: "(--once)" in first.err)
    assert first.end().code == 7
    for key in ("done", "other"):
        assert 10_000 < left_ms(nodes, key) <= lasts_ms
    late = redlock(f"{ONCE} done echo again")
    assert (late.code, late.out) == (0, "")


@pytest.mark.parametrize(
    "number, code, options",
    [(signal.SIGTERM, 0, "--also other"), (signal.SIGKILL, -signal.SIGKILL, "--fence")],
)
def test_a_successful_job_is_remembered_until_it_is_unlocked(nodes, number, code, options):
    first = start(f"run -v --once 1h {options} done true")
    until(lambda: "(--once)" in first.err and count(nodes, "done") == len(nodes))
    assert first.end(number).code == code
    for key in ["done"] + ["other"] * ("other" in options):
        assert 3_500_000 < left_ms(nodes, key) <= 3_600_000
    late = redlock(f"{ONCE} done echo again")
    assert (late.code, late.out, late.err) == (0, "", "")
    assert redlock("unlock done", nodes[0].ask("GET", "done")).code == 0
    end(start(f"{ONCE} done {JOB}"))


def test_a_failed_job_is_not_remembered_beyond_its_lease(nodes):
    first = start("run -v --once 1h --ttl 10s failed false")
    until(lambda: "(--once)" in first.err)
    assert 0 < left_ms(nodes, "failed") <= 10_000


def test_the_record_is_gone_when_redlock_exits_by_itself(nodes):
    result = redlock("run --once 2s --ttl 2s --json over true")
    said = json.loads(result.err)
    assert (result.code, said["status"], said["command_exit"]) == (0, "REDLOCK_OK", 0)
    assert said["held_ms"] >= 2000 and count(nodes, "over") == 0


def test_a_second_signal_while_the_key_is_extended_deletes_no_key(nodes):
    first = start("run -v --once 1h twice false")
    until(lambda: "(--once)" in first.err)
    freeze(nodes[:3])
    os.kill(first.pid, signal.SIGTERM)
    assert first.runs_on()
    assert first.end().code == 1
    for server in nodes:
        server.thaw()
    assert count(nodes, "twice") >= 3


@pytest.mark.parametrize("trap, code", [("", 143), ("trap 'exit 0' TERM;", 0)])
def test_a_signal_that_interrupts_the_job_releases_the_lock(nodes, trap, code):
    first = start(f"{ONCE} cut sh -c", f"{trap} echo; while :; do sleep 0.02; done")
    until(lambda: first.out)
    assert first.end().code == code
    assert count(nodes, "cut") == 0


# The guardian is suspended, so redlock gets the signal before it learns that the job has ended. A
# job that dies of the signal itself got it from a service manager, which signals every process.
@pytest.mark.parametrize("number, code", [(signal.SIGUSR1, 0), (signal.SIGTERM, 143)])
def test_a_signal_just_as_the_job_ends_releases_only_if_the_job_died(nodes, number, code):
    first = start(f"{ONCE} race sh -c", "trap 'exit 0' USR1; echo $$; while :; do :; done")
    until(lambda: first.out.endswith("\n"))
    job = int(first.out)
    guardian = parent(job)
    os.kill(guardian, signal.SIGSTOP)
    os.kill(job, number)
    until(lambda: not lives(job))
    os.kill(first.pid, signal.SIGTERM)
    assert first.runs_on()
    os.kill(guardian, signal.SIGCONT)
    assert first.wait().code == code
    assert (count(nodes, "race") >= 3) == (code == 0)


def test_a_signal_for_the_job_does_not_end_the_hold_after_it(nodes):
    first = start(f"{ONCE} -v rotate true")
    until(lambda: "(--once)" in first.err)
    os.kill(first.pid, signal.SIGUSR1)
    assert first.runs_on()


# ---- The lock is held, and not by another machine ------------------------------------------------


def test_a_job_inside_itself_or_a_name_with_data_is_no_other_machine(nodes):
    inner = f'"$REDLOCK_TOOL" {ONCE}'
    tool = start(f"{ONCE} -c", f"{inner} self true; echo $?; {inner} -q self true; echo $?", "self")
    until(lambda: tool.out.count("\n") == 2)
    assert tool.end().out == "69\n69\n"
    assert tool.err.count("this command was started by the 'redlock run' that has") == 1
    for server in nodes:
        server.ask("SET", "cart", "3 items")
    result = redlock(f"{ONCE} cart true")
    assert result.code == 69 and "cart: cannot be locked" in result.err


def test_a_wait_that_makes_every_machine_run_the_job_gets_a_warning(nodes):
    warning = "warn: warning: --wait is not shorter than --min-hold"
    assert warning in redlock("run -w 1 --min-hold 1 warn true").err
    assert redlock("run -w 1 --min-hold 1.1 warn true").err == ""
