#!/usr/bin/env python3
"""What the documents name is there: files, tests, identifiers and figures.

usage: check_names.py SOURCE_ROOT

In the documents `name_with_underscores` is a word of the sources, `path/to/file` is there, and
`name = 123` is a default or a constant of that value. In docs/go.md, `Name` and `lock.Name()` are
names of the Go package. Every test in test/rules.txt and
test/known_bugs.txt is there, each paragraph of them has one, and every rule that a patch in
test/sim/mutants breaks has its paragraph in rules.txt.
"""

import pathlib
import re
import sys

SOURCES = ("include", "lib", "cli", "python", "test", "examples", "bench", "tools")
SUFFIXES = (".c", ".h", ".cc", ".hpp", ".js", ".py", ".sh", ".pml", ".build")
FENCE = re.compile(r"^```.*?^```", re.MULTILINE | re.DOTALL)
TICKED = re.compile(r"`([^`\n]+)`")
IDENTIFIER = re.compile(r"[A-Za-z][A-Za-z0-9]*(_[A-Za-z0-9]+)+(\(\))?")
PATH = re.compile(r"[\w.-]+(/[\w.-]+)*\.(c|h|cc|py|sh|md|pml|txt|yml)")
GO_NAME = re.compile(r"(?:(?:redlock|servers|lock)\.)?([A-Z]\w*)(?:\(\))?")
FIGURE = re.compile(r"(\w+) = (\d+)")
GIVEN = re.compile(r"^#define (\w+) (?:UINT64_C\()?(\d+)\b|^\s+\.(\w+) = (\d+),", re.MULTILINE)
RULES, KNOWN_BUGS = "test/rules.txt", "test/known_bugs.txt"


def rules(root):
    """Those that the mutants break: each patch begins with "rule: how it is broken"."""
    patches = (root / "test/sim/mutants").glob("*.patch")
    return {patch.read_text(encoding="utf-8").partition(": ")[0] for patch in patches}


class Tree:
    def __init__(self, root):
        self.files, self.words, self.tests, self.figures = set(), set(), set(), set()
        tops = [root / top for top in (*SOURCES, "docs")]
        for path in (path for top in tops for path in sorted(top.rglob("*"))):
            if path.is_file():
                self.files.add(path.relative_to(root).as_posix())
                if path.suffix in SUFFIXES:
                    self.read(path.read_text(encoding="utf-8"))
        self.files |= {path.name for path in root.iterdir() if path.is_file()}

    def read(self, text):
        self.words |= set(re.findall(r"\w+", text))
        tests = r"^(?:(?:START_|RIG_)?TESTS?\(\s*|def test_)(\w+)"
        self.tests |= set(re.findall(tests, text, re.MULTILINE))
        self.figures |= {(a or c, b or d) for a, b, c, d in GIVEN.findall(text)}

    def has_file(self, name):
        return any(path == name or path.endswith("/" + name) for path in self.files)

    def lacks(self, word):
        """What is wrong with a word in backticks, or None."""
        figure = FIGURE.fullmatch(word)
        if PATH.fullmatch(word):
            return None if self.has_file(word) else "no such file"
        if figure:
            return None if figure.groups() in self.figures else "not its value"
        if IDENTIFIER.fullmatch(word):
            return None if word.rstrip("()") in self.words else "not in the sources"
        return None

    def lacks_test(self, word):
        return None if word in self.tests or self.has_file(word) else "no such test"


def named(text):
    """Line number and word of all that is in backticks."""
    blank = FENCE.sub(lambda fence: "\n" * fence.group().count("\n"), text)
    for number, line in enumerate(blank.split("\n"), 1):
        for word in TICKED.findall(line):
            yield number, word


def listed(text):
    """Paragraphs after the first one: the text, and the tests below it."""
    for paragraph in text.strip().split("\n\n")[1:]:
        lines = paragraph.split("\n")
        tests = [line.strip() for line in lines if line.startswith("\t")]
        yield " ".join(line for line in lines if not line.startswith("\t")), tests


def document_faults(root, tree):
    for path in [*sorted((root / "docs").rglob("*.md")), root / "test/README.md"]:
        if path.name == "api.md":  # It is generated from the sources.
            continue
        for number, word in named(path.read_text(encoding="utf-8")):
            yield f"{path.relative_to(root)}:{number}: {word}", tree.lacks(word)


def go_faults(root):
    package = "".join(path.read_text(encoding="utf-8") for path in (root / "go").glob("*.go"))
    words = set(re.findall(r"\w+", package))
    for number, word in named((root / "docs/go.md").read_text(encoding="utf-8")):
        name = GO_NAME.fullmatch(word)
        if name:
            yield f"docs/go.md:{number}: {word}", None if name[1] in words else "not in go/"


def list_faults(root, tree):
    for name in (RULES, KNOWN_BUGS):
        for text, tests in listed((root / name).read_text(encoding="utf-8")):
            yield f"{name}: {text}", None if tests else "has no test"
            for test in tests:
                yield f"{name}: {test}", tree.lacks_test(test)


def rule_faults(root):
    explained = [text for text, _ in listed((root / RULES).read_text(encoding="utf-8"))]
    for rule in sorted(rules(root)):
        known = any(text.startswith(f"{rule}: ") for text in explained)
        yield f"{RULES}: the rule '{rule}'", None if known else "is not there"


def main():
    root = pathlib.Path(sys.argv[1]).resolve()
    tree, broken = Tree(root), rules(root)
    seen = [*document_faults(root, tree), *go_faults(root)]
    seen += [*list_faults(root, tree), *rule_faults(root)]
    faults = [f"{name}: {wrong}" for name, wrong in seen if wrong]
    print(*faults, sep="\n")
    print(f"{len(seen)} names, {len(tree.tests)} tests, {len(broken)} rules, {len(faults)} faults")
    sys.exit(1 if faults or not tree.tests or not broken else 0)


main()
