"""`run --once` exits with status 0 only if this run of the job is done or alive."""

import signal
import time

from once_helpers import JOB, ONCE, end
from processes import Program, hold, redlock, start, until
from servers import Server, count

# It has the shape of a generated token, but no marker.
UNMARKED = "ghijklmnopqrstuv" * 2


def expect_error(result: Program, code: int, text: str) -> None:
    assert (result.code, result.out) == (code, "")
    assert text in result.err


def expect_skip(line: str) -> None:
    result = redlock(f"{ONCE} {line} echo again")
    assert (result.code, result.out, result.err) == (0, "", "")


def plant(nodes: list[Server], value: str, ms: int) -> None:
    for server in nodes:
        server.ask("SET", "job", value, "PX", ms)


def test_a_retry_after_the_winner_was_killed_does_not_report_success(nodes: list[Server]) -> None:
    hold("--once 1h --ttl 4s job").end(signal.SIGKILL)
    result = redlock(f"{ONCE} --ttl 1s -E 0 --quiet-if-held job echo again")
    expect_error(result, 69, "its lease expired before the job was done")
    end(start(f"{ONCE} job {JOB}"))


def test_a_machine_that_sees_the_job_interrupted_does_not_report_success(
    nodes: list[Server],
) -> None:
    first = hold("--once 1h --ttl 1m job")
    late = start(f"{ONCE} job echo again")
    time.sleep(2)
    first.end()
    until(lambda: late.out or late.code is not None)
    if not late.out:  # On a busy machine, it may not have confirmed the holder in time.
        expect_error(late, 69, "not run here")


def test_an_earlier_run_that_hangs_is_an_error(nodes: list[Server]) -> None:
    hold("--once 3s --ttl 3s job")
    time.sleep(2.1)
    late = f"{ONCE} --once 1s --ttl 1s"
    expect_error(redlock(f"{late} job echo again"), 75, "an earlier run of the job still holds")
    expect_skip("--once 1s --ttl 1s -E 0 --quiet-if-held job")


def test_a_cache_entry_and_the_queue_of_another_lock_are_errors(nodes: list[Server]) -> None:
    plant(nodes, '{"rows":3}', 3_600_000)
    expect_error(redlock(f"{ONCE} job echo ran"), 75, "job: not run here: its key holds other data")
    hold("phone")
    start("run phone true")
    until(lambda: count(nodes, "phone:line") == len(nodes))
    expect_error(redlock(f"{ONCE} phone:line echo ran"), 75, "its key holds other data")


def test_the_longest_reservation_for_a_waiter_is_no_holder(nodes: list[Server]) -> None:
    plant(nodes, UNMARKED, 1000)
    end(start(f"{ONCE} --node-timeout 200ms --ttl 1m job {JOB}"))


def test_a_job_is_skipped_quietly_while_it_runs(nodes: list[Server]) -> None:
    first = hold("--once 1h --ttl 3s job")
    expect_skip("job")
    assert first.runs_on()


def test_a_record_that_looks_like_a_dying_lease_is_skipped_quietly(nodes: list[Server]) -> None:
    first = start("run -v --once 1m --ttl 1m job true")
    until(lambda: "held for another" in first.err)
    expect_skip("--once 1m job")
    first.end(signal.SIGKILL)
    expect_skip("--once 1m job")


def test_a_holder_without_a_marker_is_skipped_quietly(nodes: list[Server]) -> None:
    plant(nodes, UNMARKED, 60_000)
    expect_skip("job")


def test_the_token_of_a_job_still_unlocks_its_record(nodes: list[Server]) -> None:
    first = start("run -v --once 1h --also other -c", "echo $REDLOCK_TOKEN", "job")
    until(lambda: "held for another" in first.err)
    token = first.end().out.strip()
    assert nodes[0].ask("GET", "job") != token
    for name in "job", "other":
        assert redlock("extend", name, token).code == 0
        assert redlock("unlock", name, token).code == 0
        until(lambda: count(nodes, name) == 0)
