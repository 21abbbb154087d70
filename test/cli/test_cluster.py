"""The verb `cluster`: servers that come, stay and go."""

import os
import pathlib
import re
import shutil
import signal
import socket

import json
import pytest

import manual
from free_ports import free_ports
from processes import Program, lives, read, redlock, shell, start, until

PORT = free_ports(5)
SLOW_SERVER = """#!/bin/sh
# It takes its time to end once its pidfile is gone, and has its port until then.
[ "$1" != --port ] || exec sh "$0" "127.0.0.1:$2" "$@"
shift
cd "$6" && echo $$ >"$8"
trap 'rm "$8"; sleep 0.5; kill $server; wait $server; exit' TERM
"$(command -v redis-server || command -v valkey-server)" "$@" --pidfile '' &
server=$!
wait
"""


def start_line(nodes, options=""):
    return f"cluster start --dir other --port {PORT} --nodes {nodes} {options}"


def begin(nodes, options=""):
    result = redlock(start_line(nodes, options))
    assert result.code == 0
    return result


def stop():
    return redlock("cluster stop --dir other").code


def pid(node=0):
    return int(read(f"other/{PORT + node}/redis.pid") or 0)


@pytest.fixture(autouse=True)
def stopped(place):
    yield
    assert stop() == 0


def test_start_prints_one_line_for_eval():
    line = f'eval "$("$REDLOCK_TOOL" {start_line(3)})"; export REDLOCK_NODES'
    result = shell(f'{line}; "$REDLOCK_TOOL" run -n a -- echo "$REDLOCK_NODES"').wait()
    urls = ",".join(f"redis://127.0.0.1:{PORT + node}" for node in range(3))
    assert (result.code, result.out, result.err) == (0, urls + "\n", "")


def test_a_key_format_needs_the_admission_that_the_manual_shows(monkeypatch):
    begin(3)
    urls = [f"redis://127.0.0.1:{PORT + node}" for node in range(3)]
    monkeypatch.setenv("REDLOCK_NODES", ",".join(urls))
    take = "run -n --key-format lock:%s a true"
    assert redlock(take).code == 69
    # Without the key format, the admission does not help, and warns of that.
    for option in "", "--json":
        result = redlock(f"admit {option}")
        assert result.code == 0 and "warning" not in result.out
        assert re.match("redlock: warning: .* uses the key format 'lock:%s'", result.err)
    assert redlock("admit -q").err == ""
    assert redlock(take).code == 69
    result = redlock(re.search("`redlock (admit .*?)`", manual.text("docs/testing.md"))[1])
    assert (result.code, result.err) == (0, "")
    assert redlock(take).code == 0


@pytest.mark.skipif(not shutil.which("redis-check-rdb"), reason="there is no redis-check-rdb")
def test_the_redis_tools_package_is_enough():
    os.mkdir("bin")
    os.symlink(shutil.which("redis-check-rdb"), "bin/redis-check-rdb")
    result = shell(f'PATH=$PWD/bin exec "$REDLOCK_TOOL" {start_line(1)}').wait()
    assert (result.code, result.err) == (0, "")
    server = pid()
    assert lives(server)
    assert stop() == 0
    assert not lives(server)


def test_starting_twice_is_starting_once():
    begin(3)
    first, second = pid(0), pid(1)
    begin(3)
    assert (pid(0), pid(1)) == (first, second)
    # At once: the killed server may still seem to run, or still have its port.
    os.kill(second, signal.SIGKILL)
    begin(3)
    assert pid(0) == first and pid(1) != second


def test_stop_ends_them_and_waits():
    begin(3)
    pids = [pid(node) for node in range(3)]
    assert all(map(lives, pids))
    os.kill(pids[1], signal.SIGSTOP)
    assert stop() == 0
    assert not any(map(lives, pids))
    assert stop() == 0
    assert redlock("cluster stop --dir /nowhere/at/all").code == 0


def test_stop_waits_for_one_whose_pidfile_is_gone(place):
    server = place / "slow-server"
    server.write_text(SLOW_SERVER, encoding="utf-8")
    server.chmod(0o700)
    begin(1, f"--server {server}")
    server = pid()
    assert lives(server)
    assert stop() == 0
    assert not lives(server)
    begin(1)


def test_data_outlive_a_restart():
    begin(1)
    assert shell(f"redis-cli -p {PORT} SET kept value").wait().code == 0
    assert stop() == 0
    begin(1)
    assert shell(f"redis-cli -p {PORT} GET kept").wait().out == "value\n"


def test_servers_that_lost_their_data_are_reported_and_do_not_vote_yet():
    begin(1)
    assert stop() == 0
    for kept in pathlib.Path(f"other/{PORT}").glob("appendonly*"):
        if kept.is_dir():
            shutil.rmtree(kept)
        else:
            kept.unlink()
    result = begin(1)
    assert "0 of 1 servers can vote now" in result.err
    assert result.out.count("\n") == 1


def test_they_listen_on_127_0_0_1_only():
    begin(1)
    socket.create_connection(("127.0.0.1", PORT)).close()
    for other in ("127.0.0.2", "::1"):
        with pytest.raises(OSError):
            socket.create_connection((other, PORT))


def test_a_taken_port_is_refused_and_nothing_is_left_running():
    with socket.create_server(("127.0.0.1", PORT + 2)):
        result = redlock(start_line(3))
        assert (result.code, result.out) == (69, "")
        assert f"port {PORT + 2} is taken" in result.err
    for node in range(3):
        assert pid(node) == 0
        socket.create_server(("127.0.0.1", PORT + node)).close()


def test_start_waits_for_a_port_that_is_just_being_freed():
    with socket.create_server(("127.0.0.1", PORT)):
        tool = start(start_line(1, "-v"))
        until(lambda: f"port {PORT} is taken: waiting" in tool.err)
    assert tool.wait().code == 0


@pytest.mark.parametrize(
    "program, said", [("/no/such/server", "cannot start /no/such/server"), ("false", "exited: see")]
)
def test_a_program_that_is_no_server_is_told(program, said):
    result = redlock(start_line(5, f"--server {program}"))
    assert result.code == 69
    assert said in result.err


def test_stop_spares_a_process_that_merely_has_the_number_in_a_pidfile():
    begin(1)
    assert stop() == 0
    other = Program("sleep", "60")
    pathlib.Path(f"other/{PORT}/redis.pid").write_text(f"{other.pid}\n", encoding="utf-8")
    assert stop() == 0
    assert other.code is None
    begin(1)
    assert stop() == 0
    assert other.code is None


def test_a_directory_of_another_user_is_refused(place):
    (place / "open").mkdir()
    (place / "open").chmod(0o777)
    (place / "link").symlink_to("open")
    for name in ("open", "link", "/dev/null", "/nowhere/at/all"):
        result = redlock(f"cluster start --dir {name} --port {PORT} --nodes 1")
        assert (result.code, result.out) == (69, "")


def test_status_lists_them():
    status = f"cluster status --dir other --port {PORT}"
    assert redlock(status).code == 69
    begin(3)
    result = redlock(f"{status} --nodes 3")
    assert result.code == 0
    assert f"127.0.0.1:{PORT + 1}  {pid(1)}" in result.out
    for dead in (pid(1), pid(2)):
        os.kill(dead, signal.SIGKILL)
        until(lambda: not lives(dead))
    result = redlock(f"{status} --nodes 3 --json")
    assert result.code == 69
    assert '"pid":0' in result.out and json.loads(result.out)
