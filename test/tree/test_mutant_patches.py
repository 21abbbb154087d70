"""A mutant patch changes the place that it was written for, or is rejected."""

import pathlib
import shutil
import subprocess
import sys

import pytest

import mutant_patches
from mutant_patches import Mismatch, git, mutated, refresh
from project import ROOT

HEAD = "what it breaks\nthe test\n\n--- a/code\n+++ b/code\n"


def lines(words):
    return words.replace(" ", "\n") + "\n"


@pytest.fixture
def patch(place, monkeypatch):
    """A patch that is committed to a new repository, with the file that it changes."""
    if not shutil.which("git"):
        pytest.skip("git is not installed")
    # In a hook, these would direct the commits to the project's own repository.
    for name in git(place, "rev-parse", "--local-env-vars").split():
        monkeypatch.delenv(name, raising=False)
    (place / "mutant.patch").write_text(HEAD + "@@ -3,3 +3,3 @@\n c\n-rule\n+broken\n d\n")
    (place / "code").write_text(lines("a b c rule d e rule"))
    git(place, "init")
    git(place, "add", "--force", ".")
    author = ("-c", "user.name=test", "-c", "user.email=test@example.com")
    git(place, *author, "commit", "--no-gpg-sign", "--no-verify", "-m", "Add a mutant")
    return place / "mutant.patch"


def refreshed(patch, words):
    """Changes the file to @words, refreshes the patch, and returns the patched words."""
    tree = patch.parent
    (tree / "code").write_text(lines(words))
    with pytest.raises(Mismatch):
        mutated(patch, tree)
    refresh(patch, tree)
    assert patch.read_text().startswith(HEAD)
    return " ".join(mutated(patch, tree)["code"].split())


def test_every_patch_of_the_tree_matches_exactly_once():
    subprocess.run([sys.executable, ROOT / "test/support/mutant_patches.py", "check"], check=True)


def test_a_patch_that_still_matches_is_refreshed_only_if_it_is_named(patch, monkeypatch):
    directory = patch.parent / "test/sim/mutants"
    directory.mkdir(parents=True)
    patch = patch.rename(directory / patch.name)
    before = patch.read_text()
    pathlib.Path("code").write_text(lines("x a b c rule d e rule"))
    monkeypatch.setattr(mutant_patches, "ROOT", pathlib.Path.cwd())
    mutant_patches.main("refresh")
    assert patch.read_text() == before
    mutant_patches.main("refresh", "mutant")
    assert "@@ -4,3 +4,3 @@" in patch.read_text()


def test_changed_context_is_updated(patch):
    assert refreshed(patch, "x a b c rule y e rule") == "x a b c broken y e rule"


def test_a_copy_at_the_old_line_number_is_left_alone(patch):
    patched = refreshed(patch, "x y c rule d a b c rule d e rule")
    assert patched == "x y c rule d a b c broken d e rule"


def test_a_new_patch_is_placed_by_its_line_number(patch):
    patch.write_text(HEAD + "@@ -7 +7 @@\n-rule\n+broken\n")
    assert refreshed(patch, "a b c rule d e rule") == "a b c rule d e broken"


def test_a_patch_whose_own_line_has_changed_is_not_refreshed(patch):
    before = patch.read_text()
    with pytest.raises(Mismatch):
        refreshed(patch, "a b c other d e rule")
    assert patch.read_text() == before
