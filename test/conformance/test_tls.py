"""TLS: which servers a client trusts, its own certificate, and the files for both."""

import os
import re
import shutil
import ssl
import subprocess
import threading

import pytest

from connections import PERSISTENT, assert_works, invalid, listening, log_in_again, refusal, write
from groups import Cluster
from processes import until
from program import fails
from servers import count, renewed
from test_errors import spelled

FILE_MAX = 16 << 20
UNUSED = "no (node|server) has a rediss:// URL, so the TLS settings are ignored"
NOT_RELOADED = "the TLS files cannot be reloaded"
# Without these capabilities, the permissions of files also apply to root.
UNPRIVILEGED = [] if os.getuid() else [
    "setpriv", "--inh-caps=-all", "--bounding-set=-dac_override,-dac_read_search"]
pytestmark = pytest.mark.usefixtures("certs")


@pytest.fixture
def ca(certs):
    return str(certs / "ca.crt")


@pytest.fixture
def server(new_servers, certs):
    return new_servers(1, cert=certs / "server.crt")[0]


@pytest.fixture
def secure(program, ca):
    """Opens a client that calls the server localhost, and trusts the test authority."""
    return lambda server, **options: program.open(
        [f"rediss://localhost:{server.port}"], **{"tls_ca_file": ca, **PERSISTENT, **options})


def padded(name, source, size):
    """A copy of a file, filled up with bytes that take no room on the disk."""
    shutil.copyfile(source, name)
    os.truncate(name, size)
    return os.path.abspath(name)


def nodejs_needs_root():
    version = subprocess.check_output(["node", "--version"], text=True)
    number = tuple(map(int, re.findall(r"\d+", version)[:2]))
    return number < (20, 18) or (21, 0) <= number < (22, 9)


def traced(client, words):
    return sum(words in event.text for event in client.events("trace"))


def test_a_server_is_trusted_by_its_authority(program, server, ca):
    for start in "rediss://localhost", "rediss://127.0.0.1", "valkeys://localhost":
        assert_works(program.open([f"{start}:{server.port}"], tls_ca_file=ca, **PERSISTENT))


def test_a_certificate_for_a_host_in_the_url_is_good_at_an_announced_ip(program, certs, ca):
    with Cluster(1, cert=certs / "issued.crt") as group:  # It is only for localhost.
        group.vote_at_once()
        master, options = group.master(), {"tls_ca_file": ca, **PERSISTENT}
        # The witness is a stand-in, so the master can be reached only where it is announced.
        nodes = f"{master.id} {master.address}@1 myself,master - 0 0 1 connected 0-16383\n"
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certs / "server.crt", certs / "server.key")

        def testify(connection):
            with context.wrap_socket(connection, server_side=True) as secured:
                while b"nodes" in secured.recv(4096):
                    secured.sendall(f"${len(nodes)}\r\n{nodes}\r\n".encode())

        with listening(testify) as port:
            url = f"rediss+cluster://127.0.0.2:{port},localhost:{port}"
            assert_works(program.open([url], **options))
            for listed in master.url, group.url():
                refusal(program.open([listed], **options), "localhost, not 127.0.0.1")
            for name, words in ("other", "not 127.0.0.1"), ("future", "yet"), ("forged", "CA"):
                master.ask("CONFIG", "SET", "tls-cert-file", certs / f"{name}.crt")
                refusal(program.open([url], **options), f"certificate.*{words}")


def test_a_lease_is_renewed_over_tls(secure, server):
    client = secure(server)
    lock = client.acquire("job", ttl=3000, renew=True)
    assert renewed(server, "job") and lock.held and client.peek("job") is not None


def test_a_server_of_an_unknown_authority_is_not_trusted(secure, server, certs):
    for authority in None, str(certs / "stranger.crt"):
        text = refusal(secure(server, tls_ca_file=authority), "TLS.*(unknown|certificate)").text
        assert "SSL routines" not in text
    assert server.ask("DBSIZE") == 1  # What lets it vote.


def test_an_intermediate_authority_is_trusted_without_its_root(
        secure, server, new_servers, certs, family):
    issued, = new_servers(1, cert=certs / "issued.crt")
    client = secure(issued, tls_ca_file=f"{certs}/issuer.crt")
    if family == "nodejs" and nodejs_needs_root():
        refusal(client, "root certificate is missing")
    else:
        assert_works(client)
    refusal(secure(server, tls_ca_file=f"{certs}/issuer.crt"), "TLS.*certificate")


def test_files_may_have_byte_order_marks_and_crlf(secure, new_servers, certs):
    def joined(*names):
        text = "".join(f"\ufeff{(certs / name).read_text()}\n" for name in names)
        return write("+".join(names), text.replace("\n", "\r\n"))

    server, = new_servers(1, "tls-auth-clients yes", cert=certs / "server.crt")
    own = {"tls_cert_file": joined("client.crt"), "tls_key_file": joined("client.key")}
    for authorities in joined("ca.crt"), joined("stranger.crt", "ca.crt"):
        assert_works(secure(server, tls_ca_file=authorities, **own))


def test_a_wrong_certificate_is_not_trusted(secure, new_servers, certs):
    for name, pattern in {
        "expired": "expired",
        "future": "not yet valid|not valid yet",
        "self": "self.signed|unknown authority",
        "strange": "unknown CA|unknown authority|verify the first certificate|chain|local issuer",
        "other": r"redis\.example",
        "forged": "certificate",
    }.items():
        server, = new_servers(1, cert=certs / f"{name}.crt")
        client = secure(server)
        assert "SSL routines" not in refusal(client, f"TLS.*({pattern})").text
        client.close()


def test_a_server_may_ask_for_the_certificate_of_the_client(secure, new_servers, certs):
    server, = new_servers(1, "tls-auth-clients yes", cert=certs / "server.crt")

    def own(name):
        return {"tls_cert_file": f"{certs}/{name}.crt", "tls_key_file": f"{certs}/{name}.key"}

    assert_works(secure(server, **own("client")))
    refusal(secure(server), "certificate")
    refusal(secure(server, **own("client-strange")), "does not accept the.* certificate|alert")


def test_a_url_without_tls_for_a_port_with_it_gets_a_hint(program, server):
    refusal(program.open([f"redis://{server.address}"], **PERSISTENT), "TLS, write rediss://")


def test_a_url_with_tls_for_a_port_without_it_gets_a_hint(secure, new_servers):
    refusal(secure(new_servers(1)[0], connect_timeout=300), "no TLS")


def test_a_server_that_hangs_in_the_handshake_holds_up_nothing(program, new_servers, certs, ca):
    servers = new_servers(3, cert=certs / "server.crt")
    servers[0].freeze()
    client = program.open([each.url for each in servers], tls_ca_file=ca,
                          **{**PERSISTENT, "connect_timeout": 1000})
    lock = client.acquire("job", ttl=3000, renew=True)
    servers[0].thaw()
    until(lambda: count(servers, "job") == 3)
    assert lock.held


def test_servers_that_are_added_later_are_trusted(program, new_servers, certs, ca):
    old, *new = new_servers(3, cert=certs / "server.crt")
    client = program.open([old.url], tls_ca_file=ca, **PERSISTENT)
    lock = client.acquire("job", ttl=60000)
    client.set_nodes([old.url, "|", *(each.url for each in new)])
    lock.extend()
    client.set_nodes([each.url for each in new])
    old.end()
    lock.extend()


def test_a_client_without_tls_cannot_add_a_server_with_it(program, new_servers, server):
    plain, = new_servers(1)
    with fails("EINVAL", "EUNSUPPORTED") as caught:
        program.open([plain.url]).set_nodes([plain.url, "|", server.url])
    assert "without TLS" in caught.value.text


def test_a_renewed_file_of_authorities_is_read_again(secure, new_servers, certs):
    server, = new_servers(1, cert=certs / "strange.crt")
    client = secure(server, tls_ca_file=write("ca", (certs / "ca.crt").read_bytes()))
    refusal(client, "TLS")
    write("ca", (certs / "stranger.crt").read_bytes())
    assert_works(client)


def test_an_unreadable_file_causes_one_warning_and_is_tried_again(start, server, certs, family):
    os.chmod(write("next", (certs / "ca.crt").read_bytes()), 0)
    if subprocess.run(["env", *UNPRIVILEGED, "test", "!", "-r", "next"]).returncode != 0:
        pytest.skip("root cannot give up its access to all files here")
    program = start(wrapper=UNPRIVILEGED)
    path = write("ca", (certs / "stranger.crt").read_bytes())
    client = program.open([server.url], tls_ca_file=path, trace=True, **PERSISTENT)
    refusal(client, "TLS")
    os.replace("next", path)
    until(lambda: traced(client, "; the previous ones are still used") > 1)
    os.chmod(path, 0o600)
    assert_works(client)
    # An unchanged file is not parsed again, so a program may drop its privileges.
    os.chmod(path, 0)
    log_in_again(client, server)
    assert until(lambda: traced(client, "they were reloaded")) == 1
    assert traced(client, NOT_RELOADED) == 1
    line, = until(lambda: program.warnings(NOT_RELOADED))
    assert re.search(f"(?i){spelled('tls_ca_file', family)}: .*permission denied", line)


def test_a_pipe_does_not_prevent_the_renewal_of_another_file(program, secure, server, certs):
    reader, writer = os.pipe()
    with open(writer, "wb") as pipe:
        pipe.write((certs / "client.key").read_bytes())
    with open(reader, "rb"):
        client = secure(server, tls_ca_file=write("ca", (certs / "stranger.crt").read_bytes()),
                        tls_cert_file=f"{certs}/client.crt",
                        tls_key_file=f"/proc/{os.getpid()}/fd/{reader}")
    write("ca", (certs / "ca.crt").read_bytes())
    assert_works(client)
    assert not program.warnings(NOT_RELOADED)


def test_the_last_authorities_count_while_their_file_is_unusable(secure, server, certs):
    client = secure(server, tls_ca_file=write("ca", (certs / "ca.crt").read_bytes()))
    lock = client.acquire("job", ttl=60000)
    for spoil in [
        lambda: write("next", "half a file"),
        lambda: write("next", ""),
        # If it were read, the server would no longer be trusted.
        lambda: padded("next", certs / "stranger.crt", FILE_MAX + 1),
        lambda: os.symlink("/dev/zero", "next"),
        lambda: os.mkfifo("next"),
    ]:
        spoil()
        os.replace("next", "ca")
        log_in_again(client, server)
    with open("ca", "r+b", buffering=0):  # Now the pipe has a writer, which stays silent.
        log_in_again(client, server)
    assert lock.held


def test_the_authorities_may_come_from_a_pipe(secure, server, certs):
    secure(server)  # Now the program is running.
    reader, writer = os.pipe()

    def write_late():
        with open(writer, "wb") as pipe:
            pipe.write((certs / "ca.crt").read_bytes())

    with open(reader, "rb"):
        threading.Timer(0.3, write_late).start()
        client = secure(server, tls_ca_file=f"/proc/{os.getpid()}/fd/{reader}")
        assert_works(client)
        log_in_again(client, server)


def test_an_unusable_file_is_named_at_once(secure, server, certs, family):
    own = {"tls_cert_file": f"{certs}/client.crt", "tls_key_file": f"{certs}/client.key"}
    os.mkfifo("pipe")
    files = {
        "missing": "(?i)no such file",
        str(certs): "directory|no PEM",
        f"{certs}/garbage.pem": "PEM",
        "pipe": "no PEM|without a writer",
        "/dev/zero": "larger than 16 MiB",
        padded("over", certs / "ca.crt", FILE_MAX + 1): "larger than 16 MiB",
        padded("huge", certs / "ca.crt", 300_000_000): "larger than 16 MiB",
    }
    for option, path, pattern in [
        *((option, *each) for option in ("tls_ca_file", *own) for each in files.items()),
        ("tls_key_file", f"{certs}/another.key", "match|belong|not the key"),
        ("tls_key_file", f"{certs}/encrypted.key", "passphrase|private key"),
    ]:
        text = invalid(secure, server, **{**own, option: path})
        assert spelled(option, family).lower() in text.lower() and re.search(pattern, text)
        # The C library names only the option.
        assert family in ("c", "python") or path in text


def test_a_file_may_have_16_mib(secure, server, ca):
    secure(server, tls_ca_file=padded("full", ca, FILE_MAX)).close()


def test_unused_files_cause_one_warning_for_each_client(start, new_servers, place, family):
    server, = new_servers(1, "requirepass sesame")
    urls, missing = [f"redis://:sesame@{server.address}"], str(place / "missing")
    path = write("settings", f"nodes = {urls[0]}\ntls-ca = {missing}\n")
    program = start(REDLOCK_CONFIG=path)
    for number, (servers, options, name) in enumerate([
        (urls, {"tls_ca_file": missing}, spelled("tls_ca_file", family)),
        (urls, {"tls_ca_file": missing}, spelled("tls_ca_file", family)),
        (urls, {"tls_cert_file": missing, "tls_key_file": missing},
         spelled("tls_cert_file", family)),
        (None, {}, f"{path}: line 2: tls-ca"),
        (None, {"tls_ca_file": missing + "2"}, spelled("tls_ca_file", family)),
    ]):
        client = program.open(servers, **options, **PERSISTENT)
        assert_works(client)
        client.set_nodes(servers)
        client.close()
        line, = until(lambda: program.warnings("TLS settings")[number:])
        assert re.search(f"(?i){re.escape(name)}: {UNUSED}", line)


def test_files_that_one_server_uses_cause_no_warning(program, server, new_servers, ca):
    client = program.open([new_servers(1)[0].url, server.url], tls_ca_file=ca, **PERSISTENT)
    assert_works(client)
    client.close()
    assert program.log == ""
