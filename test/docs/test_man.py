#!/usr/bin/env python3
"""The manual pages are complete: each public function of the headers is named in one page that has
its prototype and its errors; each member, constant, verb and exit status has its text; and what scdoc
makes of the pages is shown without complaints.

usage: check_man.py SOURCE_ROOT SCDOC|"" [REDLOCK]
"""

import importlib
import os
import pathlib
import re
import shutil
import subprocess
import sys

# scdoc ends each paragraph with an empty one.
HARMLESS = "skipping paragraph macro"


def squeeze(text):
    return re.sub(r"\s+", " ", text.replace("( ", "(")).strip()


def functions(header):
    """Name, prototype and comment of each."""
    for match in re.finditer(r"^REDLOCK_API\s([^;]*;)", header, re.MULTILINE):
        # A macro may stand between a comment and its function.
        before = re.sub(r"(^#define .*(\\\n.*)*\n)+\Z", "", header[: match.start()], flags=re.M)
        before = before.rstrip()
        comment = ""
        if before.endswith("*/"):
            comment = before[before.rindex("/*") :]
        yield re.search(r"(\w+)\s*\(", match.group(1)).group(1), squeeze(match.group(1)), comment


def members(header):
    """Of public structs, and the constants of enums."""
    bare = re.sub(r"/\*.*?\*/", "", header, flags=re.DOTALL)
    for body in re.findall(r"^struct \w+ \{\n(.*?)^\};", bare, re.MULTILINE | re.DOTALL):
        for line in (line.strip() for line in body.split(";")):
            pointer = re.search(r"\(\*(\w+)\)", line)
            if line:
                yield pointer.group(1) if pointer else re.search(r"(\w+)(\[[^]]+\])?$", line).group(1)
    for body in re.findall(r"^enum \w+ \{\n(.*?)^\};", bare, re.MULTILINE | re.DOTALL):
        yield from re.findall(r"^\s*(REDLOCK_\w+)", body, re.MULTILINE)
    for name in re.findall(r"^\tX\((\w+),", bare, re.MULTILINE):
        yield f"REDLOCK_{name}"


class Pages:
    """Those that are written by hand, and those made from the headers and the help."""

    def __init__(self, root):
        place = root / "docs/man"
        sys.path.insert(0, str(root / "tools/generate"))
        from_headers = importlib.import_module("from_headers")
        headers = sorted((root / "include/redlock").iterdir())
        self.text = {path.stem: path.read_text(encoding="utf-8") for path in place.glob("*.scd")}
        self.text["redlock.1"] = importlib.import_module("from_help").source(
            place / "redlock.1.scd", sorted((root / "cli/help").glob("*.txt"))
        )
        for name, text in from_headers.sources(headers).items():
            self.text[f"{name}.3"] = text

    def named(self, page):
        """What stands before the dash of NAME."""
        name = re.search(r"^# NAME\n\n(.*?) -\s", self.text[page], re.MULTILINE | re.DOTALL)
        return set(re.split(r",\s+", name.group(1))) if name else set()

    def of(self, function):
        return [page for page in self.text if function in self.named(page)]


def function_faults(pages, header):
    for name, prototype, comment in functions(header):
        found = pages.of(name)
        if len(found) != 1:
            yield f"{name}: in {len(found)} pages by its name"
            continue
        text = pages.text[found[0]]
        if prototype not in squeeze(text):
            yield f"{found[0]}: not there: {prototype}"
        for error in sorted(set(re.findall(r"REDLOCK_E\w+", comment))):
            if not re.search(rf"\b{error}\b", text):
                yield f"{found[0]}: {name} may give {error}"


def member_faults(pages, header):
    everything = "\n".join(text for page, text in pages.text.items() if page.endswith(".3"))
    for name in members(header):
        told = re.findall(rf"\*{name}\*(?!\()[^\n]*\n(\t\S)?", everything)
        if not all(told or [""]):
            yield f"{name}: has no comment"


def source_faults(pages, root):
    """Each verb and exit status of the command has an entry."""
    page = pages.text["redlock.1"]
    main, codes = (
        (root / "cli" / name).read_text(encoding="utf-8") for name in ("main.c", "tool.h")
    )
    terms = "\n".join(re.findall(r"^(\*.*)\n\t\S", page, re.MULTILINE))
    for verb in re.findall(r'\.name = "(\w+)"', main):
        if f"*redlock* *{verb}*" not in page:
            yield f"redlock.1: not there: {verb}"
    for code in re.findall(r"CODE_\w+ = (\d+)", codes):
        if not re.search(rf"^\*{code}\b", terms, re.MULTILINE):
            yield f"redlock.1: not there: exit code {code}"


def tool_faults(root, tool):
    """The tool prints the files from which its page is made."""
    for path in sorted((root / "cli/help").glob("*.txt")):
        words = [] if path.stem == "redlock" else [path.stem]
        done = subprocess.run([tool, *words, "--help"], capture_output=True, text=True, check=False)
        if done.stdout != importlib.import_module("from_help").help_text(path):
            yield f"{path.name}: the tool prints another text"


def show_faults(pages, scdoc):
    viewer = ["groff", "-ww", "-z", "-man", "-Tutf8", "-P-c"] if shutil.which("groff") else None
    if shutil.which("mandoc"):
        viewer = ["mandoc", "-Tlint", "-Wwarning"]
    if not scdoc:
        print("not made: scdoc is not installed")
        return
    for page, text in pages.text.items():
        made = subprocess.run([scdoc], input=text, capture_output=True, text=True, check=False)
        if made.returncode != 0:
            yield f"{page}: {made.stderr}"
        elif viewer:
            env = {**os.environ, "LC_ALL": "C.UTF-8"}
            shown = subprocess.run(
                viewer, input=made.stdout, capture_output=True, text=True, env=env, check=False
            )
            for line in (shown.stdout + shown.stderr).splitlines():
                if HARMLESS not in line:
                    yield f"{page}: {line}"
    if viewer is None:
        print("not shown: neither mandoc nor groff is installed")


def main():
    root, scdoc = pathlib.Path(sys.argv[1]), sys.argv[2]
    pages = Pages(root)
    faults = [*show_faults(pages, scdoc), *source_faults(pages, root)]
    count = 0
    for path in (root / "include/redlock").glob("*.h"):
        header = path.read_text(encoding="utf-8")
        count += len(list(functions(header)))
        faults += [*function_faults(pages, header), *member_faults(pages, header)]
    if len(sys.argv) > 3:
        faults += tool_faults(root, sys.argv[3])
    print(*faults, sep="\n")
    print(f"{len(pages.text)} pages, {count} functions, {len(faults)} faults")
    sys.exit(1 if faults or not count else 0)


main()
