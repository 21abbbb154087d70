#!/usr/bin/env python3
"""How many instructions a cycle of the library costs its client, against what it cost before.

usage: instructions.py REDLOCK_BENCH REDLOCK_BENCH_WITHOUT_TLS BASELINE.json [--update]

Seconds depend on what else a machine does, instructions do not. callgrind counts those of a short
and of a long run; the difference is that of so many cycles, without start and end. Before each wait
for events the client sleeps until all answers are there, so that it has the same work each time.

The count is that of one compiler and of one set of libraries: with others there is nothing to
compare, and the figures are only told.

The same plain cycle is also counted in a build without TLS, because programs that do not use TLS
should not pay for it. That comparison needs no baseline, so it is made with any compiler.
"""

import argparse
import concurrent.futures
import json
import pathlib
import platform
import re
import subprocess
import sys
import tempfile
from typing import Any

from testbed import add_tls_ports, restart_guard
from servers import NODES, volatile_servers  # Importing testbed has put it on the path.

# Cycles in flight, and how many of them the short and the long run have.
LEVELS = {"1": (100, 500), "64": (640, 2560)}
TOLERANCE = 0.02
TRIES = 3
NO_TLS = "built without TLS"
COLLECTED = re.compile(r"Collected : (\d+)")


def count(bench: str, level: str, cycles: int, tls: bool) -> int:
    with volatile_servers() as servers, tempfile.TemporaryDirectory() as folder:
        urls, env = add_tls_ports(servers) if tls else ([*map(servers.url, range(NODES))], None)
        command = ["valgrind", "--tool=callgrind", f"--callgrind-out-file={folder}/out", bench]
        command += ["ours", *urls, "settle_us=2000"]
        command += [f"in_flight={level}", f"cycles={cycles}"]
        null = subprocess.DEVNULL
        done = subprocess.run(
            command, stdin=null, stdout=null, stderr=subprocess.PIPE, text=True, env=env
        )
    found = COLLECTED.search(done.stderr)
    if done.returncode != 0 or not found:
        sys.exit(f"error: {' '.join(map(str, command))}\n{done.stderr}")
    return int(found.group(1))


def per_cycle(bench: str, level: str, tls: bool = False) -> int:
    short, long = LEVELS[level]
    with restart_guard("on"), concurrent.futures.ThreadPoolExecutor() as both:
        few, many = (both.submit(count, bench, level, cycles, tls) for cycles in (short, long))
        return round((many.result() - few.result()) / (long - short))


def surroundings(bench: str) -> dict[str, str]:
    """What the count depends on beside the sources."""
    path = pathlib.Path(bench).resolve().parent / "build_info.json"
    return {**json.loads(path.read_text()), "libc": " ".join(platform.libc_ver())}


def judge(
    bench: str, without_tls: str | None, level: str, before: int | None
) -> tuple[int, dict[str, int]]:
    """The count, and those that it is compared with. Both builds are counted again if it is too
    large, because a late answer costs another turn of the loop, in the short run or the long."""
    seen, references = [], {"before": before} if before else {}
    for _ in range(TRIES):
        seen.append(per_cycle(bench, level))
        if without_tls:
            references[NO_TLS] = max(per_cycle(without_tls, level), references.get(NO_TLS, 0))
        if all(min(seen) <= other * (1 + TOLERANCE) for other in references.values()):
            break
    return min(seen), references


def tell(level: str, found: int, references: dict[str, int]) -> None:
    line = f"{level} in flight: {found} instructions a cycle"
    for name, other in references.items():
        line += f"; {name} {other}, {100 * (found / other - 1):+.2f} %"
    print(line, flush=True)


def compare(found: dict[str, int], baseline: dict[str, Any], here: dict[str, str]) -> int:
    if here != baseline["surroundings"]:
        for name, value in here.items():
            if value != baseline["surroundings"].get(name):
                print(f"{name}: {value}, before {baseline['surroundings'].get(name)}")
        print("other surroundings than the baseline's: nothing to compare")
        return 77
    changes = [found[level] / baseline["cycle"][level] - 1 for level in LEVELS]
    if max(changes) > TOLERANCE:
        print(f"more than {100 * TOLERANCE:.0f} % above what it was")
        return 1
    if min(changes) < -TOLERANCE:
        print("that is worth keeping: ./dev bench instructions --update")
    return 0


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("bench")
    parser.add_argument("without_tls")
    parser.add_argument("baseline", type=pathlib.Path)
    parser.add_argument("--update", action="store_true")
    args = parser.parse_args()

    here = surroundings(args.bench)
    baseline = json.loads(args.baseline.read_text()) if args.baseline.exists() else {}
    same = not args.update and baseline.get("surroundings") == here
    if args.update and here["tls"] == "none":
        sys.exit("error: the baseline is of the default build, but this build has no TLS")
    without_tls = args.without_tls
    if here["tls"] == "none" or surroundings(without_tls) != {**here, "tls": "none"}:
        print(f"not compared with {without_tls}: the two builds must differ in TLS, and only in it")
        without_tls = None
    found, pays_for_tls = {}, False
    for level in LEVELS:
        before = baseline["cycle"][level] if same else None
        found[level], references = judge(args.bench, without_tls, level, before)
        tell(level, found[level], references)
        pays_for_tls |= found[level] > references.get(NO_TLS, found[level]) * (1 + TOLERANCE)
    if pays_for_tls:
        print(f"more than {100 * TOLERANCE:.0f} % above the build without TLS")
        return 1
    if args.update:
        text = json.dumps({"cycle": found, "surroundings": here}, indent=2)
        args.baseline.write_text(text + "\n")
        return 0
    return compare(found, baseline, here) or (0 if without_tls else 77)


if __name__ == "__main__":
    sys.exit(main())
