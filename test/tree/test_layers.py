#!/usr/bin/env python3
"""Each #include stays within what its folder may depend on, and no header includes itself.

usage: check_includes.py SOURCE_ROOT
"""

import pathlib
import re
import sys

INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^>"]+)[>"]', re.MULTILINE)

# The folders of the library from the top down, as in lib/README.md. Each may include those below it.
LAYERS = ["lib/blocking", "lib/lock", "lib/inspect", "lib/client", "lib/config", "lib/redis",
          "lib/core", "lib/text"]
# A folder, and the folders whose headers it may include.
FOLDERS = {layer: {"include", *LAYERS[i:]} for i, layer in enumerate(LAYERS)}
FOLDERS["lib/blocking"].add("lib/system")
FOLDERS["lib/lock"].remove("lib/inspect")
FOLDERS["lib/core"].remove("lib/text")
FOLDERS |= {
    "include": {"include"},
    "lib/system": FOLDERS["lib/redis"] | {"lib/system"},
    "lib/wasm": FOLDERS["lib/lock"] | {"lib/wasm"},
    "cli": {"include", "lib/text", "cli"},
    "examples": {"include", "examples"},
    "bench": {"include", "bench"},
    "test": {"include", *LAYERS, "cli", "test"},
}
SINGLE_HEADERS = {
    # The baseline client of the benchmark must read a URL exactly as the library does.
    "bench": {"lib/redis/url.h", "lib/system/standard_streams.h"},
    "cli": {"lib/system/standard_streams.h"},
    "test": {"lib/system/fork_gate.h"},
}

# Other people's headers, and the folders that may see them.
HIREDIS = re.compile(r"^(hiredis/.*|hiredis\w*\.h|async\.h|sds\.h|read\.h|alloc\.h)$")
FOREIGN = [
    # An example is a user's program, and may have business of its own with a server.
    (HIREDIS, {"lib/redis", "lib/system", "lib/wasm", "examples", "test"}),
    (re.compile(r"^uv(/.*|\.h)$"), set(FOLDERS) - {"include", "lib/core", "lib/text"}),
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
    "chrono cstdlib exception functional initializer_list memory mutex stdexcept string string_view "
    "type_traits utility vector".split()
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
                circle = [step.name for step in trail[trail.index(path) :]] + [path.name]
                self.fault(path, "includes itself: " + " -> ".join(circle))
            elif path not in done:
                done.add(path)
                for target in self.quoted.get(path, []):
                    walk(target, trail + [path])

        for path in list(self.quoted):
            walk(path, [])


def main():
    tree = Tree(pathlib.Path(sys.argv[1]).resolve())
    count = 0
    for path in tree.files():
        tree.check_file(path)
        count += 1
    tree.check_circles()
    print(f"{count} files, {len(tree.faults)} wrong includes")
    print("\n".join(tree.faults))
    sys.exit(1 if tree.faults or count == 0 else 0)


main()
