"""examples/handover.sh from step to step, and when it is too late."""

import pathlib

import pytest

from example_support import is_held
from free_ports import free_ports
from processes import Program
from project import COMMAND, ROOT

TOKEN, OTHER_TOKEN = pathlib.Path("ours/deploy.token"), pathlib.Path("other/deploy.token")


@pytest.fixture(autouse=True)
def token_directories(place):
    TOKEN.parent.mkdir()
    OTHER_TOKEN.parent.mkdir()


def handover(arguments, *variables):
    """Returns the script's exit status."""
    environment = f"REDLOCK={COMMAND}", "LOCK_DIR=ours", "LOCK_WAIT=30s", *variables
    script = f"{ROOT}/examples/handover.sh"
    return Program("env", *environment, script, *arguments.split()).wait().code


@pytest.fixture
def begun(nodes):
    assert handover("begin deploy") == 0 and is_held("deploy")


def test_only_the_user_can_read_the_token(begun):
    assert TOKEN.stat().st_mode & 0o7777 == 0o600


def test_the_lock_is_renewed_and_then_released_once(begun):
    assert handover("check deploy") == 0
    assert handover("end deploy") == 0 and not is_held("deploy")
    assert not TOKEN.exists()
    assert handover("end deploy") == 79


def test_nobody_else_gets_the_lock_or_a_token(begun):
    assert handover("begin deploy", "LOCK_DIR=other", "LOCK_WAIT=100ms") == 75
    assert not OTHER_TOKEN.exists()


def test_a_wrong_token_releases_nothing(begun):
    OTHER_TOKEN.write_text("00112233445566778899aabbccddeeff\n")
    assert handover("end deploy", "LOCK_DIR=other") == 79 and is_held("deploy")


def test_a_release_that_no_node_answers_can_be_tried_again(begun):
    unreachable = f"REDLOCK_NODES=redis://127.0.0.1:{free_ports(1)}"
    assert handover("end deploy", unreachable) == 69 and is_held("deploy")
    assert handover("end deploy") == 0 and not is_held("deploy")


def test_an_expired_lease_does_not_affect_the_next_owner(nodes):
    assert handover("begin deploy", "LOCK_TTL=1s") == 0
    assert handover("begin deploy", "LOCK_DIR=other") == 0
    assert handover("check deploy") == 79
    assert handover("end deploy") == 79 and is_held("deploy")
    assert handover("end deploy", "LOCK_DIR=other") == 0 and not is_held("deploy")


@pytest.mark.parametrize("arguments", ["", "steal deploy"])
def test_a_missing_or_unknown_action_is_a_usage_error(nodes, arguments):
    assert handover(arguments) == 64
