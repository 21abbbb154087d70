"""The Go code of the documents, as programs of one module: one `go build` makes them all, without
cgo. A block without `package` is the inside of a function that has `ctx` and `servers`.
"""

import os
import re
import subprocess

from project import ROOT

MODULE = """module documents

go 1.19

require redlock v0.0.0

replace redlock => "{}"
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


def program_of(code):
    if re.search(r"^package ", code, re.MULTILINE):
        return code
    used = {"context", "log", "redlock", *re.findall(r"\b([a-z]+)\.[A-Z]", code)}
    imports = [f'    "{name}"' for name in IMPORTS if name.rpartition("/")[2] in used]
    return PROGRAM.format(imports="\n".join(imports), code=code)


def build(programs, folder):
    """Builds each of @programs, which maps names to blocks, as the executable @folder/NAME."""
    for name, code in programs.items():
        (folder / "src" / name).mkdir(parents=True)
        (folder / "src" / name / "main.go").write_text(program_of(code), encoding="utf-8")
    (folder / "src/go.mod").write_text(MODULE.format(ROOT / "go"), encoding="utf-8")
    env = {"CGO_ENABLED": "0", "GOTOOLCHAIN": "local", "GOFLAGS": "-buildvcs=false"}
    # These halve the time that it takes to compile the core with an empty cache.
    env["GOGC"] = "400"
    quick = ["-gcflags=all=-l -dwarf=false", "-ldflags=-s -w"]
    subprocess.run(["go", "build", *quick, "-o", f"{folder}/", "./..."], cwd=folder / "src",
                   env={**os.environ, **env}, check=True)
