#!/usr/bin/env python3
"""The SQL of docs/choosing-a-lock.md does on a real PostgreSQL what the page says.

usage: check_sql.py SOURCE_ROOT REDLOCK
"""

import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from check_docs import Runner
from servers import program

SKIP = 77
PATIENCE_S = 120  # Only a hang takes so long.
BLOCK = re.compile(r"^```(\w+ \w+)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
PSQL = ["psql", "--no-psqlrc", "--no-align", "--tuples-only", "-v", "ON_ERROR_STOP=1"]


def run(*command, **options):
    done = subprocess.run(
        command, text=True, stdout=subprocess.PIPE, timeout=PATIENCE_S, check=True, **options
    )
    print("$", *command, "\n", done.stdout)
    return done.stdout.strip()


def sql(text, *options):
    return run(*PSQL, *options, input=text)


def expect(got, wanted):
    if got != wanted:
        sys.exit(f"expected {wanted!r}, not {got!r}")


def find_programs(prefix):
    found = sorted(prefix.glob("usr/lib/postgresql/*/bin/initdb"))
    return found[-1].parent if found else None


def copy_programs(unpacked, home):
    """The database's user may have no access to the checkout, where ./dev unpacks PostgreSQL."""
    for part in "usr/lib/postgresql", "usr/share/postgresql":
        shutil.copytree(unpacked / part, home / part, symlinks=True,
                        ignore=shutil.ignore_patterns("bitcode", "man"))
    return find_programs(home)


@contextlib.contextmanager
def database(programs, home):
    """With a socket in its own folder, and no port. It refuses to run as root."""
    owner = {"user": "nobody"} if os.getuid() == 0 else {}
    if owner:
        shutil.chown(home, **owner)
    control = [programs / "pg_ctl", "--silent", "-D", home / "data", "-l", home / "log"]
    run(programs / "initdb", "--no-sync", "-A", "trust", "-U", "test", home / "data", **owner)
    run(*control, "-o", f"-h '' -k {home} -F", "start", **owner)
    os.environ.update(PGHOST=str(home), PGUSER="test", PGDATABASE="postgres")
    try:
        yield
    finally:
        run(*control, "-m", "immediate", "stop", **owner)


@contextlib.contextmanager
def running(runner):
    """With the tool in the path, and the servers in REDLOCK_NODES."""
    try:
        runner.start()
        os.environ.update(runner.env)
        yield
    finally:
        runner.stop()


def a_payment_is_recorded_once(blocks):
    payment = blocks["sql payments"]
    expect(sql(payment).splitlines()[-1], "INSERT 0 1")
    expect(sql(payment.partition(";")[2]), "INSERT 0 0")


def two_workers_get_different_jobs(blocks):
    sql("CREATE TABLE jobs (id int); INSERT INTO jobs VALUES (1), (2);")
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    with subprocess.Popen([*PSQL, "--quiet"], **pipes) as first:
        print(blocks["sql jobs"], file=first.stdin, flush=True)
        expect(first.stdout.readline(), "1\n")
        expect(sql(blocks["sql jobs"], "--quiet"), "2")
    # The first worker has ended without a commit.
    expect(sql("SELECT id FROM jobs ORDER BY id FOR UPDATE"), "1\n2")


def a_late_write_is_refused(blocks):
    write = blocks["sql fence"]
    pathlib.Path("write.sql").write_text(write, encoding="utf-8")
    late = run("redlock", "run", "--fence", "-c", "echo $REDLOCK_FENCE", "daily")
    for _ in range(2):
        expect(run("sh", "-euc", blocks["sh fence"]).splitlines()[-1], "INSERT 0 1")
    expect(sql(write, "-v", f"fence={late}", "-v", "body=late").splitlines()[-1], "INSERT 0 0")
    expect(sql("SELECT body FROM reports"), "done")


def main():
    root, tool = (pathlib.Path(name).resolve() for name in sys.argv[1:3])
    unpacked = root / "build/unpacked"
    if not (find_programs(pathlib.Path("/")) or find_programs(unpacked)) or not program():
        print("skipped: PostgreSQL or Redis is not installed")
        sys.exit(SKIP)
    blocks = dict(BLOCK.findall((root / "docs/choosing-a-lock.md").read_text(encoding="utf-8")))
    for name in [name for name in os.environ if name.startswith("PG")]:
        del os.environ[name]  # The databases of this machine are not for tests.
    # TMPDIR may be closed to the user of the database.
    with tempfile.TemporaryDirectory(prefix="redlock-sql-", dir="/tmp") as name:
        home = pathlib.Path(name)
        os.chdir(home)
        programs = find_programs(pathlib.Path("/")) or copy_programs(unpacked, home)
        os.environ["PATH"] = f"{programs}:{os.environ['PATH']}"
        with running(Runner(root, tool, home)), database(programs, home):
            a_payment_is_recorded_once(blocks)
            two_workers_get_different_jobs(blocks)
            a_late_write_is_refused(blocks)


main()
