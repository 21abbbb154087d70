"""`run` reloads its list of nodes when their file has changed, and keeps its lock."""

import time

from processes import hold, listens, redlock, start, until
from servers import count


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


def test_a_pending_change_is_reported_and_the_next_is_refused_until_it_completes(
    new_nodes, settings, place
):
    old, new = new_nodes(2, "user app on ~* &* +@all", old=True)
    files = []
    for name in ("old", "new"):  # Each server has a password of its own.
        (place / name).write_text(f"app\nsecret-{name}\n", encoding="utf-8")
        files.append(f"credentials-file = {place / name}")
    old.ask("ACL", "SETUSER", "app", ">secret-old")
    path = settings(f"nodes = {old.url}", files[0])
    tool = hold("job")
    settings(f"nodes = {old.url} | {new.url}", *files)
    until(lambda: new.ask("ACL", "LOG"))  # It does not know its password yet.
    settings(f"nodes = {new.url}", files[1])
    refusal = f"job: goes on with the nodes that it has: {path}: these nodes share no majority"
    pending = f"job: the nodes in {path} are not in use yet"
    until(lambda: refusal in tool.err and pending in tool.err)
    until(lambda: tool.err.count("are gone for good, restart this process") == 2)
    new.ask("ACL", "SETUSER", "app", ">secret-new")
    until(lambda: f"job: goes on with 1 node: {path} has changed" in tool.err)
    assert "goes on with 2 nodes" in tool.err and "secret" not in tool.err
    assert tool.err.count(refusal) == tool.err.count(pending) == 1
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
    until(lambda: f"{path} is missing or is not a regular file\n" in tool.err)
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


def test_nodes_that_have_another_key_format_in_the_settings_are_refused(new_nodes, settings, place):
    old, new = new_nodes(2, old=True)
    settings(f"nodes = {new.url}", "key-format = lock:%s")
    (place / "list").write_text(old.url, encoding="utf-8")
    tool = hold("--nodes-file list job")
    (place / "list").write_text(f"{old.url} | {new.url}", encoding="utf-8")
    until(lambda: "goes on with the nodes that it has" in tool.err)
    assert "line 2: key-format" in tool.err and count([old, new], "job") == 1


def test_a_url_that_has_lost_its_tls_is_refused(new_nodes, settings, certs):
    (server,) = new_nodes(1, "requirepass sesame", old=True, cert=certs / "server.crt")
    url, authority = server.url.replace("//", "//:sesame@"), f"tls-ca = {certs}/ca.crt"
    settings(f"nodes = {url}", authority)
    tool = hold("job")
    settings(f"nodes = {url} | redis://:sesame@0.0.0.0:{server.port}", authority)
    until(lambda: "goes on with the nodes that it has" in tool.err)
    assert "would be sent in clear text" in tool.err and "sesame" not in tool.err
