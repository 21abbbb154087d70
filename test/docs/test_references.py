"""What the documents name is there: files, tests, identifiers and figures.

In the documents `name_with_underscores` is a word of the sources, `path/to/file` is there, and
`name = 123` is a default or a constant of that value. In docs/go.md, `Name` and `lock.Name()` are
names of the Go package. Every test in test/rules.txt and test/known_bugs.txt is there. No file of
the tree names a document that is not there, or a path that only one machine has.
"""

import re

import pytest

import manual
from project import ROOT
from source_files import tracked

SOURCES = ("include", "lib", "cli", "python", "test", "examples", "bench", "tools")
SUFFIXES = (".c", ".h", ".cc", ".hpp", ".js", ".py", ".sh", ".pml", ".build", ".def", ".in")
TICKED = re.compile(r"`([^`\n]+)`")
IDENTIFIER = re.compile(r"[A-Za-z][A-Za-z0-9]*(_[A-Za-z0-9]+)+(\(\))?")
PATH = re.compile(r"[\w.-]+(/[\w.-]+)*\.(c|h|cc|py|sh|md|pml|txt|yml)")
GO_NAME = re.compile(r"(?:(?:redlock|servers|lock)\.)?([A-Z]\w*)(?:\(\))?")
FIGURE = re.compile(r"(\w+) = (\d+)")
GIVEN = re.compile(r"^#define (\w+) (?:UINT64_C\()?(\d+)\b|^\s+\.(\w+) = (\d+),", re.MULTILINE)
DOCUMENT = re.compile(r"\b[\w-]+\.md\b")
LOCAL_PATH = re.compile(r"/(?:work|root|home/\w+)/")


class Tree:
    def __init__(self, root):
        self.files, self.words, self.tests, self.figures = set(), set(), set(), set()
        tops = [root / top for top in (*SOURCES, "docs")]
        for path in (path for top in tops for path in sorted(top.rglob("*"))):
            if path.is_file():
                self.files.add(path.relative_to(root).as_posix())
                if path.suffix in SUFFIXES or path.parent == root / "tools/verbs":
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


def named(page):
    """Line number and word of all that is in backticks."""
    for number, line in enumerate(manual.prose(page).split("\n"), 1):
        for word in TICKED.findall(line):
            yield number, word


def document_faults(root, tree):
    for path in [*sorted((root / "docs").rglob("*.md")), root / "test/README.md"]:
        if path.name == "api.md":  # It is generated from the sources.
            continue
        shown_files = [block.label.partition(" ")[2] for block in manual.parse(path)]
        for number, word in named(path):
            if word not in shown_files:
                yield f"{path.relative_to(root)}:{number}: {word}", tree.lacks(word)


def go_faults(root):
    package = "".join(path.read_text(encoding="utf-8") for path in (root / "go").glob("*.go"))
    words = set(re.findall(r"\w+", package))
    for number, word in named("docs/go.md"):
        name = GO_NAME.fullmatch(word)
        if name:
            yield f"docs/go.md:{number}: {word}", None if name[1] in words else "not in go/"


def list_faults(root, tree):
    """These files have one test on each indented line."""
    for name in ("test/rules.txt", "test/known_bugs.txt"):
        for test in re.findall(r"^\t(.+)", (root / name).read_text(encoding="utf-8"), re.MULTILINE):
            yield f"{name}: {test}", tree.lacks_test(test)


def source_faults(root):
    paths = [path for path in tracked(root) if path.is_file()]
    documents = {path.name for path in paths if path.suffix == ".md"}
    for path in paths:
        if path.is_relative_to(root / "test/fuzz/corpus") or path.suffix == ".patch":
            continue
        try:
            text = path.read_text(encoding="utf-8")
        except UnicodeDecodeError:
            continue  # A picture, for example.
        for name in sorted(set(DOCUMENT.findall(text)) - documents):
            yield f"{path.relative_to(root)}: {name}", "no such document"
        for name in LOCAL_PATH.findall(text):
            yield f"{path.relative_to(root)}: {name}", "a path of one machine"


def assert_none(seen):
    faults = [f"{name}: {wrong}" for name, wrong in seen if wrong]
    assert not faults, "\n".join(faults)


@pytest.fixture(scope="module")
def tree():
    return Tree(ROOT)


def test_the_files_identifiers_and_figures_of_the_documents_exist(tree):
    assert_none(document_faults(ROOT, tree))


def test_the_names_on_the_go_page_exist():
    assert_none(go_faults(ROOT))


def test_the_tests_of_the_rules_and_known_bugs_exist(tree):
    assert tree.tests
    assert_none(list_faults(ROOT, tree))


def test_no_file_names_a_missing_document_or_a_path_of_one_machine():
    assert_none(source_faults(ROOT))
