"""The settings file of a machine: what the command line leaves open, and no more."""

import json
import os
import pathlib

import pytest

from processes import redlock

NODE = "redis://127.0.0.1:1"  # Nothing is there.
# With another key format, servers are new.
LOCK = "lock -n --no-restart-guard"


def keys(server):
    return server.ask("KEYS", "*here")


def test_the_file_names_nodes_and_keys(nodes, settings):
    path = settings(*(f"node = {server.url}" for server in nodes), "key-format = lock:%s")
    result = redlock(f"{LOCK} --ttl 60s here")
    assert result.code == 0
    assert sum(keys(server) == ["lock:here"] for server in nodes) >= 3
    result = redlock("status -v --no-restart-guard here")
    assert result.code == 0 and f"the nodes are from {path}" in result.err
    assert "here: held" in result.out
    # The other way to name the keys: another lock.
    assert redlock(f"{LOCK} --key-format %s here").code == 0


def test_the_variable_and_each_option_override_their_own_setting(nodes, settings, monkeypatch):
    settings(f"nodes = {NODE}", "key-format = lock:%s", "max-ttl = 20s", "ttl = 15s")
    monkeypatch.setenv("REDLOCK_NODES", nodes[0].url)
    result = redlock("status -v --no-restart-guard")
    assert "the nodes are from REDLOCK_NODES" in result.err and "1 of 1" in result.out
    assert redlock(f"{LOCK} here").code == 0
    assert keys(nodes[0]) == ["lock:here"]
    assert 10000 < int(nodes[0].ask("PTTL", "lock:here")) <= 15000
    result = redlock(f"{LOCK} --ttl 30s there")
    assert result.code == 64 and "longer than --max-ttl, 20000 ms" in result.err
    assert redlock(f"{LOCK} --ttl 30s --max-ttl 40s there").code == 0


def test_with_nodes_on_the_command_line_the_file_is_not_needed(nodes, settings, monkeypatch):
    settings("nonsense")
    monkeypatch.setenv("REDLOCK_NODES", "nonsense")
    assert redlock(f"lock -n --node {nodes[0].url} here").code == 0
    assert keys(nodes[0]) == ["here"]
    pathlib.Path("list").write_text(nodes[1].url, encoding="utf-8")
    assert redlock("lock -n --nodes-file list here").code == 0


@pytest.mark.parametrize("verb", ["run -n {} here echo ran", "lock -n {} here", "status {} here"])
@pytest.mark.parametrize("option", ["--node {}", "--nodes-file list"])
def test_own_nodes_need_a_key_format_if_the_file_has_one_for_them(nodes, settings, verb, option):
    path = settings(f"nodes = {nodes[0].url}", "key-format = lock:%s")
    pathlib.Path("list").write_text(nodes[0].url, encoding="utf-8")
    option = option.format(nodes[0].url)
    result = redlock(verb.format(option))
    assert (result.code, result.out) == (64, "") and not keys(nodes[0])
    assert "--key-format: not set" in result.err and f"{path}: line 2" in result.err
    assert redlock(verb.format(f"{option} --key-format %s")).code == 0


@pytest.mark.parametrize("lines", [[], ["key-format = file:%s"]])
def test_a_key_format_in_the_environment_stops_the_command(nodes, settings, monkeypatch, lines):
    settings(f"nodes = {nodes[0].url}", *lines)
    monkeypatch.setenv("REDLOCK_KEY_FORMAT", "other:%s")
    for option in "", f"--node {nodes[1].url}":
        result = redlock(f"run -n {option} here echo ran")
        assert (result.code, result.out) == (64, "")
        assert "REDLOCK_KEY_FORMAT: the key format is not read from the environment" in result.err
    assert redlock(f"{LOCK} --key-format %s here").code == 0 and keys(nodes[0]) == ["here"]


def test_a_json_object_is_refused_before_any_of_its_servers_is_asked(nodes):
    urls = [server.url for server in nodes]
    text = json.dumps({"nodes": urls[:3], "cache": urls[3:]}, indent=2)
    pathlib.Path("app.json").write_text(text, encoding="utf-8")
    result = redlock(f"{LOCK} --nodes-file app.json here")
    assert result.code == 64 and "app.json: line 1: a JSON object is not a list" in result.err
    assert not any(keys(server) for server in nodes)


ONE_SIDED = "expected nodes on both sides of '|'"


@pytest.mark.parametrize(
    "words, said",
    [
        (["--node", NODE, "--node", "|"], f"--node: {ONE_SIDED}"),
        (["--node", "|", "--node", NODE], f"--node: {ONE_SIDED}"),
        (["--node", f"{NODE}|"], f"--node: {ONE_SIDED}"),
        (["--node", f"{NODE} | {NODE}", "--node=|"], "--node: more than one '|'"),
        (["--nodes-file", "list"], f"--nodes-file: list: line 2: {ONE_SIDED}"),
    ],
)
def test_two_lists_on_the_command_line_have_nodes_on_both_sides(place, words, said):
    (place / "list").write_text(f"{NODE}\n|\n", encoding="utf-8")
    result = redlock("status", *words)
    assert result.code == 64 and said in result.err


@pytest.mark.parametrize(
    "line, said",
    [
        ("keyformat = x", "redlock.conf: line 2: no such setting: the settings are nodes, key-f"),
        ("max-ttl = long", "redlock.conf: line 2: max-ttl: expected a duration"),
        ("credentials-file = /no/x", "redlock.conf: credentials-file: /no/x: No such file"),
        ("nodes = redis://:hunter2@a", "redlock.conf: line 2: nodes: given twice"),
    ],
)
def test_a_file_that_is_wrong_is_never_passed_over(settings, monkeypatch, line, said):
    settings(f"nodes = {NODE}", line)
    for variable in (None, NODE):
        if variable:
            monkeypatch.setenv("REDLOCK_NODES", variable)
        result = redlock("run -n here echo ran")
        assert (result.code, result.out) == (64, "")
        assert said in result.err and "hunter2" not in result.err


def test_without_nodes_each_way_to_name_them_is_told(settings):
    path = settings("key-format = lock:%s")
    said = redlock("status").err
    for way in ("--node URL", "--nodes-file", "REDLOCK_NODES=", str(path), "redlock cluster start"):
        assert way in said


def test_a_password_that_every_user_may_read_is_warned_of(settings):
    path = settings("nodes = redis://:hunter2@127.0.0.1:1")
    path.chmod(0o644)
    assert f"{path}: every user of this machine can read" in redlock("status").out
    path.chmod(0o600)
    assert "every user" not in redlock("status").out


def test_a_node_of_the_settings_is_not_admitted_alone(settings):
    settings("nodes = redis://127.0.0.1:1, redis://127.0.0.1:2, redis://127.0.0.1:3")
    result = redlock(f"admit --node {NODE}")
    assert result.code == 64
    assert f"{os.environ['REDLOCK_CONFIG']} lists other nodes as well" in result.err


def test_an_old_and_a_new_list_both_have_to_agree(nodes, settings, place):
    old, *new = (server.url for server in nodes)
    words = [word for url in (old, "|", *new) for word in ("--node", url)]
    assert redlock(LOCK, *words, "options").code == 0
    (place / "list").write_text("\n".join([old, "|", *new]), encoding="utf-8")
    assert redlock(f"{LOCK} --nodes-file list file").code == 0
    settings(f"nodes = {old}\n  |", *(f"  {url}" for url in new))
    assert redlock(f"{LOCK} settings").code == 0
    assert nodes[0].ask("EXISTS", "options", "file", "settings") in (3, "3")
    # Four of five servers are no majority of the old list.
    settings(f"nodes = {NODE} | {' '.join(new)}")
    assert redlock(f"{LOCK} settings").code == 69


def test_of_two_lists_the_new_one_is_whole(settings):
    ports = [f"redis://127.0.0.1:{port}" for port in (1, 2, 3)]
    settings(f"nodes = {ports[0]}, {ports[1]} | {ports[1]}, {ports[2]}")
    for whole in (ports, ports[1:]):
        assert redlock("admit", "--node", ",".join(whole)).code == 69  # They do not answer.
    result = redlock("admit", "--node", ",".join(ports[:2]))
    assert result.code == 64 and "lists other nodes as well" in result.err
    result = redlock("admit")
    assert result.code == 64 and "shares servers with the old one, which is in use" in result.err


def test_a_variable_named_like_a_setting_is_ignored_with_one_warning(nodes, monkeypatch):
    monkeypatch.setenv("REDLOCK_KEY_FORMAT", "other:%s")
    result = redlock(f"{LOCK} --node {nodes[0].url} --key-format %s --tls-ca /dev/null here")
    assert result.code == 0 and keys(nodes[0]) == ["here"]
    assert result.err.count("REDLOCK_KEY_FORMAT: ignored") == 1 and "other:" not in result.err
    assert "TLS settings are ignored" in result.err
    assert "ignored" not in redlock(f"{LOCK} --node {nodes[0].url} --key-format other:%s a").err


@pytest.mark.parametrize(
    "options",
    [
        "--nodes-file {}",
        f"--node {NODE} --credentials-file {{}}",
        "--node rediss://127.0.0.1:1 --tls-ca {}",
        "--node{}",
        "",
    ],
)
@pytest.mark.parametrize("path", ["redis://:hunter2@127.0.0.1:1", "a\x1bb"])
def test_a_path_shows_no_password_and_no_control_character(options, path, monkeypatch):
    monkeypatch.setenv("REDLOCK_CONFIG", path)
    result = redlock("status " + options.format(path))
    assert result.code == 64
    assert "hunter2" not in result.err and "\x1b" not in result.err


def test_an_ambiguous_key_format_also_stops_a_command_with_its_own_nodes(place, monkeypatch):
    url = f"unix://{place}/absent"
    (place / "ambiguous.conf").write_text(f"node = {url}\nkey-format = lock:%s;\n", "utf-8")
    monkeypatch.setenv("REDLOCK_CONFIG", str(place / "ambiguous.conf"))
    assert "line 2: key-format: the value ends in ';'" in redlock("run -n job true").err
    assert "would lock other keys" in redlock(f"run -n --node {url} job true").err
