"""`run` goes on with other nodes when their file has changed."""

import time

from program import hold, listens, redlock, start, until
from server import count


def urls(servers):
    return ", ".join(server.url for server in servers)


def test_held_locks_go_from_three_servers_to_five_others_by_the_settings_file_alone(
    new_nodes, settings
):
    old, new = new_nodes(3, old=True), new_nodes(5, old=True)
    path = settings(f"nodes = {urls(old)}")
    tools = [hold("job"), hold("--permits 1 permit"), hold("--also second first")]
    waits = start("run --wait 600 job echo ours")
    until(lambda: listens(waits.pid))  # The waiting tool has read the file.
    for number, nodes in ((8, f"{urls(old)} | {urls(new)}"), (5, urls(new))):
        settings(f"nodes = {nodes}")
        for tool in [*tools, waits]:
            until(lambda tool=tool: f"goes on with {number} nodes: {path} has changed" in tool.err)
        for name in ("job", "permit#0", "first", "second"):
            assert redlock("lock -n", name).code == 75
    for server in old:
        server.end()
    # Until each lease has been renewed without them.
    time.sleep(4)
    for name in ("job", "permit#0", "first", "second"):
        assert redlock("lock -n", name).code == 75
    assert [tool.code for tool in tools] == [None] * 3
    for tool in tools:
        assert tool.end().code == 128 + 15
    assert waits.wait().code == 0 and waits.out == "ours\n"
    assert count(new, "job") == count(new, "first") == 0


def test_nodes_that_share_no_majority_are_refused_until_the_step_between_was_taken(
    new_nodes, settings
):
    old, new = new_nodes(1, old=True), new_nodes(1, old=True)
    path = settings(f"nodes = {urls(old)}")
    tool = hold("-v job")
    new[0].freeze()
    settings(f"nodes = {urls(old)} | {urls(new)}")
    until(lambda: f"{path} has changed: its nodes take over when enough can vote" in tool.err)
    settings(f"nodes = {urls(new)}")
    refusal = f"job: goes on with the nodes that it has: {path}: these nodes share no majority"
    until(lambda: refusal in tool.err)
    new[0].thaw()
    until(lambda: f"job: goes on with 1 node: {path} has changed" in tool.err)
    assert "goes on with 2 nodes" in tool.err and tool.err.count(refusal) == 1
    assert redlock("lock -n job").code == 75
    assert tool.end().code == 128 + 15


def test_a_file_that_is_wrong_or_away_is_told_even_with_quiet_and_the_command_goes_on(
    nodes, settings
):
    path = settings(f"nodes = {urls(nodes)}")
    tool = hold("--quiet job")
    path.write_text("nodes = redis://:hunter2@", encoding="utf-8")
    until(lambda: tool.err)
    assert f"job: goes on with the nodes that it has: {path}: line 1: " in tool.err
    path.unlink()
    until(lambda: f"{path} is no file any more\n" in tool.err)
    assert tool.err.count("\n") == 2 and "hunter2" not in tool.err
    assert tool.runs_on() and tool.end().code == 128 + 15


def keep_writing(path, text):
    """Keep changing the file for six seconds. False: a busy machine left too long a pause."""
    last = time.monotonic()
    end, longest = last + 6, 0
    while last < end:
        path.write_text(f"{text}\n# {last}", encoding="utf-8")
        time.sleep(0.1)
        now = time.monotonic()
        longest, last = max(longest, now - last), now
    return longest < 1.5


def test_a_file_that_is_being_written_is_left_alone_until_it_is_whole(new_nodes, place):
    servers = new_nodes(4, old=True)
    versions = [place / name for name in ("first", "second")]
    for number, version in enumerate(versions, 3):
        version.mkdir()
        (version / "nodes").write_text(urls(servers[:number]), encoding="utf-8")
    # As Kubernetes mounts a ConfigMap.
    (place / "data").symlink_to("first")
    (place / "nodes").symlink_to("data/nodes")
    tool = hold("--nodes-file nodes job")
    said = None
    while said is None or not keep_writing(versions[0] / "nodes", "redis://127.0.0.1:1, redis"):
        said = tool.err
    assert tool.err == said
    (place / "next").symlink_to("second")
    (place / "next").rename(place / "data")
    until(lambda: "job: goes on with 4 nodes: nodes has changed\n" in tool.err)
    assert tool.end().code == 128 + 15


def test_a_change_that_stays_pending_is_reported_and_completes_with_a_file_for_each_server(
    new_nodes, settings, place
):
    servers = new_nodes(2, "user app on ~* &* +@all", old=True)
    old, new = servers
    files = []
    for server in servers:
        server.ask("ACL", "SETUSER", "app", f">secret-{server.port}")
        (place / str(server.port)).write_text(f"app\nsecret-{server.port}\n", encoding="utf-8")
        files.append(f"credentials-file = {place / str(server.port)}")
    path = settings(f"nodes = {old.url}", files[0])
    tool = hold("--quiet job")
    # With the wrong password, the new server cannot vote.
    settings(f"nodes = {old.url} | {new.url}", files[0], files[0])
    until(lambda: f"job: the nodes in {path} are not in use yet" in tool.err)
    settings(f"nodes = {old.url} | {new.url}", *files)
    until(lambda: f"job: goes on with 2 nodes: {path} has changed" in tool.err)
    assert tool.err.count("\n") == 2 and "secret" not in tool.err
    until(lambda: count([new], "job") == 1)
    assert tool.end().code == 128 + 15
