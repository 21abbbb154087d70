#!/usr/bin/env python3
"""Other libraries and ours take one lock on five masters, hundreds of times: no two hold it at
once, each gets its share, and nothing is left behind. The judge of the soak reads their journals.

usage: compete.py BUILD --with KIND[,KIND] [--we MODE[,MODE]] [--grants N] [--each N]
                  [--think MS] [--hold MS]

A KIND is redsync, redis-py or node-redis. A MODE is line, pauses, fence, or node, which is our
package for Node.js. Each name in these lists starts one process. The run continues until there were
--grants grants, and --each for each process. Then the other libraries exit, and ours continues
until their keys have expired. Exits with status 77 if a library is not installed.
"""

import argparse
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "test/support"), str(ROOT / "test/soak")]
from client_processes import ClientProcesses  # noqa: E402
from servers import NODES, program, slept_us, volatile_servers  # noqa: E402

TTL_MS = 3000
SKIP = 77
PATIENCE_S = 600  # Ends a run that hangs; a grant takes a few ms.
SHOWN = 20  # Violations; where there is one, there are thousands.
MODES = {"line": [], "pauses": ["--pauses"], "fence": ["--fence"], "node": []}


def skip(why):
    print(f"skipped: {why}")
    sys.exit(SKIP)


def redsync(build):
    """Go's program; a machine without its modules skips it."""
    path = build / "bench/go/peers"
    code = subprocess.run([ROOT / "bench/go/build.sh", path], check=False).returncode
    if code != 0:
        sys.exit(code)
    return [path, "-neighbour"]


def redis_py(_build):
    """A distribution's package is for its own Python, which need not be the first one in PATH."""
    for python in (sys.executable, "/usr/bin/python3"):
        command = [python, "-c", "import redis.lock"]
        if subprocess.run(command, check=False, capture_output=True).returncode == 0:
            return [python, pathlib.Path(__file__).with_name("redis_py_client.py")]
    return skip("Python has no redis module")


def node(build, file):
    """Debian has modules where another Node.js does not look for them."""
    place = "NODE_PATH=/usr/share/nodejs", f"REDLOCK_PACKAGE={build.resolve()}/nodejs"
    found = shutil.which("node") or shutil.which("nodejs") or skip("there is no Node.js")
    return ["env", *place, f"CHAOS_SLEPT_US={slept_us()}", found, file]


def node_redis(build):
    command = node(build, pathlib.Path(__file__).with_name("node_redis_client.js"))
    probe = [*command[:-1], "-e", "require('redis')"]
    code = subprocess.run(probe, check=False, capture_output=True)
    return command if code.returncode == 0 else skip("Node.js has no redis module")


PROGRAMS = {"redsync": redsync, "redis-py": redis_py, "node-redis": node_redis}


def launch(clients, args, servers):
    """Returns the names of the others' processes."""
    theirs = {kind: PROGRAMS[kind](args.build) for kind in dict.fromkeys(args.theirs)}
    resource, load = clients.prefix + "one", [TTL_MS, args.hold, args.think]
    clients.journal.say("begin")
    for number, mode in enumerate(args.we):
        name = f"client-ours-{mode}-{number}"
        command = [args.build / "test/soak/chaos_client"]
        if mode == "node":
            command = node(args.build, ROOT / "test/soak/client.js")
        command += ["--log", clients.log(name), "--prefix", clients.prefix, "--seed", number + 1]
        command += ["--max-ttl", TTL_MS, "--one", f"{args.hold},{args.think}", *MODES[mode]]
        clients.launch(name, [*command, *map(servers.url, range(NODES))])
    names = []
    for number, kind in enumerate(args.theirs):
        names.append(f"client-{kind}-{number}")
        addresses = ["%s:%d" % servers.address(node) for node in range(NODES)]
        command = [*theirs[kind], resource, *load, clients.log(names[-1]), *addresses]
        clients.launch(names[-1], command)
    return names


def wait_for_grants(clients, args):
    until = time.monotonic() + PATIENCE_S
    counts = [0]
    while sum(counts) < args.grants or min(counts) < args.each:
        dead = [name for name, client in clients.processes.items() if client.poll() is not None]
        if dead or time.monotonic() > until:
            raise RuntimeError(f"{dead} died" if dead else f"not enough grants in time: {counts}")
        time.sleep(0.2)
        logs = [clients.log(name) for name in clients.processes]
        counts = [log.read_text().count(" won ") if log.exists() else 0 for log in logs]


def play(args, servers, place):
    """The verdict."""
    clients = ClientProcesses(place, "neighbours:")
    try:
        theirs = launch(clients, args, servers)
        wait_for_grants(clients, args)
        clients.journal.say("end")
        clients.end(theirs)
        time.sleep(TTL_MS / 1000 * 1.1)
        clients.end()
        return clients.verdict(servers)
    finally:
        clients.down()


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--with", dest="theirs", type=lambda text: text.split(","), required=True)
    parser.add_argument("--we", type=lambda text: text.split(","), default="line,pauses,fence")
    parser.add_argument("--grants", type=int, default=10000)
    parser.add_argument("--each", type=int, default=0)
    parser.add_argument("--think", type=int, default=20)
    parser.add_argument("--hold", type=int, default=1)
    args = parser.parse_args()
    if not program():
        skip("there is no redis-server")
    with tempfile.TemporaryDirectory(prefix="redlock-neighbours-") as place:
        with volatile_servers() as servers:
            verdict = play(args, servers, pathlib.Path(place))
    print(f"{'grants':>7} {'median ms':>10} {'longest ms':>11}")
    for name, client in verdict["clients"].items():
        wait = client["wait_ms"]
        print(f"{client['grants']:>7} {wait['median']:>10.1f} {wait['max']:>11.1f}  {name}")
    found = [text for _, text in verdict["violations"]]
    print(*(found[:SHOWN] or ["no two at once, nothing left behind"]), sep="\n")
    sys.exit(1 if found else 0)


if __name__ == "__main__":
    main()
