"""A node's error has the same words and next step in every language, whatever names it contains."""

import contextlib
import re
import signal
import socket
import ssl
import subprocess
import threading
import time

import pytest

from connections import PERSISTENT, assert_works, invalid, listening, refusal, write
from processes import stat, until
from program import fails
from rewriting_proxy import RewritingProxy


@pytest.fixture
def secure(program, certs):
    return lambda port, host="localhost", **options: program.open(
        [f"rediss://{host}:{port}"], **{"tls_ca_file": f"{certs}/ca.crt", **PERSISTENT, **options})


@contextlib.contextmanager
def hanging_up(reply=b"", context=None):
    """Yields the port of a server that reads once, replies, and closes the connection."""
    listener = socket.create_server(("127.0.0.1", 0))

    def serve():
        with contextlib.suppress(OSError):
            while True:
                plain, _ = listener.accept()
                with contextlib.suppress(OSError), (
                        context.wrap_socket(plain, server_side=True) if context else plain) as peer:
                    peer.recv(65536)
                    peer.sendall(reply)

    threading.Thread(target=serve, daemon=True).start()
    with listener:
        yield listener.getsockname()[1]
        listener.shutdown(socket.SHUT_RDWR)


def context_of(certs):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certs / "server.crt", certs / "server.key")
    return context


def test_a_missing_password_is_reported_briefly(program, new_servers):
    server, = new_servers(1)
    server.ask("CONFIG", "SET", "requirepass", "sesame")
    refusal(program.open([server.url], **PERSISTENT), "NOAUTH the server requires a password")


def test_a_password_does_not_change_the_next_step(program, new_servers):
    server, = new_servers(1)
    client = program.open([f"redis://nobody:PASS@{server.address}"], **PERSISTENT)
    refusal(client, "correct the user or password")


def test_a_long_reply_is_shortened_but_not_inside_a_password(program):
    with hanging_up(b"-MISCONF no disk for open. sesame today. Lengthy advice.\r\n") as port:
        client = program.open([f"redis://:open.%20sesame@127.0.0.1:{port}"], **PERSISTENT)
        assert "Lengthy" not in refusal(client, r"for \*\*\* today.*free some space").text


def test_the_key_of_the_restart_guard_is_named_if_it_is_denied(program, new_servers):
    server, = new_servers(1)
    server.ask("ACL", "SETUSER", "app", "on", ">sesame", "~app:*", "+@all")
    refusal(program.open([f"redis://app:sesame@{server.address}"]), "~redlock:incarnation.*app:%s")


def test_a_command_that_is_disabled_inside_a_script_is_named(program, new_servers):
    server, = new_servers(1, 'rename-command PEXPIRE ""')
    lock = program.open([server.url], **PERSISTENT).acquire("job", ttl=60000)
    server.ask("EXPIRE", "job", 50)  # A renewal leaves a key alone that has its whole TTL.
    with fails("ENOQUORUM") as failure:
        lock.extend()
    assert re.search(r"needs PTTL or PEXPIRE: .*rename-command", failure.value.text)


def test_a_command_that_is_disabled_inside_the_login_script_is_named(program, new_servers):
    server, = new_servers(1, 'rename-command TIME ""')
    refusal(program.open([server.url], **PERSISTENT), "needs TIME: .*rename-command")


@pytest.mark.parametrize("command", ["SCRIPT KILL", "FUNCTION KILL"])
def test_a_busy_server_is_quoted_with_the_command_that_stops_its_script(program, command):
    reply = f"-BUSY Redis is busy running a script. You can only call {command} or SHUTDOWN NOSAVE."
    with hanging_up(f"{reply}\r\n".encode()) as port:
        text = refusal(program.open([f"redis://127.0.0.1:{port}"], **PERSISTENT), "BUSY").text
    assert set(re.findall("[A-Z]+ KILL", text)) == {command}


@pytest.mark.parametrize("path, number", [("", 0), ("/2", 2)])
def test_a_denied_database_is_named_with_the_url_and_the_rule(program, path, number):
    with hanging_up(b"-NOPERM No permissions to access database\r\n") as port:
        client = program.open([f"redis://127.0.0.1:{port}{path}"], **PERSISTENT)
        refusal(client, f"rule db=.* database {number}: .*at the end of its URL")


def test_a_port_that_has_answered_without_tls_is_not_suspected_of_it(program, new_servers):
    server, = new_servers(1)
    works, hang_ups = threading.Event(), []

    def serve(connection):
        if works.is_set():
            proxy.serve(connection)
        else:
            hang_ups.append(connection.recv(65536))

    with RewritingProxy(server, {}, {}) as proxy, listening(serve) as port:
        client = program.open([f"redis://127.0.0.1:{port}"], **PERSISTENT)
        refusal(client, "if that port uses TLS")
        works.set()
        assert_works(client)
        works.clear()
        server.end()
        count = len(hang_ups)
        until(lambda: refusal(client, "connection lost") and len(hang_ups) > count + 1)
        assert "TLS" not in refusal(client, "connection lost").text


def test_only_a_tls_alert_suggests_tls(program):
    for reply, suggests in (b"\x15\x03\x03\x00\x02\x02\x46", True), (b"HTTP/1.1 400\r\n", False):
        with hanging_up(reply) as port:
            client = program.open([f"redis://127.0.0.1:{port}"], **PERSISTENT)
            assert ("rediss://" in refusal(client, "Protocol error").text) == suggests
            client.close()


@pytest.mark.parametrize("name, pattern", [
    ("expired", "certificate has expired.*renew"),
    ("future", "certificate is not yet valid.*clocks"),
    ("strange", "certificate is from an unknown CA.*set tls-ca"),
    ("self", "set tls-ca"),
])
def test_a_wrong_certificate_has_its_next_step(secure, new_servers, certs, name, pattern):
    server, = new_servers(1, cert=certs / f"{name}.crt")
    assert not re.search("(?i)ca_?file", refusal(secure(server.port), pattern).text)


@pytest.mark.parametrize("extension, pattern", [
    ("subjectAltName=DNS:OOM.cluster.local", "is for OOM.cluster.local, not 127.0.0.1"),
    ("subjectAltName=DNS:127.0.0.1", "needs subjectAltName=IP:127.0.0.1"),
    ("extendedKeyUsage=serverAuth", "needs subjectAltName=IP:127.0.0.1"),
])
def test_a_certificate_for_another_host_is_explained(secure, certs, extension, pattern):
    own = write("own.crt", subprocess.check_output([
        "openssl", "req", "-x509", "-key", certs / "leaf.key", "-subj", "/CN=127.0.0.1",
        "-addext", extension]))
    context = context_of(certs)
    context.load_cert_chain(own, certs / "leaf.key")
    with hanging_up(context=context) as port:
        refusal(secure(port, "127.0.0.1", tls_ca_file=own), f"{pattern}.*reissue")


@pytest.mark.parametrize("version", ["TLSv1.2", "TLSv1.3"])
def test_a_missing_client_certificate_is_explained(secure, new_servers, certs, version):
    server, = new_servers(
        1, "tls-auth-clients yes", f"tls-protocols {version}", cert=certs / "server.crt")
    text = refusal(secure(server.port), "asks for a client certificate.*set tls-cert").text
    assert not re.search("(?i)cert_?file", text)


def test_an_optional_client_certificate_is_not_blamed_for_a_closed_connection(secure, certs):
    context = context_of(certs)
    context.verify_mode = ssl.CERT_OPTIONAL
    with hanging_up(context=context) as port:
        assert "asks for" not in refusal(secure(port, "127.0.0.1"), "connection lost").text


@pytest.mark.parametrize("alert, pattern", [
    (40, "cipher in common"), (70, "no common protocol version.*tls-protocols"), (112, "SNI"),
])
def test_an_alert_in_the_handshake_is_explained(secure, alert, pattern):
    with hanging_up(bytes([21, 3, 3, 0, 2, 2, alert])) as port:
        refusal(secure(port, "127.0.0.1"), pattern)


@pytest.mark.parametrize("reply, pattern", [
    (b"", "TLS: .*maxclients"), (b"-ERR unknown command\r\n", "TLS: no TLS on that port"),
])
def test_a_handshake_that_ends_without_an_alert_is_explained(secure, reply, pattern):
    with hanging_up(reply) as port:
        refusal(secure(port, "127.0.0.1"), pattern)


def test_a_pending_handshake_is_reported_before_the_connection_times_out(secure, new_servers):
    server, = new_servers(1)
    server.freeze()
    client = secure(server.port, connect_timeout=600000, node_timeout=100, ttl=300)
    refusal(client, "no answer to the handshake")


@pytest.mark.parametrize("is_stopped", [False, True], ids=["slow server", "stopped client"])
def test_a_handshake_that_still_has_time_is_not_blamed_when_other_servers_fail(
    program, certs, is_stopped
):
    hellos, answer = [], threading.Event()

    def reject(connection):
        hellos.append(connection.recv(65536))
        answer.wait()
        connection.sendall(bytes([21, 3, 3, 0, 2, 2, 40]))

    def delay(connection):
        hellos.append(connection.recv(65536))
        connection.recv(1)

    with listening(reject) as first, listening(reject) as second, listening(delay) as third:
        client = program.open([f"rediss://127.0.0.1:{port}" for port in (first, second, third)],
                              tls_ca_file=f"{certs}/ca.crt", **PERSISTENT)
        attempt = client.start_acquire("job", ttl=30000, wait=0)
        until(lambda: len(hellos) == 3)
        time.sleep(0.1)
        if is_stopped:
            program.process.send_signal(signal.SIGSTOP)
            until(lambda: stat(program.process.pid)[0] == "T")
            time.sleep(PERSISTENT["node_timeout"] / 2000)
            program.process.send_signal(signal.SIGCONT)
        answer.set()
        with fails("ENOQUORUM") as caught:
            attempt.result()
    assert f"{third}: unreachable: not connected yet" in caught.value.text


def test_an_encrypted_key_and_a_der_file_are_refused_at_once(secure, new_servers, certs):
    port = new_servers(1)[0].port
    for key in "encrypted.key", "encrypted8.key":
        assert "passphrase" in invalid(
            secure, port, tls_cert_file=f"{certs}/client.crt", tls_key_file=f"{certs}/{key}")
    der = write("ca.cer", ssl.PEM_cert_to_DER_cert((certs / "ca.crt").read_text()))
    assert "no PEM certificate" in invalid(secure, port, tls_ca_file=der)
