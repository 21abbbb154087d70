#!/usr/bin/env python3
"""No C string under lib/ contains Lua, except in the file that is generated from lib/redis/lua.

usage: check_no_inline_lua.py SOURCE_ROOT
"""

import pathlib
import re
import sys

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


def lines_with_lua(source):
    """Adjacent string literals count as one."""
    return [
        source.count("\n", 0, token.start()) + 1
        for token in TOKEN.finditer(source)
        if LUA.search("".join(part[1:-1] for part in re.findall(STRING, token[1] or "")))
    ]


def main():
    root = pathlib.Path(sys.argv[1])
    for sample, is_lua in SAMPLES.items():
        assert bool(lines_with_lua(sample)) == is_lua, sample
    found = {
        str(path.relative_to(root)): lines_with_lua(path.read_text(encoding="utf-8"))
        for path in sorted((root / "lib").rglob("*"))
        if path.suffix in (".c", ".h", ".def")
    }
    assert len(found.pop(GENERATED)) == len(list(root.glob("lib/redis/lua/*.lua")))
    for name, lines in found.items():
        for line in lines:
            print(f"{name}:{line}: Lua belongs in a file in lib/redis/lua")
    sys.exit(any(found.values()))


main()
