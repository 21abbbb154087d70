"""For the tests of `run --once`: each process stands for a machine with the same crontab line."""

from processes import lives, until

# A machine watches the winner for a node timeout before it gives up.
ONCE = "run --once 1h --node-timeout 500ms"
JOB = "sh -c 'echo $$'"


def ended(machines):
    return [machine for machine in machines if machine.code is not None]


def winner_of(machines):
    """All other machines have to exit by themselves, with 0 and without output."""
    until(lambda: len(ended(machines)) >= len(machines) - 1)
    assert [(machine.code, machine.err) for machine in ended(machines)] == (
        [(0, "")] * (len(machines) - 1)
    )
    (winner,) = [machine for machine in machines if machine.code is None]
    return winner


def end(winner):
    """This machine's JOB has run, and only the lock is left."""
    until(lambda: winner.code is not None or winner.out.endswith("\n"))
    until(lambda: not lives(int(winner.out)))
    assert winner.runs_on()
    assert winner.end().code == 0
