"""The program of docs/tutorial.md handles each way in which a job can stop early. The docs suite
runs it to completion."""

import signal

import pytest

from example_support import example, has_waiter, lines, stop, wait_for_output
from processes import hold, redlock, until


@pytest.fixture
def job(nodes):
    """The program, after its first step."""
    return wait_for_output(example("async"), "^step 1")


def assert_exits(program, status, pattern):
    assert program.wait().code == status
    assert lines(program.out + program.err, pattern) == 1


def test_a_bad_url_is_explained(nodes):
    assert_exits(example("async", "http://localhost"), 64, "URL of node 1")


def test_sigterm_cancels_the_wait(nodes):
    hold("report --")
    waiter = example("async")
    until(lambda: has_waiter("report"))
    assert_exits(waiter.end(), 1, "^not acquired: .*cancelled")


def test_a_timeout_names_the_nodes_that_another_client_holds(nodes):
    hold("report --")
    assert_exits(example("async"), 1, r"^not acquired: .*:\d*, .*: held")


def test_sigint_stops_the_job_and_releases_the_lock(job):
    assert_exits(job.end(signal.SIGINT), 1, "^released")


def test_a_paused_process_loses_its_lease_and_does_no_further_step(job):
    job.process.send_signal(signal.SIGSTOP)
    assert redlock("run -w 30s report -- true").code == 0
    steps = lines(job.out, "^step")
    job.process.send_signal(signal.SIGCONT)
    assert_exits(job, 1, "^lost: ")
    assert lines(job.out, "^step") == steps


def test_a_job_whose_keys_were_deleted_stops_at_the_next_renewal(job, nodes):
    for node in nodes:
        node.ask("DEL", "report")
    assert_exits(job, 1, "^lost: .*no longer has this lease")


def test_without_a_quorum_the_job_stops_when_its_lease_is_at_risk(job, nodes):
    stop(nodes)
    assert_exits(job, 1, "^at risk: .*too few nodes renewed it")


def test_without_nodes_the_error_names_each_of_them(nodes):
    stop(nodes)
    assert_exits(example("async"), 1, ", ".join(node.address for node in nodes) + ": unreachable")
