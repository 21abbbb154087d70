"""The examples that test_documents.py does not run, because they need servers of their own."""

import os
import re
import shlex
import signal
import subprocess
import sys

import pytest

import manual
import readme
from processes import Program, until
from servers import program, renewed

# The manual of 1.0.1 clears a lock with redis-cli and `redlock unlock`, which must keep working.
HAS_REVOKE = "redlock revoke" in manual.text("docs/troubleshooting.md")
only_current = pytest.mark.skipif(not HAS_REVOKE, reason="this manual has no `redlock revoke`")
only_released = pytest.mark.skipif(HAS_REVOKE, reason="this manual uses `redlock revoke` instead")
# The manual of 1.0.1 has no fencing token for several names.
HAS_FENCED_NAMES = "transfer.c" in manual.text("docs/recipes.md")
# A page, a text that identifies its example, and what that example prints exactly once.
EXAMPLES = [
    ("recipes.md", "--once 10s", [" runs the job"]),
    ("recipes.md", "first run", ["first run", "second run"]),
    ("recipes.md", "--quorum-wait", ["exported"]),
    ("recipes.md", "redlock extend", ["released"]),
    ("recipes.md", "--permits", [f"film {film} in slot " for film in range(1, 7)]),
    ("recipes.md", "--also", ["archive/letter"]),
    ("recipes.md", "--shared", ["reader 1", "reader 2", "now one writes"]),
]
TOO_EARLY = re.compile(
    r"lock .* restarted node, votes in \d+ s\. Next: wait for the startup delay$")


def run(*command, **options):
    """Returns the output of a command that must succeed."""
    done = subprocess.run(
        command, stdout=subprocess.PIPE, text=True, timeout=60, check=False, **options)
    print(*command, done.stdout, sep="\n")
    assert done.returncode == 0
    return done.stdout


@pytest.mark.parametrize("page, containing, wanted", EXAMPLES)
def test_a_shell_example_prints_what_its_page_describes(urls, page, containing, wanted):
    printed = run("sh", "-c", manual.block(f"docs/{page}", "sh", containing=containing))
    for text in wanted:
        assert printed.count(text) == 1


@pytest.mark.skipif(not HAS_FENCED_NAMES, reason="this manual does not fence several names")
def test_the_token_of_several_names_is_above_the_earlier_ones_of_each(urls):
    earlier = [
        int(run("redlock", "run", "--fence", "-c", "echo $REDLOCK_FENCE", f"account:{name}"))
        for name in ("alice", "bob")
    ]
    printed = run("sh", "-c", manual.block("docs/recipes.md", "sh", containing="--fence --also"))
    assert int(printed.removeprefix("token ")) > max(earlier)


@pytest.mark.parametrize("containing", ["--permits", "migrate.sh", "--shared"])
def test_a_recipe_does_not_run_its_input_as_shell_code(urls, place, containing):
    name = "Ca$h$(>ran).mov"
    (place / "names").write_text(f"{name}\n", encoding="utf-8")
    code = manual.block("docs/recipes.md", "sh", containing=containing)
    assert name in run("sh", "-c", re.sub(r"seq \d+", "cat names", code))
    assert not (place / "ran").exists()


def test_a_lease_that_is_passed_on_again_in_python_outlives_its_sender(urls):
    code = manual.block("docs/python.md", "python", heading="Hand a lock to another process")
    code, changes = re.subn(r"release\(\)  # .* call (\S+) instead\.", r"\1", code)
    assert changes == 1
    run(sys.executable, "-c", code)
    assert subprocess.run(["redlock", "run", "-n", "import", "true"], check=False).returncode == 75


@pytest.fixture
def operated(installed, new_servers, place, monkeypatch):
    """A server with the user and the key format of operations.md."""
    (server,) = new_servers(1, fresh=True)
    rules = manual.block("docs/operations.md", containing="ACL SETUSER lock on")
    for rule in re.findall(r"^ACL .*", rules, re.MULTILINE):
        server.ask(*rule.split())
    url = f"redis://lock:PASSWORD@{server.address}"
    (place / "conf").write_text(f"nodes = {url}\nkey-format = lock:%s", encoding="utf-8")
    monkeypatch.setenv("REDLOCK_CONFIG", str(place / "conf"))
    run("redlock", "admit")


@only_current
def test_three_commands_clear_a_stuck_lock(operated):
    stuck = Program("redlock", "run", "--ttl", "3s", "report", "sh", "-c", "echo $$; exec sleep 60")
    job = until(lambda: stuck.out).strip()
    said = run("sh", "-ec", manual.block("docs/troubleshooting.md", "sh", containing="revoke"))
    assert said.count(f"process {stuck.pid} of ") == 3
    run("redlock", "run", "-w", "10s", "report", "test", "!", "-e", f"/proc/{job}/cwd")
    assert stuck.wait().code == 79


@only_current
def test_a_job_can_be_run_again_with_a_restricted_user(operated):
    code = manual.block("docs/recipes.md", containing="revoke -q invoices")
    assert run("sh", "-c", code) == "first run\nsecond run\n"


@only_released
@pytest.mark.parametrize("separator", [",", " "])
def test_one_command_frees_the_lock_of_a_dead_holder(urls, monkeypatch, separator):
    monkeypatch.setenv("REDLOCK_NODES", separator.join(urls))
    run("redlock", "lock", "--ttl", "1m", "report")
    run("sh", "-c", manual.block("docs/troubleshooting.md", "sh", containing="redlock unlock"))
    run("redlock", "run", "-w", "10s", "report", "true")


@only_released
def test_a_job_can_be_run_again_with_a_password_and_a_key_format(
        installed, new_servers, place, monkeypatch):
    """With the settings of deployments.md, and the two changes that the recipe asks for."""
    (server,) = new_servers(1, "requirepass PASSWORD", fresh=True)
    (place / "conf").write_text(f"nodes = redis://:PASSWORD@{server.address}\nkey-format = lock:%s")
    monkeypatch.setenv("REDLOCK_CONFIG", str(place / "conf"))
    run("redlock", "admit")
    code = manual.block("docs/recipes.md", containing="unlock invoices")
    code = re.sub(r"=.+ # .* (\S+)\.\n", r"=\1\n", code).replace("HOST", server.address)
    assert run("sh", "-c", code) == "first run\nsecond run\n"


@pytest.fixture
def single_server(installed, new_servers, place, monkeypatch):
    """A new server. The examples wait for its startup delay, which a low max-ttl keeps short."""
    (server,) = new_servers(1, fresh=True)
    (place / "redlock.conf").write_text("max-ttl = 1s\nttl = 1s\n", encoding="utf-8")
    monkeypatch.setenv("REDLOCK_CONFIG", str(place / "redlock.conf"))
    monkeypatch.setenv("REDLOCK_NODES", server.url)
    return server


def test_the_example_for_a_single_server_gets_its_lock(single_server):
    code = manual.block("docs/deployments.md", "sh").replace("redis://localhost", single_server.url)
    # Without -e, since `redlock status` fails during the startup delay.
    assert "One process at a time." in run("sh", "-u", input=code)


def on_ports(text, first):
    text = text.replace("640{1..5}", f"{{{first}..{first + 4}}}")
    return re.sub(r"\b640([1-5])\b", lambda port: str(first + int(port[1]) - 1), text)


def run_with_servers(script):
    """Returns all output of a script that starts servers. None of them outlives it."""
    with subprocess.Popen(
        ["bash", "-c", script.replace("redis-server", shlex.quote(program()))], text=True,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True,
    ) as shell:
        try:
            return shell.communicate(timeout=90)[0]
        except BaseException:
            os.killpg(shell.pid, signal.SIGKILL)
            raise


def follow_readme(labels, first_port):
    blocks = [block for block in readme.BLOCKS if block.label in labels]
    # Only the compiler's line of this block works without the compose cluster.
    commands, _ = manual.console(manual.block("README.md", "console run"))
    blocks.insert(1, blocks[0]._replace(label="sh", code=commands.splitlines(keepends=True)[0]))
    print(run_with_servers(on_ports(readme.script(blocks), first_port)))


def test_the_experiment_of_the_readme_prints_what_it_shows(installed, place, first_port):
    follow_readme(["c lock.c", "console servers"], first_port)
    readme.check("servers", place)


def test_a_reader_who_forgets_to_admit_gets_a_short_message(installed, new_servers, first_port):
    follow_readme(["c lock.c"], first_port)
    nodes = ",".join(server.url for server in new_servers(5, fresh=True))
    message = run_with_servers(f"REDLOCK_NODES={nodes} ./lock")
    assert TOO_EARLY.match(message) and len(message) <= 320
    assert "needed" not in message and "GUARD" not in message


@pytest.mark.skipif(not HAS_REVOKE, reason="the README of 1.0.1 passes its own URLs")
def test_a_copy_of_the_first_example_renews_and_uses_the_key_format_of_its_machine(
    installed, new_servers, place, monkeypatch
):
    (server,) = new_servers(1)
    server.vote_at_once("lock:redlock:incarnation")
    (place / "redlock.conf").write_text(
        f"nodes = {server.url}\nkey-format = lock:%s\nttl = 3s\n", encoding="utf-8")
    monkeypatch.setenv("REDLOCK_CONFIG", str(place / "redlock.conf"))
    monkeypatch.delenv("REDLOCK_NODES", raising=False)
    # The reader's work goes on after the callback, so the copy keeps its lock and its client.
    code, removed = re.subn(
        r".*redlock_(lock_free|client_close)\(.*\n", "", manual.block("README.md", "c lock.c"))
    assert removed == 2
    (place / "lock.c").write_text(code, encoding="utf-8")
    run("sh", "-c", "cc lock.c -o lock $(pkg-config --cflags --libs redlock libuv)")
    holder = Program("./lock")
    until(lambda: server.ask("EXISTS", "lock:report"))
    assert renewed(server, "lock:report")
    assert Program("redlock", "run", "-n", "report", "true").wait().code == 75
    holder.end()
