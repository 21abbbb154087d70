"""Runs examples/transfer.c on a database in the current directory, and audits its books."""

import contextlib
import pathlib
import re
import sqlite3

from processes import Program
from project import BUILD, ROOT

SOURCE = ROOT / "examples/transfer.c"
PROGRAM = BUILD / "examples/transfer"
DATABASE = "bank.db"
DONE, FAILED, USAGE, IN_DOUBT, REJECTED = 0, 1, 64, 74, 79


def query(statement: str, *values: object) -> list[tuple]:
    with contextlib.closing(sqlite3.connect(DATABASE, isolation_level=None)) as database:
        return database.execute(statement, values).fetchall()


def create() -> None:
    """Runs the SQL of the program's first comment."""
    comment = re.sub(r"(?m)^ \*", "", SOURCE.read_text(encoding="utf-8"))
    for statement in re.search(rf'sqlite3 {DATABASE} "([^"]*)"', comment)[1].split(";"):
        query(statement)


def balances() -> dict[str, int]:
    return dict(query("SELECT name, balance FROM accounts"))


def amounts() -> list[int]:
    """Those of the recorded transfers, in the order of their commits."""
    return [amount for (amount,) in query("SELECT amount FROM transfers ORDER BY rowid")]


def audit(opening: dict[str, int]) -> None:
    """The recorded transfers lead from the @opening balances to the present ones, and the tokens of
    each account increase."""
    expected, last_fence = dict(opening), dict.fromkeys(opening, 0)
    for payer, payee, amount, fence in query("SELECT * FROM transfers ORDER BY rowid"):
        expected[payer] -= amount
        expected[payee] += amount
        assert fence > max(last_fence[payer], last_fence[payee]), f"{amount} has an old token"
        last_fence[payer] = last_fence[payee] = fence
    assert sum(balances().values()) == sum(opening.values()), balances()
    assert balances() == expected, (balances(), expected)


def start(*arguments: object, think_ms: int = 0, program: pathlib.Path = PROGRAM) -> Program:
    return Program("env", f"THINK_MS={think_ms}", str(program), DATABASE, *map(str, arguments))


def has_read(transfer: Program) -> bool:
    return " has " in transfer.out
