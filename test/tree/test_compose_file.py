"""The nodes of docker-compose.yml vote at once when the cluster is new, and only then: a node that
has lost its volume has forgotten leases. Their command runs here as it stands, with folders for
volumes, a server that does nothing, and no other program, as in an image of local_redis_image.sh.
"""

import pathlib
import re
import shutil
import subprocess
import textwrap

import pytest

from project import ROOT

COMMAND = re.compile(r"^    - \|\n(.*?)^  \w", re.MULTILINE | re.DOTALL)
SEED = b"redlock:incarnation\r\n$8\r\nseed:1:1\r\n"
DATA = pathlib.Path("data/appendonly.aof")


@pytest.fixture
def start(place):
    """Runs the command of a node's container, and returns whether its data now has the seed."""
    text = (ROOT / "docker-compose.yml").read_text(encoding="utf-8")
    script = textwrap.dedent(COMMAND.search(text)[1]).replace("$$", "$")
    script = re.sub("/(data|made)", rf"{place}/\1", script)
    for folder in ["bin", "data", "made"]:
        (place / folder).mkdir()
    server = place / "bin/redis-server"
    server.write_text("#!/bin/sh\n", encoding="utf-8")
    server.chmod(0o755)

    def run(node="node1"):
        env = {"PATH": server.parent, "HOSTNAME": node}
        subprocess.run([shutil.which("sh"), "-c", script], env=env, check=True)
        return DATA.exists() and SEED in DATA.read_bytes()

    return run


def test_a_node_that_was_copied_without_its_cluster_is_not_seeded(start, place):
    (place / "made").rmdir()
    assert not start()


def test_a_new_node_is_seeded_and_a_restart_leaves_its_data_alone(start):
    assert start()
    DATA.write_bytes(b"its leases")
    start()
    assert DATA.read_bytes() == b"its leases"


def test_each_node_is_seeded_only_once_even_if_it_loses_its_volume(start):
    assert start()
    DATA.unlink()
    assert not start()
    assert start("node2")
