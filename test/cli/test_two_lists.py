"""An old and a new list of nodes: a majority of each has to agree, and the tool says so."""

import json
import os

import pytest

from processes import hold, redlock, take
from servers import count


@pytest.fixture
def lists(new_nodes, monkeypatch):
    """Three old servers and five new ones; "old" and "both" are the lists that clients have."""
    old, new = new_nodes(3, old=True), new_nodes(5, old=True)
    texts = [",".join(server.url for server in servers) for servers in (old, new)]

    def use(which):
        monkeypatch.setenv("REDLOCK_NODES", texts[0] if which == "old" else " | ".join(texts))
        return old, new

    return use


def test_the_votes_of_each_list_are_counted_and_shown(lists):
    old, new = lists("both")
    result = redlock("status")
    assert result.code == 0
    assert "3 of 3 old and 5 of 5 new nodes can vote, 2 and 3 needed\n" in result.out
    assert [line.split()[:2] for line in result.out.splitlines()[:9]] == [
        ["LIST", "NODE"],
        *(["old", server.address] for server in old),
        *(["new", server.address] for server in new),
    ]
    assert "odd number" not in result.out  # Though there are eight.
    for server in old[1:]:
        server.end()
    # Six of eight are up.
    result = redlock("status job")
    assert result.code == 69
    assert "1 of 3 old and 5 of 5 new nodes can vote, 2 and 3 needed\n" in result.out
    said = "job: no majority: 1 of 3 old and 5 of 5 new nodes answered, 2 and 3 needed"
    assert said in result.out
    result = redlock("run -n --json job true")
    told = json.loads(result.err)
    assert result.code == 69
    assert "; 2 of 3 old and 3 of 5 new needed)" in told["message"]
    assert [(part["needed"], len(part["addresses"])) for part in told["lists"]] == [(2, 3), (3, 5)]
    # The attempt may be lost before the remaining old server has answered.
    granted = [node["vote"] == "granted" for node in told["nodes"]]
    assert [part["agree"] for part in told["lists"]] == [sum(granted[:3]), sum(granted[3:])]
    assert told["lists"][1]["addresses"] == [server.address for server in new]


def test_a_script_goes_on_with_its_lock_when_the_machine_has_got_both_lists(lists):
    _, new = lists("old")
    token = take("job")
    lists("both")
    assert "on 3 of 3 old and 0 of 5 new nodes" in redlock("status job").out
    assert redlock("status --free -q job").code == redlock("lock -n job").code == 75
    assert redlock("extend job", token).code == 0
    assert count(new, "job") >= 3
    assert redlock("unlock job", token).code == 0
    assert redlock("unlock job", token).code == 79
    lists("old")
    token = take("job")
    lists("both")
    assert redlock("unlock job", token).code == 0


def test_a_nested_lock_is_noticed_if_the_caller_has_the_old_list(lists, monkeypatch):
    lists("both")
    monkeypatch.setenv("BOTH", os.environ["REDLOCK_NODES"])
    lists("old")
    script = 'REDLOCK_NODES=$BOTH "$REDLOCK_TOOL" run -n job true'
    result = redlock("run -c", script, "job")
    assert result.code == 75 and "so it would wait for itself" in result.err


@pytest.mark.parametrize(
    "theirs, ours, said",
    [
        ("012", "012|34", "lacks the new list of nodes"),
        ("34", "012|34", "lacks the old list of nodes"),
        ("012|34", "34", "has two lists of nodes"),
        ("012", "0123", "has another list of nodes"),
    ],
)
def test_status_names_a_client_at_another_step_and_no_client_refuses_it(
    nodes, monkeypatch, theirs, ours, said
):
    def use(numbers):
        urls = (number if number == "|" else nodes[int(number)].url for number in numbers)
        monkeypatch.setenv("REDLOCK_NODES", " ".join(urls))

    def named():
        warnings = json.loads(redlock("status --json").out)["warnings"]
        return [warning["message"] for warning in warnings if "process" in warning["message"]]

    use(theirs)
    other = hold("--mismatch refuse job")
    assert named() == []
    use(ours)
    (warning,) = named()
    assert f"process {other.pid} " in warning and said in warning
    result = redlock("run -n --mismatch refuse other true")
    assert (result.code, result.err) == (0, "")
