"""build_redlock.py - the build backend that pyproject.toml names for pip and "python -m build".

It builds the wheel and the source archive of the Python package. It needs only the standard
library, and writes nothing into the source tree.
"""

from __future__ import annotations

import base64
import hashlib
import io
import pathlib
import re
import tarfile
import zipfile

HERE = pathlib.Path(__file__).resolve().parent
# The files that the source archive contains besides the package itself.
SOURCES = ["LICENSE", "pyproject.toml", "include/redlock/redlock.h", "python/build_redlock.py"]
METADATA = """Metadata-Version: 2.4
Name: libredlock
Version: {}
Summary: Distributed locks on Redis or Valkey servers, using the Redlock algorithm
License-Expression: {}
Requires-Python: >=3.7
"""
WHEEL = """Wheel-Version: 1.0
Generator: build_redlock
Root-Is-Purelib: {}
"""
# For a wheel that bundles the C library, and with it hiredis and libuv.
BUNDLED_LICENSES = "MIT AND BSD-2-Clause AND BSD-3-Clause AND ISC"


def version() -> str:
    header = HERE.parent / "include/redlock/redlock.h"
    found = re.search(r'^#define REDLOCK_VERSION "(.*)"$', header.read_text("utf-8"), re.MULTILINE)
    assert found
    return found[1]


def sources() -> list[pathlib.Path]:
    return sorted(path for path in (HERE / "redlock").iterdir() if path.is_file())


def record(files: dict[str, bytes]) -> str:
    """Return the lines of the wheel's RECORD file, which lists each file with its hash."""
    lines = []
    for name, content in files.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).decode().rstrip("=")
        lines.append(f"{name},sha256={digest},{len(content)}\n")
    return "".join(lines)


def pack(directory: str, systems: str = "any", inside: str = "") -> str:
    """Build a reproducible wheel. For a binary wheel, `systems` is its platform tag, and `inside`
    is a directory that contains the C library and licenses/. See tools/package/wheel.sh."""
    about = f"libredlock-{version()}.dist-info"
    files = {f"redlock/{path.name}": path.read_bytes() for path in sources()}
    metadata = METADATA.format(version(), BUNDLED_LICENSES if inside else "MIT")
    if inside:
        files["redlock/libredlock.so"] = pathlib.Path(inside, "libredlock.so").read_bytes()
        for path in sorted(pathlib.Path(inside, "licenses").iterdir()):
            files[f"{about}/licenses/{path.name}"] = path.read_bytes()
            metadata += f"License-File: {path.name}\n"
    tags = "".join(f"Tag: py3-none-{system}\n" for system in systems.split("."))
    files[f"{about}/METADATA"] = metadata.encode()
    files[f"{about}/WHEEL"] = (WHEEL.format("false" if inside else "true") + tags).encode()
    files[f"{about}/RECORD"] = f"{record(files)}{about}/RECORD,,\n".encode()
    name = f"libredlock-{version()}-py3-none-{systems}.whl"
    with zipfile.ZipFile(pathlib.Path(directory, name), "w") as wheel:
        for member, content in files.items():
            entry = zipfile.ZipInfo(member)  # The timestamp defaults to a fixed date in 1980.
            entry.external_attr = 0o644 << 16
            wheel.writestr(entry, content, zipfile.ZIP_DEFLATED)
    return name


def build_wheel(directory: str, config_settings: object = None, metadata: object = None) -> str:
    """The hook that pip calls. Returns the wheel's file name."""
    return pack(directory)


def build_sdist(directory: str, config_settings: object = None) -> str:
    """The hook that "python -m build" calls first. Returns the source archive's file name."""
    name = f"libredlock-{version()}"
    about = METADATA.format(version(), "MIT").encode()
    info = tarfile.TarInfo(f"{name}/PKG-INFO")
    info.size = len(about)
    path = pathlib.Path(directory, f"{name}.tar.gz")
    with tarfile.open(path, "w:gz") as archive:
        archive.addfile(info, io.BytesIO(about))
        for source in [*SOURCES, *(f"python/redlock/{path.name}" for path in sources())]:
            archive.add(HERE.parent / source, f"{name}/{source}")
    return f"{name}.tar.gz"
