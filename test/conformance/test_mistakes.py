"""One table of operators' mistakes. Every language and the command must name the cause once for all
servers, and end with the same next step."""

import dataclasses
import os
import re
import subprocess
from collections.abc import Callable

import pytest

from connections import listening, refusal
from processes import until
from program import Failure, fails
from project import COMMAND, has
from servers import supports

# Words of the servers' errors in the user's own names must not change the advice.
NAME = "app:OOM cluster NOAUTH"


@dataclasses.dataclass
class Mistake:
    cause: str  # A pattern.
    step: str  # A pattern for the end of the message.
    url: str = "redis://127.0.0.1:{port}"
    prepare: Callable = lambda server: None
    cert: str = ""
    reachable: bool = True
    readable: bool = False  # A peek works in spite of it.
    needs: str = ""


def asks(*commands):
    return lambda server: [server.ask(*command.split()) for command in commands]


APP = "redis://app:sesame@127.0.0.1:{port}"
TLS = "rediss://localhost:{port}"
USER = "ACL SETUSER app on >sesame &* +@all"
MISTAKES = {
    "closed port": Mistake("[Cc]onnection refused", "start the server .* in its URL",
                           prepare=lambda server: server.end(), reachable=False),
    "no socket": Mistake("[Nn]o such file", "correct the path in its URL",
                         "unix://{place}/cluster-OOM-{port}", reachable=False),
    "web server": Mistake("Protocol error", "a Redis or Valkey server is there",
                          "redis://127.0.0.1:{web}"),
    "no password": Mistake("requires a password", "redis://:PASSWORD@HOST",
                           prepare=asks("CONFIG SET requirepass sesame")),
    "wrong password": Mistake("WRONGPASS", "correct the user or password .* credentials file", APP),
    "wrong database": Mistake("DB index", "correct the database number at the end of its URL",
                              "redis://127.0.0.1:{port}/99"),
    "command denied": Mistake(r"permission \+eval", "with ACL SETUSER", APP,
                              asks(f"{USER} ~* -eval -evalsha")),
    "key denied": Mistake("redlock:incarnation", "key format.*", APP, asks(f"{USER} ~app:*")),
    "replica": Mistake("is a replica", "list its master instead, or use .* URL",
                       prepare=lambda server: server.ask("REPLICAOF", "127.0.0.1", server.port)),
    "memory full": Mistake("OOM command", "raise maxmemory", readable=True,
                           prepare=asks("CONFIG SET maxmemory 1")),
    "replicas missing": Mistake("NOREPLICAS", "min-replicas-to-write 0", readable=True,
                                prepare=asks("CONFIG SET min-replicas-to-write 1"),
                                needs="min-replicas-to-write in scripts"),
    # localhost may have two addresses, and `redlock status` does not wait for two timeouts.
    "TLS to a plain port": Mistake("no TLS on that port", "or give its TLS port",
                                   "rediss://127.0.0.1:{port}"),
    "unknown authority": Mistake("unknown CA", "set tls-ca to the certificate of its CA", TLS,
                                 cert="strange"),
    "other host name": Mistake("certificate is for", "host names in its URL, .* this host", TLS,
                               cert="other"),
    "expired certificate": Mistake("has expired", "renew the server's certificate", TLS,
                                   cert="expired"),
    "no client certificate": Mistake("client certificate", "set tls-cert and tls-key .* its key",
                                     TLS, asks("CONFIG SET tls-auth-clients yes"), cert="server"),
}


@pytest.fixture
def web_ports():
    def serve(connection):
        while connection.recv(4096):
            connection.sendall(b"HTTP/1.1 400 Bad Request\r\n\r\n")

    with listening(serve) as first, listening(serve) as second, listening(serve) as third:
        yield first, second, third


def check(text, mistake):
    print(text)
    outcome, step = text.rstrip().split(". Next: ")
    assert "too few nodes can vote (2 of 3 needed); " in outcome
    assert len(re.findall(mistake.cause, outcome)) == 1
    assert re.search(f"{mistake.step}$", step)
    group, = (part for part in outcome.split("; ") if re.search(mistake.cause, part))
    assert ("unreachable" in group) != mistake.reachable
    assert "sesame" not in text


def failure_of(call, mistake):
    """A busy machine may need another try, because a server has not answered in time."""
    def attempt():
        try:
            text = call()
        except Failure as failure:
            assert "ENOQUORUM" in failure.codes
            text = failure.text
        print(text)
        return re.search(mistake.cause, text) and "in time" not in text and text

    return until(attempt)


@pytest.mark.parametrize("mistake", MISTAKES.values(), ids=MISTAKES)
def test_a_mistake_is_named_with_its_remedy(
        request, program, new_servers, web_ports, place, language, mistake):
    if mistake.needs and not supports(mistake.needs):
        pytest.skip(f"this server lacks {mistake.needs}")
    certs = request.getfixturevalue("certs") if mistake.url.startswith("rediss:") else None
    ca = {"tls_ca_file": str(certs / "ca.crt")} if certs else {}
    servers = new_servers(3, cert=certs / f"{mistake.cert}.crt" if mistake.cert else None)
    for server in servers:
        mistake.prepare(server)
    urls = [mistake.url.format(port=server.port, place=place, web=web)
            for server, web in zip(servers, web_ports)]

    client = program.open(urls, **ca)
    check(failure_of(lambda: client.acquire(NAME, wait=0), mistake), mistake)
    check(failure_of(lambda: client.acquire(NAME, wait=0, permits=2), mistake), mistake)
    if not mistake.readable:
        check(failure_of(lambda: client.peek(NAME), mistake), mistake)

    def command(verb, *arguments):
        options = [f"--tls-ca={path}" for path in ca.values()]
        done = subprocess.run(
            [COMMAND, verb, *options, *arguments],
            env={**os.environ, "REDLOCK_NODES": ",".join(urls)},
            capture_output=True, text=True, check=False)
        assert done.returncode == 69
        return done.stdout + done.stderr

    if language == "c" and has("cli"):
        check(failure_of(lambda: command("run", "-n", NAME, "true"), mistake), mistake)
        table = failure_of(lambda: command("status"), mistake)
        assert (" down " in table) != mistake.reachable


def test_the_next_step_is_the_one_that_helps_most_servers(program, new_servers):
    stopped, *others = servers = new_servers(5, "requirepass sesame")
    stopped.end()
    client = program.open([server.url for server in servers])
    text = refusal(client, ", ".join(server.address for server in others) + ": ").text
    assert f"{stopped.address}: unreachable" in text
    assert text.endswith(". Next: put its password into its URL: redis://:PASSWORD@HOST")


def test_a_peek_at_other_data_names_its_type_as_the_cause(client, servers):
    for server in servers:
        server.ask("HSET", "job", "field", "value")
    with fails("ENOQUORUM") as caught:
        client.peek("job")
    assert caught.value.text.count("WRONGTYPE") == 1 and "no answer" not in caught.value.text
