"""The C and C++ examples work under the lock, wait for their turn, and report why they cannot
acquire it. test_bad_day.py covers refused and lost locks, and test_demo.py more of oversell.c."""

import signal

import pytest

import project
from example_support import example, has_waiter, is_held, lines, stop, wait_for_output
from processes import PATIENCE_S, hold, until

THREADS_WAIT_S = 30  # WAIT_MS in threads.c.
needs_cpp = pytest.mark.skipif(not project.compiler("cpp"), reason="needs a C++ compiler")


@pytest.fixture
def urls(nodes):
    return [node.url for node in nodes]


def test_epoll_does_its_work(urls):
    epoll = example("epoll", *urls).wait()
    assert epoll.code == 0 and lines(epoll.out, "^step ") == 5


def test_epoll_gets_the_lock_when_its_holder_releases_it(urls):
    holder = hold("nightly-report --")
    epoll = example("epoll", *urls)
    until(lambda: has_waiter("nightly-report"))
    holder.end()
    assert epoll.wait().code == 0 and lines(epoll.out, "^step ") == 5


def test_many_acquires_all_its_locks(urls):
    many = example("many", *urls).wait()
    assert many.code == 0 and lines(many.out, "^account:.*: ok") == 20


def test_many_reports_the_missing_quorum_for_each_lock(nodes, urls):
    stop(nodes)
    many = example("many", *urls).wait()
    assert many.code == 1 and lines(many.out, "too few nodes can vote") == 20


@needs_cpp
@pytest.mark.parametrize("node_count", [3, 1])
def test_nightly_does_its_work(urls, node_count, monkeypatch):
    monkeypatch.setenv("REDLOCK_NODES", ",".join(urls[:node_count]))
    nightly = example("nightly", "3").wait()
    assert nightly.code == 0 and lines(nightly.out, "^step ") == 3


@needs_cpp
def test_nightly_names_each_unreachable_node(nodes):
    stop(nodes)
    nightly = example("nightly").wait()
    assert nightly.code == 69
    assert ", ".join(node.address for node in nodes) + ": unreachable" in nightly.err


def test_the_threads_of_two_processes_take_turns(urls):
    for threads in example("threads", *urls), example("threads", *urls):
        assert threads.wait().code == 0 and lines(threads.out, ": done") == 4


def test_all_threads_fail_with_a_reason_when_the_nodes_stop(nodes, urls, monkeypatch):
    monkeypatch.setenv("STEPS", "1000000")
    threads = example("threads", *urls)
    until(lambda: is_held("reports"))
    stop(nodes)
    threads.process.wait(THREADS_WAIT_S + PATIENCE_S)
    assert threads.code == 1 and lines(threads.out, ": done") == 0
    assert lines(threads.err, "stopped, the lock is lost") == 1
    assert lines(threads.err, "too few nodes can vote .*unreachable") >= 1


def test_a_seller_that_is_paused_beyond_its_lease_sells_nothing(nodes, urls, monkeypatch):
    """Another seller works meanwhile, so the stock that the first one has read is out of date."""
    shop = nodes[0].address
    example("oversell", shop, "fill", "20").wait()
    monkeypatch.setenv("THINK_MS", "2000")
    paused = example("oversell", shop, "sell", *urls)
    monkeypatch.delenv("THINK_MS")
    until(lambda: is_held("shop") and " cmd=get " in nodes[0].ask("CLIENT", "LIST"))
    paused.process.send_signal(signal.SIGSTOP)
    assert example("oversell", shop, "sell", *urls).wait().code == 0
    paused.process.send_signal(signal.SIGCONT)
    assert paused.wait().code == 0 and lines(paused.out, "not sold") == 1
    assert example("oversell", shop, "count").wait().out == "20 sales, 20 items sold, 0 left\n"


def test_the_service_reports_its_health_and_finishes_its_job_after_sigterm(nodes):
    service = wait_for_output(example("service"), ": started").end()
    assert service.code == 0 and lines(service.out, ": done") == lines(service.out, ": started")
    assert lines(service.out, "^health: .*ok") >= 1


def test_the_service_starts_no_job_and_fails_without_servers(nodes):
    stop(nodes)
    service = wait_for_output(example("service"), "^health: too few").end()
    assert service.code == 1 and lines(service.out, ": started") == 0


def test_the_service_skips_a_job_that_is_refused_and_exits_with_an_error(nodes):
    hold("job:1 --")
    service = wait_for_output(example("service"), "^job:2: done").end()
    assert service.code == 1 and lines(service.out, "^job:1:") == 0
