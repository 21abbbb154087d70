"""The programs in the Python and Node.js guides for a job that only one machine should run."""

import pathlib
import re
import sys

import pytest

import manual
from processes import Program
from project import BUILD, ROOT

NO_RECIPE = "only the guides for Python with threads and for Node.js contain this program"
pytestmark = pytest.mark.not_in(
    c=NO_RECIPE, go=NO_RECIPE, python_asyncio=NO_RECIPE, nodejs_worker=NO_RECIPE)


class Recipe:
    def __init__(self):
        self.code = manual.block(self.page, heading=self.heading)

    def edit(self, pattern, replacement):
        self.code, count = re.subn(pattern, replacement, self.code)
        assert count, f"the recipe does not contain {pattern}"

    def skip_head_start(self):
        self.edit(manual.HEAD_START, r"\1 = 0")

    def run(self, urls, machines=1):
        """Run the program on several machines at once, and return the finished processes."""
        command = ["env", f"REDLOCK_NODES={','.join(urls)}", *self.interpreter, self.code]
        programs = [Program(*command) for _ in range(machines)]
        return [program.wait() for program in programs]


class Python(Recipe):
    page, heading = "docs/python.md", "Run a job on only one machine"
    interpreter = [f"PYTHONPATH={ROOT}/python", sys.executable, "-c"]
    job_output, no_quorum = "the job runs here\n", "redlock.NoQuorum"
    guard_options = "max_ttl=60, node_may_change=True"
    try_report = "client.lock('report', wait=0).acquire()"


class Nodejs(Recipe):
    page, heading = "docs/nodejs.md", "A nightly job that runs once"
    interpreter = ["node", "--input-type=module", "-e"]
    job_output, no_quorum = "The job runs.\n", "ENOQUORUM"
    guard_options = "{ maxTtl: 60000, nodeMayChange: true }"
    try_report = "return redlock.acquire('report', { wait: 0 })"

    def __init__(self):
        super().__init__()
        pathlib.Path("node_modules").mkdir()
        pathlib.Path("node_modules/libredlock").symlink_to(BUILD / "nodejs")


@pytest.fixture
def recipe(language):
    return Python() if language == "python" else Nodejs()


def test_one_machine_runs_the_job_and_the_others_succeed_silently(recipe, urls):
    recipe.skip_head_start()
    results = sorted((each.code, each.out, each.err) for each in recipe.run(urls, machines=4))
    assert results == [(0, "", "")] * 3 + [(0, recipe.job_output, "")]
    [late] = recipe.run(urls)
    assert (late.code, late.out, late.err) == (0, "", "")


def test_the_job_runs_on_a_server_whose_startup_delay_has_not_begun(recipe, new_servers):
    """With node_may_change, the delay counts from the first connection."""
    recipe.edit(r"(Client|Redlock)\(\)", rf"\1({recipe.guard_options})")
    recipe.edit(r"\d+", r"\g<0> / 10")  # Shorten all durations.
    [server] = new_servers(1, fresh=True)
    results = sorted((each.code, each.out) for each in recipe.run([server.url], machines=2))
    assert results == [(0, ""), (0, recipe.job_output)]


@pytest.mark.not_in(nodejs="its guide does not promise this for an exit during the job")
@pytest.mark.parametrize("statement", ["1 // 0", "raise SystemExit(3)", "raise KeyboardInterrupt"])
def test_nothing_after_the_job_undoes_the_protection(recipe, urls, rival, statement):
    recipe.skip_head_start()
    recipe.edit(r"print\(.*\)", rf"\g<0>; {statement}")
    [machine] = recipe.run(urls)
    assert machine.out == recipe.job_output
    assert rival.peek("nightly") is not None


def test_a_job_that_is_refused_another_lock_fails(recipe, urls, rival):
    rival.acquire("report", ttl=60000)
    recipe.skip_head_start()
    recipe.edit(r"(print|console.log)\(.*\)", recipe.try_report)
    [machine] = recipe.run(urls)
    assert machine.code == 1 and "'report'" in machine.err


@pytest.mark.parametrize("fault, count", [("end", 3), ("freeze", 3), ("freeze", 2)])
def test_without_a_quorum_it_fails_before_the_protection_ends(recipe, servers, urls, fault, count):
    ttl, wait = (int(re.search(rf"{name}[=: ]+(\d+)", recipe.code)[1]) for name in ("ttl", "wait"))
    assert wait <= ttl / 2
    recipe.skip_head_start()
    recipe.edit(r"wait[=: ]+\d+", r"\g<0> / 30")
    for server in servers[:count]:
        getattr(server, fault)()
    [machine] = recipe.run(urls)
    assert (machine.code, machine.out) == (1, "")
    assert recipe.no_quorum in machine.err
