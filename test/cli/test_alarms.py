"""Each alarm of docs/operations.md rings in the situation that it names, and at no other time."""

import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import time

import pytest

import manual
from built import CLIENT
from processes import PATIENCE_S, read, redlock, start, until
from servers import holding_writes

TABLE = manual.text("docs/operations.md").partition("### Alerts")[2].partition("\n### ")[0]
ALARMS = re.findall(r"^\| `(.*?)`.* \|", TABLE, re.MULTILINE)
# The table is for three servers. The tests have five, and do what the page says for that case.
ALARMS = [alarm.replace("<= 2", "<= 3") for alarm in ALARMS]


def alarm_for(start):
    """Return the alarm whose expression begins with @start."""
    return next(alarm for alarm in ALARMS if alarm.startswith(start))


CAN_VOTE = alarm_for("sum without (node) (redlock_node_can_vote)")
VOTERS = alarm_for("redlock_voters")
UNWRITTEN = alarm_for("time() - node_textfile_mtime_seconds")
NO_QUORUM = alarm_for('rate(redlock_refusals_total{reason="no_quorum"}')
RUN_NO_QUORUM = alarm_for("redlock_run_no_quorum")
LOSSES = alarm_for("rate(redlock_losses_total")
RUN_LOST = alarm_for("redlock_run_lost")
TIMEOUTS = alarm_for("rate(redlock_node_timeouts_total")
DEBTS = alarm_for("redlock_node_debts")
AGE = alarm_for("redlock_oldest_lease_age_seconds")
MAX_HOLD = alarm_for("redlock_run_max_hold_reached")
WAIT_TIMEOUTS = alarm_for("rate(redlock_wait_timeouts_total")
LONG_WAITS = alarm_for("rate(redlock_wait_seconds_total")
SAMPLE = re.compile(r'^(\w+(?:\{.*\})?) ([0-9.]+)$', re.MULTILINE)
CRON_FILE = "redlock_voters.prom"
pytestmark = pytest.mark.skipif(
    not shutil.which("promtool"), reason="promtool is missing: install prometheus"
)


class Client:
    """A program that goes on running, and has numbers for Prometheus."""

    def __init__(self, servers, name="job", ttl_ms=10000, node_timeout_ms=5000, login=""):
        urls = [f"redis://{login}{server.address}" for server in servers]
        words = [CLIENT, name, str(ttl_ms), str(node_timeout_ms), *urls]
        pipe = subprocess.PIPE
        self.process = subprocess.Popen(words, stdin=pipe, stdout=pipe, text=True)

    def begin(self, line):
        self.process.stdin.write(line + "\n")
        self.process.stdin.flush()

    def end(self):
        return self.process.stdout.readline().strip()

    def do(self, line):
        self.begin(line)
        return self.end()

    def stats(self):
        self.begin("stats")
        return "".join(iter(self.process.stdout.readline, "\n"))

    def close(self):
        self.process.stdin.close()
        self.process.wait(PATIENCE_S)


@pytest.fixture
def client(nodes):
    """Starts clients, which are connected then."""
    clients = []

    def open_one(**options):
        clients.append(Client(nodes, **options))
        assert clients[-1].do("look") == "REDLOCK_OK"
        return clients[-1]

    yield open_one
    for server in nodes:
        server.thaw()
    for one in clients:
        one.close()


class Prometheus:
    """Reads all metrics once per simulated minute."""

    def __init__(self, *clients):
        self.clients = clients
        self.minutes = []

    def scrape(self):
        texts = [client.stats() for client in self.clients]
        texts += [path.read_text(encoding="utf-8") for path in pathlib.Path().glob("*.prom")]
        self.minutes.append(dict(sample for text in texts for sample in SAMPLE.findall(text)))
        return self

    def scrape_until(self, condition):
        """Read until the condition holds. Readings that fail it are discarded."""
        until(lambda: condition(self.scrape().minutes[-1]) or not self.minutes.pop())

    def series(self):
        """As promtool wants them. What is not there any more is no value."""
        names = dict.fromkeys(name for minute in self.minutes for name in minute)
        for name in names:
            values = " ".join(minute.get(name, "stale") for minute in self.minutes)
            yield {"series": name, "values": values}
        if os.path.exists(CRON_FILE):
            written_s = 60 * (len(self.minutes) - 1) - (time.time() - os.stat(CRON_FILE).st_mtime)
            name = f'node_textfile_mtime_seconds{{file="/var/lib/{CRON_FILE}"}}'
            yield {"series": name, "values": f"{written_s:.0f}x{len(self.minutes)}"}

    def expect(self, *wanted):
        """These alarms ring now, and no others."""
        assert set(wanted) <= set(ALARMS)
        tests = [
            {
                "expr": f"count({alarm}) > bool 0 or vector(0)",
                "eval_time": f"{len(self.minutes) - 1}m",
                "exp_samples": [{"labels": "{}", "value": int(alarm in wanted)}],
            }
            for alarm in ALARMS
        ]
        group = {"interval": "1m", "input_series": list(self.series()), "promql_expr_test": tests}
        # What is JSON is YAML, too.
        pathlib.Path("alarms.yml").write_text(json.dumps({"tests": [group]}), encoding="utf-8")
        words = ["promtool", "test", "rules", "alarms.yml"]
        result = subprocess.run(words, capture_output=True, text=True, check=False)
        assert result.returncode == 0, result.stdout + result.stderr


def count_voters():
    """What the page lets cron do."""
    [script] = manual.blocks("docs/operations.md", "sh", containing=CRON_FILE)
    script = script.replace("redlock status", '"$REDLOCK_TOOL" status')
    script = script.replace("/var/lib/prometheus/node-exporter/", "")
    subprocess.run(["sh", "-c", script], check=True)


@contextlib.contextmanager
def full(servers):
    """Leave the servers without free memory."""
    for server in servers:
        server.ask("CONFIG", "SET", "maxmemory", 1)
    try:
        yield
    finally:
        for server in servers:
            server.ask("CONFIG", "SET", "maxmemory", 0)


def test_no_alarm_rings_while_all_is_well(client):
    program = client()
    prometheus = Prometheus(program)
    tool = start("run --stats run.prom other sleep 600")
    until(lambda: read("run.prom"))
    for _ in range(3):
        count_voters()
        assert (program.do("lock 0"), program.do("unlock")) == ("REDLOCK_OK", "REDLOCK_OK")
        prometheus.scrape().expect()
    tool.end()
    prometheus.scrape().expect()


def test_servers_that_take_no_keys_ring_though_they_are_connected(nodes, client):
    program = client()
    prometheus = Prometheus(program).scrape()
    with full(nodes[:3]):
        assert program.do("lock 300") == "REDLOCK_ENOQUORUM"
        assert redlock("run -n --stats run.prom job true").code == 69
        count_voters()
        prometheus.scrape().expect(CAN_VOTE, VOTERS, NO_QUORUM, RUN_NO_QUORUM)


def test_a_command_that_has_its_lock_tells_of_full_servers_too(nodes):
    start("run --stats run.prom job sleep 600")
    until(lambda: read("run.prom"))
    prometheus = Prometheus().scrape()
    prometheus.expect()
    with full(nodes[:2]):
        until(lambda: len(re.findall("^redlock_node_can_vote.* 0$", read("run.prom"), re.M)) == 2)
        prometheus.scrape().expect(CAN_VOTE)


def test_two_servers_that_are_down_ring_before_the_third_is(client, new_nodes):
    servers = new_nodes(5, old=True)
    program = Client(servers)
    assert program.do("look") == "REDLOCK_OK"
    prometheus = Prometheus(program).scrape()
    for server in servers[:2]:
        server.end()
    assert (program.do("look"), program.do("lock 0")) == ("REDLOCK_OK", "REDLOCK_OK")
    count_voters()
    prometheus.scrape().expect(CAN_VOTE, VOTERS)
    program.close()


def test_a_job_of_cron_that_has_stopped_rings(nodes):
    count_voters()
    long_ago = time.time() - 600
    os.utime(CRON_FILE, (long_ago, long_ago))
    Prometheus().scrape().expect(UNWRITTEN)


def test_lost_leases_ring(nodes, client):
    program = client(ttl_ms=3000)
    tool = start("run --ttl 1s --stats run.prom other sleep 600")
    until(lambda: read("run.prom"))
    assert program.do("lock 0") == "REDLOCK_OK"
    prometheus = Prometheus(program).scrape()
    for server in nodes[:3]:
        server.ask("SET", "job", "another", "PX", 60000)
        server.ask("SET", "other", "another", "PX", 60000)
    assert tool.wait().code == 79
    until(lambda: 'redlock_losses_total{client="job"} 1' in program.stats())
    prometheus.scrape().expect(LOSSES, RUN_LOST)


def test_a_stuck_holder_and_its_waiters_ring(client):
    holder, waiter = client(), client()
    prometheus = Prometheus(holder).scrape()
    waiting = Prometheus(waiter).scrape()
    assert (holder.do("lock 0"), waiter.do("lock 700")) == ("REDLOCK_OK", "REDLOCK_ETIMEDOUT")
    prometheus.scrape().expect()
    waiting.scrape().expect(WAIT_TIMEOUTS)
    # The same, if each millisecond had been a second.
    for minute in prometheus.minutes[-1], waiting.minutes[-1]:
        minute.update({k: f"{float(v) * 1000}" for k, v in minute.items() if "seconds" in k})
    prometheus.expect(AGE)
    waiting.expect(WAIT_TIMEOUTS, LONG_WAITS)


def test_a_job_that_runs_too_long_rings(nodes):
    assert redlock("run --max-hold 500ms --stats run.prom job sleep 600").code == 124
    Prometheus().scrape().expect(MAX_HOLD)


def test_a_server_that_does_not_answer_rings(nodes, client):
    program = client(node_timeout_ms=200)
    prometheus = Prometheus(program).scrape()
    nodes[0].freeze()
    assert program.do("look") == "REDLOCK_OK"
    prometheus.scrape().expect(TIMEOUTS)


def test_servers_that_grant_too_slowly_ring(nodes, client):
    program = client(ttl_ms=1000)
    prometheus = Prometheus(program).scrape()
    with holding_writes(nodes):
        assert program.do("lock 0") == "REDLOCK_ENOQUORUM"
        prometheus.scrape().expect(NO_QUORUM)


@contextlib.contextmanager
def without(servers, *rights):
    """Remove rights from the user of the clients."""
    for server in servers:
        server.ask("ACL", "SETUSER", "few", "on", ">pw", "~*", "&*", "+@all", *rights)
    yield
    for server in servers:
        server.ask("ACL", "DELUSER", "few")


def test_a_server_that_does_not_confirm_releases_rings(nodes, client):
    with without(nodes, "+@all"), without(nodes[:1], "-del"):
        program = client(login="few:pw@")
        prometheus = Prometheus(program).scrape()
        assert (program.do("lock 0"), program.do("unlock")) == ("REDLOCK_OK", "REDLOCK_OK")
        # Between two tries to release it there.
        labels = f'{{client="job",node="{nodes[0].address}"}}'
        wanted = {f"redlock_node_debts{labels}": "1", f"redlock_node_in_flight{labels}": "0"}
        prometheus.scrape_until(lambda minute: wanted.items() <= minute.items())
        prometheus.expect(DEBTS)


def test_clients_that_may_not_queue_are_counted_without_an_alarm(nodes, client):
    with without(nodes, "-subscribe"):
        holder, waiter = client(), client(login="few:pw@")
        for server in nodes:
            server.ask("ACL", "LOG", "RESET")
        prometheus = Prometheus(holder, waiter).scrape()
        assert holder.do("lock 0") == "REDLOCK_OK"
        waiter.begin("lock 60000")
        for server in nodes:
            until(lambda: "subscribe" in str(server.ask("ACL", "LOG")))
        holder.do("unlock")
        assert waiter.end() == "REDLOCK_OK"
        prometheus.scrape().expect()
        assert re.search(r'^redlock_waits_total.*way="pauses".* 1$', waiter.stats(), re.MULTILINE)
