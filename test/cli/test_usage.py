"""The command line: what is refused, in which words, and what --help says."""

import pathlib
import re

import pytest

from processes import redlock, shell

NODE = "redis://127.0.0.1:1"  # Nothing of this talks to a server.
VERBS = "run", "lock", "extend", "unlock", "status", "list", "revoke", "admit", "cluster"
TOPICS = "options", "exit-statuses"

SLIPS = [
    ("", "missing subcommand"),
    ("frobnicate", "unknown subcommand"),
    ("nightly", "admit"),
    ("nightly -- ./backup.sh", "redlock run NAME COMMAND"),
    ("--frobnicate", "--frobnicate: unknown option"),
    ("-x", "-x: unknown option"),
    ("--ttl 5s lock a", "--ttl: must follow a subcommand"),
    ("run", "missing argument: expected NAME [COMMAND"),
    ("run a --", "--: expected a COMMAND after it"),
    ("run -c '' job", "-c: must not be empty (was a variable not set?)"),
    ("run '' true", "NAME: must not be empty (was a variable not set?)"),
    ("run -n -w 1 a true", "-n and -w"),
    ("run -nw1 a true", "-n and -w"),
    ("run a -n true", "-n: options must come before NAME"),
    ("run a --ttl=5s true", "--ttl: options must come before NAME"),
    ("run -c true a true", "-c and COMMAND cannot be combined"),
    ("run -E 256 a true", "-E: expected an exit code from 0 to 255"),
    ("run -E", "-E: needs a value"),
    ("run -w soon a true", "-w: expected a duration"),
    ("run -w -1 a true", "-w: must not be negative"),
    ("run --ttl 0 a true", "--ttl: must be more than 0"),
    ("run --ttl -5s a true", "--ttl: must not be negative"),
    ("run --ttl 9999999h a true", "--ttl: the duration is too long"),
    ("run --ttl 2m a true", "longer than --max-ttl"),
    ("run --ttl 1h a true", "A long job needs no long TTL"),
    ("run --ttl 50ms a true", "--ttl: expected at least 100 ms"),
    ("run --kill-after 6s a true", "--kill-after: expected at most"),
    ("run --kill-after x a true", "--kill-after: expected a duration"),
    ("run --min-hold x a true", "--min-hold: expected a duration"),
    ("run --once x a true", "--once: expected a duration"),
    ("run --once a true", "--once: expected a duration"),
    ("run --once 0 a true", "--once: must be more than 0"),
    ("run --once 25h a true", "--once: expected at most 24h"),
    ("run --once 9s a true", "--once: shorter than --ttl"),
    ("run --once 10m a", "--once: needs a COMMAND"),
    ("run --once 10m -n a true", "--once cannot be combined with -n or -w"),
    ("run --once 10m -w 5s a true", "--once cannot be combined with -n or -w"),
    ("run --once 10m --min-hold 1m a true", "--once cannot be combined with --min-hold"),
    ("run --once 10m --quorum-wait 10m a true", "--quorum-wait: not shorter than --once"),
    ("run --once 10m --permits 2 a true", "--once cannot be combined with --permits"),
    ("run --once 10m --shared a true", "--once cannot be combined with --permits or --shared"),
    ("lock --once 10m a", "--once: not an option of 'lock'"),
    ("run --node-timeout 0 a true", "--node-timeout: must be more"),
    ("run --json=yes a true", "--json: takes no value"),
    ("run --nodes 3 a true", "--nodes: not an option of 'run'"),
    ("run --node", "--node: needs a value"),
    ("run --node '' a true", "--node: expected a URL"),
    ("run --node=ftp://x a true", "scheme: expected redis://"),
    (f"run --node {NODE} --node {NODE} a true", "redlock: run: URL of node 2"),
    ("run --key-format none a true", "--key-format: expected"),
    ("run --nodes-file /nowhere/at/all a true", "--nodes-file: /nowhere"),
    ("run --nodes-file /dev/null a true", "no node in this file"),
    # Two clients whose lists do not overlap would both get the lock.
    (f"run --nodes-file list --node {NODE} a true", "--node and --nodes-file cannot be combined"),
    (f"run --node {NODE} --nodes-file list a true", "--node and --nodes-file cannot be combined"),
    ("status --nodes-file list --nodes-file other", "--nodes-file: given twice"),
    ("run --tls-key k a true", "--tls-cert and --tls-key must be given together"),
    ("run --tls-ca /nowhere --node=rediss://127.0.0.1:1 a true", "redlock: run:"),
    ("run --unseen-failovers perhaps a true", "--unseen-failovers: expected accept or refuse"),
    ("run --mismatch look a true", "--mismatch: expected tell, refuse or ignore"),
    ("run --fence --shared a true", "--shared and --fence cannot be combined"),
    ("run a:readers true", "NAME: must not end in"),
    ("run --permits 0 a true", "--permits: expected a number from 1 to 64"),
    ("run --permits 65 a true", "--permits: expected a number from 1 to 64"),
    ("run --permits 2 --shared a true", "--shared and --permits cannot be combined"),
    ("run --also b b true", "--also: the same name is given twice"),
    ("run --also b --also b a true", "--also: the same name is given twice"),
    ("run --also '' a true", "--also: must not be empty"),
    ("run --also a:fence a true", "--also: must not end in :fence"),
    ("run --also", "--also: needs a value"),
    ("run" + 16 * " --also b", "--also: can be given at most 15 times"),
    ("run --also b --permits=2 a true", "--permits and --also"),
    ("lock", "missing argument: expected NAME"),
    ("lock a b", "too many arguments"),
    ("lock --fence a", "--fence: not an option of 'lock'"),
    ("lock --also b a", "--also: not an option of 'lock'"),
    ("lock --permits 2 a", "--permits: not an option of 'lock'"),
    ("lock -E 1 a", "-E: not an option of 'lock'"),
    ("lock -q -v a", "-q and -v"),
    ("lock -q --ttl x a", "--ttl: expected a duration"),
    ("lock --ttl 1ms a", "--ttl: too short"),
    ("lock --max-ttl 48h a", "--max-ttl: expected"),
    ("lock --max-ttl 5s --ttl 6s a", "longer than --max-ttl"),
    ("extend a", "missing argument: expected NAME TOKEN"),
    ("extend a ''", "TOKEN: expected 1 to 64 characters"),
    ("extend a -", "TOKEN: nothing to read"),
    ("unlock a", "missing argument: expected NAME TOKEN"),
    ("unlock --ttl 5s a t", "--ttl: not an option of 'unlock'"),
    ("unlock a b c", "too many arguments"),
    ("status -n", "-n: not an option of 'status'"),
    ("status -vv --node redis://user:hunter2@127.0.0.1:notaport", "redis://***@127.0.0.1***"),
    ("status -vv --node user:hunter2@127.0.0.1:1", "'***@127.0.0.1:1' is not a URL"),
    ("cluster", "missing argument: expected start, stop or status"),
    ("cluster jump", "expected start, stop or status"),
    ("cluster start now", "too many arguments"),
    ("cluster start --nodes 0", "--nodes: expected a number from 1 to 32"),
    ("cluster start --nodes 33", "--nodes: expected a number from 1 to 32"),
    ("cluster start --port 65536", "--port: expected a port"),
    ("cluster start --port 65533", "--port: no room for 5 ports"),
    ("cluster start --node redis://a", "--node: not an option of 'cluster'"),
    ("help frobnicate", "unknown subcommand"),
]


@pytest.mark.parametrize("line, said", SLIPS)
def test_a_mistake_is_named(line, said, monkeypatch):
    monkeypatch.setenv("REDLOCK_NODES", NODE)
    result = redlock(line)
    assert (result.code, result.out) == (64, "")
    assert said in result.err
    assert "hunter2" not in result.err


def test_a_list_without_a_node_is_named(monkeypatch):
    assert "no nodes: give --node URL" in redlock("run a true").err
    monkeypatch.setenv("REDLOCK_NODES", "")
    result = redlock("status")
    assert (result.code, result.out) == (64, "")
    assert "REDLOCK_NODES: is set, but names no node" in result.err


def test_every_verb_has_a_help():
    for verb in VERBS:
        result = redlock(f"{verb} --help")
        assert (result.code, result.err) == (0, "")
        assert "Exit status" in result.out
        assert redlock(f"help {verb}").out == result.out
        # It fits a terminal.
        assert max(map(len, result.out.splitlines())) <= 80


def test_the_overview_fits_on_two_screens():
    overview = redlock("--help").out
    assert len(overview.splitlines()) <= 48
    assert max(map(len, overview.splitlines())) <= 80
    assert {redlock(line).out for line in ("help", "help help", "help --help")} == {overview}


def test_the_overview_leads_to_every_verb_and_topic():
    overview = redlock("--help").out
    for words in (*VERBS, *(f"help {topic}" for topic in TOPICS)):
        assert f"\n  redlock {words} " in overview


def test_every_pointer_to_more_help_leads_to_a_text_that_fits_a_terminal():
    texts = "".join(redlock(f"help {name}").out for name in ("", *VERBS, *TOPICS))
    assert max(map(len, texts.splitlines())) <= 80
    names = set(re.findall(r"redlock help ([a-z-]+)", texts))
    assert names >= set(TOPICS)
    for name in names:
        assert redlock(f"help {name}").code == 0, name


@pytest.mark.parametrize("line, option", [
    ("--max-ttl soon status", "--max-ttl"),
    ("run --mismatch maybe a true", "--mismatch"),
    ("lock --node", "--node"),
    ("status --json=yes", "--json"),
    ("run --once soon a true", "--once"),
])
def test_a_wrong_value_points_to_the_help_that_describes_its_option(line, option):
    pointer = re.search(r"^Try 'redlock (.*)'\.$", redlock(line).err, re.MULTILINE)
    assert f"\n  {option} " in redlock(pointer[1]).out


def test_help_and_version_go_to_standard_output():
    assert "redlock run [OPTIONS] NAME [--] COMMAND" in redlock("--help").out
    for line in ("--help", "-h", "--version", "run --version"):
        result = redlock(line)
        assert (result.code, result.err) == (0, "")
    assert result.out.startswith("redlock ")


def test_an_option_wins_over_the_environment(monkeypatch):
    monkeypatch.setenv("REDLOCK_NODES", "redis://127.0.0.1:2")
    pathlib.Path("list").write_text(f"# comment\n\n  {NODE}  \n", encoding="utf-8")
    for options in ("--nodes-file list", f"--node {NODE}"):
        result = redlock(f"status {options}")
        assert result.code == 69
        assert "127.0.0.1:1 " in result.out and "127.0.0.1:2 " not in result.out
    result = redlock(f"--node {NODE} status --node redis://127.0.0.1:3")
    assert "127.0.0.1:1 " in result.out and "127.0.0.1:3 " in result.out


def test_a_cluster_that_cannot_start_says_why_with_json_too(first_port):
    for line, said in [
        (f"--json start --dir none --port {first_port}",
         "cannot find redis-server or valkey-server: install one"),
        ("--json start --dir /proc/nowhere", "choose another directory with --dir"),
        ("status --dir empty", "start them with 'redlock cluster start'"),
    ]:
        result = shell(f'PATH=/nowhere exec "$REDLOCK_TOOL" cluster {line}').wait()
        assert result.code == 69
        assert said in result.err
