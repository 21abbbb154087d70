"""Builds the simulator's programs with one rule broken by a patch from test/sim/mutants.

The patch is applied to a copy of the sources. Only the files of the core and of the simulated
servers that it changes are compiled; linked in front of the libraries, they take the place of the
sound ones.

A mutant gets the library's build of the core, which checks no invariants. Otherwise, an assertion
could end the run early and hide that the judge and the scenes miss the broken rule.
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "test/support"))

import mutant_patches  # noqa: E402

PATCHES = ROOT / "test/sim/mutants"
SOURCES = ("cli", "include", "lib", "test/sim")
SCENES, CHAOS = PROGRAMS = ("test/sim/test_sim_scenes", "test/sim/test_sim_chaos")


class MutantBuilder:
    def __init__(self, build):
        """In BUILD the programs have been built as they are."""
        self.build = build
        self.up = os.path.relpath(ROOT, build) + "/"
        commands = self.ninja("commands", *PROGRAMS).splitlines()
        outputs = ((re.search(r" -o (\S+)", command), command) for command in commands)
        self.commands = {output.group(1): command for output, command in outputs if output}
        objects = [output for output in self.commands if output.endswith(".o")]
        self.plain_core = [o for o in objects if re.match(r"lib/.*/core_", o)]
        library = [o for o in objects if not o.startswith(PROGRAMS) and "_lib_core_" not in o]
        self.parts = [block.split() for block in self.ninja("deps", *library).split("\n\n")]

    def ninja(self, tool, *targets):
        command = ["ninja", "-C", self.build, "-t", tool, *targets]
        return subprocess.run(command, check=True, capture_output=True, text=True).stdout

    def break_rule(self, name, room):
        """Put both programs into ROOM, an empty directory."""
        for top in SOURCES:
            shutil.copytree(ROOT / top, room / top)
        changed = mutant_patches.apply(PATCHES / f"{name}.patch", room)
        changed = {self.up + path for path in changed}
        objects = [block[0].rstrip(":") for block in self.parts if changed.intersection(block)]
        for output in objects:
            (room / output).parent.mkdir(parents=True, exist_ok=True)
            command = re.sub(rf"( |-I){re.escape(self.up)}", r"\1", self.commands[output])
            subprocess.run(f"{command} -w", shell=True, check=True, cwd=room)
        unchanged = [output for output in self.plain_core if output not in objects]
        first = " ".join([*(str(room / output) for output in objects), *unchanged])
        for program in PROGRAMS:
            command = self.commands[program].replace(
                f" -o {program} ", f" -o {room / program} {first} "
            )
            subprocess.run(command, shell=True, check=True, cwd=self.build)
