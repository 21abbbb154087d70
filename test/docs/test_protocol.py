"""docs/protocol.md is what goes over the wire: it names each of the library's scripts, and its
conversations, and those of test/docs/conversations.md, are held word for word between the tool and
this file, which plays the server.

A conversation is a command line ("$ redlock ... = EXIT CODE"), then what the tool sends
("> WORD...") and what it is answered ("< +OK", :1, nil, "text", [...], -ERR text). "> (logs in)"
and the other keys of STEPS stand for several such lines, "(input ends)" for the end of the
tool's standard input. ">>" and "<<" are the same on a second connection, which is made when it is
spoken of first; "(polls until it is subscribed)" stands for more attempts that are refused. Among
the words, and in replies, <name> is any token, number or text that is the same wherever it stands,
<text of x> a script and <sha1 of x> its digest.
"""

import functools
import os
import re
import shlex
import socket
import subprocess

import pytest

import generate_scripts
import manual
import project

PAPER = "docs/protocol.md"
CONVERSATIONS = [
    *manual.blocks(PAPER, "conversation"),
    *manual.blocks("test/docs/conversations.md", "conversation"),
]
PATIENCE_S = 30
BOTH = '< "role:master\\r\\nmaster_replid:77e1b0\\r\\nevicted_keys:0\\r\\n"'
STEPS = {
    "> (logs in)": [
        "> (asks about the server)",
        '> EVAL <text of enrol> 1 redlock:incarnation 0f3a9c 0 0 "" "" 0 0 "" ""'
        " <used> <client> redlock:incarnation:clients 0",
        '< ["1" "1790000000000000"]',
    ],
    "> (asks about the server)": [
        "> HELLO 2 SETNAME redlock<identity>",
        '< ["server" "redis" "version" "7.0.15" "proto" :2 "id" :7 "mode" "standalone"'
        ' "role" "master" "modules" []]',
        "> (asks again)",
    ],
    "> (asks again)": [
        *(f"> INFO {section}" for section in (
            "server", "memory", "replication", "persistence", "errorstats", "stats",
            "replication stats")),
        "> CONFIG GET *append*",
        '< "run_id:0f3a9c\\r\\n"',
        '< "maxmemory_policy:noeviction\\r\\n"',
        '< "role:master\\r\\nmaster_replid:77e1b0\\r\\n"',
        '< ""',
        '< ""',
        '< "evicted_keys:0\\r\\n"',
        BOTH,
        '< ["appendonly" "no"]',
    ],
    "(check)": ["> INFO replication stats", "> GET redlock:incarnation", BOTH, '< "0f3a9c:1:0"'],
}
NAMED = {
    "token": rb"[g-v]{32}",
    "T": rb"[1-9][0-9]{15}",
    "since": rb"[1-9][0-9]{15}",
    "caller": rb"[0-9a-f]{12}",
    "keep": rb"[0-9]{4}",
    "ms": rb"[0-9]{4,5}",
    "name": rb"[0-9a-f]{8}",
    "seq": rb"[0-9a-f]{8}",
    "used": rb"(?:01 \d+ (?:lock:)?%25s localhost:\d+@[!-~]+)?",  # Nothing: it only looks.
    "client": rb"host=[!-~]*/pid=\d+/user=[!-~]+/for=[!-~]+/id=[g-v]{10}",
    "identity": rb"/host=[!-~]*/pid=\d+/user=[!-~]+/for=[!-~]+/id=[g-v]{10}",
}
NAME = re.compile(r"<(([A-Za-z]+)\d?)>")

needs_cli = pytest.mark.skipif(not project.has("cli"), reason="this build has no redlock command")


class Fault(Exception):
    pass


@functools.cache
def all_scripts():
    """Text and digest of each script, by name."""
    return {
        name.replace("_", "-"): (text, generate_scripts.digest(text))
        for name, text in generate_scripts.scripts().items()
    }


def test_the_paper_names_each_script():
    assert all_scripts()
    assert not [name for name in all_scripts() if f"`{name}`" not in manual.text(PAPER)]


def test_the_release_script_begins_as_that_of_the_baseline():
    """The benchmark's baseline client must make the servers do the same work as the library."""
    source = (project.ROOT / "bench/c/baseline_io.c").read_text(encoding="utf-8")
    literal = re.search(r"baseline_release_script\[\] =((?:\s*\"(?:[^\"\\]|\\.)*\")+);", source)
    text = "".join(re.findall(r'"((?:[^"\\]|\\.)*)"', literal.group(1)))
    assert all_scripts()["release"][0].startswith(text.encode().decode("unicode_escape"))


# ---- Bytes ---------------------------------------------------------------------------------------


def bulk(word):
    return b"$%d\r\n%s\r\n" % (len(word), word)


def reply_bytes(text):
    """The reply written in TEXT, and what follows it."""
    text = text.lstrip(" ")
    if text.startswith("["):
        items, rest = [], text[1:].lstrip(" ")
        while not rest.startswith("]"):
            item, rest = reply_bytes(rest)
            items.append(item)
            rest = rest.lstrip(" ")
        return b"*%d\r\n" % len(items) + b"".join(items), rest[1:]
    quoted = re.match(r'"((?:[^"\\]|\\.)*)"', text)
    if quoted:
        word = quoted.group(1).encode().decode("unicode_escape").encode()
        return bulk(word), text[quoted.end():]
    if text.startswith("nil"):
        return b"$-1\r\n", text[3:]
    line = re.match(r":-?\d+|[+-].*", text)
    if not line:
        raise Fault(f"no reply: {text}")
    return line.group().encode() + b"\r\n", text[line.end():]


def read_command(stream):
    """One command as a list of words, or None at the end."""
    try:
        head = stream.readline()
    except ConnectionResetError:  # How a connection ends that has carried a supplied token.
        return None
    if not head:
        return None
    words = []
    for _ in range(int(head[1:])):
        size = int(stream.readline()[1:])
        words.append(stream.read(size + 2)[:-2])
    if head != b"*%d\r\n" % len(words):
        raise Fault(f"not a command: {head!r}")
    return words


# ---- A conversation ------------------------------------------------------------------------------


class Server:
    """Plays the part of the server in one conversation."""

    def __init__(self, listener, scripts, tool):
        self.listener, self.scripts, self.tool, self.names = listener, scripts, tool, {}
        self.heard, self.streams = [], []

    def stream(self, which):
        """The first or the second connection."""
        if which == len(self.streams):
            connection, _ = self.listener.accept()
            connection.settimeout(PATIENCE_S)
            with connection:
                self.streams.append(connection.makefile("rwb"))
        return self.streams[which]

    def pattern(self, word):
        """What WORD may be; and the names in it that are heard for the first time."""
        if word == '""':
            return b"", []
        text = re.fullmatch(r"<(text|sha1) of ([\w-]+)>", word)
        if text:
            return re.escape(self.scripts[text.group(2)][text.group(1) == "sha1"].encode()), []
        pieces, at, new = [], 0, []
        for name in NAME.finditer(word):
            pieces.append(re.escape(word[at:name.start()].encode()))
            if name.group(1) in self.names:
                pieces.append(re.escape(self.names[name.group(1)]))
            else:
                pieces.append(b"(" + NAMED[name.group(2)] + b")")
                new.append(name.group(1))
            at = name.end()
        return b"".join(pieces) + re.escape(word[at:].encode()), new

    def fits(self, word, sent):
        pattern, new = self.pattern(word)
        found = re.fullmatch(pattern, sent)
        for name, value in zip(new, found.groups() if found else ()):
            if value in self.names.values():
                raise Fault(f"<{name}> is not new")
            self.names[name] = value
        return found is not None

    def hear(self, line, which, sent=None):
        words = re.findall(r"<(?:text|sha1) of [\w-]+>|\S+", line)
        sent = sent or read_command(self.stream(which))
        if len(words) != len(sent or []) or not all(map(self.fits, words, sent)):
            raise Fault(f"the paper has: {line}\nthe tool sent: {sent}")
        self.heard.append(b"*%d\r\n" % len(sent) + b"".join(map(bulk, sent)))

    def say(self, line, which):
        line = NAME.sub(lambda name: self.names[name.group(1)].decode(), line)
        self.stream(which).write(reply_bytes(line)[0])
        self.stream(which).flush()

    def refuse(self):
        """Attempts under other tokens, until something else comes: returns that."""
        while True:
            sent = read_command(self.stream(0))
            if sent and sent[0] == b"SET":
                self.say("nil", 0)
                self.play(["(check)"])
            elif sent and sent[0] == b"PTTL":
                self.say(":7000", 0)
            else:
                return sent

    def play(self, lines):
        sent = None
        for line in lines:
            what, _, rest = line.partition(" ")
            if line == "(input ends)":
                self.tool.stdin.close()
            elif line == "(polls until it is subscribed)":
                sent = self.refuse()
            elif line in STEPS:
                self.play(STEPS[line])
            elif what in (">", ">>"):
                self.hear(rest, what == ">>", sent)
                sent = None
            elif what in ("<", "<<"):
                self.say(rest, what == "<<")
            else:
                raise Fault(f"not a line of a conversation: {line}")
        return sent

    def end(self):
        """Nothing more is sent on any connection."""
        for stream in self.streams:
            more = read_command(stream)
            if more is not None:
                raise Fault(f"the tool went on: {more}")

    def close(self):
        for stream in self.streams:
            stream.close()


@functools.cache
def hold(text):
    """Returns the bytes of each command."""
    first, *lines = text.strip().split("\n")
    command, code = re.fullmatch(r"\$ redlock (.*?) += (\d+)", first).groups()
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(PATIENCE_S)
        here = f"127.0.0.1:{listener.getsockname()[1]}"
        verb, *words = shlex.split(command.replace("127.0.0.1:6401", here))
        env = {**os.environ, "REDLOCK_NODES": f"redis://{here}"}
        with subprocess.Popen(
            # However long this program is kept from answering.
            [project.COMMAND, verb, "--node-timeout", f"{PATIENCE_S}s", *words],
            env=env,
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
        ) as process:
            server = Server(listener, all_scripts(), process)
            try:
                server.play(lines)
                server.end()
                ended = process.wait(PATIENCE_S)
            except (Fault, OSError, subprocess.TimeoutExpired) as fault:
                process.kill()
                said = process.stderr.read().decode()
                raise Fault(f"{first}\n{type(fault).__name__}: {fault}\n{said}") from fault
            finally:
                server.close()
        assert ended == int(code), first
    return server.heard


@needs_cli
@pytest.mark.parametrize("text", CONVERSATIONS, ids=lambda text: text.partition("\n")[0])
def test_a_conversation_is_held_word_for_word(text):
    hold(text)


@needs_cli
def test_blocks_of_bytes_are_commands_that_were_heard_apart_from_their_token():
    heard = [command for text in CONVERSATIONS for command in hold(text)]
    for text in manual.blocks(PAPER, "bytes"):
        pattern = re.escape(text.replace("\n", "").encode().decode("unicode_escape").encode())
        pattern = pattern.replace(b"<token>", NAMED["token"])
        assert any(re.fullmatch(pattern, command) for command in heard), f"nobody sent: {text}"


# ---- Rights --------------------------------------------------------------------------------------


def test_the_documented_rights_are_enough(installed, new_servers):
    """The user can do all that a lock does, then read beside others, and then wait in the queue."""
    lines = manual.block("docs/operations.md", containing="ACL SETUSER lock on").splitlines()
    rights, more_rights, reader_rights = (line for line in lines if line.startswith("ACL SETUSER"))
    (server,) = new_servers(1, fresh=True)
    server.ask(*shlex.split(rights))
    words = ["redlock", "run", "--ttl", "3s", "--key-format", "lock:%s", "--no-restart-guard"]
    words += ["--node", f"redis://lock:PASSWORD@{server.address}"]
    for more in (["-n"], ["-n", "--fence"], ["-n", "--shared"]):
        if "--shared" in more:
            server.ask(*shlex.split(reader_rights))
        # Long enough for a renewal.
        run = [*words, *more, "jobs:42", "sleep", "1.5"]
        subprocess.run(run, check=True, timeout=PATIENCE_S)
    server.ask(*shlex.split(more_rights))
    run = [*words, "-w", str(PATIENCE_S), "jobs:42", "sleep", "0.2"]
    for one in [subprocess.Popen(run) for _ in range(3)]:
        assert one.wait(PATIENCE_S) == 0, f"not enough to wait: {more_rights}"
