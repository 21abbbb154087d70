"""Two copies of examples/server.c exclude each other, and clean up after every kind of request.

usage: test_server.py PROGRAM
"""

import pathlib
import signal
import socket
import sys
import tempfile
import time

from free_ports import free_ports
from processes import PATIENCE_S, Program, until
from servers import count, running, start

KEY = "account/alice"
QUEUE = f"{KEY}:line"
BEGIN, END = f"begin {KEY}", f"end {KEY}"
DONE, INTERRUPTED = "done\n", "error: interrupted\n"


class Copy:
    """All copies append to one journal, so its lines are in the order of the events."""

    def __init__(self):
        self.port = free_ports(1)
        self.command = [sys.argv[1], str(self.port), *(node.url for node in nodes)]
        with journal.open("a") as output:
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
        on_all_nodes("SET", KEY, "another owner", "PX", 60000)
        connection = self.send("alice 100\n")
        until(lambda: count(nodes, QUEUE))
        return connection


def events():
    return journal.read_text().splitlines()


def reply(connection):
    with connection, connection.makefile() as lines:
        return lines.readline()


def on_all_nodes(*command):
    for node in nodes:
        node.ask(*command)


def test_one_request_at_a_time_works_on_an_account(one, other):
    requests = [copy.send("alice 10\n") for copy in [one, other] * 25]
    assert list(map(reply, requests)) == [DONE] * 50
    assert events() == [BEGIN, END] * 50, events()


def test_a_waiter_delays_no_other_account_and_may_disconnect(one, _):
    with one.waiting() as request:
        assert reply(one.send("bob 0\n")) == DONE
        request.shutdown(socket.SHUT_WR)
        assert "cancel" in reply(request)
    until(lambda: not count(nodes, QUEUE))
    on_all_nodes("DEL", KEY)
    assert BEGIN not in events()


def test_work_that_has_begun_survives_a_disconnect(one, other):
    one.working(300).close()
    assert reply(other.send("alice 0\n")) == DONE
    assert events() == [BEGIN, END] * 2


def test_a_lost_lease_interrupts_the_work(one, _):
    request = one.working(99999)
    # Repeatedly, because a renewal restores a key that only a minority has lost.
    until(lambda: on_all_nodes("DEL", KEY) or not count(nodes, KEY))
    assert reply(request) == INTERRUPTED
    assert events() == [BEGIN]


def test_a_paused_copy_does_not_commit_after_its_lease(one, other):
    request = one.working(4000)
    one.process.send_signal(signal.SIGSTOP)
    assert reply(other.send("alice 0\n")) == DONE
    one.process.send_signal(signal.SIGCONT)
    assert reply(request) == INTERRUPTED
    assert events() == [BEGIN, BEGIN, END]


def test_sigterm_lets_accepted_requests_finish(one, _):
    requests = [one.send("bob 500\n"), one.waiting()]
    one.process.terminate()
    until(lambda: not one.listens())
    on_all_nodes("DEL", KEY)
    assert list(map(reply, requests)) == [DONE, DONE]
    one.process.wait(PATIENCE_S)


def test_only_a_whole_valid_line_is_a_request(one, _):
    for text in ("\n", "alice\n", "a:b 1\n", "alice -1\n", "alice 123456\n", "a" * 63):
        assert reply(one.send(text)).startswith("error: "), text
    request = one.send("ali")
    time.sleep(0.05)
    request.sendall(b"ce 0\r\n")
    assert reply(request) == DONE
    assert events() == [BEGIN, END]


def test_a_port_that_is_in_use_is_reported(one, _):
    second = Program(*one.command).wait()
    assert second.code == 1 and "address already in use" in second.err, second.err


for test in [value for name, value in globals().items() if name.startswith("test_")]:
    with running(3) as nodes, tempfile.NamedTemporaryFile() as file:
        journal = pathlib.Path(file.name)
        for each in nodes:
            each.vote_at_once()
        copies = Copy(), Copy()
        test(*copies)
        for each in copies:
            each.process.terminate()
            assert each.process.wait(PATIENCE_S) == 0
        assert count(nodes, KEY) < 2, "the lock is still held"
    print("ok -", test.__name__, flush=True)
