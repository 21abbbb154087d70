#!/usr/bin/env python3
"""Everything that is released reports the version of the public header, and
debian/libredlock0.symbols has the symbols of lib/redlock.map.

usage: check_versions.py SOURCE_ROOT BUILD_ROOT
"""

import importlib.metadata
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile


def first(pattern, path):
    match = re.search(pattern, path.read_text(encoding="utf-8"), re.MULTILINE)
    return match.group(1) if match else None


def mapped(path):
    text = path.read_text(encoding="utf-8")
    for node, body in re.findall(r"(\w+) \{(.*?)\}", text, re.DOTALL):
        yield from (f"{name}@{node}" for name in re.findall(r"^\t\t(\w+);", body, re.MULTILINE))
        yield f"{node}@{node}"


def numbers(version):
    return [int(number) for number in version.split(".")]


def output(*command, cwd=None):
    return subprocess.run(command, cwd=cwd, check=True, stdout=subprocess.PIPE, text=True).stdout


def built_versions(build):
    """What the build reports. The command and the manual pages are optional parts of it."""
    # meson links libredlock.so.0 to the file that has the full version in its name.
    library = (build / "lib/libredlock.so.0").resolve()
    yield "the library's file name", library.name.removeprefix("libredlock.so.")
    yield "pkg-config", first(r"^Version: (.*)$", build / "meson-private/redlock.pc")
    if (build / "cli/redlock").exists():
        yield "redlock --version", output(build / "cli/redlock", "--version").split()[1]
    installed = json.loads((build / "meson-info/intro-installed.json").read_text(encoding="utf-8"))
    for page in map(pathlib.Path, installed):
        # The pages that only refer to another one have no footer.
        if page.parent == build / "docs/man" and not first(r"^(\.so) ", page):
            yield page.name, first(r'^\.TH .* "libredlock ([^"]*)"', page)


def package_versions(root, work):
    """What the packages report, made by the code that makes the released ones."""
    if shutil.which("dpkg-parsechangelog"):
        debian = output("dpkg-parsechangelog", "--show-field", "Version", cwd=root)
        yield "the Debian packages", debian.rpartition("-")[0]

    pack = "import sys, build_redlock; print(build_redlock.build_wheel(sys.argv[1]))"
    wheel = output(sys.executable, "-B", "-c", pack, work, cwd=root / "python").strip()
    yield "the wheel's file name", wheel.split("-")[1]
    (package,) = importlib.metadata.distributions(path=[str(work / wheel)])
    yield "the wheel's metadata", package.version

    npm = """. tools/package/debian.sh; . tools/package/npm.sh
        npm_files . "$(package_version)" /dev/null "$1" """
    output("bash", "-euc", npm, "bash", work, cwd=root)
    manifest = json.loads((work / "package.json").read_text(encoding="utf-8"))
    yield "the npm package", manifest["version"]


def main():
    root, build = (pathlib.Path(name).resolve() for name in sys.argv[1:])
    version = first(r'^#define REDLOCK_VERSION "(.*)"$', root / "include/redlock/redlock.h")
    with tempfile.TemporaryDirectory(prefix="redlock-versions-") as work:
        reported = dict([*built_versions(build), *package_versions(root, pathlib.Path(work))])
    print("checked:", ", ".join(reported))
    faults = [
        f"{name} has version {found}, and this is {version}"
        for name, found in reported.items()
        if found != version
    ]
    symbols = dict(
        re.findall(
            r"^ (\S+@\S+) (\S+)$",
            (root / "debian/libredlock0.symbols").read_text(encoding="utf-8"),
            re.MULTILINE,
        )
    )
    wanted = set(mapped(root / "lib/redlock.map"))
    faults += [f"{name}: not in debian/libredlock0.symbols" for name in wanted - set(symbols)]
    faults += [f"{name}: not in lib/redlock.map" for name in set(symbols) - wanted]
    for name, since in symbols.items():
        if numbers(since) > numbers(version):
            faults.append(f"{name}: since {since}, and this is {version}")
    print(*sorted(faults), sep="\n")
    print(f"version {version}, {len(symbols)} symbols, {len(faults)} faults")
    sys.exit(1 if faults or not version or not symbols else 0)


main()
