"""A key without a TTL blocks its lock forever, and a program has to learn that."""

import pytest

from processes import until
from program import Failure, fails
from servers import count

KEYS = pytest.mark.parametrize("command", ["SET job data", "HSET job field data"])
REASON = "its key never expires"


def plant(servers, command):
    for server in servers:
        server.ask(*command.split())


def refusal(client, name, **options):
    with fails("EHELD") as caught:
        client.acquire(name, wait=0, **options)
    return caught.value.text


@pytest.mark.parametrize("options", [{}, {"on_waiting": True}], ids=str)
def test_a_wait_warns_once_and_gets_the_lock_if_the_key_is_deleted(
    program, connect, servers, options
):
    plant(servers, "SET job data")
    client = connect(trace=True) if program.family == "c" else connect()
    request = client.start_acquire("job", ttl=60000, **options)
    until(lambda: program.warnings("'job'", "will not help", REASON))
    plant(servers, "DEL job")
    assert request.result().held and len(program.warnings(REASON)) == 1


@KEYS
def test_the_first_acquire_of_a_client_gives_the_reason_without_waiting(connect, servers, command):
    plant(servers, command)
    for options in {}, {"fence": True}, {"shared": True}:
        client = connect()
        assert client.peek("other") is None  # It has connected.
        for _ in range(3):
            assert REASON in refusal(client, "job", **options)


def test_a_later_acquire_gives_the_reason_when_it_is_repeated(client, servers):
    client.acquire("other").release()
    plant(servers, "SET job data")
    refusal(client, "job")
    assert REASON in refusal(client, "job")
    plant(servers, "EXPIRE job 600")
    assert REASON not in refusal(client, "job")


def test_a_lock_that_is_free_is_not_asked_for_its_ttl(client, servers):
    client.acquire("job", wait=0).leave()
    until(lambda: count(servers, "job") == 3)
    servers[0].ask("CONFIG", "RESETSTAT")
    client.acquire("other", wait=0, ttl=60000)
    until(lambda: count(servers, "other") == 3)
    assert "cmdstat_pttl" not in servers[0].ask("INFO", "commandstats")


@KEYS
def test_unless_held_fails_with_an_error_that_does_not_skip_the_job(connect, servers, command):
    plant(servers, command)
    for name, wait in ("job", {}), ("job", {"wait": 0}), (["first", "job"], {}):
        with pytest.raises(Failure, match=REASON) as caught:
            connect().acquire(name, unless_held=True, **wait)
        assert caught.value.codes == {"EOTHERDATA"}
