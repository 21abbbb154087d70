#!/usr/bin/env python3
"""The completions work in the shells that are installed, and bash offers for each verb the options
that the command accepts there.

usage: check_completion.py COMPLETION_DIR REDLOCK
"""

import os
import pathlib
import pty
import shutil
import subprocess
import sys
import tempfile

VERBS = ("run", "lock", "extend", "unlock", "status", "admit", "cluster", "help")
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
    (["redlock", "help", "ex"], {"extend"}, "all"),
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
    ("redlock extend --fe", set()),
    ("redlock lock --mismatch ", {"tell", "refuse", "ignore"}),
    ("redlock cluster start --po", {"--port"}),
]
# The line, and what Tab is to make of its last word in zsh.
ZSH = [
    ("redlock run --fe", "--fence"),
    ("redlock run -n --ttl 5s --fe", "--fence"),
    ("redlock run jobs whoam", "whoami"),
    ("redlock run -n jobs -- whoam", "whoami"),
    ("redlock status --fr", "--free"),
]
ZSHRC = """fpath=($PLACE $fpath)
autoload -U compinit && compinit -u -D
bindkey -e
redlock() { print -r -- $@[-1] >>$ZDOTDIR/words }
"""


def bash_offers(path, words):
    done = subprocess.run(
        ["bash", "--norc", "-c", COMPLETE, "bash", path, *words],
        capture_output=True, text=True, check=True,
    )
    return set((done.stdout + done.stderr).split("\n")) - {""}


def accepts(tool, verb, option):
    """The last word is wrong usage in any case, so the verb is never run."""
    words = [tool, verb, option, "--no-such-option", "--no-such-option"]
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    return "not an option" not in done.stderr and f"{option}: unknown option" not in done.stderr


def bash_faults(path, tool):
    offers = {verb: bash_offers(path, ["redlock", verb, "-"]) for verb in VERBS}
    everything = set().union(*offers.values())
    for verb in VERBS:
        wrong = offers[verb] ^ {option for option in everything if accepts(tool, verb, option)}
        if wrong:
            yield f"{path.name}: {verb}: offered or accepted, and not both: {sorted(wrong)}"
    for words, wanted, how in BASH:
        offered = bash_offers(path, words)
        if not (offered == wanted if how == "all" else offered >= wanted):
            yield f"{path.name}: {words}: offered {sorted(offered)[:9]}"


def fish_faults(path):
    for line, wanted in FISH:
        done = subprocess.run(
            ["fish", "--no-config", "-c", 'source $argv[1]; complete -C "$argv[2]"', path, line],
            capture_output=True, text=True, check=True,
        )
        offered = {offer.split("\t")[0] for offer in done.stdout.splitlines()}
        if offered != wanted:
            yield f"{path.name}: {line}: offered {sorted(offered)[:9]} {done.stderr}"


def zsh_faults(place):
    """zsh completes only at a terminal."""
    with tempfile.TemporaryDirectory(prefix="redlock-zsh-") as name:
        home = pathlib.Path(name)
        (home / ".zshrc").write_text(ZSHRC, encoding="utf-8")
        env = {**os.environ, "ZDOTDIR": name, "PLACE": str(place.resolve()), "TERM": "dumb"}
        keyboard, terminal = pty.openpty()
        keys = "".join(f"{line}\t\n" for line, _ in ZSH)
        os.write(keyboard, f"{keys}exit\n".encode())
        subprocess.run(
            ["zsh", "--no-globalrcs", "-i"], stdin=terminal, stdout=terminal, stderr=terminal,
            env=env, cwd=home, start_new_session=True, timeout=60, check=False,
        )
        os.close(terminal)
        os.close(keyboard)
        words = (home / "words").read_text(encoding="utf-8").split()
    if words != [word for _, word in ZSH]:
        yield f"{FILES['zsh']}: completed to {words}"


def read_faults(place):
    for shell, name in FILES.items():
        if shutil.which(shell) is None:
            print(f"{name}: not read, {shell} is not installed")
            continue
        done = subprocess.run(
            [shell, "-n", place / name], capture_output=True, text=True, check=False
        )
        if done.returncode != 0 or done.stderr:
            yield f"{name}: {shell}: {done.stderr}"


def main():
    place, tool = pathlib.Path(sys.argv[1]), sys.argv[2]
    faults = list(read_faults(place))
    if shutil.which("bash"):
        faults += bash_faults(place / FILES["bash"], tool)
    if shutil.which("zsh"):
        faults += zsh_faults(place)
    if shutil.which("fish"):
        faults += fish_faults(place / FILES["fish"])
    print(*faults, sep="\n")
    print(f"{len(faults)} faults")
    sys.exit(1 if faults else 0)


main()
