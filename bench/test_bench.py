"""The benchmarks run, and their figures add up; never how fast.

usage: test_bench.py BUILD
"""

import os
import pathlib
import re
import subprocess
import sys

os.environ["BENCH_BUILD"] = sys.argv[1]
from lab import Lab, converse, local_lab  # noqa: E402  pylint: disable=wrong-import-position
from one_lock import hand_overs_us  # noqa: E402  pylint: disable=wrong-import-position
from peers_bench import play_script, scripts  # noqa: E402  pylint: disable=wrong-import-position

HERE = pathlib.Path(__file__).resolve().parent
CYCLES = {"cycles": 60}


def ranks(figures, step):
    return [figures[f"{step}_{rank}_us"] for rank in ("p50", "p99", "p999")]


def test_contenders_under_each_condition(lab):
    for condition in ("healthy", "hung1", "hung2", "dead1", "slow1", "rtt"):
        for who, commands in {"floor": 10, "ping": 5, "extend-floor": 5, "ours": 0}.items():
            figures = lab.play(who, condition, in_flight=20, **CYCLES)
            assert 0 < ranks(figures, "acquire")[0], figures
            assert ranks(figures, "cycle") == sorted(ranks(figures, "cycle")), figures
            if condition == "healthy" and commands:
                assert figures["commands_per_cycle"] == commands, figures
            if condition == "rtt":
                # Nothing comes sooner than the proxy lets it through.
                assert ranks(figures, "acquire")[0] >= 6000, figures


def test_steps_and_growth(lab):
    for who in ("extend", "handover", "patient"):
        assert lab.play(who, **CYCLES)["cycles_per_s"] > 0
    for who in ("held", "waiting", "idle"):
        figures = lab.play(who, others=30, ms=100, **CYCLES)
        assert figures["lock_heap_bytes"] > 0 and figures["client_cpu_percent"] > 0, figures


def test_contention(lab):
    for who in ("polling", "contend"):
        figures = lab.play(who, "hung1", processes=3, waiters=7, ms=500)
        assert 1 / 7 <= figures["jain"] <= 1.0001 and figures["wait_p50_us"] > 0, figures


def test_two_holders_at_once_are_seen(lab):
    """Clients that keep a lock for longer than its lease."""
    command = [f"{sys.argv[1]}/bench/redlock-bench", "polling", *lab.urls, "ttl_ms=100"]
    told = converse([*command, "hold_ms=500", "waiters=8", "ms=2000"], {})
    assert told["first_error"] == "TWO HELD THE LOCK AT ONCE", told


def test_a_hand_over_begins_with_the_first_release_that_a_worker_waited_for(_lab):
    passed_on, missed_one, free = (5, 13, 20), (6, 27, 30), (40, 41, 50)
    assert hand_overs_us([(0, 1, 10), passed_on, missed_one, free]) == [3, 17]


def test_libraries_of_nodejs(lab):
    """As many as this machine has."""
    for name in scripts():
        told = play_script(lab, name, "20", 0.1)
        figures = told["figures"]
        assert told["errors"] == 0 and told["cycles"] > 0, told
        assert 0 < figures["acquire_p50_us"] <= figures["acquire_p99_us"], figures
        if name == "lean":  # The answers of a minority may come after the end.
            assert round(figures["commands_per_cycle"]) == 10, figures


def bench(*words):
    command = [HERE / "bench.py", *words]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    print(done.stdout, done.stderr, sep="\n")
    return done


def documented(said):
    """The headings of its tables, which are those of the documents."""
    pages = (HERE.parent / "docs/benchmarks.md", HERE / "README.md")
    document = [line for page in pages for line in page.read_text(encoding="utf-8").splitlines()]
    lines = said.stdout.splitlines()
    headings = [line for line in lines if line.startswith(("| In", "| S", "| P"))]
    assert set(headings) <= set(document), headings
    return headings


def test_nodes_of_others_are_left_alone(lab):
    assert Lab(lab.urls).play("ours", **CYCLES)["cycles_per_s"] > 0
    refused = bench("load", "--nodes", "redis://127.0.0.1:1", "--condition", "hung1")
    assert refused.returncode != 0 and "neither stopped nor killed" in refused.stderr


def test_one_table_without_a_mode(_lab):
    said = bench("--quick", "--in-flight", "1,20")
    assert said.returncode == 0 and "How long an acquire takes" in said.stdout


def test_python_beside_redis_py(_lab):
    said = bench("python", "--quick")
    rows = [line for line in said.stdout.splitlines() if "libredlock, " in line]
    assert said.returncode == 0 and "errors" not in said.stderr
    assert len(rows) == 8 and all(" µs |" in row or " ms |" in row for row in rows), rows
    assert len(documented(said)) == 1


def test_each_that_waits_in_python_has_its_turn(_lab):
    said = bench("python", "--waiting", "--quick", "--waiters", "20")
    assert said.returncode == 0 and "errors" not in said.stderr
    assert re.search(r"turn within.*\| 20 \|", said.stdout), said.stdout
    assert len(documented(said)) == 1


def test_the_report_has_the_tables_of_the_document(_lab):
    tables = "machine load peers conditions steps contend growth"
    said = bench("report", "--quick", *tables.split())
    assert said.returncode == 0 and len(documented(said)) >= 4


def main():
    with local_lab() as lab:
        for name, test in list(globals().items()):
            if name.startswith("test_"):
                print(f"# {name}", flush=True)
                test(lab)


main()
