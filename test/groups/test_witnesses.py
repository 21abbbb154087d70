"""Logging in to witnesses, and what a user sees when they are misconfigured or misbehave."""

import contextlib
import socketserver
import threading

import pytest
from processes import redlock
from servers import Server

UNAVAILABLE = 69
SECRET = "witness-secret"
QUESTIONS = ("myid", "master", "get-master-addr-by-name", "sentinels")


def run(url, *options):
    return redlock("run -n --node", url, *options, "job", "true")


def refusal(url):
    result = run(url)
    assert result.code == UNAVAILABLE
    assert SECRET not in result.err + redlock("status --node", url).out
    return result.err


def test_sentinels_get_the_credentials_of_the_master_only_if_they_ask(new_sentinels, place):
    (place / "password").write_text(SECRET + "\n")
    (place / "password").chmod(0o600)
    for sentinel_password in (None, SECRET):
        group = new_sentinels(password=SECRET, sentinel_password=sentinel_password)
        group.vote_at_once()
        assert run(group.url(sentinel_password=None)).code == 0
        bare = group.url(login="", sentinel_password=None)
        assert run(bare, "--credentials-file", "password").code == 0


def test_a_missing_or_wrong_password_names_the_parameter(new_sentinels):
    group = new_sentinels(sentinel_password="right")
    for password in (None, SECRET):
        assert "?sentinel_password=PASSWORD" in refusal(group.url(sentinel_password=password))


@pytest.mark.parametrize("line", ["status --node {} job", "run -vn --node {} job true"])
@pytest.mark.parametrize("mixed", [False, True], ids=["alone", "after another node"])
def test_a_name_after_a_sentinel_password_is_shown_only_after_a_login(new_sentinels, line, mixed):
    group = new_sentinels(sentinel_password="open job")
    group.vote_at_once()
    if mixed:
        other = group.launch(Server, None)
        other.vote_at_once()
        line = line.replace("--node", f"--node redis://{other.address} --node")
    for password, shown in ("open", False), ("open job", True):
        result = redlock(line.format(group.url(sentinel_password=password)))
        assert (result.code == 0, "job:" in result.out + result.err) == (shown, shown)


def test_each_missing_permission_is_named(new_sentinels):
    group = new_sentinels()
    group.vote_at_once()
    url = group.url(sentinel_username="app", sentinel_password=SECRET)
    for missing in (*QUESTIONS, None):
        rules = [f"+sentinel|{name}" for name in QUESTIONS if name != missing]
        for sentinel in group.sentinels:
            sentinel.ask("ACL", "SETUSER", "app", "reset", "on", f">{SECRET}", *rules)
        if missing:
            assert f"lacks the permission +sentinel|{missing}." in refusal(url)
    assert run(url).code == 0


def test_a_url_that_leads_to_something_else_is_explained(new_sentinels):
    group = new_sentinels(replicas=2)
    assert "for a master of that name" in refusal(group.url().replace("/main", "/other"))
    assert "does not answer as a Sentinel." in refusal(group.url(group.servers))
    for server in (group.servers[0], group.sentinels[0]):
        assert "not answer as a Cluster server" in refusal(f"redis+cluster://{server.address}")


def test_one_sentinel_under_two_names_is_one_witness(new_sentinels):
    group = new_sentinels()
    group.vote_at_once()
    first, second, third = group.sentinels
    url = f"redis+sentinel://{first.address},localhost:{first.port},{second.address}/main"
    second.end()
    assert run(url).code == 0  # The third one is found through the first.
    third.end()
    assert "confirmed by 1 of 3 Sentinels" in refusal(url)


def test_a_loopback_address_from_another_machine_is_not_followed(new_sentinels):
    group = new_sentinels()
    group.vote_at_once()
    # Linux routes this address to the loopback interface, but the library takes it for remote.
    assert "at a loopback address" in refusal(group.url().replace("127.0.0.1", "0.0.0.0"))


def test_the_largest_group_works_and_a_larger_one_is_refused(new_sentinels):
    group = new_sentinels(sentinels=33)
    group.vote_at_once()
    master, url = group.master(), group.url(group.sentinels[:3])

    def announce(number):
        hello = f"127.0.1.{number},{master.port},{number:040},0,main,127.0.0.1,{master.port},0"
        group.sentinels[0].ask("PUBLISH", "__sentinel__:hello", hello)

    for number in range(34, 65):
        announce(number)
    assert run(url).code == 0
    announce(65)
    assert "there are 65 Sentinels, and the largest supported group has 64" in refusal(url)


def test_sentinels_before_redis_6_2_are_refused(mock):
    url = mock("sentinel", b"+OK\r\n-ERR Unknown sentinel subcommand 'myid'\r\n")
    assert "Redis 6.2 or later" in refusal(url)
    url = mock("sentinel", b"-ERR wrong number of arguments for 'auth' command\r\n")
    assert "Redis 6.2 or later" in refusal(url + "&sentinel_username=app")


def test_witnesses_without_a_password_ignore_one(new_sentinels, new_cluster):
    sentinels, cluster = new_sentinels(), new_cluster()
    sentinels.vote_at_once()
    cluster.vote_at_once()
    assert run(sentinels.url(sentinel_password=SECRET)).code == 0
    assert run(cluster.url(login=f":{SECRET}")).code == 0


def test_a_master_that_is_ahead_of_its_cluster_is_named_as_the_cause(mock):
    def cluster_nodes(own, hosts):
        text = ""
        for number, host in enumerate(hosts):
            flags, epoch = ("myself,master", 9) if host == own else ("master", number)
            slots = "" if number else " 0-16383"
            text += f"{number:040} {host}@1 {flags} - 0 0 {epoch} connected{slots}\n"
        return f"${len(text)}\r\n{text}\r\n".encode()

    # Only the master is listed, so it answers before the others.
    url = mock("cluster", cluster_nodes).replace(f":{SECRET}@", "").split(",")[0]
    assert "2 of 3 Cluster servers, but reports a later epoch" in refusal(url)


@pytest.fixture
def mock():
    """Starts three witnesses that send @reply to whatever they receive, and returns their URL.
    @reply may be a function of the witness's own address and of all three."""

    def start(kind, reply):
        class Handler(socketserver.BaseRequestHandler):
            def handle(self):
                own = f"127.0.0.1:{self.server.server_address[1]}"
                with contextlib.suppress(OSError):
                    while self.request.recv(4096):
                        self.request.sendall(reply(own, hosts) if callable(reply) else reply)

        hosts = []
        for _ in range(3):
            server = stack.enter_context(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler))
            threading.Thread(target=server.serve_forever, args=(0.01,)).start()
            stack.callback(server.shutdown)
            hosts.append(f"127.0.0.1:{server.server_address[1]}")
        if kind == "cluster":
            return f"redis+cluster://:{SECRET}@{','.join(hosts)}"
        return f"redis+sentinel://{','.join(hosts)}/main?sentinel_password={SECRET}"

    with contextlib.ExitStack() as stack:
        yield start


BAD_REPLIES = {
    "password": (f"-ERR no {SECRET} \033[2J\r\n".encode(), "ERR no *** ?[2J"),
    "wrong type": (b"+OK\r\n:1\r\n", "unexpected reply"),
    "another protocol": (b"HTTP/1.1 400 Bad Request\r\n", "unexpected reply"),
    "huge array": (b"+OK\r\n*2000000000\r\n", "unexpected reply"),
    "huge string": (b"+OK\r\n$9000000\r\n" + b"a" * 9000000 + b"\r\n", "too long"),
    "half a reply": (b"+OK\r\n$40\r\nabc", "no answer"),
}


@pytest.mark.parametrize("kind", ["sentinel", "cluster"])
@pytest.mark.parametrize("name", BAD_REPLIES)
def test_a_bad_reply_is_reported_without_the_password(mock, kind, name):
    reply, words = BAD_REPLIES[name]
    assert words in refusal(mock(kind, reply))


def test_a_cluster_of_a_thousand_servers_is_refused(mock):
    line = "{:040} :0@0 {} - 0 1700000000000 1 connected\n"
    text = "".join(line.format(n, "master" if n else "myself,master") for n in range(1000))
    reply = f"+OK\r\n${len(text)}\r\n{text}\r\n".encode()
    assert "there are 1000 Cluster servers" in refusal(mock("cluster", reply))


def test_a_server_of_another_cluster_at_the_masters_address_does_not_vote(mock, new_cluster):
    stranger = new_cluster(1, password=SECRET)
    stranger.vote_at_once()
    text = f"other {stranger.master().address}@1 myself,master - 0 0 1 connected 0-16383\n"
    reply = f"+OK\r\n${len(text)}\r\n{text}\r\n".encode()
    assert "does not agree on this master" in refusal(mock("cluster", reply))
