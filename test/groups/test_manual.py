"""The commands, permissions and keys in the manual work as they are printed."""

import re

import pytest

import manual
from groups import TAGS
from processes import hold, redlock, shell, start, until
from project import COMMAND

PAGE = "docs/sentinel-and-cluster.md"
ACL = manual.block("docs/operations.md", containing="ACL SETUSER lock")
USUAL_RULES = re.findall("ACL SETUSER lock .*", ACL)
CLUSTER_RULE, SENTINEL_RULE = manual.blocks(PAGE, containing="ACL SETUSER lock")


@pytest.fixture
def configure(place, monkeypatch):
    monkeypatch.setenv("REDLOCK_CONFIG", str(place / "redlock.conf"))
    monkeypatch.setenv("PATH", str(COMMAND.parent), prepend=":")
    return lambda *lines: (place / "redlock.conf").write_text("\n".join(lines) + "\n")


def grant(members, *rules):
    for member in members:
        for rule in rules:
            member.ask(*rule.split())


@pytest.mark.parametrize("heading", ["Redis Sentinel", "Redis Cluster", "Three voters"])
def test_the_example_gets_its_lock_on_a_new_group(heading, new_sentinels, new_cluster, configure):
    (script,) = manual.blocks(PAGE, "sh", heading)
    hosts = new_sentinels().sentinels if "Sentinel" in heading else new_cluster().servers
    configure("max-ttl = 2s", "ttl = 2s")
    script = re.sub(r"(?:sentinel|redis)(\d)", lambda host: hosts[int(host[1]) - 1].address, script)
    done = shell(script).wait()
    assert done.code == 0 and done.out.endswith("One process at a time.\n")


def use_every_kind_of_lock(group, queue):
    assert redlock("admit").code == 0
    for kind in ("", "--fence", "--shared", "--permits 2", "--also other"):
        assert redlock(f"run -w 20s {kind} job true").code == 0
    holder, waiter = hold("-w 20s job"), start("run -w 20s job true")
    until(lambda: group.master().ask("EXISTS", queue))
    holder.end()
    assert waiter.wait().code == 0 and redlock("status").code == 0


def test_the_permissions_for_sentinel_are_enough(new_sentinels, configure):
    group = new_sentinels(password="admin", sentinel_password="admin")
    grant(group.servers, *USUAL_RULES)
    grant(group.sentinels, SENTINEL_RULE)
    url = group.url(login="lock:PASSWORD", sentinel_password=None)
    configure(f"nodes = {url}", "key-format = lock:%s")
    use_every_kind_of_lock(group, "lock:job:line")


@pytest.mark.parametrize("voters", [None, 3])
def test_the_permissions_for_a_cluster_are_needed_and_enough(voters, new_cluster, configure):
    group = new_cluster(password="admin")
    grant(group.servers, *USUAL_RULES)
    configure(f"nodes = {group.url(login='lock:PASSWORD', voters=voters)}", "key-format = lock:%s")
    assert "+cluster|nodes" in redlock("run -n job true").err
    grant(group.servers, CLUSTER_RULE)
    use_every_kind_of_lock(group, "lock:{redlock}job:line")
    hold("-w 20s resharding")
    group.move_slot(group.master(), "{c}")  # From the second shard.
    assert redlock("run -w 5s job true").code == 0


def test_each_voter_has_the_keys_and_the_slot_of_the_protocol(new_cluster):
    page = manual.text("docs/protocol.md")
    rows = re.findall(r"\| `(\{\w+\})` \| (\d+) \| `(\S+)` \| `(\S+)` \|", page)
    assert tuple(row[0] for row in rows) == TAGS
    group = new_cluster()
    hold(f"-w 20s --no-restart-guard --key-format lock:%s --node {group.url(voters=3)} job")
    for _, slot, key, incarnation in rows:
        master = group.master(key)
        assert group.slot(key) == int(slot)
        until(lambda: master.ask("EXISTS", key, incarnation) == 2)
        assert re.fullmatch(r"\w{40}:\d+:\d+ \d+ 0", master.ask("GET", f"{incarnation}:term"))
