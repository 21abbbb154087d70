"""The options of ./dev bench. Errors never quote an argument that could contain a password."""

import argparse
import os
import pathlib
import re
import shutil
import sys
from collections.abc import Collection

from features import INTERFACES, all_features

DESCRIPTION = """Measure how long libredlock takes to acquire a lock, compared with a baseline
client that sends the same commands on bare sockets. By default, the benchmark starts five servers
without persistence on this machine. An option whose description begins with a mode applies to that
mode."""
MAY_HOLD_PASSWORD = re.compile(r"://|@|password=", re.IGNORECASE)
RATE_MAX = 1_000_000  # As in c/workload.h.
HOLD_MAX_MS = 10_000  # As in c/main.c.
RATE_MODES = "summary", "load", "tls"
GROUP_MODES = "groups", "shards", "failover", "traffic", "resharding"
RATE_IN_FLIGHT = "1024"
CELLS = *all_features(), *INTERFACES


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError("expected a positive integer")
    return int(text)


def milliseconds(text: str) -> int:
    if not text.isdecimal() or int(text) > HOLD_MAX_MS:
        raise argparse.ArgumentTypeError(f"expected 0 to {HOLD_MAX_MS} milliseconds")
    return int(text)


def seconds(text: str) -> float:
    if not 0.001 <= float(text) <= 3600:
        raise argparse.ArgumentTypeError("expected 0.001 to 3600 seconds")
    return float(text)


def rate(text: str) -> int:
    if not text.isdecimal() or not 1 <= int(text) <= RATE_MAX:
        raise argparse.ArgumentTypeError(
            f"expected a whole number of acquires per second, from 1 to {RATE_MAX}"
        )
    return int(text)


def numbers(text: str) -> list[str]:
    return list(dict.fromkeys(str(positive(word.strip())) for word in text.split(",")))


def split_nodes(words: list[str]) -> tuple[str | None, list[str]]:
    """Separate the value of --nodes from the other arguments. If unquoted, it may span several."""
    nodes: list[str] = []
    others: list[str] = []
    within = False
    for previous, word in zip(["", *words], words):
        if word.startswith("--nodes="):
            nodes.append(word.partition("=")[2])
        elif previous == "--nodes" and not word.startswith("--"):
            others.pop()
            nodes.append(word)
        elif within and (word in ("|", ",") or MAY_HOLD_PASSWORD.search(word)) and word[0] != "-":
            nodes.append(word)
        else:
            others.append(word)
            within = False
            continue
        within = True
    return " ".join(nodes) if nodes else None, others


def make_parser(modes: Collection[str], tables: Collection[str],
                conditions: Collection[str]) -> argparse.ArgumentParser:  # fmt: skip
    parser = argparse.ArgumentParser(
        prog="./dev bench", usage="%(prog)s [MODE] [OPTION...]", description=DESCRIPTION,
        allow_abbrev=False,
    )  # fmt: skip
    add = parser.add_argument
    add("mode", nargs="?", choices=[*modes, "report"], default="summary", metavar="MODE",
        help=f"one of {', '.join(modes)}, report; ./dev help bench describes them")  # fmt: skip
    add("tables", nargs="*", metavar="TABLE", help=f"report: any of {', '.join(tables)}")

    add = parser.add_argument_group("servers").add_argument
    add("--cluster", action="store_true", help="measure the cluster in docker-compose.yml")
    add("--nodes", metavar="LIST", help="measure your own servers (URLs as in REDLOCK_NODES)")

    add = parser.add_argument_group("output").add_argument
    add("--json", action="store_true", help="print the results as JSON instead of tables")
    add("--svg", type=pathlib.Path, metavar="FILE",
        help="summary, load: write a chart of the latency distribution")  # fmt: skip

    add = parser.add_argument_group("measurement").add_argument
    add("--quick", action="store_true", help="run one short round, to check that it works")
    add("--rounds", type=positive, metavar="N", help="number of rounds to measure")
    add("--seconds", type=seconds, metavar="S", help="length of each client's turn in a round")
    add("--in-flight", type=numbers, metavar="LIST",
        help="numbers of concurrent acquires, such as 1,64; in growth, numbers of other locks "
        "in the client")  # fmt: skip
    add("--rate", type=rate, metavar="N",
        help=f"{', '.join(RATE_MODES)}: start N acquires per second on a fixed schedule, and time "
        "each from when it was due; --in-flight is then an upper limit "
        f"(default: {RATE_IN_FLIGHT})")  # fmt: skip
    add("--condition", type=lambda text: text.split(","), metavar="LIST",
        help=f"load: server conditions, any of {','.join(conditions)}")  # fmt: skip
    add("--cycles", type=positive, metavar="N", help="growth: number of cycles per turn")
    add("--processes", type=numbers, metavar="LIST",
        help="contend, transfers: numbers of processes")  # fmt: skip
    add("--waiters", type=numbers, metavar="LIST",
        help="contend, transfers, python: numbers of waiters")  # fmt: skip
    add("--accounts", type=positive, default=5, metavar="N",
        help="transfers: number of accounts (default: 5)")  # fmt: skip
    add("--names", type=positive, default=2, metavar="N",
        help="features, transfers: number of names in a lock (default: 2)")  # fmt: skip
    add("--permits", type=positive, default=3, metavar="N",
        help="features: number of permits of a semaphore (default: 3)")  # fmt: skip
    add("--ttl", type=positive, default=30000, metavar="MS",
        help="features: the TTL of the locks (default: 30000)")  # fmt: skip
    add("--name-bytes", type=positive, default=1, metavar="N",
        help="features: pad the names of the locks to this length")  # fmt: skip
    add("--only", type=lambda text: text.split(","), metavar="LIST",
        help=f"features: only these rows and columns, of {', '.join(CELLS)}")  # fmt: skip
    add("--hold", type=milliseconds, default=5, metavar="MS",
        help="transfers: how long each lock is held (default: 5)")  # fmt: skip
    add("--unfenced", action="store_true", help="transfers: do not use fencing tokens")
    add("--waiting", action="store_true", help="python: measure many tasks waiting for one lock")
    return parser


def chart_problem(args: argparse.Namespace) -> str | None:
    """Return why --svg would fail, or None, so that no measurement is wasted."""
    if args.mode not in ("summary", "load") or args.condition:
        return "--svg works with the modes summary and load, without --condition"
    if args.svg.is_dir() or not os.access(args.svg.parent, os.W_OK):
        return "--svg: expected the name of a file in a directory that you can write to"
    return None if shutil.which("gnuplot") else "--svg needs gnuplot"


def parse(modes: Collection[str], tables: Collection[str],
          conditions: Collection[str]) -> argparse.Namespace:  # fmt: skip
    parser = make_parser(modes, tables, conditions)
    nodes, words = split_nodes(sys.argv[1:])
    for previous, word in zip(["", *words], words):
        if MAY_HOLD_PASSWORD.search(word) and "--svg" not in (previous, word.partition("=")[0]):
            parser.error("the URLs of servers must follow --nodes")

    def refuse_stray_word(message: str) -> None:
        """An unquoted password with a space becomes several arguments, which argparse would
        show."""
        if nodes is not None and re.search("invalid choice|unrecognized arguments", message):
            message = "an argument is not understood; put the list of --nodes in quotes, see --help"
        argparse.ArgumentParser.error(parser, message)

    setattr(parser, "error", refuse_stray_word)
    args = parser.parse_intermixed_args(words)
    args.nodes = nodes
    if args.tables and (args.mode != "report" or not set(args.tables) <= set(tables)):
        parser.error(f"only the report mode accepts table names: {', '.join(tables)}")
    if "compose" in args.tables and len(args.tables) > 1:
        parser.error("measure compose on its own, because its containers disturb other tables")
    if not set(args.condition or []) <= set(conditions):
        parser.error(f"the conditions are {', '.join(conditions)}")
    if args.cluster and nodes is not None:
        parser.error("choose either --cluster or --nodes")
    if (args.cluster or nodes is not None) and (args.condition or args.mode == "report"):
        parser.error("report and --condition stop and kill servers, so they start their own")
    if (args.cluster or nodes is not None) and args.mode == "tls":
        parser.error("tls starts its own servers; to measure yours over TLS, leave out the mode "
                     "and give --nodes their rediss:// URLs")  # fmt: skip
    if (args.cluster or nodes is not None) and args.mode in GROUP_MODES:
        parser.error(f"{args.mode} starts its own servers; to measure yours, leave out the mode")
    if not set(args.only or []) <= set(CELLS):
        parser.error(f"--only accepts {', '.join(CELLS)}")
    if args.names > args.accounts and "transfers" in (args.mode, *args.tables):
        parser.error("--names cannot exceed --accounts")
    if args.rate and args.mode not in RATE_MODES:
        parser.error(f"--rate works with the modes {', '.join(RATE_MODES)}")
    if args.rate and not args.in_flight:
        args.in_flight = [RATE_IN_FLIGHT]
    if args.svg and (problem := chart_problem(args)):
        parser.error(problem)
    return args
