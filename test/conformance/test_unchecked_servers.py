"""A server that cannot be checked for lost locks votes only if the user accepts the risk."""

import pytest

from connections import PERSISTENT, assert_works, refusal
from losses import set_limit
from rewriting_proxy import RewritingProxy

OPTIONS = {**PERSISTENT, "wait_in_pauses": True}
NO_COUNT = {r"\nevicted_keys:\d+\r": ""}


@pytest.fixture(params=["denies INFO", "hides evictions"])
def unchecked(request, new_servers):
    """The URL of such a server, and the remedy that errors have to name."""
    server, = new_servers(1, "user app on >secret ~* &* +@all -@dangerous")
    if request.param == "denies INFO":
        yield f"redis://app:secret@{server.address}", r"grant \+info"
        return
    set_limit(server, 2**30, "allkeys-lru")
    with RewritingProxy(server, NO_COUNT, {}) as proxy:
        yield proxy.url, "maxmemory-policy to noeviction"


def test_it_does_not_vote_by_default(program, unchecked):
    url, remedy = unchecked
    assert "unseen-failovers = accept" in refusal(program.open([url], **OPTIONS), remedy).text


def test_the_program_can_accept_it(program, unchecked):
    client = program.open([unchecked[0]], accept_unseen_failovers=True, **OPTIONS)
    assert_works(client)
    client.close()
    assert program.log == ""


def test_the_settings_file_can_accept_it(start, unchecked, place):
    (place / "settings").write_text(
        f"node = {unchecked[0]}\nunseen-failovers = accept\n", encoding="ascii")
    assert_works(start(REDLOCK_CONFIG=place / "settings").open(**OPTIONS))


@pytest.mark.parametrize("edits", [
    NO_COUNT, {r"\nrun_id:\w+\r": "", r"(?<=uptime_in_seconds:)\d+": "1000"},
], ids=["cannot evict", "has no run_id"])
def test_a_server_that_hides_nothing_essential_votes(program, new_servers, edits):
    with RewritingProxy(new_servers(1)[0], edits, {}) as proxy:
        client = program.open([proxy.url], **OPTIONS)
        assert_works(client)
        client.close()
    assert program.log == ""
