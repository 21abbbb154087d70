"""Follows the README on the compose cluster. The tests are steps that build on each other.

tools/test/compose_readme.sh runs them in a copy of the tree that has another name. It chooses the
image, makes sure that no cluster exists yet, and removes the cluster afterwards.
"""

import os
import re
import subprocess

import pytest

import manual
import readme
from processes import until
from project import ROOT

# Only plain Compose is given the image, because ./dev must find one by itself.
IMAGE = os.environ.pop("REDLOCK_REDIS_IMAGE", None)
CONTAINERS = "docker ps -aq --filter 'name=^/?libredlock-node[1-5]$'"
VOLUMES = "docker volume ls -q --filter name=^libredlock_"
BENCH = "./dev bench --cluster --quick --in-flight 1"
DESTDIR = ROOT.parent / "root"
INSTALL = f"meson install --destdir '{DESTDIR}' -C"
OUTAGE_CHECKS = 17

pytestmark = pytest.mark.skipif(ROOT.name != "Another Name", reason="run ./dev nightly compose")


def sh(script, **variables):
    done = subprocess.run(["bash", "-ec", script], cwd=ROOT, env={**os.environ, **variables},
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    assert done.returncode == 0, done.stdout[-4000:]
    return done.stdout


def compose(arguments):
    command = sh("docker compose version >/dev/null 2>&1 && printf 'docker compose' || true")
    sh(f"{command or 'docker-compose'} {arguments}", REDLOCK_REDIS_IMAGE=IMAGE)


def inspect(template):
    return sorted(sh(f"docker inspect --format '{template}' $({CONTAINERS})").splitlines())


def states():
    return inspect("{{.Id}} {{.State.Status}} {{len .NetworkSettings.Networks}}")


def ask(command):
    return sh(f"docker exec libredlock-node1 redis-cli {command}").split()


def assert_compose_version():
    for label in inspect('{{index .Config.Labels "com.docker.compose.version"}}'):
        assert label.startswith(os.environ.get("EXPECTED_COMPOSE", ""))


def test_the_readme_builds_exactly_what_is_installed():
    sh("\n".join(re.findall(r"(?m)^meson .*", manual.text("README.md"))))
    assert not sh("cd build-install; find . -name '*.o' ! -path './lib/*' ! -path './cli/*'")
    assert "no work to do" in sh(f"{INSTALL} build-install")


def test_the_readme_works_in_one_shell_from_its_example_to_the_end():
    """It uses the installed library. The machine has the packages that the README installs."""
    (pc,) = DESTDIR.rglob("redlock.pc")
    pc.write_text(pc.read_text().replace("prefix=", f"prefix={DESTDIR}", 1))
    (command,) = DESTDIR.rglob("bin/redlock")
    first = [block.label for block in readme.BLOCKS].index("c lock.c")
    script = readme.script([each for each in readme.BLOCKS[first:] if "apt-get" not in each.code])
    sh(script, PKG_CONFIG_PATH=pc.parent, LD_LIBRARY_PATH=pc.parents[1],
       PATH=f"{command.parent}:{os.environ['PATH']}")
    readme.check("run", ROOT)
    readme.check("servers", ROOT)
    assert not sh(CONTAINERS) and not sh(VOLUMES)


def test_dev_manages_the_cluster_that_plain_compose_started():
    compose("up -d")
    assert_compose_version()
    containers = inspect("{{.Id}}")
    assert sh("./dev cluster status | grep -c node") == "5\n"
    sh("./dev cluster up")
    assert inspect("{{.Id}}") == containers


def test_the_cluster_suite_prints_its_checks_and_restores_nodes_and_keys():
    ask("set mine kept")
    sh("docker stop libredlock-node4; docker pause libredlock-node5")
    before = states()
    lines = sh("./dev test cluster").splitlines()
    checks = [number for number, line in enumerate(lines, 1) if line.startswith("ok - ")]
    tests = int(sh("cat test/cluster/test_*.c | grep -c '^TEST('"))
    assert len(checks) == tests + OUTAGE_CHECKS
    assert checks[0] <= 24, "the first check is not on the first screen"
    assert states() == before
    assert [key for key in ask("keys '*'") if not key.startswith("redlock:")] == ["mine"]


def test_the_benchmark_measures_the_nodes_that_are_left():
    before = states()
    assert sh(BENCH).count(" is unavailable") == 2
    assert states() == before


def test_neither_has_enabled_the_bindings():
    assert not (ROOT / "build/go").exists()


def test_after_dev_build_meson_install_builds_no_test():
    sh("./dev build")
    assert "no work to do" in sh(f"{INSTALL} build")


def test_the_benchmark_removes_the_containers_that_it_started_but_keeps_earlier_data():
    sh("./dev cluster up")
    compose("down")
    sh(BENCH)
    assert not sh(CONTAINERS)
    compose("up -d")
    until(lambda: inspect("{{.State.Health.Status}}") == ["healthy"] * 5)
    assert ask("get mine") == ["kept"]


def test_dev_removes_what_plain_compose_started():
    sh("./dev cluster down")
    assert not sh(CONTAINERS) and not sh(VOLUMES)


def test_a_cluster_that_the_benchmark_created_leaves_nothing():
    sh(BENCH)
    assert not sh(CONTAINERS) and not sh(VOLUMES)


def test_dev_uses_the_same_compose():
    sh("./dev cluster up")
    assert_compose_version()
