"""`run`: what the command gets, what comes back, and what signals do."""

import json
import os
import re
import signal
import time

import pytest

from processes import SIGNALS, hold, listens, lives, read, redlock, shell, start, until
from servers import count

TRY_EACH = 'for name; do "$REDLOCK_TOOL" run -n $name echo $name || echo $?; done'


@pytest.mark.parametrize(
    "command, code",
    [
        ("-- true", 0),
        ("false", 1),
        ("sh -c 'exit 213'", 213),
        ("sh -c 'kill -KILL $$'", 137),
        ("sh -c 'kill -USR1 $$'", 138),
        ("sh -c 'kill -PIPE $$'", 141),
        ("-- /no/such/program", 127),
    ],
)
def test_the_exit_code_is_the_commands_and_nothing_stays(nodes, command, code):
    assert redlock(f"run -n code {command}").code == code
    assert count(nodes, "code") == 0


def test_a_release_that_fails_does_not_hide_the_exit_code_of_the_command(nodes):
    script = '"$REDLOCK_TOOL" unlock "$REDLOCK_NAME" "$REDLOCK_TOKEN"; exit 7'
    result = redlock("run -n -c", script, "hidden")
    assert result.code == 7
    assert "hidden: the lock was lost before it was released" in result.err
    assert count(nodes, "hidden") == 0


@pytest.mark.parametrize(
    "right, ttl, code, said",
    [
        ("pexpire", "1s", 79, "because too few nodes renewed it; 127"),
        ("del", "60s", 0, "not released on enough nodes, so it may stay held until its lease"),
    ],
)
def test_a_right_that_is_missing_after_the_start_is_named(new_nodes, right, ttl, code, said):
    new_nodes(3, f"user default on nopass ~* &* +@all -{right}", old=True)
    result = redlock(f"run -n --ttl {ttl} rights sleep", "600" if code else "0")
    assert result.code == code
    assert said in result.err and f"+{right}" in result.err


def test_a_pause_of_redlock_itself_is_named_as_the_reason_of_a_loss(nodes):
    script = 'kill -STOP "$1"; setsid -f sh -c "sleep 1.2; kill -CONT $1"; exec sleep 600'
    result = shell('exec "$REDLOCK_TOOL" run --ttl 1s paused sh -c "$0" sh $$', script)
    assert result.wait().code == 79
    assert re.search("lock lost, command stopped: .*process was paused.* Next: ", result.err)


def test_the_command_has_the_tools_streams_and_its_own_arguments(nodes):
    script = "cat; printf '[%s]' \"$@\" >&2"
    result = redlock("run streams sh -c", script, "sh", "-n", "a b", "--", "", feed="from stdin\n")
    assert (result.code, result.out, result.err) == (0, "from stdin\n", "[-n][a b][--][]")


def test_a_closed_stream_stays_closed_for_the_command(nodes):
    script = "test -e /proc/self/fd/0 && exit 3; test -e /proc/self/fd/1 && exit 4; exit 7"
    assert shell('exec "$REDLOCK_TOOL" run closed sh -c "$0" <&- >&-', script).wait().code == 7


def test_the_command_knows_its_lock(nodes, monkeypatch):
    for name in ("REDLOCK_FENCE", "REDLOCK_SLOT"):
        monkeypatch.setenv(name, "from outside")
    script = (
        "echo $0 $REDLOCK_NAME $REDLOCK_TTL_MS ${REDLOCK_FENCE-none} ${REDLOCK_SLOT-none}; "
        '"$REDLOCK_TOOL" extend "$REDLOCK_NAME${REDLOCK_SLOT+#$REDLOCK_SLOT}" "$REDLOCK_TOKEN"'
    )
    for options, slot in (("", "none"), ("--permits 1", "0")):
        result = redlock(f"run --ttl 7s {options} -c", script, "known")
        assert (result.code, result.out) == (0, f"/bin/sh known 7000 none {slot}\n")


# sd_listen_fds() and sd_watchdog_enabled() check that the process id is their caller's.
def test_the_sockets_and_the_watchdog_of_a_service_are_the_commands(nodes):
    names = ["LISTEN_PID", "WATCHDOG_PID", "LISTEN_PIDFDID"]
    script = "echo $$ " + " ".join(f"${{{name}-none}}" for name in names)
    for value, meant in (("$$", True), ("1", False)):
        tool = "".join(f"export {name}={value}; " for name in names) + 'exec "$REDLOCK_TOOL" "$@"'
        done = shell(tool, "sh", "run", "service", "sh", "-c", script).wait()
        command, *said = done.out.split()
        assert said == ([command, command, "none"] if meant else ["1", "1", "1"])


# Only the command gets the token: any client that knows the token can release the lock.
def test_an_owner_token_is_never_shown(nodes):
    result = redlock("run -vv -c 'echo $REDLOCK_TOKEN' token")
    assert len(result.out.strip()) == 32
    assert result.err and result.out.strip() not in result.err


@pytest.mark.parametrize("options", ["", "--permits 1"])
def test_fencing_tokens_grow(nodes, options):
    line = f"run --fence {options} -c 'echo $REDLOCK_FENCE' fenced"
    tokens = [int(redlock(line).out) for _ in range(5)]
    assert tokens == sorted(set(tokens))


def test_a_second_run_is_refused(nodes):
    first = hold("second")
    for options, code in (("-n", 75), ("-w 0.2", 75), ("-n -E 0", 0), ("-nE255", 255)):
        assert redlock(f"run {options} second true").code == code
    assert redlock("run -n other true").code == 0
    first.end()
    assert redlock("run -n second true").code == 0
    assert count(nodes, "second") == 0


def test_signals_reach_the_command_and_what_it_makes_of_them_is_the_exit_code(nodes):
    for number in SIGNALS:
        assert hold("deadly").end(number).code == 128 + number
        script = f"trap 'echo got; exit 40' {number}; echo; while :; do sleep 0.02; done"
        tool = start("run signals sh -c", script)
        until(lambda: tool.out)
        assert (tool.end(number).code, tool.out) == (40, "\ngot\n")
    assert count(nodes, "deadly") + count(nodes, "signals") == 0


@pytest.mark.parametrize(
    "options, line",
    [
        ("", "lock waiting"),
        ("", "run waiting"),
        ("", "run waiting echo it runs"),
        ("--permits 1", "run --permits 1 waiting echo it runs"),
    ],
)
def test_signals_end_the_wait_for_the_lock(nodes, options, line):
    first = hold(f"{options} waiting")
    for number in SIGNALS:
        waiter = start(line)
        until(lambda: listens(waiter.pid))
        assert waiter.runs_on()
        assert (waiter.end(number).code, waiter.out) == (128 + number, "")
    first.end()
    assert count(nodes, "waiting") + count(nodes, "waiting#0") == 0


def test_an_ignored_signal_stays_ignored(nodes):
    first = hold("ignored")
    script = "trap '' HUP; exec \"$REDLOCK_TOOL\" run ignored sh -c 'echo $$; sleep 0.5; exit 9'"
    tool = shell(script)
    until(lambda: listens(tool.pid))
    tool.process.send_signal(signal.SIGHUP)
    assert tool.runs_on()
    first.end()
    for pid in (tool.pid, int(until(lambda: tool.out))):
        os.kill(pid, signal.SIGHUP)
    assert tool.wait().code == 9


# The command ends when the lock was seen; from then on it has to stay until the time is up.
def test_min_hold_keeps_the_lock_after_a_short_command(nodes, place):
    began = time.monotonic()
    tool = start("run --min-hold 2.5s kept sh -c 'until [ -e seen ]; do sleep 0.01; done; exit 5'")
    until(lambda: count(nodes, "kept") >= 3)
    (place / "seen").touch()
    while True:
        keys, code = count(nodes, "kept"), tool.code
        # What was seen later than this says nothing.
        if time.monotonic() >= began + 2.5:
            break
        assert keys >= 3 and code is None
        time.sleep(0.02)
    assert tool.wait().code == 5
    assert count(nodes, "kept") == 0


def test_a_signal_ends_min_hold(nodes):
    tool = start("run --min-hold 1h brief sh -c 'echo $$; exit 5'")
    until(lambda: tool.out and not lives(int(tool.out)))
    assert tool.runs_on()
    assert tool.end().code == 5
    assert hold("--min-hold 1h brief").end(signal.SIGINT).code == 130
    assert count(nodes, "brief") == 0


def test_a_lease_is_renewed_while_the_command_runs(nodes):
    script = f"sleep 4; {TRY_EACH}"
    result = redlock("run --ttl 3s --also savings cash sh -c", script, "sh", "cash", "savings")
    assert (result.code, result.out) == (0, "75\n75\n")


def test_json_is_one_object_for_every_outcome(nodes):
    first = hold("json")
    for line, told in [
        ("run --json free true", {"command_exit": 0}),
        ("run --json free sh -c 'kill $$'", {"command_signal": 15}),
        ("run --json free /no", {"exit": 127}),
        ("run --json -n json true", {"status": "REDLOCK_EHELD"}),
        ("lock --json -n json", {"exit": 75}),
        ("unlock --json json wrong", {"status": "REDLOCK_ELOST"}),
        ("extend --json json wrong", {"exit": 79}),
        ("status --json json", {"holding": "held"}),
        ("status --json 'na\"me\\\udcff'", {"holding": "free"}),
    ]:
        result = redlock(line)
        text = result.err if line.startswith("run") else result.out
        assert told.items() <= json.loads(text).items()
        assert len(json.loads(text)["nodes"]) == 5 and text.count("\n") == 1
    assert json.loads(redlock("run --json --fence free true").err)["fence"] > 0
    first.end()


# ---- More than one name, more than one holder ----------------------------------------------------


def test_a_command_runs_under_all_the_names_or_not_at_all(nodes):
    names = ("cash", "savings", "loan")
    result = redlock("run --also savings --also=loan cash sh -c", TRY_EACH, "sh", *names, "other")
    assert (result.code, result.out) == (0, "75\n75\n75\nother\n")
    assert sum(count(nodes, name) for name in names) == 0
    result = redlock("run -c", '"$REDLOCK_TOOL" run -n --also savings cash echo no', "savings")
    assert (result.code, result.out) == (75, "")
    assert "savings: this command was started by" in result.err
    assert count(nodes, "cash") == 0


def test_one_fencing_token_serves_all_the_names(nodes):
    def fence(names):
        return int(redlock(f"run --fence {names} printenv REDLOCK_FENCE").out)

    # The token is ahead of the clock, which would otherwise put them in order by itself.
    ahead = int((time.time() + 30) * 1_000_000)
    for node in nodes:
        node.ask("SET", "savings:fence", ahead, "PX", 86400000)
    assert ahead < fence("--also savings cash") < fence("cash")


def test_shared_runs_run_together_and_no_other_beside_them(nodes):
    reader = hold("--shared shelf")
    assert redlock("run --shared -n shelf true").code == 0
    assert redlock("run -n shelf true").code == 75
    assert "shelf: held by readers on " in redlock("status shelf").out
    reader.end()
    assert count(nodes, "shelf") + count(nodes, "shelf:readers") == 0
    hold("shelf")
    assert redlock("run --shared -n shelf true").code == 75


def test_as_many_run_as_there_are_permits_and_the_next_waits_or_is_refused(nodes):
    first, second = hold("--permits 2 many"), hold("--permits 2 many")
    result = redlock("run -n --json --permits 2 many true")
    assert (result.code, json.loads(result.err)["status"]) == (75, "REDLOCK_EHELD")
    assert redlock("run -w 0.2 --permits 2 many true").code == 75
    assert redlock("run -nE 3 --permits 2 many true").code == 3
    waiter = start("run --permits 2 many sh -c 'echo $REDLOCK_SLOT'")
    assert waiter.runs_on()
    first.end()
    assert waiter.wait().code == 0
    result = redlock("run -n --json --permits 2 many true")
    assert (result.code, json.loads(result.err)["slot"]) == (0, int(waiter.out))
    second.end()
    assert count(nodes, "many#0") + count(nodes, "many#1") == 0


# ---- Statistics ----------------------------------------------------------------------------------


def test_statistics_are_kept_in_a_file(nodes):
    script = "until [ -s run.prom ]; do sleep 0.05; done; cat run.prom"
    result = redlock("run --stats run.prom counted sh -c", script)
    assert result.code == 0
    labels = '{client="counted",file="run.prom"}'
    assert f"redlock_grants_total{labels} " in result.out
    assert f"redlock_locks{labels} 1\n" in result.out
    assert f"redlock_run_lost{labels} 0\n" in result.out
    assert len(re.findall("^redlock_node_(?:up|can_vote){.*} 1$", result.out, re.M)) == 10
    text = read("run.prom")
    assert f"redlock_releases_total{labels} 1\n" in text
    assert "# TYPE redlock_node_rtt_seconds histogram\n" in text
    # A collector would take a gauge of a run that is over for what is the case now.
    assert re.findall("# TYPE (.*) gauge", text) == [
        "redlock_run_lost", "redlock_run_no_quorum", "redlock_run_max_hold_reached",
    ]
    assert "redlock_debts" not in text and "redlock_node_up" not in text


def test_a_lost_lease_is_in_the_statistics(nodes):
    tool = start("run --ttl 1s --stats lost.prom 'lost\\1' sh -c 'echo; exec sleep 60'")
    until(lambda: tool.out)
    for server in nodes[:3]:
        server.ask("SET", "lost\\1", "other", "PX", 60000)
    assert tool.wait().code == 79
    assert 'redlock_run_lost{client="lost\\\\1",file="lost.prom"} 1\n' in read("lost.prom")


def test_commands_with_one_lock_have_no_line_in_common(nodes):
    files = ["one.prom", 'an "odd\\ name\n.prom']
    for file in files:
        assert redlock("run --shared --stats", file, "shelf", "true").code == 0
    one, other = ({*re.findall("^redlock.*}", read(file), re.M)} for file in files)
    assert len(one) == len(other) > 50 and not one & other
    assert r'redlock_run_lost{client="shelf",file="an \"odd\\ name\\x0a.prom"}' in other


def test_a_command_goes_on_where_there_is_no_place_for_statistics(nodes):
    result = redlock("run --stats /not/there counted echo done")
    assert (result.code, result.out) == (0, "done\n")
    assert "--stats: /not/there: " in result.err


@pytest.mark.parametrize(
    "name, label",
    [
        (b"caf\xe9", r"caf\\xe9"),  # Latin-1.
        (b"\xc3\xa9\xff\xc3", r"é\\xff\\xc3"),  # Cut off.
        (b"\xed\xa0\x80", r"\\xed\\xa0\\x80"),  # Half of a pair.
        (b'\xf0\x9f\x94\x92 "\\', '🔒 \\"\\\\'),
    ],
)
def test_a_name_that_is_not_utf8_does_not_spoil_the_statistics(nodes, name, label):
    assert redlock("run -q --stats run.prom", os.fsdecode(name), "true").code == 0
    assert f'client="{label}"' in read("run.prom")
