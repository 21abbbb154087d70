"""The SQL of the manual does on a real PostgreSQL what its pages say."""

import os
import pathlib
import shutil
import subprocess
import tempfile

import pytest

import manual
from project import ROOT

PAGE = "docs/choosing-a-lock.md"
PATIENCE_S = 120  # Only a hang takes so long.
PSQL = ["psql", "--no-psqlrc", "--no-align", "--tuples-only", "-v", "ON_ERROR_STOP=1"]


def run(*command, **options):
    done = subprocess.run(
        command, text=True, stdout=subprocess.PIPE, timeout=PATIENCE_S, check=True, **options
    )
    print("$", *command, "\n", done.stdout)
    return done.stdout.strip()


def sql(text, *options):
    return run(*PSQL, *options, input=text)


def find_programs(prefix):
    found = sorted(prefix.glob("usr/lib/postgresql/*/bin/initdb"))
    return found[-1].parent if found else None


def copy_programs(unpacked, home):
    """The database's user may have no access to the checkout, where ./dev unpacks PostgreSQL."""
    for part in "usr/lib/postgresql", "usr/share/postgresql":
        shutil.copytree(unpacked / part, home / part, symlinks=True,
                        ignore=shutil.ignore_patterns("bitcode", "man"))
    return find_programs(home)


@pytest.fixture(scope="module")
def home():
    # TMPDIR may be closed to the user of the database.
    with tempfile.TemporaryDirectory(prefix="redlock-sql-", dir="/tmp") as name:
        yield pathlib.Path(name)


@pytest.fixture(scope="module", autouse=True)
def database(home):
    """Runs PostgreSQL with a socket in @home, and no port. It refuses to run as root."""
    programs, unpacked = find_programs(pathlib.Path("/")), ROOT / "build/unpacked"
    if not programs and not find_programs(unpacked):
        pytest.skip("PostgreSQL is not installed")
    programs = programs or copy_programs(unpacked, home)
    owner = {"user": "nobody"} if os.getuid() == 0 else {}
    if owner:
        shutil.chown(home, **owner)
    control = [programs / "pg_ctl", "--silent", "-D", home / "data", "-l", home / "log"]
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(home)
        for name in [name for name in os.environ if name.startswith("PG")]:
            patch.delenv(name)  # The databases of this machine are not for tests.
        patch.setenv("PGHOST", str(home))
        patch.setenv("PGUSER", "test")
        patch.setenv("PGDATABASE", "postgres")
        patch.setenv("PATH", str(programs), prepend=":")
        run(programs / "initdb", "--no-sync", "-A", "trust", "-U", "test", home / "data", **owner)
        run(*control, "-o", f"-h '' -k {home} -F", "start", **owner)
        yield
        run(*control, "-m", "immediate", "stop", **owner)


def test_a_payment_is_recorded_once():
    payment = manual.block(PAGE, "sql payments")
    assert sql(payment).splitlines()[-1] == "INSERT 0 1"
    assert sql(payment.partition(";")[2]) == "INSERT 0 0"


def test_two_workers_get_different_jobs():
    sql("CREATE TABLE jobs (id int); INSERT INTO jobs VALUES (1), (2);")
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    with subprocess.Popen([*PSQL, "--quiet"], **pipes) as first:
        print(manual.block(PAGE, "sql jobs"), file=first.stdin, flush=True)
        assert first.stdout.readline() == "1\n"
        assert sql(manual.block(PAGE, "sql jobs"), "--quiet") == "2"
    # The first worker has ended without a commit.
    assert sql("SELECT id FROM jobs ORDER BY id FOR UPDATE") == "1\n2"


def test_a_late_write_is_refused(urls):
    write = manual.block(PAGE, "sql fence")
    pathlib.Path("write.sql").write_text(write, encoding="utf-8")
    late = run("redlock", "run", "--fence", "-c", "echo $REDLOCK_FENCE", "daily")
    for _ in range(2):
        assert run("sh", "-euc", manual.block(PAGE, "sh fence")).splitlines()[-1] == "INSERT 0 1"
    with pytest.raises(subprocess.CalledProcessError, match="status 3"):
        sql(write, "-v", f"fence={late}", "-v", "body=late")
    assert sql("SELECT body FROM reports") == "done"


def test_the_token_of_a_lock_without_fencing_is_refused() -> None:
    sql("DROP TABLE IF EXISTS reports")
    with pytest.raises(subprocess.CalledProcessError, match="status 3"):
        sql(manual.block(PAGE, "sql fence"), "-v", "fence=0", "-v", "body=unfenced")
    assert sql("SELECT count(*) FROM reports") == "0"


def test_the_fenced_command_fails_if_the_database_rejects_its_write(urls, monkeypatch):
    pathlib.Path("write.sql").write_text(manual.block(PAGE, "sql fence"), encoding="utf-8")
    monkeypatch.setenv("PGOPTIONS", "-c default_transaction_read_only=on")
    with pytest.raises(subprocess.CalledProcessError, match="status 3"):
        run("sh", "-c", manual.block(PAGE, "sh fence"))


def test_only_the_latest_holder_can_write_what_it_has_read():
    sql("CREATE TABLE accounts (name text, balance int); INSERT INTO accounts VALUES ('alice', 9)")
    sql(manual.block("docs/concepts.md", "sql column"))
    read, write, _ = manual.block("docs/concepts.md", "sql update").split(";")

    def as_holder(fence, statement):
        return sql(statement, "-v", f"fence={fence}", "-v", f"balance={fence}").splitlines()

    assert as_holder(0, read) == as_holder(0, write) == ["UPDATE 0"]
    assert as_holder(100, read) == as_holder(200, read) == ["9", "UPDATE 1"]
    assert as_holder(100, write) == as_holder(100, read) == ["UPDATE 0"]
    assert as_holder(200, write) == ["UPDATE 1"]
    assert sql("SELECT balance FROM accounts") == "200"
