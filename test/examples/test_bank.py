"""examples/transfer.c keeps exact books if it is frozen between its read and its write, and its
exit status is true to the database."""

import pathlib
import resource
import signal
import subprocess

import pytest

import bank
import project
from bank import DONE, FAILED, IN_DOUBT, REJECTED, USAGE
from example_support import is_held, stop
from processes import Program, hold, stat, until
from servers import Server

OPENING = {"alice": 100, "bob": 100, "carol": 100}
THINK_MS = 3000  # The time that a test has to freeze the program.


@pytest.fixture(autouse=True)
def accounts(nodes: list[Server], place: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The TTL is that of the reader's settings file. A short one only saves time."""
    (place / "redlock.conf").write_text("ttl = 2s\n", encoding="utf-8")
    monkeypatch.setenv("REDLOCK_CONFIG", str(place / "redlock.conf"))
    bank.create()
    bank.query("INSERT INTO accounts VALUES ('carol', 100, 0)")


def freeze_after_read(transfer: Program) -> Program:
    until(lambda: bank.has_read(transfer) or transfer.code is not None)
    transfer.process.send_signal(signal.SIGSTOP)
    until(lambda: stat(transfer.pid)[0] == "T")
    return transfer


def frozen(*arguments: object, program: pathlib.Path = bank.PROGRAM) -> Program:
    return freeze_after_read(bank.start(*arguments, think_ms=THINK_MS, program=program))


def resume(transfer: Program) -> Program:
    return transfer.end(signal.SIGCONT)


def assert_not_done(transfer: Program, status: int, message: str) -> None:
    assert transfer.wait().code == status and message in transfer.err
    assert "moved" not in transfer.out


def test_it_moves_money_and_releases_both_accounts() -> None:
    done = bank.start("alice", "bob", 30).wait()
    assert (done.code, done.out, done.err) == (DONE, "alice has 100, bob has 100\nmoved 30\n", "")
    assert bank.balances() == {"alice": 70, "bob": 130, "carol": 100}
    assert not is_held("account:alice") and not is_held("account:bob")
    bank.audit(OPENING)


def test_the_lock_lets_simultaneous_transfers_succeed() -> None:
    pairs = [(payer, payee) for payer in OPENING for payee in OPENING if payer != payee]
    transfers = [bank.start(*pair, amount, think_ms=50) for amount, pair in enumerate(pairs, 1)]
    assert [transfer.wait().code for transfer in transfers] == [DONE] * 6
    assert sorted(bank.amounts()) == [1, 2, 3, 4, 5, 6]
    bank.audit(OPENING)


@pytest.mark.parametrize("other", ["bob alice", "alice carol", "carol bob"])
def test_the_write_of_a_frozen_holder_is_rejected_after_another_transfer(other: str) -> None:
    late = frozen("alice", "bob", 30)
    assert bank.start(*other.split(), 7).wait().code == DONE
    assert_not_done(resume(late), REJECTED, "rejected")
    assert bank.amounts() == [7]
    bank.audit(OPENING)


def test_the_write_is_rejected_as_soon_as_the_next_holder_has_read() -> None:
    late = frozen("alice", "bob", 30)
    successor = frozen("bob", "carol", 7)
    assert_not_done(resume(late), REJECTED, "rejected")
    assert resume(successor).code == DONE
    assert bank.amounts() == [7]
    bank.audit(OPENING)


def test_a_holder_that_reads_after_its_successor_does_not_lower_the_token() -> None:
    bank.query("UPDATE accounts SET fence = ? WHERE name = 'bob'", 2**62)
    assert_not_done(bank.start("alice", "bob", 30), REJECTED, "rejected")
    assert (bank.balances(), bank.amounts()) == (OPENING, [])


def build_with(old: str, new: str) -> pathlib.Path:
    """A copy of the program with one change."""
    source = bank.SOURCE.read_text(encoding="utf-8")
    assert source.count(old) == 1
    subprocess.run(
        [*project.compiler("c"), f"-I{project.ROOT}/include", "-xc", "-", "-xnone", project.LIBRARY,
         f"-Wl,-rpath,{project.LIBRARY.parent}", "-lsqlite3", "-o", "changed"],
        input=source.replace(old, new), text=True, check=True)
    return pathlib.Path("changed").absolute()


def test_without_the_condition_on_the_token_a_frozen_holder_corrupts_the_books() -> None:
    """So it is the token that protects them, and not a lock of SQLite's."""
    late = frozen("alice", "bob", 30, program=build_with(" AND fence = %lld", ""))
    assert bank.start("alice", "carol", 7).wait().code == DONE
    assert resume(late).code == DONE
    assert sum(bank.balances().values()) == sum(OPENING.values()) + 7


def test_the_token_0_moves_no_money() -> None:
    unfenced = build_with("options.fence = true;", "")
    assert_not_done(bank.start("alice", "bob", 30, program=unfenced), FAILED, "CHECK")
    assert (bank.balances(), bank.amounts()) == (OPENING, [])


def test_a_committed_transfer_is_done_although_its_lock_was_lost() -> None:
    late = frozen("alice", "bob", 30)
    hold("account:alice --")
    assert resume(late).code == DONE and "moved 30" in late.out
    assert bank.amounts() == [30]
    bank.audit(OPENING)


def test_a_committed_transfer_is_done_although_its_release_fails(nodes: list[Server]) -> None:
    late = frozen("alice", "bob", 30)
    stop(nodes)
    assert resume(late).code == DONE and bank.amounts() == [30]


def test_the_balances_stay_if_the_transfer_cannot_be_recorded() -> None:
    bank.query("DROP TABLE transfers")
    assert_not_done(bank.start("alice", "bob", 30), FAILED, "no such table")
    assert bank.balances() == OPENING


def test_a_failed_commit_is_reported_as_neither_done_nor_failed() -> None:
    bank.query("PRAGMA journal_mode = WAL")  # Nothing is written before the commit.
    transfer = freeze_after_read(Program(
        "sh", "-c", f'trap "" XFSZ; THINK_MS={THINK_MS} exec "$@"', "sh", str(bank.PROGRAM),
        bank.DATABASE, "alice", "bob", "30"))
    resource.prlimit(transfer.pid, resource.RLIMIT_FSIZE, (1000, 1000))
    assert_not_done(resume(transfer), IN_DOUBT, "may or may not")
    bank.audit(OPENING)


@pytest.mark.parametrize("payer, payee, amount, status, message", [
    ("alice", "bob", 101, FAILED, "too large"),
    ("alice", "nobody", 1, FAILED, "no such account"),
    ("o'brien", "bob", 1, FAILED, "no such account"),
    ("alice", "alice", 1, FAILED, "twice"),
    ("alice", "bob", 0, USAGE, "usage"),
    ("alice", "bob", -1, USAGE, "usage"),
    ("alice", "bob", "1.50", USAGE, "usage"),
    ("alice", "bob", 2**63, USAGE, "usage"),
])
def test_an_impossible_transfer_changes_no_balance(
    payer: str, payee: str, amount: object, status: int, message: str
) -> None:
    assert_not_done(bank.start(payer, payee, amount), status, message)
    assert (bank.balances(), bank.amounts()) == (OPENING, [])
