"""The URLs of Sentinel groups and Clusters. Failovers are in ../groups/test_languages.py."""

import types

import pytest

from connections import PERSISTENT, assert_works, invalid, refusal, write
from groups import TAGS, Cluster, SentinelGroup, is_master
from processes import PATIENCE_S, until
from program import fails

PASSWORD = "first,secret"


@pytest.fixture(scope="module", params=["Sentinel", "Cluster", "three voters"])
def running(request):
    """A group, its URL, the names of its voters, and a witness that is no master."""
    if request.param == "Sentinel":
        group, query = SentinelGroup(password=PASSWORD, sentinel_password=PASSWORD), {}
        witnesses, names = group.sentinels, [group.name]
    else:
        voters = 1 if request.param == "Cluster" else len(TAGS)
        group, query = Cluster(3, 1, password=PASSWORD), {"voters": voters if voters > 1 else None}
        witnesses, names = group.servers, ["cluster", "cluster-2", "cluster-3"][:voters]
    with group:
        yield types.SimpleNamespace(
            members=group,
            url=group.url(**query),
            bare_url=group.url(login="", sentinel_password=None, **query),
            names={f"{witnesses[0].address}/{name}" for name in names},
            witness=witnesses[-1],
        )


@pytest.fixture
def group(running):
    for server in filter(is_master, running.members.servers):
        server.ask("FLUSHALL")
    running.members.vote_at_once()
    yield running
    running.witness.thaw()


def test_a_lock_on_a_group_excludes_other_clients(program, start, group):
    lock = program.open([group.url], **PERSISTENT).acquire("job", ttl=60000, fence=True, wait=20000)
    rival, fence = start("c").open([group.url], **PERSISTENT), lock.fence
    with fails("EHELD"):
        rival.acquire("job", wait=0)
    waiting = rival.start_acquire("job", fence=True, wait=20000)
    lock.release()
    assert waiting.result().fence > fence


def test_a_group_in_several_pieces_is_refused(program):
    first, second = "valkey+sentinel://127.0.0.1:1", "127.0.0.1:2/main"
    assert "split at a comma" in invalid(program.open, [first, second])
    assert "in one URL" in invalid(program.open, [first])
    assert "three addresses each" in invalid(
        program.open, [f"{first}/main", f"redis+sentinel://{second}"])


def test_the_environment_may_name_a_group(start, group):
    assert_works(start(REDLOCK_NODES=group.url).open(**PERSISTENT))


def test_a_password_file_serves_the_master_and_the_witnesses(program, group):
    path = write("password", PASSWORD)
    assert_works(program.open([group.bare_url], credentials_file=path, **PERSISTENT))


def test_the_credentials_function_serves_the_master_and_the_witnesses(program, group):
    path = write("answer", "\nmistyped\n")
    client = program.open([group.bare_url], credentials=path, **PERSISTENT)
    assert "mistyped" not in refusal(client, "WRONGPASS").shown + program.log
    write("answer", f"\n{PASSWORD}\n")
    assert_works(client)
    until(lambda: {event.server for event in client.events("credentials")} == group.names)


@pytest.mark.parametrize("closes", [False, True], ids=["open", "closed"])
def test_neither_polling_nor_a_hung_witness_keeps_a_program_running(program, group, closes):
    group.witness.freeze()
    client = program.open([group.url], node_timeout=5000, connect_timeout=2000 * PATIENCE_S)
    assert_works(client)
    if closes:
        client.close()
    program.process.stdin.close()
    assert program.process.wait(PATIENCE_S) == 0
