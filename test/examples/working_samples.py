"""The samples that do work under a lock, and how to build each with a real job in it.

Where a sample marks the place for the reader's work, its copy runs the program ./step. The leaders,
server.c, service.c and oversell.c carry on after a failure, and transfer.c lets its database
decide, so they have tests of their own.
"""

import re
import subprocess
import sys
from typing import NamedTuple

import go_blocks
import manual
import project
from project import BUILD, ROOT

WAITS = None  # In place of an exit status: the sample waits for half a minute or longer.
CALL_STEP = {
    "c": '(void)!system("./step"), ',
    "cpp": '(void)!system("./step"), ',
    "py": '__import__("os").system("./step"); ',
    "mjs": "execFileSync('./step'), ",
    "go": 'osexec.Command("./step").Run(); ',
}
NODEJS_PRELUDE = "import { execFileSync } from 'node:child_process';\n"


class Sample(NamedTuple):
    path: str
    language: str
    work: str  # A pattern for the placeholder. On a page, it also selects the block.
    keys: str
    refused: int | None = 1  # The exit status if another owner has the lock,
    lost: int = 1  # and if the lock is lost.
    arguments: str = ""
    refusal: str = ""  # If set, a message that it prints once on standard error after a refusal,
    loss: str = ""  # and after a loss.

    def __str__(self):
        return f"{self.path}-{self.language}-{self.keys.split()[0]}"

    def source(self):
        text = manual.text(self.path)
        if self.path.endswith((".md", ".scd")):
            return next(code for code in manual.blocks(self.path) if re.search(self.work, code))
        if self.path.startswith("include/"):
            return "\n".join(re.findall(r"(?m)^(?: \*|//)\t(.*)", text))
        return text

    def obstacle(self):
        """Why this build cannot run the sample, or None."""
        package = {"mjs": "nodejs", "go": "go"}.get(self.language)
        if package and not project.has(package):
            return f"this build has no {package} package"
        if self.language == "cpp" and not project.compiler("cpp"):
            return "needs a C++ compiler"
        return None

    def build(self, place):
        """Returns the command that runs the sample."""
        step = "./step" if self.language == "sh" else CALL_STEP[self.language] + r"\g<0>"
        code, count = re.subn(self.work, step, self.source())
        assert count, f"{self.work} is not in the sample"
        code = manual.without_head_start(code)
        source, program = place / f"sample.{self.language}", place / "sample"
        source.write_text(NODEJS_PRELUDE * (self.language == "mjs") + code, encoding="utf-8")
        if self.language == "go":
            code = go_blocks.program_of(code).replace("import (", 'import (\nosexec "os/exec"')
            go_blocks.build({program.name: code}, place)
        elif self.language in ("c", "cpp"):
            subprocess.run(
                [*project.compiler(self.language), "-include", "stdlib.h", f"-I{ROOT}/include",
                 source, project.LIBRARY, f"-Wl,-rpath,{BUILD}/lib", "-luv", "-pthread",
                 "-o", program], check=True)
        elif self.language == "mjs":
            (place / "node_modules").mkdir()
            (place / "node_modules/libredlock").symlink_to(BUILD / "nodejs")
        interpreter = {"sh": "sh", "py": sys.executable, "mjs": "node"}.get(self.language)
        return [interpreter, source] if interpreter else [program]


ACCOUNTS = " ".join(f"account:{number}" for number in range(20))
XARGS = 123  # Its status if one of its commands has failed.
SAMPLES = [
    # Those with a TTL of a minute come first, because they take longest.
    Sample("docs/recipes.md", "sh", r'echo "\w+ step"', "deploy", 75, 79),
    Sample("docs/man/redlock.1.scd", "sh", r"\./job", "jobs", 75, 79),
    Sample("docs/python.md", "py", r'print\("the job', "nightly", 0),
    Sample("docs/nodejs.md", "mjs", r"console.log\('The job", "nightly", 0),
    Sample("docs/go.md", "go", r'fmt.Println\("The job', "nightly", 0, 2),
    Sample("go/examples/once/main.go", "go", r'fmt.Println\("The job', "nightly", 0,
           arguments="-head-start=0"),

    Sample("examples/async.c", "c", r'printf\("step', "report"),
    Sample("examples/epoll.c", "c", r'printf\("step', "nightly-report", 1, 79,
           refusal="still held by another"),
    Sample("examples/many.c", "c", r'printf\("%s: %s.*"ok"', ACCOUNTS),
    Sample("examples/shards.c", "c", r'printf\("working', "{locks8}foobar", WAITS,
           arguments="{url} foobar"),
    Sample("examples/threads.c", "c", r"poll\(&lost", "reports", WAITS),
    Sample("examples/nightly.cpp", "cpp", "std::this_thread::sleep", "nightly-report", 75, 79,
           refusal="another machine", loss="was lost"),
    Sample("docs/async-api.md", "c", "uv_sleep", "report"),
    Sample("docs/blocking-api.md", "c", r'printf\("step', "report"),
    Sample("docs/blocking-api.md", "cpp", "std::cout", "report", 75, 79),
    Sample("include/redlock/blocking.h", "c", r'puts\("acquired', "jobs:43"),
    Sample("include/redlock/redlock.hpp", "cpp", "std::cout", "jobs:44"),

    Sample("examples/python/accounts.py", "py", "time.sleep", "account:a", arguments="a"),
    Sample("examples/python/nightly.py", "py", r'print\("step', "nightly-report", 75, 79),
    Sample("examples/python/transfer.py", "py", r"print\(", "account:b", WAITS, arguments="a b"),
    Sample("docs/python.md", "py", r'print\("step"', "report"),
    Sample("docs/python.md", "py", r'print\("report for', "report"),
    Sample("docs/python.md", "py", r'print\("writing', "import"),
    Sample("docs/python.md", "py", "await lock.while_held", "report"),
    Sample("docs/python.md", "py", r"time.sleep\(0.3", "report", WAITS),

    Sample("examples/nodejs/report.mjs", "mjs", "console.log", "report", WAITS),
    Sample("docs/nodejs.md", "mjs", r"console.log\('One", "report", WAITS),
    Sample("docs/nodejs.md", "mjs", r"console.log\('held", "report"),

    Sample("go/examples/nightly/main.go", "go", "fmt.Println", "nightly-report",
           refusal="still held by another"),
    Sample("docs/go.md", "go", r'fmt.Println\("One', "report", WAITS),
    Sample("docs/go.md", "go", r"return lock.Unlock", "report", 2, 2),  # go_blocks.py panics.

    Sample("docs/man/redlock.1.scd", "sh", r"\./\w+-step", "jobs", 75, 79),
    Sample("docs/choosing-a-lock.md", "sh", 'echo "working"', "nightly", 75, 79),
    Sample("docs/recipes.md", "sh", 'echo "machine.*"', "report", 0, XARGS),
    Sample("docs/recipes.md", "sh", "sleep 1(?= &&)", "migration", WAITS, XARGS),
    Sample("docs/recipes.md", "sh", 'echo "exported"', "export", WAITS, 79),
    Sample("docs/recipes.md", "sh", 'echo "film.*"', "convert#0 convert#1 convert#2", WAITS, XARGS),
    Sample("docs/recipes.md", "sh", "mv -v", "archive", WAITS, 79),
    Sample("docs/recipes.md", "sh", 'echo "reader.*"', "shelf", WAITS, XARGS),
]
