#!/usr/bin/env python3
"""Calls between the files of the library and of the command go one way: no file is called by a file
that it calls, directly or through others.

What has to go up (answers, alarms, events) goes through function pointers that the upper file hands
down: a lower file that names a function of an upper one counts as calling it.

usage: check_calls.py NM ARCHIVE...
"""

import collections
import pathlib
import re
import subprocess
import sys


def source_of(archive, member):
    """The source of an object. For lib/core/lock.c, meson writes core_lock.c.o, or
    .._lib_core_lock.c.o if it is compiled for the command."""
    top = "cli" if "cli" in pathlib.Path(archive).name else "lib"
    name = pathlib.Path(member).name.removesuffix(".o")
    if name.startswith(".._lib_"):
        top, name = "lib", name.removeprefix(".._lib_")
    name = name.replace("_", "/", 2 if name.startswith(("core_group_", "redis_group_")) else 1)
    return f"{top}/{name}"


def read_calls(nm, *archives):
    """{file: {file that it calls: what it calls there}}"""
    defined, used = {}, []
    for archive in archives:
        listed = subprocess.run([nm, archive], check=True, capture_output=True, text=True).stdout
        source = ""
        for line in listed.splitlines():
            if line.endswith(":"):
                source = source_of(archive, line[:-1])
            elif re.search(" [TDRB] ", line):
                defined[line.split()[-1]] = source
            elif " U " in line:
                used.append((source, line.split()[-1]))
    calls = collections.defaultdict(lambda: collections.defaultdict(list))
    for source, name in used:
        if name in defined:
            calls[source][defined[name]].append(name)
    return calls


def shortest_circle(calls, start):
    """The files from @start back to it, or None."""
    trails, seen = [[start]], set()
    for trail in trails:
        for target in calls[trail[-1]]:
            if target == start:
                return trail
            if target not in seen:
                seen.add(target)
                trails.append(trail + [target])
    return None


def main():
    calls = read_calls(*sys.argv[1:])
    circles = []
    for source in sorted(calls):
        circle = shortest_circle(calls, source)
        if circle and set(circle) not in map(set, circles):
            circles.append(circle)
            print("\nThese files call each other. Merge them, or turn one call round:")
            for caller, called in zip(circle, circle[1:] + circle[:1]):
                print(f"  {caller} calls {called}: {', '.join(calls[caller][called])}")
    print(f"\n{len(calls)} files, {len(circles)} circles")
    sys.exit(1 if circles or not calls else 0)


main()
