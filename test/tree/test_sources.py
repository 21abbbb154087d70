"""Rules for the text of the sources, and generated files that must be up to date."""

import re
import subprocess
import sys

import pytest

from project import ROOT
from source_files import tracked

FUNCTION_MAX = 60
SUFFIXES = (".c", ".h", ".cc")

GENERATED = "lib/redis/script.c"
STRING = r'"(?:[^"\\\n]|\\.)*"'
TOKEN = re.compile(rf"/\*.*?\*/|//[^\n]*|'(?:[^'\\]|\\.)+'|((?:{STRING}[\s\\]*)+)", re.DOTALL)
LUA = re.compile(
    r"\b(redis|server)\.\w+ ?\(|\b(KEYS|ARGV)\[|#(KEYS|ARGV)\b|#!lua"
    r"|\blocal (function \w+\(|\w+(, \w+)* ?=)"
    r"|(^|\\n|then) *return\b *($|[-\d{('%]|nil|true|false)"
    r"|^(EVAL|SCRIPT LOAD) +return\b"
)
SAMPLES = {
    '{"EVAL", "return 1", "0"}': True,
    '"x = redis." \\\n "call(\'TIME\')"': True,
    "c == '\"' ? \"local a, b = 1, 2\" : 0": True,
    '"EVAL return(1) 0"': True,
    '/* "return 1" */ "return to the local server at redis.example"': False,
}


@pytest.mark.parametrize(
    "generator", sorted(ROOT.glob("tools/generate/generate_*.py")), ids=lambda path: path.stem)
def test_generated_files_are_up_to_date(generator):
    subprocess.run([sys.executable, generator, "--check"], cwd=ROOT, check=True)


def long_functions(lines):
    """Functions start and end with a brace in the first column."""
    start = None
    for number, line in enumerate(lines, 1):
        if line == "{":
            start = number
        elif line.startswith("}") and start is not None:
            if number - start - 1 > FUNCTION_MAX:
                yield start, f"a function of {number - start - 1} lines"
            start = None


def test_no_function_in_c_is_too_long_to_be_seen_at_once():
    paths = [path for path in tracked(ROOT) if path.suffix in SUFFIXES and path.is_file()]
    faults = [
        f"{path.relative_to(ROOT)}:{number}: {what}"
        for path in paths
        for number, what in long_functions(path.read_text(encoding="utf-8").split("\n"))
    ]
    assert paths and not faults, "\n".join(faults)


def lines_with_lua(source):
    """Adjacent string literals count as one."""
    return [
        source.count("\n", 0, token.start()) + 1
        for token in TOKEN.finditer(source)
        if LUA.search("".join(part[1:-1] for part in re.findall(STRING, token[1] or "")))
    ]


def test_lua_in_a_c_string_is_recognized():
    for sample, is_lua in SAMPLES.items():
        assert bool(lines_with_lua(sample)) == is_lua, sample


def test_only_the_generated_file_has_lua_in_its_strings():
    found = {
        str(path.relative_to(ROOT)): lines_with_lua(path.read_text(encoding="utf-8"))
        for path in sorted((ROOT / "lib").rglob("*"))
        if path.suffix in (".c", ".h", ".def")
    }
    assert len(found.pop(GENERATED)) == len(list(ROOT.glob("lib/redis/lua/*.lua")))
    for name, lines in found.items():
        assert not lines, f"{name}: Lua belongs in a file in lib/redis/lua"
