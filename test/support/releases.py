"""Waits for keys to be released, without mistaking their expiry for a release."""

from processes import PATIENCE_S, until


def await_release(servers, *patterns):
    """Wait until no server has a key that matches one of the patterns. Each such key is given a TTL
    that outlasts the wait."""

    def is_released():
        found = [(server, key) for server in servers for pattern in patterns
                 for key in server.ask("KEYS", pattern)]
        for server, key in found:
            server.ask("EXPIRE", key.encode("latin-1"), 2 * PATIENCE_S)
        return not found

    until(is_released)
