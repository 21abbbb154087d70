"""What mypy says about programs that use the package."""

import collections
import os
import pathlib
import re
import shutil
import subprocess
import unittest

HERE = pathlib.Path(__file__).resolve().parent


@unittest.skipUnless(shutil.which("mypy"), "there is no mypy")
class Types(unittest.TestCase):
    def check(self, name):
        """Returns the errors, by their lines."""
        end = subprocess.run(
            ["mypy", "--strict", "--ignore-missing-imports", "--no-error-summary", "--cache-dir",
             os.environ["TEST_DIR"] + "/mypy", f"types/{name}"],
            cwd=HERE, env={**os.environ, "MYPYPATH": str(HERE.parent)}, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        )  # fmt: skip
        errors = collections.defaultdict(str)
        for line in end.stdout.splitlines():
            found = re.fullmatch(rf"types/{name}:(\d+): (error|note): (.*)", line)
            self.assertIsNotNone(found, line)
            errors[int(found[1])] += found[3] + "\n"
        return errors

    def test_right_programs_are_accepted(self):
        self.assertEqual(self.check("right.py"), {})

    def test_wrong_lines_are_refused(self):
        errors, wanted = self.check("wrong.py"), {}
        lines = (HERE / "types/wrong.py").read_text("utf-8").splitlines()
        for number, line in enumerate(lines, 1):
            code, _, words = line.partition("  # ")
            if words:
                wanted[number] = words
                with self.subTest(line=code):
                    self.assertIn(words, errors[number])
        self.assertEqual(set(errors), set(wanted))
