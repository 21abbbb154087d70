#!/usr/bin/env python3
"""Every message that docs/troubleshooting.md quotes occurs in a string literal of the product, so
that readers still find it after a message has been reworded.

The quotes are the code spans in the first column of the tables that have a column "Message". The
texts of servers and systems count because the library has the parts by which it recognizes them.

usage: check_messages.py SOURCE_ROOT
"""

import pathlib
import re
import sys

PAGE = "docs/troubleshooting.md"
TABLE = re.compile(r"^\| Message \|.*\n\|[-| ]+\n((?:\|.*\n)+)", re.MULTILINE)
SOURCES = ("include/**/*.h", "lib/**/*.[ch]", "cli/**/*.[ch]", "go/*.go", "nodejs/*.js",
           "python/redlock/*.py")

DOUBLE = r'"(?:[^"\\\n]|\\.)*"'
SINGLE = r"'(?:[^'\\\n]|\\.)*'"
# Comments are matched too, so that nothing inside them is taken for a literal.
SLASH_COMMENT = r"/\*.*?\*/|//[^\n]*"
TOKENS = {
    ".c": rf"{SLASH_COMMENT}|{SINGLE}|((?:{DOUBLE}[\s\\]*)+)",
    ".go": rf"{SLASH_COMMENT}|{SINGLE}|({DOUBLE}|`[^`]*`)",
    ".js": rf"{SLASH_COMMENT}|({DOUBLE}|{SINGLE}|`[^`]*`)",
    ".py": rf'#[^\n]*|""".*?"""|{SINGLE}|((?:{DOUBLE}\s*f?)+)',
}
PHRASE = re.compile(rf"^#define (RLK_PHRASE_\w+) ({DOUBLE})", re.MULTILINE)


def quotes(page: str) -> list[str]:
    rows = [row for table in TABLE.findall(page) for row in table.splitlines()]
    return [quote for row in rows for quote in re.findall(r"`([^`]+)`", row.split("|")[1])]


def literals(path: pathlib.Path, phrases: dict[str, str]) -> list[str]:
    """The string literals of a file, with phrases expanded and adjacent literals joined."""
    text = path.read_text(encoding="utf-8")
    text = re.sub(r"RLK_PHRASE_\w+", lambda name: phrases.get(name[0], name[0]), text)
    found = re.findall(TOKENS.get(path.suffix, TOKENS[".c"]), text, re.DOTALL)
    return [re.sub(r'"[\s\\]*f?"', "", literal) for literal in found if literal]


def main() -> None:
    root = pathlib.Path(sys.argv[1])
    phrases = dict(PHRASE.findall((root / "lib/redis/phrases.h").read_text(encoding="utf-8")))
    paths = [path for pattern in SOURCES for path in root.glob(pattern)]
    paths = [path for path in paths if not path.name.endswith("_test.go")]
    messages = "\n".join(literal for path in paths for literal in literals(path, phrases))
    quoted = quotes((root / PAGE).read_text(encoding="utf-8"))
    missing = [quote for quote in quoted if quote not in messages]
    for quote in missing:
        print(f"{PAGE}: no message contains '{quote}'")
    print(f"{len(quoted)} quotes, {len(missing)} not found")
    sys.exit(1 if missing or not quoted else 0)


main()
