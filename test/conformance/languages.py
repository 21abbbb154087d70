"""How to start the driver of each language."""

import os
import pathlib
import sys

from program import Program

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
BUILD = pathlib.Path(os.environ.get("REDLOCK_BUILD", ROOT / "build")).resolve()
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


def start_driver(language, wrapper=(), **variables):
    """@wrapper comes before the command line, and @variables are added to the environment."""
    environment = {
        **{name: text for name, text in os.environ.items() if not name.startswith("REDLOCK_")},
        "REDLOCK_CONFIG": "/dev/null",
        "REDLOCK_LIBRARY": str(BUILD / "lib/libredlock.so.0"),
        "PYTHONPATH": str(ROOT / "python"),
        # Compiling the package for each scenario would take longer than most of them do.
        "PYTHONPYCACHEPREFIX": str(BUILD / "test/conformance/pycache"),
        "PYTHONDONTWRITEBYTECODE": "",
        **{name: str(value) for name, value in variables.items()},
    }
    return Program(language, [*wrapper, *DRIVERS[language]], environment)
