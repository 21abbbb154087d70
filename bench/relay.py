"""Make local servers seem far away, with c/delay_relay.c."""

import contextlib
import subprocess
from collections.abc import Iterator

from testbed import BUILD


@contextlib.contextmanager
def delayed_ports(ports: list[int], round_trip_ms: int, jitter_us: int = 0) -> Iterator[list[int]]:
    """Ports of 127.0.0.1 that lead to the given ones. Without a delay there is no relay."""
    if not round_trip_ms:
        yield ports
        return
    command = [str(BUILD / "bench/delay-relay")]
    command += map(str, (1000 * round_trip_ms, jitter_us, *ports))
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as relay:
        assert relay.stdout
        yield [int(relay.stdout.readline()) for _ in ports]


@contextlib.contextmanager
def delayed_urls(urls: list[str], round_trip_ms: int, jitter_us: int = 0) -> Iterator[list[str]]:
    """The same for the URLs of the benchmark's own Redis servers."""
    direct = [int(url.rpartition(":")[2]) for url in urls]
    with delayed_ports(direct, round_trip_ms, jitter_us) as ports:
        yield [f"redis://127.0.0.1:{port}" for port in ports]
