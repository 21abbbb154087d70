#!/usr/bin/env python3
"""Count what was tested, and close a test run.

tally.py log FILE.json       meson's log of a run -> lines of the tally
tally.py close TALLY COPY    print what was skipped and failed, and then the totals; write the
                             passed, failed and skipped lines to COPY

Each line of a tally is "WORD COUNT NAME":
  passed, failed, skipped   so many tests had that result
  expected                  this Meson test was selected, and fails unless it has finished
  finished                  this Meson test has a result
  status                    Meson has failed, which counts as a failure if no test explains it

Check and pytest count as many tests as they say they made; any other test counts as one. Behind the
name of one that failed comes what it said about that, with a tab before each line.

If REDLOCK_TESTS_MUST_START is set, a Meson test that is skipped as a whole counts as a failure.
"""

import json
import os
import re
import sys
from collections import Counter

SUMMARY = re.compile(r"^\d+%: Checks: (\d+), Failures: (\d+), Errors: (\d+)$", re.MULTILINE)
PYTEST_SUMMARY = re.compile(r"^=* ?(\d+ \w+.*) in [\d.]+s\b", re.MULTILINE)
# From test/support/servers.c. Check counts such a test as passed.
CHECK_SKIP = re.compile(r"^skipped (test|part): (.*)$", re.MULTILINE)
PYTEST_SKIP = re.compile(r"^SKIPPED \[(\d+)\] (?:\S+: )?(.*)$", re.MULTILINE)
GOOD = ("OK", "EXPECTEDFAIL")
# The line of a test that failed in Check or pytest, a claim that does not hold (of a C or shell
# test, of the demo).
COMPLAINT = re.compile(r"\S+:\d+:[FE]:|(FAILED|ERROR) \S+::|not ok\b|NO  ")
COMPLAINTS_MAX = 5
COMPLAINT_LENGTH = 400
MISSING_MAX = 5


def first_line(text):
    lines = [line.strip() for line in text.splitlines() if line.strip()]
    return lines[0] if lines else "it does not say why"


def complaints(test):
    """What a failed test says went wrong; or else the last that it said, to stderr if it can be."""
    said, errors = (
        [line.strip().replace("\t", " ") for line in test.get(stream, "").splitlines()]
        for stream in ("stdout", "stderr")
    )
    found = [line for line in said if COMPLAINT.match(line)][:COMPLAINTS_MAX]
    # Python underlines what is wrong, on a line of its own.
    last = [line for line in errors or said if line.strip("^~ ")][-COMPLAINTS_MAX:]
    return "".join("\t" + line[:COMPLAINT_LENGTH] for line in found or last)


def made_and_failed(said):
    """Of each summary: how many tests were made, and how many of them failed."""
    for made, failures, errors in SUMMARY.findall(said):
        yield int(made), int(failures) + int(errors)
    for line in PYTEST_SUMMARY.findall(said):
        words = re.findall(r"(\d+) (passed|failed|error)", line)
        counts = {word: int(count) for count, word in words}
        failed = counts.get("failed", 0) + counts.get("error", 0)
        yield counts.get("passed", 0) + failed, failed


def skips(name, said):
    """The tally's entries for single tests, or parts of them, that a program has skipped."""
    reasons = Counter(reason for _, reason in CHECK_SKIP.findall(said))
    for count, reason in PYTEST_SKIP.findall(said):
        reasons[reason] += int(count)
    return [("skipped", count, f"{name}: {reason}") for reason, count in reasons.items()]


def judge(test):
    """What one test of meson's comes to: (word, count, name) for each word of the tally."""
    name, result = test["name"], test["result"]
    if result == "SKIP":
        word = "failed" if os.environ.get("REDLOCK_TESTS_MUST_START") else "skipped"
        return [(word, 1, f"{name}: {first_line(test.get('stdout', ''))}")]
    said = test.get("stdout", "")
    sums, skipped = list(made_and_failed(said)), skips(name, said)
    checks, failed = (sum(each[part] for each in sums) for part in (0, 1))
    checks -= sum(kind == "test" for kind, _ in CHECK_SKIP.findall(said))
    if result in GOOD and failed == 0:
        return [("passed", checks if sums else 1, name), *skipped]
    # It may also have crashed, or run out of time, after all that it says.
    reason = f"{name} ({result}){complaints(test)}"
    return [("passed", checks - failed, name), ("failed", max(failed, 1), reason), *skipped]


def log(path):
    try:
        with open(path, "rb") as lines:
            # If Meson was killed, the last line may be incomplete.
            tests = [json.loads(line) for line in lines if line.endswith(b"\n")]
    except OSError:
        tests = []
    for test in tests:
        for word, count, name in [*judge(test), ("finished", 1, test["name"])]:
            if count > 0:
                # One write for each line, because two runs may append to one tally.
                print(f"{word} {count} {name}\n", end="", flush=True)


def hidden_failures(entries):
    """The tally's entries for failures that are not in Meson's log."""
    expected, finished, statuses, failures = (
        Counter(name for word, _, name in entries if word == kind)
        for kind in ("expected", "finished", "status", "failed")
    )
    if missing := list((expected - finished).elements()):
        more = f" and {len(missing) - MISSING_MAX} more" if len(missing) > MISSING_MAX else ""
        return [("failed", len(missing), f"no result: {', '.join(missing[:MISSING_MAX])}{more}")]
    return [] if failures else [("failed", 1, status) for status in statuses]


def close(path, copy_path):
    sums = {"passed": 0, "failed": 0, "skipped": 0}
    with open(path, encoding="utf-8") as lines:
        entries = [line.rstrip("\n").split(" ", 2) for line in lines]
    results = [entry for entry in entries + hidden_failures(entries) if entry[0] in sums]
    with open(copy_path, "w", encoding="utf-8") as copy:
        copy.writelines(f"{word} {count} {name}\n" for word, count, name in results)
    # Failures come last, where they are seen.
    for word, count, name in sorted(results, key=lambda entry: entry[0] == "failed"):
        sums[word] += int(count)
        if word != "passed":
            print(f"{word}: {name}".replace("\t", "\n    "))
    if not any(sums.values()):
        sums["failed"] = 1
        print("failed: nothing was tested")
    skipped = f", {sums['skipped']} skipped" if sums["skipped"] else ""
    print(f"{sums['passed']} passed, {sums['failed']} failed{skipped}")
    return 1 if sums["failed"] else 0 if sums["passed"] else 77  # Everything was skipped.


def main():
    verb, *paths = sys.argv[1:] or [""]
    if (verb, len(paths)) not in (("log", 1), ("close", 2)):
        sys.exit(__doc__)
    sys.exit(log(*paths) if verb == "log" else close(*paths))


main()
