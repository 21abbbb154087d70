"""The completions work in the shells that are installed, and bash offers for each verb the options
that the command accepts there.
"""

import os
import pty
import shutil
import subprocess

import pytest

import project

COMPLETIONS = project.ROOT / "cli/completion"
VERBS = ("run", "lock", "extend", "unlock", "status", "list", "revoke", "admit", "cluster", "help")
FILES = {"bash": "redlock.bash", "zsh": "_redlock", "fish": "redlock.fish"}
# The line as bash breaks it, the cursor at its end, and what is to be offered: all of it, or some.
BASH = [
    (["redlock", ""], set(VERBS), "all"),
    (["redlock", "st"], {"status"}, "all"),
    (["redlock", "run", "--no-"], {"--no-wait", "--no-restart-guard"}, "all"),
    (["redlock", "run", "--ttl", "=", "5s", "--fe"], {"--fence"}, "all"),
    (["redlock", "run", "--ttl", ""], set(), "all"),
    (["redlock", "extend", "--fe"], set(), "all"),
    (["redlock", "unlock", "jobs", "--js"], set(), "all"),
    (["redlock", "run", "--node", "redis", ":", "//a", ":", "1", "--fe"], {"--fence"}, "all"),
    (["redlock", "--node", "un"], {"unix:///"}, "all"),
    (["redlock", "lock", "--nodes-file", "/etc/pass"], {"/etc/passwd"}, "some"),
    (["redlock", "lock", "--nodes-file", "=", "/etc/pass"], {"/etc/passwd"}, "some"),
    (["redlock", "run", "jobs", ":", "42", "ech"], {"echo"}, "some"),
    (["redlock", "run", "jobs", "--", "ech"], {"echo"}, "some"),
    (["redlock", "run", "jobs", "cat", "/etc/pass"], {"/etc/passwd"}, "some"),
    (["redlock", "run", "jobs", ":", "ech"], set(), "all"),
    (["redlock", "cluster", "st"], {"start", "stop", "status"}, "all"),
    (["redlock", "cluster", "start", "--po"], {"--port"}, "all"),
    (["redlock", "help", "ex"], {"extend", "exit-statuses"}, "all"),
    (["redlock", "help", "o"], {"options"}, "all"),
]
COMPLETE = """. "$1"; shift
complete -p redlock >/dev/null || exit 1
COMP_WORDS=("$@")
COMP_CWORD=$(($# - 1))
_redlock
printf '%s\\n' "${COMPREPLY[@]}"
"""
# The line, and what fish is to offer.
FISH = [
    ("redlock run --no-", {"--no-wait", "--no-restart-guard"}),
    ("redlock extend --fen", set()),  # For --fe, fish 4 would offer --nodes-file.
    ("redlock lock --mismatch ", {"tell", "refuse", "ignore"}),
    ("redlock cluster start --po", {"--port"}),
    ("redlock help exi", {"exit-statuses"}),
]
# The line, and what Tab is to make of its last word in zsh.
ZSH = [
    ("redlock run --fe", "--fence"),
    ("redlock run -n --ttl 5s --fe", "--fence"),
    ("redlock run jobs whoam", "whoami"),
    ("redlock run -n jobs -- whoam", "whoami"),
    ("redlock status --fr", "--free"),
    ("redlock help exi", "exit-statuses"),
]
ZSHRC = """fpath=($PLACE $fpath)
autoload -U compinit && compinit -u -D
bindkey -e
redlock() { print -r -- $@[-1] >>$ZDOTDIR/words }
"""


def completion(shell):
    """The file for a shell. Skips the test if that shell is not installed."""
    if not shutil.which(shell):
        pytest.skip(f"{shell} is not installed")
    return COMPLETIONS / FILES[shell]


def bash_offers(words):
    done = subprocess.run(
        ["bash", "--norc", "-c", COMPLETE, "bash", completion("bash"), *words],
        capture_output=True, text=True, check=True,
    )
    return set((done.stdout + done.stderr).split("\n")) - {""}


def accepts(verb, option):
    """The last word is wrong usage in any case, so the verb is never run."""
    words = [project.COMMAND, verb, option, "--no-such-option", "--no-such-option"]
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    return "not an option" not in done.stderr and f"{option}: unknown option" not in done.stderr


@pytest.mark.parametrize("shell", FILES)
def test_the_shell_can_parse_its_file(shell):
    done = subprocess.run([shell, "-n", completion(shell)], capture_output=True, check=False)
    assert (done.returncode, done.stderr) == (0, b"")


@pytest.mark.skipif(not project.has("cli"), reason="this build has no redlock command")
def test_bash_offers_exactly_the_options_that_each_verb_accepts():
    offers = {verb: bash_offers(["redlock", verb, "-"]) for verb in VERBS}
    everything = set().union(*offers.values())
    for verb in VERBS:
        assert offers[verb] == {option for option in everything if accepts(verb, option)}, verb


@pytest.mark.parametrize("words, wanted, how", BASH, ids=[" ".join(row[0]) for row in BASH])
def test_bash_completes_a_line(words, wanted, how):
    offered = bash_offers(words)
    assert (offered if how == "all" else offered & wanted) == wanted


def test_fish_completes_lines():
    fish = ["fish", "--no-config", "-c", 'source $argv[1]; complete -C "$argv[2]"']
    for line, wanted in FISH:
        offers = subprocess.check_output([*fish, completion("fish"), line], text=True)
        assert {offer.split("\t")[0] for offer in offers.splitlines()} == wanted, line


def test_zsh_completes_lines(place):
    """zsh completes only at a terminal."""
    (place / ".zshrc").write_text(ZSHRC, encoding="utf-8")
    env = {**os.environ, "ZDOTDIR": place, "PLACE": completion("zsh").parent, "TERM": "dumb"}
    keyboard, terminal = pty.openpty()
    keys = "".join(f"{line}\t\n" for line, _ in ZSH)
    os.write(keyboard, f"{keys}exit\n".encode())
    subprocess.run(
        ["zsh", "--no-globalrcs", "-i"], stdin=terminal, stdout=terminal, stderr=terminal,
        env=env, start_new_session=True, timeout=60, check=False,
    )
    os.close(terminal)
    os.close(keyboard)
    assert (place / "words").read_text(encoding="utf-8").split() == [word for _, word in ZSH]
