"""The Go code of the documents, as programs of one module: one `go build` makes them all, without
cgo. A block without `package` is the inside of a function that has `ctx` and `servers`.
"""

import os
import re
import shutil
import subprocess

OLDEST = 19  # Go 1.19
MODULE = """module documents

go 1.19

require redlock v0.0.0

replace redlock => {}
"""
PROGRAM = """package main

import (
{imports}
)

func main() {{
    servers, err := redlock.Open(nil, nil)
    if err != nil {{
        log.Panic(err)
    }}
    defer servers.Close()
    if err := block(context.Background(), servers); err != nil {{
        log.Panic(err)
    }}
}}

func block(ctx context.Context, servers *redlock.Client) error {{
{code}
    return nil
}}
"""
IMPORTS = ("context", "crypto/tls", "errors", "fmt", "log", "os", "os/exec", "redlock", "time")


def obstacle():
    """Why no Go can be built here, or nothing."""
    if not shutil.which("go"):
        return "no go"
    version = subprocess.run(["go", "version"], capture_output=True, text=True, check=False)
    if version.returncode != 0:
        return "go version fails"
    number = re.search(r"\bgo1\.(\d+)", version.stdout)
    return f"a Go older than 1.{OLDEST}" if number and int(number[1]) < OLDEST else ""


def program_of(code):
    if re.search(r"^package ", code, re.MULTILINE):
        return code
    used = {"context", "log", "redlock", *re.findall(r"\b([a-z]+)\.[A-Z]", code)}
    imports = [f'    "{name}"' for name in IMPORTS if name.rpartition("/")[2] in used]
    return PROGRAM.format(imports="\n".join(imports), code=code)


class Programs:
    """Built and run when all documents are read."""

    def __init__(self, package, folder):
        self.package, self.folder, self.pages = package, folder, {}

    def add(self, path, code):
        name = f"{path.stem}{len(self.pages)}"
        self.pages[name] = path, code
        (self.folder / "src" / name).mkdir(parents=True)
        (self.folder / "src" / name / "main.go").write_text(program_of(code), encoding="utf-8")

    def build(self):
        """Returns what is wrong, if anything."""
        (self.folder / "src/go.mod").write_text(MODULE.format(self.package), encoding="utf-8")
        env = {"CGO_ENABLED": "0", "GOTOOLCHAIN": "local", "GOFLAGS": "-buildvcs=false"}
        # These halve the time that it takes to compile the core with an empty cache.
        env["GOGC"] = "400"
        quick = ["-gcflags=all=-l -dwarf=false", "-ldflags=-s -w"]
        done = subprocess.run(
            ["go", "build", *quick, "-o", f"{self.folder}/", "./..."], cwd=self.folder / "src",
            capture_output=True, text=True, env={**os.environ, **env}, check=False,
        )
        return done.stderr if done.returncode != 0 else None

    def faults(self, run):
        """Pairs of a page and what is wrong there. run() starts a program, and returns the same."""
        if obstacle():
            print("no Go is built:", obstacle())
            return
        fault = self.build() if self.pages else None
        if fault:
            yield self.package, fault
            return
        for name, (path, code) in self.pages.items():
            fault = run(code, self.folder / name)
            if fault:
                yield path, f"{name}: {fault}"
