"""A program whose lease an operator has revoked is told, and cannot let the next one in early."""

import subprocess
import time

import pytest

from marks import only_with_work
from processes import until
from program import fails
from project import COMMAND, has
from servers import count

pytestmark = pytest.mark.skipif(not has("cli"), reason="this needs a build with the command")


def revoke(servers, urls, key):
    """Returns the Unix time in ms before which the lease could not have expired."""
    until(lambda: count(servers, key) == 3)
    expiry_ms = min(server.expiry(key) for server in servers)
    command = [COMMAND, "revoke", "-q", "--node-timeout=5s", "--node", ",".join(urls), "job"]
    subprocess.run(command, check=True)
    return expiry_ms


@pytest.mark.parametrize("options, key", [
    ({}, "job"), ({"fence": True}, "job"), ({"shared": True}, "job"), ({"permits": 1}, "job#0"),
], ids=str)
def test_a_revoked_lease_cannot_be_extended_and_its_lock_stays_closed(
    client, rival, servers, urls, options, key
):
    lock = client.acquire("job", ttl=60000, **options)
    revoke(servers, urls, key)
    with fails("ELOST"):
        lock.extend()
    assert not lock.held
    client.close()
    with fails("EHELD"):
        rival.acquire(key, wait=0)


@only_with_work
def test_revoked_work_fails_and_the_next_holder_waits_for_the_old_expiry(
    client, rival, servers, urls
):
    work = client.run("job", ttl=4000)
    expiry_ms = revoke(servers, urls, "job")
    waiter = rival.start_acquire("job")
    until(lambda: not work.held)
    with fails("ELOST", "EATRISK", "EEXPIRED"):
        work.finish("return")
    assert waiter.result().held and time.time() * 1000 >= expiry_ms
