"""For tests that need a client that stays connected."""

import redlock


def refusal(client, name="job"):
    """Why a single attempt fails, or "" if it succeeds. The lock is released again."""
    try:
        with client.lock(name, wait=0):
            return ""
    except redlock.Error as error:
        return str(error)
