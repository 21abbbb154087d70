"""A mutant patch changes the place that it was written for, or is rejected."""

import os
import pathlib
import shutil
import sys
import tempfile
import unittest

from mutant_patches import Mismatch, git, mutated, refresh

HEAD = "what it breaks\nthe test\n\n--- a/code\n+++ b/code\n"


def lines(words):
    return words.replace(" ", "\n") + "\n"


class Refresh(unittest.TestCase):
    def setUp(self):
        self.tree = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.tree)
        self.patch = self.tree / "mutant.patch"
        self.patch.write_text(HEAD + "@@ -3,3 +3,3 @@\n c\n-rule\n+broken\n d\n")
        (self.tree / "code").write_text(lines("a b c rule d e rule"))
        git(self.tree, "init")
        git(self.tree, "add", "--force", ".")
        author = ("-c", "user.name=test", "-c", "user.email=test@example.com")
        git(self.tree, *author, "commit", "--no-gpg-sign", "--no-verify", "-m", "Add a mutant")

    def refreshed_for(self, words):
        (self.tree / "code").write_text(lines(words))
        self.assertRaises(Mismatch, mutated, self.patch, self.tree)
        refresh(self.patch, self.tree)
        self.assertTrue(self.patch.read_text().startswith(HEAD))
        return " ".join(mutated(self.patch, self.tree)["code"].split())

    def test_changed_context_is_updated(self):
        self.assertEqual(self.refreshed_for("x a b c rule y e rule"), "x a b c broken y e rule")

    def test_a_copy_at_the_old_line_number_is_left_alone(self):
        self.assertEqual(
            self.refreshed_for("x y c rule d a b c rule d e rule"),
            "x y c rule d a b c broken d e rule",
        )

    def test_a_new_patch_is_placed_by_its_line_number(self):
        self.patch.write_text(HEAD + "@@ -7 +7 @@\n-rule\n+broken\n")
        self.assertEqual(self.refreshed_for("a b c rule d e rule"), "a b c rule d e broken")

    def test_a_patch_whose_own_line_has_changed_is_not_refreshed(self):
        before = self.patch.read_text()
        self.assertRaises(Mismatch, self.refreshed_for, "a b c other d e rule")
        self.assertEqual(self.patch.read_text(), before)


if __name__ == "__main__":
    if not shutil.which("git"):
        print("git is not installed")
        sys.exit(77)
    # In a hook, these would direct the commits to the project's own repository.
    for name in git(".", "rev-parse", "--local-env-vars").split():
        os.environ.pop(name, None)
    unittest.main()
