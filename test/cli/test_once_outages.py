"""`run --once` while servers are new, restarted or down."""

import contextlib
import time
from collections.abc import Callable

from once_helpers import JOB, ONCE, end, winner_of
from processes import redlock, start, until
from servers import Server, ServerError, count


def test_new_servers_are_waited_for_without_output(new_nodes):
    new_nodes(3)
    machines = [start(f"{ONCE} --ttl 4s --max-ttl 4s new {JOB}") for _ in range(3)]
    winner = winner_of(machines)
    end(winner)
    assert [machine for machine in machines if machine.out] == [winner]
    assert winner.err == ""


# For six seconds: other trouble ends the wait before that.
def is_loading(server):
    with contextlib.suppress(OSError, ServerError):
        return "\nloading:1" in server.ask("INFO", "persistence")


def test_servers_that_load_their_data_are_waited_for(new_nodes):
    # While it loads, a server answers after every 2 MB of the file.
    servers = new_nodes(3, "key-load-delay 2000", "rdbcompression no")
    for server in servers:
        fill = "for i = 1, 1500 do redis.call('SET', i, ARGV[1]) end"
        server.ask("EVAL", fill, 0, 10_000 * "x")
        server.ask("SAVE")
    for server in servers:
        server.end()
        server.launch()
        until(lambda: is_loading(server))
    machine = start(f"{ONCE} --no-restart-guard load {JOB}")
    end(machine)
    assert machine.err == ""


def test_without_a_majority_it_ends_with_the_reason(new_nodes):
    servers = new_nodes(3, old=True)
    for server in servers[:2]:
        server.end()
    result = redlock(f"{ONCE} --quorum-wait 2s down echo ran")
    assert (result.code, result.out) == (69, "")
    assert "too few nodes can vote" in result.err and "refused. Next: start" in result.err


def test_an_outage_is_outlasted_for_longer_than_five_seconds(
    new_nodes: Callable[..., list[Server]],
) -> None:
    (server,) = new_nodes(1, old=True)
    server.end()
    machines = [
        start(f"{ONCE} --no-restart-guard {options} {JOB}")
        for options in ("default", "--once 45s --quorum-wait 40s given")
    ]
    time.sleep(6.5)
    server.start()
    for machine in machines:
        end(machine)


# The holder's other keys were on a server that is down, and on one that has restarted.
def test_a_machine_that_waited_behind_what_may_have_been_a_lease_does_not_run_the_job(new_nodes):
    servers = new_nodes(3, old=True)
    servers[1].restart()
    servers[2].end()
    servers[0].ask("SET", "unsure", "another-machine", "PX", 3000)
    result = redlock(f"{ONCE} --ttl 3s --max-ttl 3s unsure echo again")
    assert (result.code, result.out) == (69, "")
    assert "check whether it ran: another owner may have held the lock" in result.err


def test_a_lock_that_is_lost_after_a_failed_command_is_acquired_again(new_nodes):
    servers = new_nodes(3, old=True)
    first = start("run -v --once 1h --ttl 2s --max-ttl 2s kept sh -c 'echo ran; exit 7'")
    until(lambda: "(--once)" in first.err)
    for server in servers:
        server.end()
    until(lambda: "the lease ran out: acquiring the lock again" in first.err)
    for server in servers:
        server.start()
    until(lambda: count(servers, "kept") >= 2)
    late = redlock(f"{ONCE} --ttl 2s --max-ttl 2s kept echo again")
    assert (late.code, late.out, late.err) == (0, "", "")
    assert (first.end().code, first.out) == (7, "ran\n")
    assert count(servers, "kept") >= 2


def test_a_record_is_restored_but_never_over_another_owner(new_nodes):
    servers = new_nodes(3, old=True)
    first = start("run -v --once 1h --ttl 2s --max-ttl 2s kept true")
    until(lambda: "(--once)" in first.err)
    servers[0].ask("SET", "kept", "another-machine", "PX", 600_000)
    for server in servers[1:]:
        server.restart()
    until(lambda: count(servers, "kept") == 3)
    assert 3_500_000 < servers[1].ask("PTTL", "kept") < 3_600_000
    servers[1].ask("SET", "kept", "another-machine", "PX", 600_000)
    assert first.wait().code == 0 and "it may run the command again" in first.err
    assert [server.ask("GET", "kept") for server in servers] == 2 * ["another-machine"] + [None]
    assert servers[0].ask("PTTL", "kept") <= 600_000


def test_a_run_that_cannot_be_recorded_yet_is_reported(new_nodes, place):
    servers = new_nodes(3, old=True)
    first = start(f"{ONCE} --ttl 1m later sh -c", "echo; until [ -e go ]; do sleep 0.02; done")
    until(lambda: first.out)
    for server in servers[:2]:
        server.end()
    (place / "go").touch()
    until(lambda: "too few nodes have recorded this run" in first.err)
    servers[0].start()
    until(lambda: servers[0].ask("PTTL", "later") > 3_500_000)
    assert first.end().code == 0


def test_a_machine_that_cannot_read_the_holder_reports_why_and_does_not_run_the_job(
    new_nodes: Callable[..., list[Server]],
) -> None:
    (server,) = new_nodes(1, old=True)
    server.ask("SET", "unread", "another-machine", "PX", 60000)
    server.ask("ACL", "SETUSER", "default", "resetkeys", "~unread", "~redlock:*")
    result = redlock(f"{ONCE} unread echo again")
    assert (result.code, result.out) == (69, "")
    assert "not run here" in result.err and "NOPERM" in result.err
