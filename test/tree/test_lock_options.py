"""Each package accepts every member of struct redlock_lock_options, and passes it to the library.

Python fills in the struct by hand, so the test inspects the result. Node.js and Go pass all options
by name to the table in lib/wasm/options.c, for locks and permits alike, so it is enough to check
their declarations and that table.
"""

import ctypes
import importlib
import re
import sys

import pytest

import project

sys.path += [str(project.ROOT / "tools/generate")]
from generate_options import camel_case, struct_members  # noqa: E402

NOT_PASSED = {
    # The packages set these themselves.
    "size", "token_len", "data", "error", "scope",
    # Each package has its own form of these callbacks, which the conformance suite tests.
    "on_at_risk", "on_lost", "on_waiting",
    # No package offers these.
    "per_thread", "ttl_in_token", "once_ms",
}
MEMBERS = [
    member for member in struct_members("options.h", "redlock_lock_options")
    if member.name not in NOT_PASSED and not member.name.startswith("reserved")
]
pytestmark = pytest.mark.parametrize("member", MEMBERS, ids=lambda member: member.name)


def python_name(member):
    return "renew" if member.name == "auto_renew" else member.name.removesuffix("_ms")


def js_name(member):
    return camel_case(python_name(member))


def by_type(member, duration, number, flag, text):
    if member.name.endswith("_ms"):
        return duration
    return {"uint32_t": number, "uint64_t": number, "bool": flag, "int": flag,
            "const void *": text}[member.type]


def declarations(path, opening, pattern):
    """Maps the pattern's first group to its second, between `opening` and the closing brace."""
    body = (project.ROOT / path).read_text(encoding="utf-8").split(opening)[1].split("\n}")[0]
    return dict(re.findall(pattern, body, re.MULTILINE))


def test_the_webassembly_table_maps_the_name_to_the_member(member):
    rows = declarations("lib/wasm/options.c", "members[] = {", r'"(\w+)", (\w+, lock\.[\w.]+)')
    kinds = by_type(member, ["NUMBER", "POSITIVE"], ["NUMBER", "POSITIVE"], ["FLAG"], ["TEXT"])
    assert rows.get(js_name(member)) in [f"{kind}, lock.options.{member.name}" for kind in kinds]


def test_nodejs_declares_the_option(member):
    types = declarations("nodejs/index.d.ts", "interface LockOptions {", r"^  (\w+)\?: (\w+)")
    assert types.get(js_name(member)) == by_type(member, "number", "number", "boolean", "string")


def test_go_declares_the_option(member):
    fields = declarations("go/options.go", "type Options struct {", r"^\t(\w+) +(\S+)")
    types = {name.lower(): kind for name, kind in fields.items()}
    expected = by_type(member, "time.Duration", "int", "bool", "string")
    assert types.get(js_name(member).lower()) == expected


@pytest.mark.parametrize("permits", [0, 2], ids=["lock", "permit"])
def test_python_passes_the_option_to_the_library(member, permits, monkeypatch, place):
    if project.has("sanitizers"):
        pytest.skip("Python can load only a library that was built without sanitizers")
    monkeypatch.syspath_prepend(project.ROOT / "python")
    redlock = importlib.import_module("redlock")
    given, expected = by_type(member, (1.5, 1500), (3, 3), (True, True), ("mine", b"mine"))
    passed = []

    def mutex_new(_mutex, _client, _name, _length, pointer):
        options = ctypes.cast(pointer, ctypes.POINTER(redlock._library.LockOptions)).contents
        value = getattr(options, member.name)
        passed.append(ctypes.string_at(value) if value and isinstance(given, str) else value)
        return redlock._errors.EINVAL

    monkeypatch.setattr(redlock._library, "mutex_new", mutex_new)
    with redlock.Client(f"unix://{place}/unused") as client, pytest.raises(redlock.Error):
        client.lock("job", **{"permits": permits, python_name(member): given})
    assert passed == [expected]
