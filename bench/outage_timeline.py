"""The report's picture of an outage: one client acquires and releases a lock on five nodes, while
one node is killed and another one is stopped for a while."""

import pathlib
import threading
import time

from chart import INK, render
from output import note
from testbed import BENCH, Testbed, converse, have_peers, local_testbed, play_peer

INTERVAL_MS = 50
COLOURS = {"libredlock": "#2f81f7", "redsync": "#e5534b", "redsync-failfast": "#d4761c"}
# Keyed by the fraction of the run at which each event happens.
EVENTS = {0.3: "node 5 killed", 0.6: "node 4 frozen", 0.8: "node 4 resumed"}
GNUPLOT = f"""set bmargin 6.5
set title "The slowest acquire and release that began in each {INTERVAL_MS} ms" offset 0,0.8
set xlabel "seconds"
set ytics ("100 µs" 100, "1 ms" 1e3, "10 ms" 1e4, "100 ms" 1e5, "1 s" 1e6, "10 s" 1e7)
"""


def play(testbed: Testbed, who: str, seconds: float) -> list[float]:
    """The slowest cycle of each interval, in µs."""
    acts = [(testbed.servers.kill, 4), (testbed.servers.pause, 3), (testbed.servers.unpause, 3)]

    def happen() -> None:
        begin = time.monotonic()
        for share, (act, node) in zip(EVENTS, acts):
            time.sleep(max(0, begin + share * seconds - time.monotonic()))
            act(node)

    moments = {"begin": threading.Thread(target=happen).start}
    if who == "libredlock":
        words = [f"ms={int(1000 * seconds)}", f"interval_ms={INTERVAL_MS}", "node_timeout_ms=500"]
        words.append("absent=1")  # The node that is killed does not come back.
        result = converse([BENCH, "patient", *testbed.urls, *words], moments)
    else:
        words = ["-measured", f"{seconds}s", "-interval", f"{INTERVAL_MS}ms"]
        result = play_peer(who, testbed.urls, moments, *words)
    slowest: list[float] = result["slowest_us"]
    return slowest


def curve(slowest: list[float]) -> str:
    """Return the data for gnuplot. A long cycle fills the intervals that it spans, because no other
    cycle starts meanwhile. Any other interval without a cycle becomes a gap."""
    lines, wait_us, until_s = [], 0.0, 0.0
    for index, cycle_us in enumerate(slowest):
        at_s = index * INTERVAL_MS / 1000
        if cycle_us > 0:
            wait_us, until_s = cycle_us, at_s + cycle_us / 1e6 + INTERVAL_MS / 1000
        lines.append(f"{at_s:.5g} {wait_us:.5g}" if at_s <= until_s else "")
    return "\n".join(lines)


def draw(seconds: int, path: pathlib.Path) -> None:
    script, plots = GNUPLOT + f"set xrange [0:{seconds}]\n", []
    for share, words in EVENTS.items():
        at = share * seconds
        script += f'set arrow from {at}, graph 0 to {at}, graph 1 nohead lc rgb "{INK}" dt 3\n'
        script += f'set label "{words}" at {at}, graph 1.03 center tc rgb "{INK}" font ",11"\n'
    for index, who in enumerate(COLOURS if have_peers() else ["libredlock"]):
        with local_testbed() as testbed:
            script += f"$d{index} << END\n{curve(play(testbed, who, seconds))}\nEND\n"
        style = f'lc rgb "{COLOURS[who]}" lw {2 if index else 3}'
        plots.append(f'$d{index} with lines {style} title "{who}"')
    render(script + "plot " + ", ".join(plots) + "\n", 440, path)
    note(f"the picture is written to {path}")
