"""The manual pages are complete: each public function of the headers is named in one page that has
its prototype and its errors; each member, constant, verb and exit status has its text; and what
scdoc makes of the pages is shown without complaints.
"""

import os
import re
import shutil
import subprocess
import sys

import pytest

import from_headers
import from_help
import project
from project import ROOT

# scdoc ends each paragraph with an empty one, and version 1.11.5 escapes the hyphens in the date.
HARMLESS = r"skipping paragraph macro|cannot parse date, using it verbatim: TH \d+\\-\d+\\-\d+$"
HEADERS = [path.read_text(encoding="utf-8") for path in ROOT.glob("include/redlock/*.h")]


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
            comment = before[before.rindex("/*"):]
        yield re.search(r"(\w+)\s*\(", match.group(1)).group(1), squeeze(match.group(1)), comment


def members(header):
    """Of public structs, and the constants of enums."""
    bare = re.sub(r"/\*.*?\*/", "", header, flags=re.DOTALL)
    for body in re.findall(r"^struct \w+ \{\n(.*?)^\};", bare, re.MULTILINE | re.DOTALL):
        for line in (line.strip() for line in body.split(";")):
            pointer = re.search(r"\(\*(\w+)\)", line)
            if line:
                yield (pointer or re.search(r"(\w+)(\[[^]]+\])?$", line)).group(1)
    for body in re.findall(r"^enum \w+ \{\n(.*?)^\};", bare, re.MULTILINE | re.DOTALL):
        yield from re.findall(r"^\s*(REDLOCK_\w+)", body, re.MULTILINE)
    for name in re.findall(r"^\tX\((\w+),", bare, re.MULTILINE):
        yield f"REDLOCK_{name}"


class Pages:
    """Those that are written by hand, and those made from the headers and the help."""

    def __init__(self, root):
        place = root / "docs/man"
        headers = sorted((root / "include/redlock").iterdir())
        self.text = {path.stem: path.read_text(encoding="utf-8") for path in place.glob("*.scd")}
        self.text["redlock.1"] = from_help.source(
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


@pytest.fixture(scope="module")
def pages():
    return Pages(ROOT)


def test_each_function_is_in_one_page_with_its_prototype_and_errors(pages):
    declared = [function for header in HEADERS for function in functions(header)]
    assert declared
    for name, prototype, comment in declared:
        found = pages.of(name)
        assert len(found) == 1, name
        text = pages.text[found[0]]
        assert prototype in squeeze(text), found[0]
        for error in sorted(set(re.findall(r"REDLOCK_E\w+", comment))):
            assert re.search(rf"\b{error}\b", text), f"{found[0]}: {name} may give {error}"


def test_each_member_and_constant_has_a_comment(pages):
    everything = "\n".join(text for page, text in pages.text.items() if page.endswith(".3"))
    for name in (name for header in HEADERS for name in members(header)):
        told = re.findall(rf"\*{name}\*(?!\()[^\n]*\n(\t\S)?", everything)
        assert told and all(told), name


def test_a_comment_at_the_end_of_a_page_is_part_of_its_description(tmp_path):
    header = tmp_path / "sample.h"
    header.write_text("/* ---- one(3): a ---- */\n\n/* Last. */\n\n/* ---- two(3): b ---- */\n")
    assert [page.text.strip() for page in from_headers.read(header)] == ["Last.", ""]


def test_each_verb_and_exit_status_has_an_entry(pages):
    page = pages.text["redlock.1"]
    main, codes = (
        (ROOT / "cli" / name).read_text(encoding="utf-8") for name in ("main.c", "tool.h")
    )
    terms = "\n".join(re.findall(r"^(\*.*)\n\t\S", page, re.MULTILINE))
    for verb in re.findall(r'\.name = "(\w+)"', main):
        assert f"*redlock* *{verb}*" in page
    for code in re.findall(r"CODE_\w+ = (\d+)", codes):
        assert re.search(rf"^\*{code}\b", terms, re.MULTILINE), f"exit code {code}"


@pytest.mark.skipif(not project.has("cli"), reason="this build has no redlock command")
def test_the_command_prints_the_files_from_which_its_page_is_made():
    for path in sorted((ROOT / "cli/help").glob("*.txt")):
        words = [] if path.stem == "redlock" else [path.stem]
        printed = subprocess.check_output([project.COMMAND, "help", *words], text=True)
        assert printed == from_help.help_text(path), path.name


@pytest.mark.skipif(not shutil.which("scdoc"), reason="scdoc is not installed")
def test_the_pages_are_made_and_shown_without_complaints(pages):
    made = {}
    for page, text in pages.text.items():
        done = subprocess.run(["scdoc"], input=text, capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"{page}: {done.stderr}"
        made[page] = done.stdout
    if shutil.which("mandoc"):
        viewer = ["mandoc", "-Tlint", "-Wwarning"]
    elif shutil.which("groff"):
        viewer = ["groff", "-ww", "-z", "-man", "-Tutf8", "-P-c"]
    else:
        pytest.skip("neither mandoc nor groff is installed")
    env = {**os.environ, "LC_ALL": "C.UTF-8"}
    for page, text in made.items():
        shown = subprocess.run(
            viewer, input=text, capture_output=True, text=True, env=env, check=False)
        for line in (shown.stdout + shown.stderr).splitlines():
            assert re.search(HARMLESS, line), f"{page}: {line}"


def test_the_api_reference_is_up_to_date():
    command = ["tools/generate/api_reference.py", "--check", "include/redlock", "docs/api.md"]
    subprocess.run([sys.executable, *command], cwd=ROOT, check=True)


def test_the_api_reference_opens_with_a_table_that_lists_each_function_once():
    opening = (ROOT / "docs/api.md").read_text(encoding="utf-8").partition("\n## ")[0]
    declared = {name.removesuffix("_sized") for each in HEADERS for name, _, _ in functions(each)}
    assert sorted(re.findall(r"\[`(\w+)`\]", opening)) == sorted(declared)
    assert re.search(r"Core.*", opening)[0].count("[`") == 7
