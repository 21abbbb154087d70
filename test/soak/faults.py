"""Every kind of fault: how it is done to a node, and how it is made good.

A kind that makes a node forget, or break its word, says so in the journal, from when until when:
the judge has to know. No lease survives that on all of the nodes that two quorums share.
"""

import time

from servers import now_us

CLOCK_S = 3  # More than the longest TTL.
BALLAST = 6000


def forgetting(act):
    def told(runner, node):
        from_us = now_us()
        try:
            act(runner, node)
        finally:
            runner.journal.say(f"forget node={node} from={from_us} to={now_us()}")

    return told


def forgetting_unless_guarded(act):
    """With the restart guard it does not vote before it can do no harm."""
    return lambda runner, node: (act if runner.guard else forgetting(act))(runner, node)


def ground(name, *arguments):
    return lambda runner, node: getattr(runner.ground, name)(node, *arguments)


def proxy(*lines):
    """As in proxy.c, with % for the node."""
    return lambda runner, node: [runner.proxy.say(line.replace("%", str(node))) for line in lines]


def ask(*words):
    return lambda runner, node: runner.ground.ask(node, *words)


def clock(ahead_s):
    def set_clock(runner, node):
        runner.ground.clock(node, ahead_s)
        runner.ground.ask(node, "PING")

    return set_clock


def reset(runner, node):
    if "reset" not in runner.ground.missing:
        runner.ground.reset(node)
    runner.proxy.say(f"cut {node}")


def rewrite(words):
    """What it has written in hours would take it minutes to load."""
    words.ask("BGREWRITEAOF")
    busy = "aof_rewrite_in_progress:1", "aof_rewrite_scheduled:1"
    while any(word in words.ask("INFO", "persistence") for word in busy):
        time.sleep(0.02)


def load_slowly(runner, node):
    """It reads its append-only file again, and has forgotten nothing."""
    with runner.ground.words(node) as words:
        rewrite(words)
        words.ask("SELECT", 1)
        words.socket.sendall(b"".join(words.send("SET", f"b{i}", i) for i in range(BALLAST)))
        for _ in range(BALLAST):
            words.reply()
        words.ask("CONFIG", "SET", "key-load-delay", 20)
        words.socket.settimeout(30)
        words.ask("DEBUG", "LOADAOF")
        words.ask("CONFIG", "SET", "key-load-delay", 0)
        words.ask("FLUSHDB")


def kill_clients(runner, node):
    for kind in ("normal", "pubsub"):
        runner.ground.ask(node, "CLIENT", "KILL", "TYPE", kind, "SKIPME", "yes")


def nothing(_runner, _node):
    pass


KINDS = {
    "kill": (ground("kill"), ground("restart", True)),
    "kill and lose the data": (
        forgetting_unless_guarded(ground("kill")),
        forgetting_unless_guarded(ground("restart", False)),
    ),
    "freeze": (ground("pause"), ground("unpause")),
    "disconnect": (ground("disconnect"), ground("reconnect")),
    "drop requests": (ground("drop_requests"), ground("heal_network")),
    "drop answers": (ground("drop_answers"), ground("heal_network")),
    "reject": (ground("reject"), ground("heal_network")),
    "reset": (reset, nothing),
    "delay and jitter": (proxy("delay % 30 60"), proxy("delay % 0 0")),
    # Its keys die before their time.
    "clock forward": (forgetting(clock(CLOCK_S)), clock(0)),
    # They live longer; when it is put right, those that were set meanwhile die too early.
    "clock back": (clock(-CLOCK_S), forgetting(clock(0))),
    "OOM": (ask("CONFIG", "SET", "maxmemory", 1), ask("CONFIG", "SET", "maxmemory", 0)),
    # A replica, of a master that does not answer.
    "READONLY": (ask("REPLICAOF", "127.0.0.1", 1), ask("REPLICAOF", "NO", "ONE")),
    "LOADING": (load_slowly, nothing),
    "FLUSHALL": (forgetting(ask("FLUSHALL")), nothing),
    "SCRIPT FLUSH": (ask("SCRIPT", "FLUSH"), nothing),
    "CLIENT KILL": (kill_clients, nothing),
    # Substitutes for those that need root. Bytes stay in the proxy, and arrive later.
    "hold requests": (proxy("hold % 0 1"), proxy("hold % 0 0")),
    "hold answers": (proxy("hold % 1 1"), proxy("hold % 1 0")),
    "hang up": (proxy("refuse % 1", "cut %"), proxy("refuse % 0")),
}
NEEDS_ROOT = {"disconnect", "drop requests", "drop answers", "reject"}
WITHOUT_ROOT = {"hold requests", "hold answers", "hang up"}

# These hit a minority within the longest TTL, and the guard does not help against them.
FORGETFUL = {"clock forward", "clock back", "FLUSHALL"}
INSTANT = {"reset", "LOADING", "FLUSHALL", "SCRIPT FLUSH", "CLIENT KILL"}


def kinds_on(servers):
    """Those that can be done there."""
    unwanted = NEEDS_ROOT if servers.missing else WITHOUT_ROOT
    return [kind for kind in KINDS if kind not in unwanted]
