"""Runs the redlock command on a group, with a node timeout that a busy machine does not reach."""

import json

import processes

HELD, NO_QUORUM, MISMATCH = 75, 69, 78
# The key format with which a plain URL leads to the keys of a Cluster URL.
TAGGED = "--key-format {redlock}%s"


def options(nodes):
    return f"--node-timeout 5s --node '{nodes}'"


def start(verb, nodes, rest=""):
    return processes.start(f"{verb} {options(nodes)} {rest}")


def redlock(verb, nodes, rest=""):
    return start(verb, nodes, rest).wait()


def hold(nodes, rest="", name="job"):
    return processes.hold(f"{options(nodes)} {rest} {name}")


def attempt(nodes, rest="", name="job"):
    return redlock("run", nodes, f"-n {rest} {name} true")


def status(nodes, rest=""):
    return json.loads(redlock("status", nodes, f"--json {rest}").out)


def warnings(nodes, rest=""):
    return "\n".join(warning["message"] for warning in status(nodes, rest)["warnings"])


def mismatches(nodes, rest=""):
    return [line for line in warnings(nodes, rest).splitlines() if "give all clients" in line]
