"""The table of rules in docs/compose-cluster.md agrees with the tests and mutants of the suite."""

import re

from project import ROOT

SUITE = ROOT / "test/cluster"


def rows():
    """The names of the tests in each row of the table."""
    page = (ROOT / "docs/compose-cluster.md").read_text(encoding="utf-8")
    table = re.search(r"^\| Rule \| Tests \|\n.*\n((?:\|.*\n)+)", page, re.MULTILINE)[1]
    return [re.findall(r"`(\w+)`", row) for row in table.splitlines()]


def names_of_tests():
    sources = "".join(path.read_text(encoding="utf-8") for path in SUITE.glob("test_*.c"))
    return re.findall(r"^TEST\((\w+)\)", sources, re.MULTILINE)


def test_the_table_lists_each_test_once():
    assert sorted(name for row in rows() for name in row) == sorted(names_of_tests())


def test_each_rule_has_a_mutant_and_each_mutant_names_a_test():
    patches = SUITE.glob("mutants/*.patch")
    named = {patch.read_text(encoding="utf-8").splitlines()[1] for patch in patches}
    assert named <= set(names_of_tests())
    assert [row for row in rows() if named.isdisjoint(row)] == []
