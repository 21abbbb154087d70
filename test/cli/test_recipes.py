"""The migration of docs/recipes.md runs as it is written, and fails as its table says."""

import json

import pytest

import manual
from processes import Program, redlock, shell, take

(MIGRATION,) = manual.blocks("docs/recipes.md", "sh", containing="migrate.sh")
STARTS = [f"replica {number} starts" for number in (1, 2, 3)]

pytestmark = pytest.mark.usefixtures("nodes")


def replicas(work: str = "sleep 1") -> list[str]:
    """What the recipe prints, with @work in place of the migration's own."""
    assert MIGRATION.count("sleep 1") == 1
    script = MIGRATION.replace("sleep 1", work).replace("redlock run", '"$REDLOCK_TOOL" run')
    return shell(script).wait().out.splitlines()


def result_of(tool: Program) -> dict[str, object]:
    return json.loads(tool.err.splitlines()[-1])


def test_one_replica_migrates_and_none_starts_before_it_is_done() -> None:
    lines = replicas()
    assert (lines[:2], sorted(lines[2:])) == (["migrating", "migrated"], STARTS)


def test_the_next_replica_repeats_a_failed_migration() -> None:
    lines = replicas("! mkdir failed 2>/dev/null")  # It fails the first time.
    assert lines[:3] == ["migrating", "migrating", "migrated"]
    assert len(lines) == 5 and set(lines[3:]) < set(STARTS)


def test_no_replica_starts_if_the_migration_always_fails() -> None:
    assert replicas("false") == ["migrating"] * 3


def test_json_and_verbose_show_that_a_job_was_skipped() -> None:
    take("held")
    # A machine skips the job after one node timeout.
    skipped = redlock("run --node-timeout 500ms --once 10m --json held true")
    assert (skipped.code, result_of(skipped)["status"]) == (0, "REDLOCK_EHELD")
    assert "command_exit" not in result_of(skipped)
    logged = redlock("run --node-timeout 500ms --once 10m -v held true")
    assert "held by another owner" in logged.err.splitlines()[-1]
    assert result_of(redlock("run --ttl 1s --once 1s --json free true"))["command_exit"] == 0
