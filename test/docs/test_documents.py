#!/usr/bin/env python3
"""No document leads nowhere, and what it shows can be done: relative links and their #anchors are
there; C and C++ blocks, and the programs in the headers, compile; shell blocks parse. Those that
are marked "sh run" run, and so do Python blocks without a file name and all JavaScript and Go
blocks, with the tool in the path and five servers in REDLOCK_NODES. JavaScript needs the package in
build/nodejs. A block marked "console run" must print what it shows, apart from the numbers, and one
marked "c from FILE" must be a part of that file. --no-bindings leaves out JavaScript and Go.

usage: check_docs.py [--no-bindings] SOURCE_ROOT [REDLOCK] [-- CC... [-- CXX...]]
"""

import importlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

import go_blocks

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from servers import Servers, program  # noqa: E402
from source_files import tracked  # noqa: E402

# What documents call the reader's own servers.
SERVER = re.compile(r"redis://(?:(?:lock|127\.0\.0\.1:640)([1-5])|localhost)\b(?!:)")
CLUSTER = "redis://127.0.0.1:640{1..5}"
# How long the nightly jobs sleep for restarted servers. The tests of each package cover that.
HEAD_START = re.compile(r"(HEAD_START|headStart) = \d+")
# Its code is that of the headers, which is checked as part of their manual pages.
GENERATED = "api.md"
LINK = re.compile(r"(?<!\\)\[[^\]]*\]\(([^)\s]+)\)")
BLOCK = re.compile(r"^```([^\n]*)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
HEADING = re.compile(r"^#+ (.*)$", re.MULTILINE)
STANDARD = {"c": "-std=gnu11", "c++": "-std=c++11"}


def anchors(text):
    """What GitHub makes of the headings."""
    for heading in HEADING.findall(BLOCK.sub("", text)):
        words = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", heading).lower()
        yield re.sub(r"[^\w\- ]", "", words).replace(" ", "-")


def link_faults(path, text):
    bare = re.sub(r"`[^`\n]*`", "", BLOCK.sub("", text))
    for target in LINK.findall(bare):
        if re.match(r"[a-z]+:", target):
            continue
        name, _, anchor = target.partition("#")
        place = path.parent / name if name else path
        if not place.exists():
            yield f"{target}: leads nowhere"
        elif anchor and place.suffix == ".md":
            if anchor not in anchors(place.read_text(encoding="utf-8")):
                yield f"{target}: no such heading"


def compile_fault(language, code, compiler, include):
    flags = ["-Wall", "-Wextra", "-Werror", "-fsyntax-only", f"-I{include}", "-x", language, "-"]
    done = subprocess.run(
        [*compiler, STANDARD[language], *flags], input=code, capture_output=True, text=True,
        check=False,
    )
    return done.stderr if done.returncode != 0 else None


def shell_fault(code):
    done = subprocess.run(["sh", "-n"], input=code, capture_output=True, text=True, check=False)
    return done.stderr if done.returncode != 0 else None


def blocks(path, text):
    """Language, what stands behind it, and code; a manual page tells no language, and only whole
    programs count."""
    for info, code in BLOCK.findall(text) if path.name != GENERATED else []:
        if path.suffix == ".scd":
            if "int main(" in code:
                yield "c++" if ".hpp>" in code else "c", "", code.replace("\\\\", "\\")
        else:
            language, _, rest = info.partition(" ")
            yield {"cpp": "c++"}.get(language, language), rest, code


def pages_of_headers(root):
    """The manual pages that are made from the comments there."""
    sys.path.insert(0, str(root / "tools/generate"))
    headers = sorted((root / "include/redlock").iterdir())
    return {
        root / "include" / name: text
        for name, text in importlib.import_module("from_headers").sources(headers).items()
    }


def shell_of(crontab):
    """Its variables and commands. The reader's own program is not here, nor a minute to wait."""
    lines = [re.sub(r"^(?:[\d*/,-]+ +){5}", "", line) for line in crontab.splitlines()]
    shell = re.sub(r" /usr/local/bin/\S+$", " true", "\n".join(lines), flags=re.MULTILINE)
    shell = re.sub(r"--once \w+", "--ttl 1s --once 1s", shell)
    return re.sub(r"^(\w+)=", r"export \1=", shell, flags=re.MULTILINE)


class Runner:
    """Runs blocks in the directory @work. Its servers start when the first block needs them."""

    def __init__(self, root, tool, work):
        self.root, self.tool, self.work, self.env, self.urls = root, tool, work, None, []
        self.servers = Servers(work / "nodes")
        self.can = bool(tool and program())
        self.package = root / "build/nodejs"
        self.can_node = bool((self.package / "redlock.wasm").exists() and shutil.which("node"))

    def start(self):
        self.servers.up()
        self.urls = [server.url for server in self.servers.servers]
        build = self.tool.parent.parent
        (self.work / "examples").symlink_to(self.root / "examples")
        self.env = {
            **os.environ,
            "PATH": f"{self.tool.parent}:{os.environ['PATH']}",
            "REDLOCK_NODES": ",".join(self.urls),
            "PKG_CONFIG_PATH": str(build / "meson-uninstalled"),
            "LD_LIBRARY_PATH": str(build / "lib"),
            "PYTHONPATH": str(self.root / "python"),
            "PYTHONDONTWRITEBYTECODE": "1",
        }

    def here(self, code):
        """The same code, with these servers instead of the reader's."""
        if not self.can:
            return code
        if self.env is None:
            self.start()
        code = re.sub(r"/usr(/local)?/bin/redlock", str(self.tool), code)
        code = HEAD_START.sub(r"\1 = 0", code)
        code = code.replace(CLUSTER, " ".join(self.urls))
        return SERVER.sub(lambda match: self.urls[int(match[1] or 1) - 1], code)

    def save(self, name, code):
        (self.work / name).write_text(self.here(code), encoding="utf-8")

    def run(self, code, *command, shown=None):
        if not self.can:
            return None
        code = self.here(code)
        done = subprocess.run(
            command, input=code, capture_output=True, text=True, cwd=self.work,
            env=self.env, timeout=60, check=False,
        )
        print(code, done.stdout, done.stderr, sep="\n")
        if done.returncode != 0:
            return f"exits with {done.returncode}: {done.stderr}"
        if shown is not None and re.sub(r"\d+", "0", done.stdout) != re.sub(r"\d+", "0", shown):
            return f"prints something else: {done.stdout}"
        return None

    def run_node(self, name, code):
        """As an ES module, in a folder where the package is installed."""
        if not self.can_node:
            return None
        installed = self.work / "node_modules/libredlock"
        if not installed.exists():
            installed.parent.mkdir()
            installed.symlink_to(self.package)
        return self.run(code, "node", *([name] if name else ["--input-type=module", "-"]))

    def stop(self):
        self.servers.down()


def console(block):
    """The commands of a console block, and the output that it shows."""
    lines = block.splitlines(keepends=True)
    commands = "".join(line[2:] for line in lines if line.startswith("$ "))
    return commands, "".join(line for line in lines if not line.startswith("$ "))


def block_fault(language, rest, code, compilers, include, runner):
    if language == "crontab":
        language, rest, code = "sh", "run", shell_of(code)
    if (language, rest) == ("console", "run"):
        commands, shown = console(code)
        return runner.run(commands, "sh", "-eu", shown=shown)
    if rest.startswith("from "):
        source = (runner.root / rest.removeprefix("from ")).read_text(encoding="utf-8")
        return None if code in source else f"is not {rest}"
    if language == "sh":
        return shell_fault(code) or (runner.run(code, "sh", "-eu") if rest == "run" else None)
    if language == "python" and not rest:
        return runner.run(code, sys.executable, "-W", "error", "-")
    if rest and runner.can:
        runner.save(rest, code)
    if language == "js":
        return runner.run_node(rest, code)
    if language in compilers:
        return compile_fault(language, code, compilers[language], include)
    return None


def main():
    bindings = sys.argv[1] != "--no-bindings"
    parts = " ".join(sys.argv[1 if bindings else 2:]).split(" -- ")
    root, *tool = (pathlib.Path(name).resolve() for name in parts[0].split())
    compilers = {name: part.split() for name, part in zip(("c", "c++"), parts[1:] or ["cc"])}
    paths = [path for path in tracked(root) if path.suffix in (".md", ".scd") and path.is_file()]
    documents = {path: path.read_text(encoding="utf-8") for path in paths} | pages_of_headers(root)
    count, faults = 0, []
    with tempfile.TemporaryDirectory(prefix="redlock-docs-") as work:
        runner = Runner(root, tool[0] if tool else None, pathlib.Path(work))
        if not runner.can:
            print("nothing is run: no tool, or neither redis-server nor valkey-server")
        elif not runner.can_node:
            print("no JavaScript is run: no node, or no package in build/nodejs")
        programs = go_blocks.Programs(root / "go", runner.work / "go")
        try:
            for path, text in documents.items():
                found = [*link_faults(path, text)] if path.suffix == ".md" else []
                for language, rest, code in blocks(path, text):
                    if language in ("js", "go") and not bindings:
                        continue
                    count += 1
                    if language == "go":
                        programs.add(path, runner.here(code))
                        continue
                    fault = block_fault(language, rest, code, compilers, root / "include", runner)
                    if fault:
                        found.append(f"{language} block '{code.splitlines()[0]}' {fault}")
                faults += [(path, fault) for fault in found]
            faults += programs.faults(runner.run) if bindings else []
        finally:
            runner.stop()
    for path, fault in faults:
        print(f"{path.relative_to(root)}: {fault}")
    print(f"{len(documents)} documents, {count} blocks, {len(faults)} faults")
    sys.exit(1 if faults or not count else 0)


if __name__ == "__main__":
    main()
