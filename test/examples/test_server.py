"""Two copies of examples/server.c exclude each other, and clean up after every kind of request."""

import pathlib
import signal
import socket
import time

import pytest

from free_ports import free_ports
from processes import PATIENCE_S, Program, until
from project import BUILD
from servers import count, start

JOURNAL = pathlib.Path("journal")
KEY = "account/alice"
QUEUE = f"{KEY}:line"
BEGIN, END = f"begin {KEY}", f"end {KEY}"
DONE, INTERRUPTED = "done\n", "error: interrupted\n"


class Copy:
    """All copies append to one journal, so its lines are in the order of the events."""

    def __init__(self, nodes):
        self.nodes, self.port = nodes, free_ports(1)
        self.command = [f"{BUILD}/examples/server", str(self.port), *(node.url for node in nodes)]
        with JOURNAL.open("a") as output:
            self.process = start(self.command, stdout=output)
        until(self.listens)

    def listens(self):
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def send(self, text):
        connection = socket.create_connection(("127.0.0.1", self.port), PATIENCE_S)
        connection.sendall(text.encode())
        return connection

    def working(self, work_ms):
        connection = self.send(f"alice {work_ms}\n")
        until(lambda: events() == [BEGIN])
        return connection

    def waiting(self):
        ask_all(self.nodes, "SET", KEY, "another owner", "PX", 60000)
        connection = self.send("alice 100\n")
        until(lambda: count(self.nodes, QUEUE))
        return connection


@pytest.fixture
def copies(nodes):
    copies = Copy(nodes), Copy(nodes)
    yield copies
    for copy in copies:
        copy.process.terminate()
        assert copy.process.wait(PATIENCE_S) == 0
    assert count(nodes, KEY) < 2, "the lock is still held"


@pytest.fixture
def one(copies):
    return copies[0]


@pytest.fixture
def other(copies):
    return copies[1]


def events():
    return JOURNAL.read_text().splitlines()


def reply(connection):
    with connection, connection.makefile() as lines:
        return lines.readline()


def ask_all(nodes, *command):
    for node in nodes:
        node.ask(*command)


def test_one_request_at_a_time_works_on_an_account(one, other):
    requests = [copy.send("alice 10\n") for copy in [one, other] * 25]
    assert list(map(reply, requests)) == [DONE] * 50
    assert events() == [BEGIN, END] * 50


def test_a_waiter_delays_no_other_account_and_may_disconnect(one, nodes):
    with one.waiting() as request:
        assert reply(one.send("bob 0\n")) == DONE
        request.shutdown(socket.SHUT_WR)
        assert "cancel" in reply(request)
    until(lambda: not count(nodes, QUEUE))
    ask_all(nodes, "DEL", KEY)
    assert BEGIN not in events()


def test_work_that_has_begun_survives_a_disconnect(one, other):
    one.working(300).close()
    assert reply(other.send("alice 0\n")) == DONE
    assert events() == [BEGIN, END] * 2


def test_a_lost_lease_interrupts_the_work(one, nodes):
    request = one.working(99999)
    # Repeatedly, because a renewal restores a key that only a minority has lost.
    until(lambda: ask_all(nodes, "DEL", KEY) or not count(nodes, KEY))
    assert reply(request) == INTERRUPTED
    assert events() == [BEGIN]


def test_a_paused_copy_does_not_commit_after_its_lease(one, other):
    request = one.working(4000)
    one.process.send_signal(signal.SIGSTOP)
    assert reply(other.send("alice 0\n")) == DONE
    one.process.send_signal(signal.SIGCONT)
    assert reply(request) == INTERRUPTED
    assert events() == [BEGIN, BEGIN, END]


def test_sigterm_lets_accepted_requests_finish(one, nodes):
    requests = [one.send("bob 500\n"), one.waiting()]
    one.process.terminate()
    until(lambda: not one.listens())
    ask_all(nodes, "DEL", KEY)
    assert list(map(reply, requests)) == [DONE, DONE]
    one.process.wait(PATIENCE_S)


def test_only_a_whole_valid_line_is_a_request(one):
    for text in ("\n", "alice\n", "a:b 1\n", "alice -1\n", "alice 123456\n", "a" * 63):
        assert reply(one.send(text)).startswith("error: "), text
    request = one.send("ali")
    time.sleep(0.05)
    request.sendall(b"ce 0\r\n")
    assert reply(request) == DONE
    assert events() == [BEGIN, END]


def test_a_port_that_is_in_use_is_reported(one):
    second = Program(*one.command).wait()
    assert second.code == 1 and "address already in use" in second.err
