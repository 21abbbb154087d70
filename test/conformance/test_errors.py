"""Errors name the real cause, with the option names of the language."""

import contextlib
import socket
import subprocess
import threading
import time

import pytest

from languages import HERE
from processes import until
from program import Failure, fails
from project import BUILD
from servers import Sentinel, count


def spelled(name, family):
    """An option as a program in this language writes it."""
    first, *others = name.split("_")
    camel = first + "".join(word.title() for word in others)
    go = (camel[0].upper() + camel[1:]).replace("Ttl", "TTL").replace("Ppm", "PPM")
    return {"c": name, "python": name, "nodejs": camel, "go": go}[family]


def assert_names(failure, family, *options):
    for name in options:
        assert spelled(name, family) in failure.text
    assert family == "c" or "_ms" not in failure.text


@pytest.mark.parametrize("options", [
    {"ttl": 20000, "max_ttl": 15000},
    {"retry_min": 500, "retry_max": 100},
    {"reconnect_min": 9000, "reconnect_max": 100},
    {"drift_ppm": 2000000},
    {"min_validity_percent": 101},
    {"key_format": "lock"},
    {"mismatch": "shout"},
    {"max_ttl": 4000000000},
], ids=" ".join)
def test_a_wrong_option_of_a_client_is_named(program, urls, family, options):
    with fails("EINVAL") as caught:
        program.open(urls, **options)
    assert_names(caught.value, family, *options)


def test_a_ttl_above_the_longest_one_names_both_options(client, family):
    with fails("EINVAL") as caught:
        client.acquire("job", ttl=90000)
    assert_names(caught.value, family, "ttl", "max_ttl")


def test_an_error_carries_its_option_and_its_node(program, urls, client, family):
    with fails("EINVAL") as caught:
        program.open(urls, key_format="lock")
    assert (caught.value.option, caught.value.node) == (spelled("key_format", family), 0)
    with fails("EINVAL") as caught:
        client.acquire("job", ttl=90500)
    assert caught.value.option == ("ttl_ms" if family == "c" else spelled("ttl", family))
    assert {"python": "90.5 s", "go": "1m30.5s"}.get(family, "90500") in caught.value.text
    with fails("EINVAL") as caught:
        program.open([urls[0], "redis://localhost:port"])
    assert caught.value.option == ("servers" if family == "nodejs" else "urls")
    assert caught.value.node == 2


def test_a_path_that_looks_like_an_option_is_quoted_as_it_is(program, urls, tmp_path):
    path = tmp_path / "my nodes max_ttl_ms, 5 {node}"
    with fails("EINVAL") as caught:
        program.open(urls, credentials_file=str(path))
    assert str(path) in caught.value.text


def test_a_lower_max_ttl_lowers_the_default_ttl(connect):
    assert 0 < connect(max_ttl=5000).acquire("job").validity <= 5000


def test_a_drained_client_says_so(client):
    client.drain()
    with fails("ECLOSED") as caught:
        client.acquire("job")
    assert "drain" in caught.value.text


def test_a_key_that_has_vanished_is_not_said_to_be_held(client, servers):
    lock = client.acquire("job", ttl=60000)
    until(lambda: count(servers, "job") == 3)
    for server in servers:
        server.ask("DEL", "job")
    with fails("ELOST") as caught:
        lock.release()
    assert "another owner has the key" not in caught.value.shown
    assert "'held'" not in caught.value.shown and '"held"' not in caught.value.shown


@pytest.fixture
def distant(servers):
    """The URL of a server whose answers take 20 ms."""
    def pass_on(source, target, delay):
        with contextlib.suppress(OSError), source, target:
            while data := source.recv(65536):
                time.sleep(delay)
                target.sendall(data)

    def accept():
        with contextlib.suppress(OSError):
            while True:
                near, _ = listener.accept()
                far = socket.create_connection(("127.0.0.1", servers[0].port))
                for way in (near, far, 0), (far, near, 0.02):
                    threading.Thread(target=pass_on, args=way, daemon=True).start()

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=accept, daemon=True).start()
        yield f"redis://127.0.0.1:{listener.getsockname()[1]}"
        listener.shutdown(socket.SHUT_RDWR)


def test_a_ttl_that_is_shorter_than_a_round_trip_is_named(program, distant):
    client = program.open([distant])
    client.acquire("connected", wait=20000)
    with fails("ENOQUORUM", "EEXPIRED", "ETIMEDOUT") as caught:
        client.acquire("job", ttl=10, wait=1000)
    assert "ttl" in caught.value.text.lower() and "firewall" not in caught.value.text


@pytest.fixture
def sentinel(place):
    server = Sentinel(place / "sentinel")
    yield server
    server.end()


def test_the_address_of_a_sentinel_is_named_as_such(program, sentinel):
    with fails("ENOQUORUM") as caught:
        program.open([sentinel.url], node_timeout=5000).acquire("job", wait=0)
    assert "is a Sentinel" in caught.value.text and "EVAL" not in caught.value.text
    assert "redis+sentinel://" in caught.value.text


def test_a_client_works_in_a_small_address_space_or_names_the_way_out(start, urls, family):
    program = start(wrapper=["prlimit", f"--as={4 * 10**9}"])
    try:
        assert program.open(urls, node_timeout=5000).acquire("job").held
    except Failure as failure:
        assert family == "nodejs" and failure.codes == {"ENOMEM"}
        assert "--disable-wasm-trap-handler" in failure.text


@pytest.mark.not_in(**dict.fromkeys(["c", "python", "go"], "there is no permission model"))
def test_a_missing_permission_is_named(start, urls):
    known = subprocess.run(["node", "--help"], capture_output=True, text=True, check=True).stdout
    flags = [flag for flag in ("--permission", "--experimental-permission") if f" {flag}" in known]
    if not flags:
        pytest.skip("this Node.js has no permission model")
    allowed = f'{flags[0]} "--allow-fs-read={HERE}/*" "--allow-fs-read={BUILD}/*"'
    with pytest.raises(Failure, match="/dev/null: .*--allow-fs-read"):
        start(NODE_OPTIONS=allowed, REDLOCK_NODES=urls[0]).open()
    # A client with its own URLs does without the file.
    with pytest.raises(Failure, match="credentialsFile: .*keep one of them$"):
        start(NODE_OPTIONS=allowed).open(["redis://:a@127.0.0.1:1"], credentials_file="/password")


def text_of_a_wait(client, name, **options):
    with fails("ETIMEDOUT", "EHELD") as caught:
        client.acquire(name, wait=300, **options)
    print(caught.value.text)
    return caught.value.text


@pytest.mark.parametrize("command", ["SET job data", "HSET job field data"])
def test_a_wait_for_a_key_that_never_expires_says_so(connect, servers, command):
    for server in servers:
        server.ask(*command.split())
    client, polling = connect(), connect(wait_in_pauses=True)
    for waiter, name, options in [
        (client, "job", {}), (client, "job", {"fence": True}), (client, "job", {"shared": True}),
        (client, ["job", "other"], {}), (polling, "job", {}),
    ]:
        until(lambda: "its key never expires" in text_of_a_wait(waiter, name, **options))
    for server in servers[1:]:  # One server cannot block the lock.
        server.ask("EXPIRE", "job", 600)
    text = text_of_a_wait(client, "job")
    assert "never expires" not in text and "find the holder with 'redlock status NAME'" in text


@pytest.mark.parametrize("options", [{}, {"permits": 2}], ids=str)
def test_a_release_that_too_few_servers_confirm_says_so(client, servers, options):
    lock = client.acquire("job", ttl=60000, **options)
    for server in servers:
        server.ask("ACL", "SETUSER", "default", "-del")
    with fails("ENOQUORUM") as caught:
        lock.release()
    assert "not released on enough nodes" in caught.value.text
    assert "can vote" not in caught.value.text


def test_a_released_lock_is_not_said_to_have_expired(client):
    lock = client.acquire("job")
    lock.release()
    with fails("EEXPIRED") as caught:
        lock.extend()
    assert "released" in caught.value.text
