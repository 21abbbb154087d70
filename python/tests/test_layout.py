"""What the package assumes: the structs and numbers of the C library, and no Python internals."""

import ast
import ctypes
import os
import re
import shutil
import subprocess
import unittest

from project import ROOT
from redlock import _errors, _library

INCLUDE = ROOT / "include"
HEADER = "#include <redlock/completions.h>\n"
CC = shutil.which(os.environ.get("CC", "cc"))

PACKAGE = ROOT / "python/redlock"
INTERNALS = re.compile(
    r"dis|opcode|traceback|(f|co|tb|cr|gi|ag)_[a-z]+|__code__|__closure__|__globals__"
    r"|stack|currentframe|get(frameinfo|outerframes|innerframes)|set(trace|profile)|get_stack"
)
# CONTRIBUTING.md explains why these two modules are needed.
ALLOWED = {("_expiry.py", "_thread"), ("_library.py", "_ssl")}


def structs():
    """The structs that Python has, by their names in C."""
    known = [each for each in vars(_library).values() if isinstance(each, type)]
    return {each.c_name: each for each in known if hasattr(each, "c_name")}


def members(headers, struct):
    """The names in a struct, in their order."""
    body = re.search(rf"\bstruct {struct}\s*{{(.*?)}}", headers, re.DOTALL)[1]
    declarations = [" ".join(each.split()) for each in body.split(";") if each.strip()]
    return [re.fullmatch(r"[\w\s*]*?(\w+)( ?\[.*\])?", each)[1] for each in declarations]


@unittest.skipUnless(CC, "there is no C compiler")
class Layout(unittest.TestCase):
    def preprocess(self):
        command = [CC, "-E", "-P", "-x", "c", f"-I{INCLUDE}", "-"]
        return subprocess.run(
            command, input=HEADER, check=True, text=True, stdout=subprocess.PIPE
        ).stdout

    def ask_c(self, expressions):
        """The values of these expressions in C."""
        lines = [f'\tprintf("%lld\\n", (long long)({each}));\n' for each in expressions]
        text = f"{HEADER}#include <stdio.h>\nint main(void)\n{{\n{''.join(lines)}}}\n"
        program = os.environ["TEST_DIR"] + "/layout"
        command = [CC, "-x", "c", f"-I{INCLUDE}", "-o", program, "-"]
        subprocess.run(command, input=text, check=True, text=True)
        stdout = subprocess.run([program], check=True, text=True, stdout=subprocess.PIPE).stdout
        return [int(line) for line in stdout.splitlines()]

    def test_structs_have_the_members_of_those_in_c(self):
        headers, known = self.preprocess(), structs()
        self.assertIn("redlock_options", known)
        for name, kind in known.items():
            with self.subTest(struct=name):
                names = members(headers, name)
                self.assertEqual([field[0] for field in kind._fields_], names)
                places = [f"offsetof(struct {name}, {each})" for each in names]
                sizes = [f"sizeof ((struct {name} *)0)->{each}" for each in names]
                here = [getattr(kind, each) for each in names]
                self.assertEqual(
                    [each.offset for each in here] + [each.size for each in here]
                    + [ctypes.sizeof(kind)],
                    self.ask_c([*places, *sizes, f"sizeof(struct {name})"]),
                )  # fmt: skip

    def test_numbers_are_those_in_c(self):
        numbers = {name: here for name, here in vars(_errors).items() if re.match("E[A-Z]+$", name)}
        self.assertIn("EHELD", numbers)
        operations = "LOCK", "EXTEND", "UNLOCK", "UNTIL_AT_RISK", "UNTIL_LOST", "KEEP"
        for name in (*operations, "SCOPE_NONE", "SCOPE_RELEASES", "SCOPE_KEEPS"):
            numbers[name] = getattr(_library, name)
        there = self.ask_c([f"REDLOCK_{name}" for name in numbers])
        self.assertEqual(numbers, dict(zip(numbers, there)))

    def test_an_option_that_a_struct_lacks_cannot_be_set(self):
        for options in _library.Options(), _library.LockOptions():
            self.assertRaises(AttributeError, setattr, options, "unknown_ms", 1)


def defined_names(tree):
    for node in ast.walk(tree):
        if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
            yield node.name
        elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            yield node.id
        elif isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store):
            if getattr(node.value, "id", None) == "self":
                yield node.attr


def used_names(tree):
    """Attributes, imports from other packages, and strings in the functions that look up either."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Attribute):
            yield node.attr
        elif isinstance(node, (ast.Import, ast.ImportFrom)) and not getattr(node, "level", 0):
            for name in getattr(node, "module", ""), *(each.name for each in node.names):
                yield from name.split(".")
        elif isinstance(node, ast.Call):
            function = getattr(node.func, "id", getattr(node.func, "attr", ""))
            if function in ("getattr", "hasattr", "setattr", "import_module", "get"):
                for each in node.args:
                    if isinstance(each, ast.Constant) and isinstance(each.value, str):
                        yield from each.value.split(".")


class Internals(unittest.TestCase):
    def test_the_package_reads_no_bytecode_frames_or_private_members(self):
        trees = {file.name: ast.parse(file.read_bytes()) for file in PACKAGE.glob("*.py")}
        self.assertIn("_lock.py", trees)
        ours = {name for tree in trees.values() for name in defined_names(tree)}
        found = {
            (file, name)
            for file, tree in trees.items()
            for name in used_names(tree)
            if INTERNALS.fullmatch(name) or (re.match(r"_(?!_\w+__$)", name) and name not in ours)
        }
        self.assertEqual(found, ALLOWED)
