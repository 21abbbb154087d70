"""The command never runs beside a holder with another list of nodes, and idle clients with other
settings do not stop it."""

import os
import signal

import pytest

from built import CLIENT
from processes import Program, hold, redlock, start, until
from records import BOUND, age_records, await_notices, notices, records
from relay import Relay
from servers import count

SHORT = "--max-ttl 3s --ttl 3s"  # Such a client reads the notices of the others every second.
SAME_LIST = "give all clients the same list of nodes"


def on(servers):
    return " ".join(f"--node {server.url}" for server in servers)


@pytest.fixture
def idle(nodes):
    """Starts a program with default options that logs in to some of the nodes, and then waits."""
    reader, writer = os.pipe()

    def log_in(urls, reached):
        Program(CLIENT, "unused", "1000", "5000", *urls, feed=reader)
        until(lambda: all("for=tool_client" in "".join(records(server)) for server in reached))

    yield log_in
    os.close(reader)
    os.close(writer)


def attempt(servers, line):
    """The other servers reply slowly, so that not even a busy machine makes the first one late."""
    with Relay(servers[1], 0.02) as second, Relay(servers[2], 0.02) as third:
        return redlock(f"run -n {on([servers[0], second, third])} {line} echo ran")


def test_a_job_is_skipped_while_a_client_with_another_list_holds_its_lock(nodes):
    holder = hold(f"{on(nodes[:3])} job")
    until(lambda: count(nodes, "job") == 3)
    result = attempt(nodes[2:], "job")
    assert (result.code, result.out) == (75, "")
    assert f"process {holder.pid} " in result.err and SAME_LIST in result.err
    holder.end()
    result = attempt(nodes[2:], "job")
    assert (result.code, result.out) == (0, "ran\n")


@pytest.mark.parametrize("delay_s", [0.12, 0.3])
def test_a_new_command_waits_for_the_shared_node_although_it_has_a_majority(nodes, delay_s):
    """The shared node is the last to reply. Each reply takes less than four round trips of the
    others, although its whole login may take longer."""
    hold(f"{on(nodes[:3])} job")
    until(lambda: count(nodes, "job") == 3)
    with Relay(nodes[3], 0.1) as one, Relay(nodes[4], 0.1) as two, Relay(nodes[2], delay_s) as both:
        assert redlock(f"run -n {on([both, one, two])} job true").code == 75


def test_a_job_that_began_while_the_shared_node_hung_is_stopped_once_that_node_replies(nodes):
    holder = hold(f"{on(nodes[:3])} job")
    until(lambda: count(nodes, "job") == 3)
    nodes[2].freeze()
    second = hold(f"{on(nodes[2:])} --ttl 2s --node-timeout 500ms job")
    nodes[2].thaw()
    assert second.wait().code == 79
    assert holder.code is None


def test_another_lock_is_granted_once_the_holder_has_bound_its_notice(nodes):
    holder = hold(f"{on(nodes[:3])} {SHORT} other")
    await_notices(nodes[:3])
    result = attempt(nodes[2:], f"{SHORT} job")
    assert (result.code, result.out) == (0, "ran\n")
    assert holder.code is None


def test_a_holder_binds_its_notice_although_each_exchange_meets_a_renewal(nodes):
    """Both happen every two seconds, and the shared node is the last to renew."""
    with Relay(nodes[2], 0.1) as shared:
        hold(f"{on([*nodes[:2], shared])} --ttl 6s other")
        await_notices(nodes[:3])
        assert attempt(nodes[2:], "job").code == 0


def test_a_finished_job_is_not_repeated_by_a_client_with_another_list(nodes):
    winner = start(f"run --once 60s {on(nodes[:3])} {SHORT} job true")
    until(lambda: all(server.ask("PTTL", "job") > 3000 for server in nodes[:3]))
    result = attempt(nodes[2:], f"{SHORT} job")
    assert (result.code, result.out) == (75, "") and f"process {winner.pid} " in result.err


def test_leases_that_were_left_and_unlocked_take_no_room_from_other_notices(nodes):
    for _ in range(3):
        token = redlock(f"lock -n --ttl 60s {on(nodes[:1])} job").out.strip()
        assert redlock(f"unlock {on(nodes[:1])} job", token).code == 0
    assert [kind for kind, _ in notices(nodes[0])] == [BOUND]


def test_a_killed_holder_with_another_list_causes_status_78(nodes):
    holder = hold(f"{on(nodes[:3])} other")
    await_notices(nodes[:3])
    holder.end(signal.SIGKILL)
    result = attempt(nodes[2:], "job")
    assert (result.code, result.out) == (78, "")
    assert f"process {holder.pid} " in result.err and SAME_LIST in result.err


@pytest.mark.parametrize("extends", [False, True], ids=["lock", "lock and extend"])
def test_a_lease_that_is_left_on_the_servers_keeps_another_list_out_until_it_is_unlocked(
    nodes, extends
):
    # The shared node replies first, so the lease has a key there when the command exits.
    with Relay(nodes[0], 0.02) as first, Relay(nodes[1], 0.02) as second:
        hers = on([first, second, nodes[2]])
        token = redlock(f"lock -n --ttl 60s {hers} job").out.strip()
        if extends:
            assert redlock(f"extend {hers} job", token).code == 0
        assert attempt(nodes[2:], "job").code == 75
        assert attempt(nodes[2:], "free").code == 0
        assert redlock(f"unlock {hers} job", token).code == 0
    assert attempt(nodes[2:], "job").code == 0


@pytest.mark.parametrize("line, code", [
    ("run -n job true", 0), ("run -n taken true", 75), ("run --once 10s job true", 0),
    ("lock -n taken", 75), ("extend --ttl 60s taken wrong-token", 79),
])
def test_a_command_that_exits_without_a_lease_leaves_no_notice(nodes, line, code):
    for server in nodes:
        server.ask("SET", "taken", "a third party", "PX", 60000)
    verb, rest = line.split(" ", 1)
    assert redlock(f"{verb} {on(nodes[:1])} {rest}").code == code
    until(lambda: not notices(nodes[0]))


@pytest.mark.parametrize("listed, options", [(1, ""), (3, "--max-ttl 90s")],
                         ids=["one of the servers", "a shorter maximum TTL"])
def test_jobs_run_beside_an_idle_client_with_other_settings(nodes, idle, listed, options):
    line = f"run -n {on(nodes[:3])} {options} job true"
    assert redlock(line).code == 0
    idle([server.url for server in nodes[:listed]], nodes[:listed])
    age_records(nodes[0])
    # With this key in the way, a job would fail if it needed the idle client's server.
    nodes[0].ask("SET", "job", "a third party", "PX", 60000)
    assert [redlock(line).code for _ in range(3)] == [0, 0, 0]


def test_a_job_runs_beside_a_client_whose_own_name_for_one_server_leads_nowhere(nodes, idle, place):
    idle([nodes[0].url, nodes[1].url, f"unix://{place}/tunnel"], nodes[:2])
    for server in nodes[:2]:
        age_records(server)
    assert redlock(f"run -n {on(nodes[:3])} job true").code == 0
