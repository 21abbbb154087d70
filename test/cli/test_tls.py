"""The command over TLS, and its warning about TLS options that no server uses."""

import json
import pathlib

import pytest

from processes import hold, redlock, until
from server_faults import with_clock
from servers import count, renewed

UNUSED = (
    "no node has a rediss:// URL, so the TLS settings are ignored and connections are not encrypted"
)


@pytest.fixture
def plain(new_nodes):
    return new_nodes(1, old=True)[0]


def test_run_takes_and_renews_a_lock_over_tls(new_nodes, certs):
    (server,) = new_nodes(1, "tls-auth-clients yes", old=True, cert=certs / "server.crt")
    files = f"--tls-ca {certs}/ca.crt --tls-cert {certs}/client.crt --tls-key {certs}/client.key"
    tool = hold(f"--ttl 9s {files} job")
    assert renewed(server, "job")
    assert redlock(f"lock -n {files} job").code == 75
    assert tool.end().code == 128 + 15 and "warning" not in tool.err
    assert count([server], "job") == 0


def test_run_warns_of_a_file_that_cannot_be_reloaded(new_nodes, certs):
    (server,) = new_nodes(1, old=True, cert=certs / "server.crt")
    authority = pathlib.Path("ca.crt")
    authority.write_bytes((certs / "ca.crt").read_bytes())
    tool = hold("--ttl 9s --tls-ca ca.crt job")
    authority.unlink()
    server.ask("CLIENT", "KILL", "TYPE", "normal")
    assert renewed(server, "job")
    assert "warning: the TLS files cannot be reloaded" in tool.end().err


def test_run_refuses_a_certificate_for_another_host(new_nodes, certs):
    new_nodes(1, old=True, cert=certs / "other.crt")
    result = redlock(f"run -n --tls-ca {certs}/ca.crt job echo ran")
    assert (result.code, result.out) == (69, "")
    assert "certificate is for redis.example, *.redis.example, not 127.0.0.1" in result.err


@pytest.mark.parametrize(
    "options", ["--tls-ca ca", "--tls-cert c --tls-key k", "--tls-ca ca --tls-cert c --tls-key k"]
)
def test_unused_tls_options_get_one_warning(plain, options):
    result = redlock(f"run -w 30s {options} job sh -c 'echo ran; exit 3'")
    assert (result.code, result.out) == (3, "ran\n")
    assert result.err == f"redlock: warning: {options.split()[0]}: {UNUSED}\n"


def test_unused_tls_settings_are_named_as_in_their_file(plain, settings):
    path = settings(f"node = {plain.url}", "tls-ca = /nowhere/ca.crt")
    result = redlock("lock -n job")
    assert (result.code, result.err) == (0, f"redlock: warning: {path}: tls-ca: {UNUSED}\n")


def test_quiet_and_json_leave_the_warning_out(plain):
    result = redlock("run -q -w 30s --tls-ca ca job true")
    assert (result.code, result.err) == (0, "")
    result = redlock("run --json -w 30s --tls-ca ca job true")
    assert result.code == 0 and json.loads(result.err)["exit"] == 0
    result = redlock("status --json --tls-ca ca")
    assert (result.code, result.err) == (0, "") and "TLS" not in result.out


@pytest.mark.parametrize("mixed", [False, True])
def test_status_does_not_warn_again_when_it_reads_the_clock_of_one_server(
    plain, new_nodes, request, mixed
):
    """It opens further clients for that. One server with TLS is enough to use the options."""
    plain.restart(**with_clock(5))
    options = f"--node {plain.url} --tls-ca ca"
    if mixed:
        certs = request.getfixturevalue("certs")
        (server,) = new_nodes(1, cert=certs / "server.crt")
        options = f"--node {plain.url} --node {server.url} --tls-ca {certs}/ca.crt"
    # On a busy machine, the server may be too slow for a reading.
    result = until(lambda: read_again(redlock(f"status -v --no-restart-guard {options}")))
    assert result.code == 0 and result.err.count(UNUSED) == (0 if mixed else 1)


def read_again(result):
    return result if "reading it twice more" in result.err else None


def remote(server, password):
    """A URL that leads to this machine, but has no loopback address."""
    return f"redis://:{password}@0.0.0.0:{server.port}"


def test_a_password_is_not_sent_in_clear_text_by_mistake(plain, certs, settings):
    url = remote(plain, "sesame")
    path = settings(f"node = {url}", f"tls-ca = {certs}/ca.crt")
    for options, said in [
        ("", f"{path}: tls-ca: no node has a rediss:// URL"),
        (f"--node {url} --tls-ca ca", "--tls-ca: no node has a rediss:// URL"),
        (f"--node rediss://:sesame@127.0.0.1:1 --node {url}", "URL of node 2"),
    ]:
        result = redlock(f"run -n {options} job echo ran")
        assert (result.code, result.out) == (64, "")
        assert said in result.err and "in clear text" in result.err and "sesame" not in result.err


def test_status_reads_the_clock_of_a_plain_server_that_has_its_own_password(new_nodes, certs):
    (plain,) = new_nodes(1, "requirepass own", "protected-mode no")
    plain.restart(**with_clock(5))
    (server,) = new_nodes(1, cert=certs / "server.crt")
    options = f"--node {remote(plain, 'own')} --node {server.url} --tls-ca {certs}/ca.crt"
    result = until(lambda: read_again(redlock(f"status -v --no-restart-guard {options}")))
    assert result.code == 0 and "clear text" not in result.err
