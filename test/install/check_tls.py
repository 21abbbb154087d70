#!/usr/bin/env python3
"""Built on an installed tree, the program of README.md takes a lock over TLS, and examples/async.c,
which continues it, also renews one. Both refuse a certificate for another host.

usage: check_tls.py SOURCE_ROOT CC... (with PKG_CONFIG_PATH set to find the tree)
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from free_ports import free_ports
from processes import Program, started, until
from servers import Server, make_certs, renewed

WRONG_HOST = "certificate is for redis.example, *.redis.example, not 127.0.0.1"


def build(cc: list[str], source: pathlib.Path, target: pathlib.Path) -> str:
    def config(*words: str) -> str:
        return subprocess.check_output(["pkg-config", *words], text=True).strip()

    flags = config("--cflags", "--libs", "redlock", "libuv").split()
    rpath = "-Wl,-rpath," + config("--variable=libdir", "redlock")
    subprocess.run([*cc, source, "-o", target, *flags, rpath], check=True)
    return str(target)


def readme_program(root: pathlib.Path) -> str:
    """With the one URL that the variable NODE has, in place of its five."""
    page = (root / "README.md").read_text(encoding="utf-8")
    text = page.partition("```c lock.c\n")[2].partition("```")[0]
    text, lists = re.subn(r"nodes\[\] = \{.*?\}", 'nodes[] = {getenv("NODE")}', text, flags=re.S)
    assert lists == 1 and "nodes, 5," in text, "the program of README.md has changed"
    return "#include <stdlib.h>\n" + text.replace("nodes, 5,", "nodes, 1,")


def check(lock: str, job: str, good: Server, wrong: Server) -> None:
    # These two try for five seconds, so the rest is done meanwhile.
    refused = [Program("env", f"NODE={wrong.url}", lock), Program(job, wrong.url)]
    once = Program("env", f"NODE={good.url}", lock).wait()
    assert once.code == 0 and once.out.startswith("acquired")
    no_url = Program("env", f"NODE={good.address}", lock).wait()
    assert no_url.code == 1 and "redis://" in no_url.err
    long = Program(job, good.url)
    until(lambda: "acquired" in long.out)
    assert renewed(good, "report")
    assert "released" in long.end().out
    for each in refused:
        assert (each.wait().code, each.out) == (1, "") and WRONG_HOST in each.err


def main() -> None:
    root, cc = pathlib.Path(sys.argv[1]), sys.argv[2:]
    if not shutil.which("redis-server") or not shutil.which("openssl"):
        print("not tried: there is no redis-server, or no openssl")
        return
    with tempfile.TemporaryDirectory(prefix="redlock-tls-") as name:
        home = pathlib.Path(name)
        (home / "lock.c").write_text(readme_program(root), encoding="utf-8")
        lock = build(cc, home / "lock.c", home / "lock")
        job = build(cc, root / "examples/async.c", home / "async")
        certs, port = make_certs(home / "certs"), free_ports(2)
        # The programs name no authority, so OpenSSL's default counts.
        os.environ["SSL_CERT_FILE"] = str(certs / "ca.crt")
        good = Server(home / "good", port=port, cert=certs / "server.crt")
        wrong = Server(home / "wrong", port=port + 1, cert=certs / "other.crt")
        try:
            good.vote_at_once()
            wrong.vote_at_once()
            check(lock, job, good, wrong)
        finally:
            for each in started:
                each.clear_up()
            good.end()
            wrong.end()


main()
