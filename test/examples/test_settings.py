"""Programs in all languages that name no nodes have those of one settings file, and all else that
is in it: so they exclude each other."""

import contextlib
import re
import shutil
import subprocess
import sys

import pytest

from example_support import needs_pkg_config
from processes import Program, redlock, until
from project import BUILD, COMMAND, ROOT, pkg_config_path
from servers import INCARNATION

pytestmark = needs_pkg_config

# Each program prints "held" and holds the lock until its input ends, or it prints "refused".
SHELL = """
"$0" run -n --quiet-if-held report -- sh -c 'echo held; read -r _'
[ $? -ne 75 ] || echo refused
"""
C = """
#include <redlock/blocking.h>
#include <stdio.h>

int main(void)
{
    struct redlock_blocking *client;
    struct redlock_mutex *mutex;
    struct redlock_error error;

    if (redlock_blocking_open(&client, NULL, 0, NULL, &error) ||
        redlock_mutex_new(&mutex, client, "report", 6, NULL)) {
        puts(error.text);
        return 1;
    }
    if (redlock_mutex_lock(mutex, 0, &error) == 0) {
        puts("held");
        fflush(stdout);
        getchar();
    } else {
        puts(error.status == REDLOCK_EHELD ? "refused" : error.text);
    }
    redlock_mutex_free(mutex);
    return redlock_blocking_close(client);
}
"""
CPP = """
#include <iostream>
#include <redlock/redlock.hpp>

int main()
{
    redlock::client nodes;
    redlock::unique_lock lock(nodes, "report", std::try_to_lock);

    std::cout << (lock ? "held" : "refused") << std::endl;
    if (lock)
        std::cin.get();
}
"""
PYTHON = """
import sys

import redlock

with redlock.Client() as nodes:
    lock = nodes.lock("report")
    held = lock.acquire(blocking=False)
    print("held" if held else "refused", flush=True)
    if held:
        sys.stdin.read()
"""
GO = """
package main

import (
    "errors"
    "fmt"
    "os"

    "redlock"
)

func main() {
    nodes, err := redlock.Open(nil, nil)
    if err != nil {
        panic(err)
    }
    defer nodes.Close()
    lock, err := nodes.TryLock("report", nil)
    if errors.Is(err, redlock.ErrHeld) {
        fmt.Println("refused")
        return
    } else if err != nil {
        panic(err)
    }
    fmt.Println("held")
    os.Stdin.Read(make([]byte, 1))
    lock.Unlock()
}
"""
FLAGS = "$(PKG_CONFIG_PATH=. pkg-config --cflags --libs redlock)"
BUILD_GO = f"""
export GOTOOLCHAIN=local GOFLAGS=-mod=mod GOPROXY=off
go mod init example.com/job
go mod edit -replace 'redlock={ROOT}/go'
go get redlock
go build -buildvcs=false -o program .
"""
# For each compiler: the name of the source file, its text, and the script that builds it.
COMPILED = {
    "cc": ("main.c", C, f"cc main.c -o program {FLAGS}"),
    "c++": ("main.cpp", CPP, f"c++ main.cpp -o program {FLAGS}"),
    "go": ("main.go", GO, BUILD_GO),
}
SCRIPTS = {
    "redlock": ["sh", "-c", SHELL, str(COMMAND)],
    "python": ["env", f"PYTHONPATH={ROOT}/python", sys.executable, "-B", "-c", PYTHON],
}


@pytest.fixture(scope="module")
def programs(tmp_path_factory):
    """The command line of each program that this machine can build."""
    commands = dict(SCRIPTS)
    for compiler, (name, source, script) in COMPILED.items():
        if shutil.which(compiler):
            directory = tmp_path_factory.mktemp("program")
            (directory / name).write_text(source)
            pkg_config_path(directory)
            subprocess.run(["sh", "-ec", script], cwd=directory, check=True)
            commands[compiler] = ["env", f"LD_LIBRARY_PATH={BUILD}/lib", f"{directory}/program"]
    return commands


@pytest.fixture(params=[*SCRIPTS, *COMPILED])
def holder(request, programs):
    return programs.get(request.param) or pytest.skip(f"needs {request.param}")


@pytest.fixture
def nodes(new_servers, place, monkeypatch):
    """Three servers, and examples/redlock.conf for them with its settings in force."""
    # The user "app" may use the keys lock:... and no others.
    servers = new_servers(3, "user app on >hunter2 ~lock:* &lock:* +@all", fresh=True)
    for server in servers:
        server.vote_at_once(f"lock:{INCARNATION}")
    (place / "password").write_text("app\nhunter2\n")
    (place / "password").chmod(0o600)
    text = (ROOT / "examples/redlock.conf").read_text(encoding="utf-8")
    for pattern, replacement in {
        r"^#(?!mismatch)([a-z-]* = )": r"\1",  # One test uses another list of nodes.
        r"/etc/redlock/password": f"{place}/password",
        r"^max-ttl = .*": "max-ttl = 20s",
        r"^ttl = .*": "ttl = 15s",
        r"^node-timeout = .*": "node-timeout = 5s",
        r"redis://lock([123])\.example:6379": lambda match: servers[int(match[1]) - 1].url,
    }.items():
        text = re.sub(pattern, replacement, text, flags=re.MULTILINE)
    (place / "redlock.conf").write_text(text, encoding="utf-8")
    monkeypatch.setenv("REDLOCK_CONFIG", f"{place}/redlock.conf")
    until(lambda: '"voters":3' in redlock("status --json").out)
    return servers


@contextlib.contextmanager
def holding(command):
    program = Program(*command, feed=subprocess.PIPE)
    with program.process.stdin:
        until(lambda: program.out or program.code is not None)
        assert program.out == "held\n"
        yield
    program.wait()


def keys(nodes):
    """On how many nodes the lock is held with the key format and the TTL of the file."""
    return sum(10000 < node.ask("PTTL", "lock:report") <= 15000 for node in nodes)


def test_a_holder_uses_the_settings_and_excludes_all_languages(holder, programs, nodes):
    with holding(holder):
        assert keys(nodes) >= 2
        for language, command in programs.items():
            assert Program(*command).wait().out == "refused\n", language


def test_redlock_nodes_changes_the_nodes_and_nothing_else(holder, nodes, monkeypatch):
    monkeypatch.setenv("REDLOCK_NODES", nodes[-1].url)
    with holding(holder):
        assert keys(nodes) == 1
