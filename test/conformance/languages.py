"""How to start the driver of each language."""

import os
import sys

import pytest

from program import Program
from project import BUILD, LIBRARY, ROOT, has

HERE = ROOT / "test/conformance"
PYTHON = [sys.executable, HERE / "drivers/driver.py"]
NODEJS = ["node", "--expose-gc", HERE / "drivers/driver.js", BUILD / "nodejs"]
DRIVERS = {
    "c": [BUILD / "test/conformance/driver_c"],
    "python": [*PYTHON, "threads"],
    "python-asyncio": [*PYTHON, "asyncio"],
    "nodejs": NODEJS,
    "nodejs-worker": [*NODEJS, "worker"],
    "go": [BUILD / "test/conformance/driver_go"],
}
# The other drivers need only a build with the bindings.
FEATURES = {"nodejs": "nodejs", "nodejs-worker": "nodejs", "go": "go"}
BUILT = [language for language in DRIVERS if has(FEATURES.get(language, "bindings"))]


def start_driver(language, wrapper=(), **variables):
    """@wrapper comes before the command line, and @variables are added to the environment."""
    if language not in BUILT:
        pytest.skip(f"this build has no driver for {language}")
    environment = {
        **{name: text for name, text in os.environ.items() if not name.startswith("REDLOCK_")},
        "REDLOCK_CONFIG": "/dev/null",
        "REDLOCK_LIBRARY": str(LIBRARY),
        "PYTHONPATH": str(ROOT / "python"),
        # Compiling the package for each scenario would take longer than most of them do.
        "PYTHONPYCACHEPREFIX": str(BUILD / "test/conformance/pycache"),
        "PYTHONDONTWRITEBYTECODE": "",
        **{name: str(value) for name, value in variables.items()},
    }
    return Program(language, [*wrapper, *DRIVERS[language]], environment)
