"""The benchmarks run, and their figures add up. These tests do not check any speed."""

import collections
import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import threading
from unittest import mock
from xml.etree import ElementTree

import pytest

import compare_etcd
import features
import instructions
import manual
import minority
import project
import results_page
import saturation
import transfers
from compare_libraries import play_script, scripts
from contended_lock import hand_overs_us
from relay import delayed_urls
from tables import beside, compared, with_ratio
from testbed import (
    BENCH, Failure, Figures, Testbed, add_tls_ports, certificates, converse, local_testbed,
)  # fmt: skip

Testbed.__test__ = False  # Because of its name, pytest would take it for a class of tests.
pytestmark = pytest.mark.skipif(project.has("sanitizers"), reason="a sanitizer build has no proxy")
needs_tls = pytest.mark.skipif(not (project.has("tls") and shutil.which("openssl")),
                               reason="needs a build with TLS, and the openssl command")

HERE = pathlib.Path(__file__).resolve().parent
CYCLES = {"cycles": 60}
RESULTS = manual.text("docs/benchmark-results.md")
# Every password here contains this.
SECRET = "s3cret"
UNITS = {"µs": 1, "ms": 1e3, "s": 1e6}


@pytest.fixture(scope="module")
def testbed():
    with local_testbed() as started:
        yield started


def ranks(figures, step):
    return [figures[f"{step}_{rank}_us"] for rank in ("p50", "p99", "p999")]


def test_contenders_under_each_condition(testbed):
    for condition in ("healthy", "hung1", "hung2", "dead1", "slow1", "rtt"):
        for who, commands in {"floor": 10, "ping": 5, "unchecked": 10, "ours": 0}.items():
            figures = testbed.play(who, condition, in_flight=20, **CYCLES)
            assert 0 < ranks(figures, "acquire")[0], figures
            assert ranks(figures, "cycle") == sorted(ranks(figures, "cycle")), figures
            if condition == "healthy" and commands:
                assert figures["commands_per_cycle"] == commands, figures
            if condition == "rtt":
                # Nothing comes sooner than the proxy lets it through.
                assert ranks(figures, "acquire")[0] >= 6000, figures


def commands_per_cycle(testbed, who, *words):
    """What the last server has run, including the commands in scripts."""
    seen = []

    def look():
        stats = testbed.servers.facts(4, "commandstats")
        seen.append({name[8:]: int(re.search(r"\d+", text)[0]) for name, text in stats.items()})

    node = testbed.nodes[0]
    servers = f"durable={int(node['durable'])}", f"major={node['version'].split('.')[0]}"
    command = [BENCH, who, testbed.urls[4], "cycles=200", *servers, *words]
    assert converse(command, {"begin": look, "end": look})["errors"] == 0
    counts = {name: round((count - seen[0].get(name, 0)) / 200) for name, count in seen[1].items()}
    return {name: count for name, count in counts.items() if count}


@pytest.mark.parametrize("durable", [False, True])
def test_the_baseline_sends_the_commands_of_the_library(durable):
    with local_testbed(durable) as testbed:
        whos = "ours", "floor", "unchecked"
        ours, floor, plain = (commands_per_cycle(testbed, who) for who in whos)
    assert ours == floor and "info" in ours and "info" not in plain
    assert any(name.startswith("config") for name in floor) == durable


def test_every_interface_does_what_the_row_of_a_feature_says(testbed):
    """Each feature is recognized by what it makes a server do."""
    signs = {
        "plain": lambda ran: ran["del"] > 0.75 * ran["set"] and not ran["zadd"],
        "fenced": lambda ran: ran["set"] > 1.75 * ran["del"] > 0,
        "shared": lambda ran: ran["pexpireat"] > 0,
        "names": lambda ran: ran["pttl"] > 1.5 * ran["del"] > ran["evalsha"],
        "most-names": lambda ran: ran["del"] > 7 * ran["evalsha"],
        "extend": lambda ran: ran["pexpire"] > 5 * ran["set"],
        "peek": lambda ran: ran["evalsha"] > 0 == ran["del"],
        "contended": lambda ran: ran["zpopmin"] > 0,
    }
    for interface, driver in features.drivers(list(features.INTERFACES), testbed, 0.1).items():
        for name, is_as_expected in signs.items():
            testbed.servers.ask(0, "CONFIG", "RESETSTAT")
            numbers = features.all_features()[name][1]
            words = [f"{word}={value}" for word, value in numbers.items()]
            assert features.play(testbed, driver(testbed.urls[:1], "4", words)) > 0
            ran = collections.Counter({
                command[8:]: int(re.search(r"\d+", text)[0])
                for command, text in testbed.servers.facts(0, "commandstats").items()
            })  # fmt: skip
            assert is_as_expected(ran), (interface, name, ran)


def test_features_are_compared_with_a_plain_asynchronous_cycle():
    locks = "--ttl 7000 --name-bytes 300 --names 9 --permits 64 --in-flight 3".split()
    said = bench("features", "--quick", "--seconds", "0.02", "--only", "blocking", *locks)
    assert said.returncode == 0 and len(documented(said)) == 1
    _, *rows = next(tables(said.stdout))
    titles = [title for title, _ in features.all_features(9, 64).values()]
    assert [row[3] for row in rows] == 2 * titles
    assert [row[4] for row in rows if row[3] == "plain"] == ["1.00", "1.00"]
    assert "--only accepts" in bench("features", "--only", "ruby").stderr


def test_growth(testbed):
    assert testbed.play("patient", **CYCLES)["cycles_per_s"] > 0
    for who in ("held", "waiting", "idle"):
        figures = testbed.play(who, others=30, ms=100, **CYCLES)
        assert figures["lock_heap_bytes"] > 0 and figures["client_cpu_percent"] > 0, figures


def test_contention(testbed):
    for who in ("polling", "contend"):
        # Run for longer than the node timeout, because the first split vote waits for the
        # hung node.
        figures = testbed.play(who, "hung1", processes=3, waiters=7, ms=1500)
        # The index is at least 1 / 7, and is printed with six digits.
        assert 0.1428 <= figures["jain"] <= 1.0001 and figures["wait_p50_us"] > 0, figures


def test_saturated_locks_and_semaphores_stay_within_their_limits(testbed: Testbed) -> None:
    assert round(saturation.SEMAPHORES[-1].limits["in_use_limit"], 1) == 61.5
    with delayed_urls(testbed.urls, saturation.ROUND_TRIP_MS) as urls:
        for kind, permits in (("fenced", 1), ("semaphore", 3)):
            figures = saturation.play(testbed, urls, saturation.Setting(kind, permits, 6, 20), 1)
            assert 0 < figures["in_use"] <= permits and figures["scripts_per_grant"] > 0, figures
            # Nothing comes sooner than the relay lets it through.
            assert figures["wait_max_us"] >= 1000 * saturation.ROUND_TRIP_MS, figures
            assert ("handover_trips" in figures) == (kind == "fenced"), figures


def test_every_kind_of_lock_is_measured_beside_a_frozen_server(testbed: Testbed) -> None:
    for load in minority.WORKLOADS:
        for kind in minority.KINDS.keys() - {minority.REDSYNC}:
            figures = minority.play(load, kind, 1, minority.FROZEN, testbed)
            # Nothing comes sooner than the relay lets it through.
            least_us = 1000 * load.round_trip_ms - 2 * load.jitter_us
            assert figures[f"{load.step}_p50_us"] >= least_us, (kind, figures)


def test_a_slow_and_a_frozen_server_are_compared_with_healthy_ones() -> None:
    said = bench("report", "minority", "--quick", "--seconds", "1")
    assert said.returncode == 0
    rate, contention = tables(said.stdout)
    for plain in rate[1:4], contention[1:4]:
        assert tuple(row[1] for row in plain) == minority.CONDITIONS
        assert all("×" in row[2] and "×" in row[3] for row in plain), plain


def test_readers_may_overlap_with_each_other_but_not_with_a_writer(testbed: Testbed) -> None:
    """The clients keep the lock for longer than its lease."""
    command = [BENCH, "contend", *testbed.urls, "processes=2", "ttl_ms=200", "hold_ms=1000"]
    command.append("fixed=1")
    assert converse([*command, "readers=1"], {})["overlaps"]
    assert not converse([*command, "readers=2"], {})["overlaps"]


def test_two_holders_at_once_are_seen(testbed):
    """Clients that keep a lock for longer than its lease."""
    command = [BENCH, "polling", *testbed.urls, "ttl_ms=100"]
    told = converse([*command, "hold_ms=500", "waiters=8", "ms=2000"], {})
    assert told["first_error"] == "TWO HELD THE LOCK AT ONCE", told


def test_transfers_are_compared_with_sorted_single_locks() -> None:
    said = bench("transfers", "--quick", "--seconds", "1", "--waiters", "6")
    assert said.returncode == 0 and "errors" not in said.stderr
    assert len(documented(said)) == 2
    _, random = tables(said.stdout)
    assert all(row[3] and row[4] for row in random[1:]), random


def test_two_holders_of_an_account_are_seen(testbed: Testbed) -> None:
    """The clients keep their locks for longer than the lease. Only pairs share an account."""
    ring = {"pattern": transfers.RING, "accounts": 3, "processes": 3, "waiters": 3}
    late = {"ttl_ms": 200, "hold_ms": 1000}
    assert not transfers.play(testbed, 1, ring | late | {"names": 1})["overlaps"]
    with pytest.raises(Failure, match="TWO HELD THE LOCK AT ONCE"):
        transfers.play(testbed, 1, ring | late | {"names": 2})


def test_a_hand_over_begins_with_the_first_release_that_a_worker_waited_for():
    passed_on, missed_one, free = (5, 13, 20), (6, 27, 30), (40, 41, 50)
    assert hand_overs_us([(0, 1, 10), passed_on, missed_one, free]) == [3, 17]


def test_libraries_of_nodejs(testbed):
    """Runs the libraries that are installed."""
    for name in scripts():
        told = play_script(testbed, name, "20", 0.1)
        figures = told["figures"]
        assert told["errors"] == 0 and told["cycles"] > 0, told
        assert 0 < figures["acquire_p50_us"] <= figures["acquire_p99_us"], figures
        if name == "baseline":  # The answers of a minority may come after the end.
            assert round(figures["commands_per_cycle"]) == 10, figures


def bench(*words, **variables):
    command, env = [HERE / "bench.py", *words], {**os.environ, **variables}
    done = subprocess.run(command, capture_output=True, text=True, env=env, check=False)
    print(done.stdout, done.stderr, sep="\n")
    assert SECRET not in done.stdout + done.stderr and "Traceback" not in done.stderr
    check_ratios(done.stdout)
    return done


def tables(text):
    """Yields each table as a list of rows, the first of which is the heading."""
    for table in re.findall(r"(?:^\|.*\n)+", text, re.MULTILINE):
        rows = [[cell.strip() for cell in row.split("|")[1:-1]] for row in table.splitlines()]
        yield [rows[0], *rows[2:]]


def bounds(cell):
    """The lowest and the highest value that would be rounded to the cell's figure."""
    median = re.sub(r"[~,]| [±(].*", "", cell)
    number, _, unit = median.partition(" ")
    error = 0.5 * 10 ** -len(number.partition(".")[2])
    return [(float(number) + each) * UNITS.get(unit, 1) for each in (-error, error)]


def check_ratios(text):
    """A ratio is the quotient of the two figures before it. Returns how many there are."""
    count = 0
    for heading, *rows in tables(text):
        places = [place for place, name in enumerate(heading) if name == "ratio"]
        for cells in (row[place - 2:place + 1] for row in rows for place in places if row[place]):
            one, other, ratio = map(bounds, cells)
            assert one[0] <= ratio[1] * other[1] and ratio[0] * other[0] <= one[1], cells
            count += 1
    return count


def documented(said):
    """Returns the headings of the printed tables, and checks that the manual has them too."""
    known = [table[0] for table in tables(RESULTS)]
    headings = [table[0] for table in tables(said.stdout)]
    # A quick run of growth has only the first columns.
    assert all(any(each[:len(mine)] == mine for each in known) for mine in headings), headings
    return headings


def test_ratios_agree_with_the_figures_beside_them():
    assert check_ratios(RESULTS)
    assert check_ratios(bench("load", "--rounds", "3", "--seconds", "0.02").stdout) == 21


def test_a_difference_is_marked_if_the_rounds_overlap() -> None:
    base: list[float | None] = [100, 80, None, 110]
    assert compared([150, 105, 120], base) == ["120 µs ±25%", "100 µs ±20%", "~1.20 (0.95–1.88)"]
    assert compared([150, 111, 120], base)[2] == "1.20 (1.01–1.88)"
    assert compared([40, 50, 79], base)[2] == "0.50 (0.36–0.99)"
    assert with_ratio([40, 50, 80], base) == "50.0 µs ±60% (~0.50×)"
    assert beside([90, 90], base) == "~90.0" and beside(base, base) == "100 ±20%"
    assert compared([100], [100]) == ["100 µs", "100 µs", "1.00"]
    assert compared([0, 0, 2], []) == ["0.00 µs ±2.00 µs", "", ""]
    assert compared([0, 1, 1], [0, 1, 1])[2] == "~1.00 (0.00–inf)"


def test_the_spread_is_reported_if_there_are_several_rounds() -> None:
    words = "--in-flight", "1", "--seconds", "0.02"
    said = bench(*words).stdout
    assert re.search(r"±\d+% \| ~?[\d.]+ \([\d.]+–[\d.]+\)", said) and "within the spread" in said
    said = bench(*words, "--rounds", "1").stdout
    assert "±" not in said and "spread is unknown" in said
    for result in json.loads(bench(*words, "--json").stdout)["tables"]["summary"]["results"]:
        for name, median in result["figures"].items():
            assert result["spread"][name]["min"] <= median <= result["spread"][name]["max"]


def test_a_rate_starts_the_scheduled_acquires_and_none_early(testbed: Testbed) -> None:
    for who in ("ours", "floor", "ping"):
        figures = testbed.play(who, rate=50, ms=500, in_flight=8)
        assert figures["cycles"] == figures["scheduled"] == 25, figures
        assert figures["cycles_per_s"] <= 50, figures
        assert figures["start_delay_p50_us"] <= figures["acquire_p50_us"], figures


def stalled(testbed: Testbed, who: str, stall_s: float, *words: str) -> Figures:
    """A run at 100 per second, at whose beginning a majority of the servers is frozen."""
    def freeze() -> None:
        for server in testbed.servers.servers[:3]:
            server.freeze()
            threading.Timer(stall_s, server.thaw).start()

    told = converse([BENCH, who, *testbed.urls, "rate=100", *words], {"begin": freeze})
    assert told["errors"] == 0, told
    figures: Figures = told["figures"]
    return figures


def test_a_stall_is_charged_to_every_acquire_that_was_due(testbed: Testbed) -> None:
    """Half of them are due during the stall, so a quarter wait for at least half of it."""
    for who in ("ours", "floor"):
        for limit in (1, 200):
            figures = stalled(testbed, who, 1, "ms=2000", f"in_flight={limit}")
            assert figures["cycles"] == 200 and figures["sustained"], figures
            assert figures["acquire_p75_us"] > 300e3, figures
            # Below the limit, acquires start without waiting for the earlier ones.
            waited = figures["start_delay_p99_us"] > 0.9 * figures["acquire_p99_us"]
            assert waited == (limit == 1), figures


def test_a_stall_is_charged_to_acquires_that_never_started(testbed: Testbed) -> None:
    for who in ("ours", "floor"):
        figures = stalled(testbed, who, 2, "ms=300", "in_flight=1")
        assert figures["cycles"] == 1 and not figures["sustained"], figures
        assert 1e6 < figures["acquire_p1_us"] < figures["acquire_p99_us"], figures


def test_a_rate_that_is_not_sustained_is_reported(testbed: Testbed) -> None:
    said = bench("--quick", "--rate", "1000000", "--in-flight", "1")
    for client in ("libredlock", "baseline"):
        warning = f"{client} (up to 1 in flight) did not sustain 1,000,000 acquires per second"
        assert said.returncode == 0 and warning in said.stdout and warning in said.stderr
    # A cycle takes 12 ms here, so the backlog grows, although it is cleared soon after the end.
    assert not testbed.play("ours", "rtt", rate=120, ms=500)["sustained"]


def test_the_rate_option_is_applied_or_refused() -> None:
    for words in (["summary"], ["load"], ["load", "--condition", "hung1"]):
        said = bench(*words, "--quick", "--json", "--rate", "70")
        (table,) = json.loads(said.stdout)["tables"].values()
        assert table["rate"] == 70
        assert {result["figures"]["cycles"] for result in table["results"]} == {7}
    for value in ("0", "-1", "0.5", "nan", "", "1,2", "1000001"):
        said = bench("--quick", "--rate", value)
        assert said.returncode == 2 and "acquires per second, from 1 to" in said.stderr, value
    assert "--rate works with the modes" in bench("growth", "--quick", "--rate", "1").stderr


def test_nodes_of_others_are_left_alone(testbed):
    assert Testbed(testbed.urls).play("ours", **CYCLES)["cycles_per_s"] > 0
    refused = bench("load", "--nodes", testbed.urls[0], "--condition", "hung1")
    assert refused.returncode != 0 and "stop and kill servers" in refused.stderr


def test_one_table_without_a_mode():
    said = bench("--quick", "--in-flight", "1,20")
    assert said.returncode == 0 and len(documented(said)) == 1
    assert "round 1 of 1" in said.stderr


def test_json_is_all_that_is_printed():
    for mode in ("summary", "load", "contend", "growth"):
        found = json.loads(bench(mode, "--quick", "--json", "--processes", "1").stdout)
        assert len(found["servers"]) == 5 and found["machine"]["processors"] > 0
        assert all(result["figures"] for result in found["tables"][mode]["results"])
    results = json.loads(bench("--quick", "--json").stdout)["tables"]["summary"]["results"]
    assert (results[0]["client"], results[0]["in_flight"]) == ("libredlock", 1)
    figures = results[0]["figures"]
    assert 0 < figures["acquire_p10_us"] <= figures["acquire_p50_us"] <= figures["acquire_p995_us"]


def test_a_chart_that_cannot_be_written_is_refused_before_measuring():
    refused = bench("--svg", "missing/chart.svg")
    assert refused.returncode != 0 and "Measuring" not in refused.stderr


@pytest.mark.skipif(not shutil.which("gnuplot"), reason="needs gnuplot")
def test_the_chart_has_a_curve_for_each_client():
    bench("--quick", "--in-flight", "1,8", "--svg", "chart.svg")
    text = "".join(ElementTree.parse("chart.svg").getroot().itertext())
    assert text.count("libredlock, ") == text.count("baseline, ") == 2


@contextlib.contextmanager
def protected_servers():
    """Host and port of three servers with a password, and with the user of docs/operations.md."""
    user = re.search(r"^ACL SETUSER lock on .*", manual.text("docs/operations.md"), re.MULTILINE)[0]
    with local_testbed() as testbed:
        for node in range(3):
            testbed.servers.ask(node, *user.replace("PASSWORD", f"{SECRET}-of-lock").split())
            testbed.servers.ask(node, "CONFIG", "SET", "requirepass", f"{SECRET}/@")
        yield testbed.servers, [url.removeprefix("redis://") for url in testbed.urls[:3]]


def clients(*words, **variables):
    """Runs a benchmark on the given nodes. Returns the measured clients, and the notes."""
    said = bench("--quick", "--json", "--in-flight", "1", "--nodes", *words, **variables)
    found = json.loads(said.stdout)
    return [each["client"] for each in found["tables"]["summary"]["results"]], found["notes"]


def test_servers_with_passwords_in_every_list_syntax():
    everyone = ["libredlock", "baseline", "ping"]
    with protected_servers() as (servers, hosts), tempfile.NamedTemporaryFile("w") as settings:
        urls = [f"redis://:{SECRET}%2F%40@{host}" for host in hosts]
        for words in (
            [",".join(urls)], [" ".join(urls)], urls, [json.dumps(urls)],
            ["# ours\r\n" + "\r\n".join(urls)], [f"REDLOCK_NODES='{', '.join(urls)}'"],
            [f"valkey://default:{SECRET}%2F%40@{hosts[0]}/3"],
            [f"unix://:{SECRET}%2F%40@{servers.room(0)}/socket"],
        ):  # fmt: skip
            assert clients(*words)[0] == everyone

        print("key-format = lock:%s", file=settings, flush=True)
        of_user = ",".join(f"redis://lock:{SECRET}-of-lock@{host}" for host in hosts)
        assert clients(of_user, REDLOCK_CONFIG=settings.name)[0] == everyone
        assert "key format" in bench("--nodes", of_user).stderr

        # Their clients would see a record of other settings as a conflict.
        with servers.words(0) as words:
            words.ask("AUTH", f"{SECRET}/@")
            assert words.ask("KEYS", "*:clients") == []


def test_the_baseline_is_left_out_where_it_cannot_connect():
    with protected_servers() as (servers, hosts):
        urls = [f"redis://:{SECRET}%2F%40@{host}" for host in hosts]
        measured, notes = clients(f"{urls[0]} | {urls[1]}")
        assert measured == ["libredlock"] and "two lists" in " ".join(notes)
        servers.kill(2)
        for mode in ("summary", "load", "contend", "growth", "peers"):
            said = bench(mode, "--quick", "--processes", "1", "--nodes", *urls)
            assert said.returncode == 0 and "baseline" not in said.stdout
            assert f"baseline client is left out: it cannot connect to {hosts[2]}" in said.stderr


def test_mistakes_are_explained_without_the_password():
    with protected_servers() as (_, (host, *_)):
        for cause, *words in (
            ("WRONGPASS", "--nodes", f"redis://:{SECRET}@{host}"),
            ("write / as %2F", "--nodes", f"redis://:{SECRET}/@@{host}"),
            ("is not a URL", "--nodes", f":{SECRET}@{host}"),
            ("in quotes", "--nodes", "redis://:a", SECRET),
            ("must follow --nodes", f"redis://:{SECRET}@{host}"),
            ("must follow --nodes", f"--node=redis://:{SECRET}@{host}"),
            ("names no node", "--nodes", ""),
        ):
            said = bench(*words)
            assert said.returncode != 0 and cause in said.stderr and not said.stdout, cause


@contextlib.contextmanager
def tls_servers(certificate="server"):
    """The servers, their rediss:// URLs with a password, and the directory of the certificates."""
    with local_testbed() as testbed:
        urls, _ = add_tls_ports(testbed.servers, certificate)
        for node in range(len(urls)):
            testbed.servers.ask(node, *f"ACL SETUSER bench on >{SECRET} ~* &* +@all".split())
        urls = [url.replace("//", f"//bench:{SECRET}@") for url in urls]
        yield testbed.servers, urls, certificates(testbed.servers)


@needs_tls
def test_tls_nodes_are_measured_without_the_baseline(testbed):
    with tls_servers() as (servers, urls, certs):
        measured, notes = clients(*urls, SSL_CERT_FILE=f"{certs}/ca.crt")
        assert measured == ["libredlock"]
        assert "the baseline client is left out: it does not support TLS" in notes

        for node in range(len(urls)):
            servers.ask(node, "CONFIG", "SET", "tls-auth-clients", "yes")
        settings = certs / "bench.conf"
        files = {"ca": "ca.crt", "cert": "client.crt", "key": "client.key"}
        settings.write_text("".join(f"tls-{key} = {certs / name}\n" for key, name in files.items()))
        for mode in ("summary", "load", "features", "contend", "growth", "peers", "python"):
            said = bench(mode, "--quick", "--processes", "1", "--only", "peek", "--nodes", *urls,
                         REDLOCK_CONFIG=str(settings))  # fmt: skip
            assert said.returncode == 0 and "baseline" not in said.stdout
            assert re.search(r"\d (µs|ms)", said.stdout) and "errors" not in said.stderr

        notes = clients(*testbed.urls, REDLOCK_CONFIG=str(settings))[1]
        assert sum("not encrypted" in note for note in notes) == 1, notes


@needs_tls
def test_tls_errors_name_the_cause():
    for certificate, cause in (("strange", "unknown CA"), ("other", "not 127.0.0.1")):
        with tls_servers(certificate) as (_, urls, certs):
            said = bench("--quick", "--nodes", *urls, SSL_CERT_FILE=f"{certs}/ca.crt")
            assert said.returncode != 0 and cause in said.stderr and not said.stdout, cause


@needs_tls
def test_tls_is_compared_with_plain_connections(testbed):
    said = bench("tls", "--quick")
    assert said.returncode == 0 and "errors" not in said.stderr
    assert len(documented(said)) == 1 and check_ratios(said.stdout) == 14
    refused = bench("tls", "--nodes", testbed.urls[0])
    assert refused.returncode != 0 and "its own servers" in refused.stderr

    said = bench("tls", "--json", "--in-flight", "1", "--rounds", "1", "--seconds", "0.05")
    found = json.loads(said.stdout)
    figures = {each["connection"]: each["figures"] for each in found["tables"]["tls"]["results"]}
    if shutil.which("valgrind"):
        counts = [figures[name]["instructions_per_cycle"] for name in ("plain", "tls")]
        assert 0 < 2 * counts[0] < counts[1], counts


def test_a_plain_cycle_may_not_pay_for_tls():
    """Also without a baseline to compare with, for which the status is otherwise 77."""
    for count, status in ((1020, 77), (1021, 1)):
        counts = {"OpenSSL": count, "none": 1000}
        with mock.patch.multiple(
            instructions,
            per_cycle=lambda build, _level: counts[build],
            surroundings=lambda build: {"tls": build},
        ), mock.patch("sys.argv", ["", *counts, str(HERE / "instructions.json")]):
            assert instructions.main() == status


def test_python_beside_redis_py():
    said = bench("python", "--quick", PYTHONPATH="/unrelated")
    rows = [line for line in said.stdout.splitlines() if "libredlock, " in line]
    assert said.returncode == 0 and "errors" not in said.stderr
    assert len(rows) == 8 and all(" µs" in row or " ms" in row for row in rows), rows
    assert len(documented(said)) == 1


def test_each_that_waits_in_python_has_its_turn():
    said = bench("python", "--waiting", "--quick", "--waiters", "20")
    assert said.returncode == 0 and "errors" not in said.stderr
    assert re.search(r"turn within.*\| 20 \|", said.stdout), said.stdout
    assert len(documented(said)) == 1


def test_etcd_is_delayed_on_every_link(testbed: Testbed) -> None:
    if why := compare_etcd.obstacle(testbed):
        pytest.skip(f"etcd is left out: {why}")
    # With this variable, etcd would refuse to start.
    said = bench("peers", "--quick", "--seconds", "0.3", "--in-flight", "2", ETCD_NAME="other")
    assert compare_etcd.HEADING in documented(said) and "etcd had" not in said.stderr
    delayed = list(tables(said.stdout))[-1][-4:]
    assert tuple(row[2] for row in delayed) == compare_etcd.CLIENTS
    for row, round_trips in zip(delayed, (1, 1, 2, 3)):
        assert bounds(row[3])[1] >= round_trips * 10e3, row


def test_etcd_is_not_compared_with_given_nodes(testbed: Testbed) -> None:
    assert "own servers" in str(compare_etcd.obstacle(Testbed(testbed.urls)))


def test_a_broken_etcd_is_left_out_with_a_reason(testbed, place):
    if why := compare_etcd.obstacle(testbed):
        pytest.skip(f"etcd is left out: {why}")
    (place / "etcd").write_text("#!/bin/sh\necho the disk is full; exit 1\n")
    (place / "etcd").chmod(0o755)
    said = bench("report", "etcd", "--quick", PATH=f"{place}:{os.environ['PATH']}")
    assert said.returncode == 0 and re.search("etcd is left out: .*disk is full", said.stderr)


def test_the_report_has_the_tables_of_the_document():
    names = "peers conditions contend saturation growth".split()
    said = bench("report", "--quick", *names, *["latency"] * bool(shutil.which("gnuplot")))
    assert said.returncode == 0 and len(documented(said)) >= 7


def test_the_report_replaces_only_the_sections_that_it_measures():
    page = project.BUILD / "bench/benchmark-results.md"
    page.write_text(RESULTS, encoding="utf-8")
    said = bench("report", "rate", "--quick")
    written = page.read_text(encoding="utf-8")
    pairs = zip(RESULTS.split("\n## "), written.split("\n## "), strict=True)
    (changed,) = (new for old, new in pairs if new != old)
    assert list(tables(changed)) == list(tables(said.stdout)) != []
    assert "`./dev bench report rate --quick`" in changed
    assert manual.text("docs/benchmark-results.md") == RESULTS


def test_each_section_keeps_its_machine_and_the_usual_one_is_described_once(place):
    page = place / "results"
    for title, machine in zip("abcab", ["Old"] * 3 + ["New"] * 2):
        results_page.update(page, "abc", title, "Figures.", machine)
    machines = [re.findall("Machine: (.*)", part) for part in page.read_text().split("\n## ")]
    assert machines == [["New."], [], [], ["Old."]]


def test_the_figures_of_the_readme_are_those_of_the_report():
    (shown,) = (each for each in tables(manual.text("README.md")) if "Acquire p50" in each[0])
    durable, in_memory, *_ = tables(re.sub(r" ±\d+%", "", RESULTS))
    for row, measured in zip(shown[1:], (durable, in_memory), strict=True):
        _, p50, p99, *_ = measured
        _, with_64, _ = (each for each in measured if each[1] == "cycles per second")
        assert row[1:] == [p50[2], p50[3], p99[2], with_64[2]]
