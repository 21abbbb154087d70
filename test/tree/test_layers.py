"""Includes and calls only go down the tables of lib/README.md and lib/core/README.md.

What has to go up (answers, alarms, events) goes through function pointers that the upper file hands
down: a lower file that names a function of an upper one counts as calling it.
"""

import collections
import re
import subprocess

import pytest

import manual
import project
from project import BUILD, ROOT

INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^>"]+)[>"]', re.MULTILINE)

# The first table has the layers from the top down, and the second has the platforms.
LAYERS, PLATFORMS = (
    [f"lib/{name.removesuffix('/')}" for (name,) in table.names]
    for table in manual.tables("lib/README.md") if table.title == "Directory"
)
# A folder, and the folders whose headers it may include.
FOLDERS = {layer: {"include", *LAYERS[i:]} for i, layer in enumerate(LAYERS)}
FOLDERS["lib/blocking"].add("lib/system")
FOLDERS["lib/lock"].discard("lib/inspect")
# The small static library, which the command and the benchmark link.
COMMON = {"lib/parse", "lib/messages", "lib/util"}
FOLDERS |= {layer: FOLDERS[layer] & {"include", *COMMON} for layer in COMMON}
FOLDERS |= {
    "include": {"include"},
    "lib/system": FOLDERS["lib/redis"] | {"lib/system"},
    "lib/wasm": FOLDERS["lib/lock"] | {"lib/wasm"},
    "cli": {"include", *COMMON, "cli"},
    "examples": {"include", "examples"},
    "bench": {"include", *COMMON, "bench"},
    "test": {"include", *LAYERS, "cli", "test"},
}
SINGLE_HEADERS = {
    "test": {"lib/system/fork_gate.h", "lib/system/thread.h"},
}

# Other people's headers, and the folders that may see them.
HIREDIS = re.compile(r"^(hiredis/.*|hiredis\w*\.h|async\.h|sds\.h|read\.h|alloc\.h)$")
FOREIGN = [
    # An example is a user's program, and may have business of its own with a server.
    (HIREDIS, {"lib/redis", "lib/system", "lib/wasm", "examples", "test"}),
    (re.compile(r"^uv(/.*|\.h)$"), set(FOLDERS) - {"include", "lib/core", "lib/config", *COMMON}),
    (re.compile(r"^openssl/"), {"lib/system", "test"}),
    (re.compile(r"^check\.h$"), {"test"}),
]

# The core has no clock, no system calls and no heap of its own: these headers, and no more.
CORE_SYSTEM = set(
    "assert inttypes limits stdarg stdatomic stdbool stddef stdint stdio string".split()
)
# What the public header may ask of its user's compiler.
PUBLIC_SYSTEM = set("stdbool stddef stdint".split())
PUBLIC_CPP = set(
    "chrono cstdio cstdlib exception functional initializer_list memory mutex stdexcept "
    "string string_view type_traits utility vector".split()
)
# Pieces of the core that are arithmetic and bookkeeping alone, and know of no lock or node.
PURE = {"validity", "backoff", "lists", "round", "sort", "timers"}
PURE_SEES = PURE | {"ports"}


class Tree:
    def __init__(self, root):
        self.root = root
        self.faults = []
        self.quoted = {}  # File -> files of ours that it includes.

    def folder(self, path):
        name = path.relative_to(self.root).as_posix()
        fits = [folder for folder in FOLDERS if name.startswith(folder + "/")]
        return max(fits, key=len)

    def files(self):
        for top in sorted({folder.split("/")[0] for folder in FOLDERS}):
            for path in sorted((self.root / top).rglob("*")):
                if path.suffix in (".c", ".h", ".cc", ".hpp"):
                    yield path

    def fault(self, path, text):
        self.faults.append(f"{path.relative_to(self.root)}: {text}")

    def find(self, path, name):
        """The file of ours that an include means, or None."""
        places = [path.parent, self.root / "include"]
        if self.folder(path) == "test":
            places += [self.root / "lib", self.root / "lib/core", self.root / "lib/redis"]
            places += [self.root / "cli", *(self.root / "test").iterdir()]
        for place in places:
            if (place / name).is_file():
                return (place / name).resolve()
        return None

    def check_ours(self, path, name, target):
        folder = self.folder(path)
        is_listed = target.relative_to(self.root).as_posix() in SINGLE_HEADERS.get(folder, ())
        if self.folder(target) not in FOLDERS[folder] and not is_listed:
            self.fault(path, f"{folder}/ must not see {name} of {self.folder(target)}/")
        if folder == "lib/core" and path.stem in PURE and target.stem not in PURE_SEES:
            self.fault(path, f"is pure, and must not see {name}")
        if folder in ("cli", "examples", "bench") and self.folder(target) == "include":
            if not name.startswith("redlock/"):
                self.fault(path, f"must write <redlock/...> for {name}")

    def check_foreign(self, path, name):
        folder = self.folder(path)
        for pattern, folders in FOREIGN:
            if pattern.match(name) and folder not in folders:
                self.fault(path, f"{folder}/ must not see <{name}>")
        if folder == "lib/core" and name.removesuffix(".h") not in CORE_SYSTEM:
            self.fault(path, f"the core must not see <{name}>")
        allowed = PUBLIC_CPP if path.suffix == ".hpp" else PUBLIC_SYSTEM
        if folder == "include" and name.removesuffix(".h") not in allowed:
            self.fault(path, f"a public header must not see <{name}>")

    def check_file(self, path):
        for mark, name in INCLUDE.findall(path.read_text(encoding="utf-8")):
            target = self.find(path, name)
            if target is None and mark == '"':
                self.fault(path, f'"{name}" is not of this project: write <{name}>')
            elif target is None or (mark == "<" and not name.startswith("redlock/")):
                self.check_foreign(path, name)
            else:
                self.check_ours(path, name, target)
                self.quoted.setdefault(path, []).append(target)

    def check_circles(self):
        done = set()

        def walk(path, trail):
            if path in trail:
                circle = [step.name for step in trail[trail.index(path):]] + [path.name]
                self.fault(path, "includes itself: " + " -> ".join(circle))
            elif path not in done:
                done.add(path)
                for target in self.quoted.get(path, []):
                    walk(target, trail + [path])

        for path in list(self.quoted):
            walk(path, [])


def test_the_tables_name_every_directory_of_the_library():
    directories = {f"lib/{path.parent.name}" for path in ROOT.glob("lib/*/*.[ch]")}
    assert sorted(LAYERS + PLATFORMS) == sorted(directories)


def test_each_include_is_allowed_and_no_header_includes_itself():
    tree = Tree(ROOT)
    for path in tree.files():
        tree.check_file(path)
    tree.check_circles()
    assert tree.quoted
    assert not tree.faults, "\n".join(tree.faults)


def source_of(top, member):
    """The source of an object that was compiled in the directory @top. For lib/core/lock.c, Meson
    writes core_lock.c.o."""
    name = member.rpartition("/")[2].removesuffix(".o")
    for path in ROOT.glob(f"{top}/**/*.c"):
        if "_".join(path.relative_to(ROOT / top).parts) == name:
            return str(path.relative_to(ROOT))
    return name  # It is generated.


@pytest.fixture(scope="module")
def calls():
    """{file: {file that it calls: the symbols that it uses there}}"""
    archives = {"lib": [BUILD / "lib/libredlock.a"]}
    if project.has("cli"):
        archives["cli"] = [BUILD / "cli/libcli_parts.a", BUILD / "test/tree/libcli_main.a"]
    defined, used = {}, []
    for top, paths in archives.items():
        for line in subprocess.check_output(["nm", *paths], text=True).splitlines():
            if line.endswith(":"):
                source = source_of(top, line[:-1])
            elif re.search(" [TDRB] ", line):
                defined[line.split()[-1]] = source
            elif " U " in line:
                used.append((source, line.split()[-1]))
    calls = collections.defaultdict(lambda: collections.defaultdict(list))
    for source, name in used:
        if name in defined:
            calls[source][defined[name]].append(name)
    return calls


def test_the_small_library_has_exactly_the_sources_of_its_directories():
    members = subprocess.check_output(["ar", "t", BUILD / "lib/libredlock-common.a"], text=True)
    sources = [path for folder in COMMON for path in (ROOT / folder).glob("*.c")]
    assert sorted(ROOT / source_of("lib", name) for name in members.split()) == sorted(sources)


def shortest_cycle(calls, start):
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


def test_no_files_call_each_other_even_indirectly(calls):
    assert calls
    for source in sorted(calls):
        cycle = shortest_cycle(calls, source)
        assert not cycle, "merge these files, or reverse one call:\n" + "\n".join(
            f"{caller} calls {called}: {', '.join(calls[caller][called])}"
            for caller, called in zip(cycle, cycle[1:] + cycle[:1])
        )


def core_rows():
    (table,) = manual.tables("lib/core/README.md")
    return [[f"lib/core/{name}" for name in row] for row in table.names]


def test_the_table_of_the_core_names_each_source_once_and_only_files_that_exist():
    named = [name for row in core_rows() for name in row]
    sources = [str(path.relative_to(ROOT)) for path in ROOT.glob("lib/core/**/*.c")]
    assert not [name for name in named if not (ROOT / name).is_file()]
    assert not [name for name in sources if named.count(name) != 1]


def test_no_file_of_the_core_calls_one_in_a_higher_row(calls):
    row_of = {name: number for number, row in enumerate(core_rows()) for name in row}
    assert calls["lib/core/steps.c"] and calls["lib/core/group/group.c"]
    upward = [
        f"{caller} calls {called}: {', '.join(symbols)}"
        for caller in row_of for called, symbols in calls[caller].items()
        if called in row_of and row_of[called] < row_of[caller]
    ]
    assert not upward, "\n".join(upward)
