#!/usr/bin/env python3
"""Can the simulator fail? Break the core in one place after the other, and see which test notices.

usage: mutants.py [-n SCHEDULES] [-s SEED] [-j JOBS] BUILD [NAME...]

BUILD is the build directory, with test_sim_scenes and test_sim_chaos. Each patch in test/sim/mutants
breaks a rule: its first line says which one, and how. The second line is "unsafe" if the mutant
breaks safety. Random schedules alone must then catch it, unless that line goes on with a colon and
the reason why they cannot. The other mutants may also be caught by a scene.
A mutant whose name begins with CALM_ gets calm schedules instead of the ordinary ones. Likewise,
GROUP_ selects schedules with groups, NEIGHBOR_ those with neighbors, and STORM_ stormy ones.
Fails if a mutant is not caught, or if something is found where nothing is broken.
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
from typing import NamedTuple

from mutant_builder import CHAOS, PATCHES, SCENES, MutantBuilder


QUICK = 2000  # So many schedules take less time than the scenes.
KINDS = {
    "CALM": ["--calm"],
    "GROUP": ["--groups"],
    "NEIGHBOR": ["--neighbors"],
    "STORM": ["--storms"],
}


class Mutant(NamedTuple):
    name: str
    description: str
    is_unsafe: bool
    obstacle: str  # Why random schedules miss it.

    def needs_schedules(self) -> bool:
        return self.is_unsafe and not self.obstacle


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
        kind = KINDS.get(name.partition("_")[0], [])
        text = run(room / CHAOS, *options, *kind)
        if text is None:
            return None, "nothing"
        if "\n0 violations" in text:  # The mutant keeps some kind of event from happening.
            return schedules, text.splitlines()[-1]
        violation = re.search(r"VIOLATION in seed (\d+) at .*? ms: (.*)", text)
        if violation is None:
            sys.exit(f"{room}: cannot be read: {text}")
        seed = violation.group(1)
        if run(self.builder.build / CHAOS, "--as-it-is", "--seed", seed, "--seeds", "1", *kind):
            sys.exit(f"seed {seed} fails where nothing is broken: {violation.group(2)}")
        return int(seed) - self.seed + 1, violation.group(2)

    def try_out(self, mutant):
        start, name, scenes = time.monotonic(), mutant.name, 0
        with tempfile.TemporaryDirectory(prefix=f"{name}.", dir=self.builder.build) as room:
            room = pathlib.Path(room)
            self.builder.break_rule(name, room)
            took, found = None, ""
            if not mutant.needs_schedules():
                took, found = self.by_chaos(room, min(self.schedules, QUICK), name)
                scenes = 0 if took else self.by_scenes(room)
            if not took and not scenes:
                took, found = self.by_chaos(room, self.schedules, name)
        return scenes, took, found, time.monotonic() - start


def listed():
    for patch in sorted(PATCHES.glob("*.patch")):
        description, label = patch.read_text(encoding="utf-8").split("\n")[:2]
        label, _, obstacle = label.partition(": ")
        if label not in ("", "unsafe"):
            sys.exit(f"{patch}: the second line must be empty or begin with 'unsafe'")
        yield Mutant(patch.stem, description, label == "unsafe", obstacle)


def arguments():
    parser = argparse.ArgumentParser()
    parser.add_argument("build", type=lambda text: pathlib.Path(text).resolve())
    parser.add_argument("-n", type=int, default=100000, help="schedules for each, at most")
    parser.add_argument("-s", type=int, default=1, help="seed of the first")
    parser.add_argument("-j", type=int, default=os.cpu_count(), help="at a time")
    parser.add_argument("name", nargs="*", help="of breakages; all if there is none")
    return parser.parse_args()


def choose(names):
    if not names:
        return list(listed())
    wanted = {name.upper() for name in names}
    chosen = [mutant for mutant in listed() if mutant.name in wanted]
    unknown = wanted - {mutant.name for mutant in chosen}
    if unknown:
        sys.exit(f"there is no mutant {', '.join(sorted(unknown))}")
    return chosen


def main():
    args = arguments()
    mutants = choose(args.name)
    lab = Lab(args)
    if lab.by_scenes(args.build):
        sys.exit("a scene fails where nothing is broken")
    print(f"{'schedules':>9} {'scenes':>6} {'s':>5}  rule: how it is broken; what was found")
    caught, missed = {}, []
    with concurrent.futures.ThreadPoolExecutor(args.j) as pool:
        for mutant, (scenes, took, found, seconds) in zip(mutants, pool.map(lab.try_out, mutants)):
            if took:
                caught[mutant] = took
            elif not scenes:
                missed.append(mutant.name)
            print(f"{took or 'NOT':>9} {scenes or '':>6} {seconds:>5.1f}  ", end="")
            print(f"{mutant.name}: {mutant.description}\n{'':>23} {found}", flush=True)
    middle = statistics.median_low(caught.values()) if caught else "no"
    print(f"{len(mutants)} mutants, {len(caught)} caught by schedules, median {middle}")
    unsafe = [mutant for mutant in mutants if mutant.is_unsafe]
    remaining = [mutant for mutant in unsafe if mutant not in caught]
    print(f"{len(unsafe)} break safety, and the schedules miss {len(remaining)} of those")
    for mutant in remaining:
        print(f"  {mutant.name}: {mutant.obstacle or 'no reason is given'}")
    if missed:
        sys.exit(f"not caught: {' '.join(missed)}")


main()
