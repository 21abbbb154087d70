#!/usr/bin/env python3
"""Can the simulator fail? Break the core in one place after the other, and see which test notices.

usage: mutants.py [-n SCHEDULES] [-s SEED] [-j JOBS] BUILD [NAME...]

BUILD is the build directory, with test_sim_scenes and test_sim_chaos. Each patch in test/sim/mutants
breaks a rule: its first line says which one, and how. The random schedules are to notice it, from
SEED on, within that many of them; a few that need a coincidence are noticed by the scenes alone.
A mutant whose name begins with CALM_ gets calm schedules instead of the ordinary ones, and one
whose name begins with GROUP_ gets schedules with groups.
To save time, one that a scene has noticed gets only a tenth of the schedules.
Fails if one is noticed by neither, or if something is found where nothing is broken.
"""

import argparse
import concurrent.futures
import os
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile
import time

from mutant_builder import CHAOS, PATCHES, SCENES, MutantBuilder


def run(*command):
    """What it said, or None if it found nothing."""
    done = subprocess.run(command, capture_output=True, text=True, errors="replace")
    return None if done.returncode == 0 else done.stdout + done.stderr


class Lab:
    def __init__(self, args):
        self.builder = MutantBuilder(args.build)
        self.schedules = args.n
        self.seed = args.s

    def by_scenes(self, room):
        text = run(room / SCENES)
        if text is None:
            return 0
        return len(re.findall(r":[FE]:\w+:\w+:", text)) or 1

    def by_chaos(self, room, schedules, name=""):
        """(Schedules that it took, or None; what was found.)"""
        options = f"--as-it-is --stop --jobs 1 --seeds {schedules} --seed {self.seed}".split()
        kind = {"CALM": ["--calm"], "GROUP": ["--groups"]}.get(name.partition("_")[0], [])
        text = run(room / CHAOS, *options, *kind)
        if text is None:
            return None, "nothing"
        violation = re.search(r"VIOLATION in seed (\d+) at .*? ms: (.*)", text)
        if violation is None:
            sys.exit(f"{room}: cannot be read: {text}")
        return int(violation.group(1)) - self.seed + 1, violation.group(2)

    def try_out(self, name):
        start = time.monotonic()
        with tempfile.TemporaryDirectory(prefix=f"{name}.", dir=self.builder.build) as room:
            room = pathlib.Path(room)
            self.builder.break_rule(name, room)
            scenes = self.by_scenes(room)
            schedules = self.schedules // 10 if scenes else self.schedules
            seen = (scenes, *self.by_chaos(room, schedules, name))
        return (*seen, time.monotonic() - start)


def listed():
    """Name, rule, and how it is broken."""
    for patch in sorted(PATCHES.glob("*.patch")):
        rule, _, breakage = patch.read_text(encoding="utf-8").partition("\n")[0].partition(": ")
        yield patch.stem, rule, breakage


def arguments():
    parser = argparse.ArgumentParser()
    parser.add_argument("build", type=lambda text: pathlib.Path(text).resolve())
    parser.add_argument("-n", type=int, default=200000, help="schedules for each, at most")
    parser.add_argument("-s", type=int, default=1, help="seed of the first")
    parser.add_argument("-j", type=int, default=os.cpu_count(), help="at a time")
    parser.add_argument("name", nargs="*", help="of breakages; all if there is none")
    return parser.parse_args()


def choose(names):
    if not names:
        return list(listed())
    wanted = {name.upper() for name in names}
    chosen = [mutant for mutant in listed() if mutant[0] in wanted]
    unknown = wanted - {mutant[0] for mutant in chosen}
    if unknown:
        sys.exit(f"there is no mutant {', '.join(sorted(unknown))}")
    return chosen


def main():
    args = arguments()
    mutants = choose(args.name)
    lab = Lab(args)
    took, found = lab.by_chaos(args.build, min(args.n, 2000))
    if took is not None or lab.by_scenes(args.build):
        sys.exit(f"found where nothing is broken: {found}")
    print(f"{'schedules':>9} {'scenes':>6} {'s':>5}  rule: how it is broken; what was found")
    numbers, unnoticed = [], 0
    with concurrent.futures.ThreadPoolExecutor(args.j) as pool:
        tried = pool.map(lab.try_out, (name for name, _, _ in mutants))
        for (name, rule, breakage), (scenes, took, found, seconds) in zip(mutants, tried):
            numbers.append(took)
            unnoticed += took is None and scenes == 0
            print(f"{took or 'NOT':>9} {scenes:>6} {seconds:>5.1f}  {name}: {rule}: {breakage}")
            print(f"{'':>23} {found}", flush=True)
    caught = [took for took in numbers if took is not None]
    middle = statistics.median_low(caught) if caught else "no"
    print(f"{len(numbers)} mutants, {len(caught)} caught by schedules, median {middle}")
    if unnoticed > 0:
        sys.exit(f"{unnoticed} noticed by nothing")


main()
