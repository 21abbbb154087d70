"""The docstrings are the reference of the package: they describe every option and method."""

import importlib
import importlib.util
import inspect
import re
import unittest

import redlock

NAMES = ["redlock", "redlock.asyncio"]
if importlib.util.find_spec("trio"):
    NAMES.append("redlock.trio")
MODULES = [importlib.import_module(name) for name in NAMES]

# An option begins a line: "name: text", or "name=default: text".
ENTRY = re.compile(r"^(\w+)(?:=(\S+))?: \S", re.MULTILINE)


class Reference(unittest.TestCase):
    def expect_options(self, described, function):
        """One entry for each parameter, no other entry, and no wrong default."""
        entries = ENTRY.findall(inspect.getdoc(described))
        parameters = dict(inspect.signature(function).parameters)
        del parameters["self"]
        self.assertCountEqual([name for name, _ in entries], parameters)
        for name, default in entries:
            self.assertIn(default, ("", repr(parameters[name].default)), name)

    def test_each_option_of_a_client_is_described(self):
        for module in MODULES:
            with self.subTest(module.__name__):
                self.expect_options(module.Client, module.Client.__init__)

    def test_each_option_of_a_lock_is_described(self):
        for module in MODULES:
            with self.subTest(module.__name__):
                self.expect_options(module.Client.lock, module.Client.lock)

    def test_each_public_method_is_described(self):
        for kind in [kind for module in MODULES for kind in (module.Client, module.Lock)]:
            for name, member in inspect.getmembers(kind):
                if not name.startswith("_"):
                    self.assertTrue(member.__doc__, f"{kind.__module__}.{kind.__name__}.{name}")

    def test_each_error_is_described(self):
        for name in redlock.__all__:
            if redlock.Error in getattr(redlock, name).__mro__[1:]:
                self.assertRegex(redlock.__doc__, rf"(?m)^ *{name}  +\S")
