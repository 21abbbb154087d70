"""Runs examples/billing.service under two service managers, which stand for two machines. They run
in private namespaces, so these tests need root."""

import os
import pathlib
import shutil
import subprocess

import pytest

from crontab import child_of
from processes import Program, read, redlock, until
from project import COMMAND, ROOT
from servers import start

SYSTEMD = shutil.which("systemd", path="/usr/lib/systemd:/lib/systemd")
CGROUP = f"redlock-{os.getpid()}"
UNSHARE = ["unshare", "--mount", "--cgroup"]
MACHINES = "first", "second"

# The first process in the namespaces. The kernel kills all others when it exits.
INIT = f"""
mount -t tmpfs none /run
mount -t cgroup2 none /sys/fs/cgroup
mount -t tmpfs none /usr/local/bin
ln -s '{COMMAND}' /usr/local/bin/redlock
# systemd --user looks for the first directory, to see that the machine runs under systemd.
mkdir -p /run/systemd/system /run/units/billing.service.d
cp '{ROOT}/examples/billing.service' /run/units
cat >/run/units/billing.service.d/nodes.conf <<END
[Service]
EnvironmentFile=
Environment=REDLOCK_NODES=$REDLOCK_NODES
END
export SYSTEMD_UNIT_PATH=/run/units:/usr/lib/systemd/user
for machine in {" ".join(MACHINES)}; do
    mkdir -m 700 /run/$machine
    mkdir /sys/fs/cgroup/{CGROUP}-$machine
    (
        echo 0 >/sys/fs/cgroup/{CGROUP}-$machine/cgroup.procs
        XDG_RUNTIME_DIR=/run/$machine exec {SYSTEMD} --user --log-target=console >&2
    ) &
done
echo started
wait
"""
# The kernel drops the file lock when the last process of the program has exited.
BILLING = """#!/bin/sh
exec 9>>/run/running
flock -n 9 || echo "$XDG_RUNTIME_DIR" >>/run/two
sleep 1000 &
trap 'echo $! >/run/reloaded' HUP
basename "$XDG_RUNTIME_DIR" >/run/active.new
mv /run/active.new /run/active
while kill -0 $!; do wait; done
"""
READY = """#!/bin/sh
[ "$WATCHDOG_PID" = $$ ] && systemd-notify --ready
exec sleep 1000
"""


class Machines:
    def __init__(self, init_pid):
        self.root = pathlib.Path(f"/proc/{init_pid}/root")
        self.nsenter = ["nsenter", f"--target={init_pid}", "--mount", "--pid", "--cgroup"]
        for machine in MACHINES:
            until(lambda: self.systemctl(machine, "show-environment"))

    def install(self, name, script):
        path = self.root / "usr/local/bin" / name
        path.write_text(script)
        path.chmod(0o755)

    def run(self, machine, command):
        program = Program(*self.nsenter, "env", f"XDG_RUNTIME_DIR=/run/{machine}", *command.split())
        return program.wait().out.strip()

    def systemctl(self, machine, arguments):
        return self.run(machine, f"systemctl --user {arguments}")

    def next_active(self, previous=""):
        """Waits until the program runs on a machine other than @previous, and returns it."""
        until(lambda: read(self.root / "run/active").strip() != previous)
        return read(self.root / "run/active").strip()


def with_cgroups(script):
    """Runs a script with the cgroup tree at /mnt, and returns whether it succeeded."""
    return subprocess.call([*UNSHARE, "sh", "-ec", f"mount -t cgroup2 none /mnt; {script}"]) == 0


@pytest.fixture
def machines(nodes, monkeypatch):
    if not SYSTEMD or not with_cgroups("true"):
        pytest.skip("needs root, systemd and cgroup2")
    monkeypatch.delenv("DBUS_SESSION_BUS_ADDRESS", raising=False)
    command = [*UNSHARE, "--pid", "--fork", "--mount-proc", "--kill-child", "sh", "-ec", INIT]
    unshare = start(command, stdout=subprocess.PIPE)
    try:
        assert unshare.stdout.readline()
        yield Machines(child_of(unshare.pid))
    finally:
        unshare.kill()
        unshare.communicate()
        # A cgroup can be removed only after its processes have exited.
        until(lambda: with_cgroups(f"find /mnt -path '/mnt/{CGROUP}-*' -type d -delete"))


@pytest.fixture
def active(machines):
    """Starts the service on both machines. Returns the machine that runs the program."""
    machines.install("billing", BILLING)
    for machine in MACHINES:
        machines.systemctl(machine, "start billing")
    yield machines.next_active()
    assert not (machines.root / "run/two").exists(), "the program ran on both machines at once"


def test_a_reload_reaches_the_program_and_spares_its_worker(machines, active):
    machines.systemctl(active, "reload billing")
    worker = int(until(lambda: read(machines.root / "run/reloaded")))
    assert (machines.root / f"proc/{worker}/cwd").exists()


def test_the_other_machine_takes_over_from_a_killed_frozen_or_stopped_service(machines, active):
    machines.systemctl(active, "kill --kill-who=all --signal=KILL billing")
    # If it were restarted now, it could overtake the other machine when its keys expire.
    machines.systemctl(active, "stop billing")
    frozen = machines.next_active(active)
    machines.systemctl(active, "start billing")

    machines.systemctl(frozen, "kill --kill-who=main --signal=STOP billing")
    stopped = machines.next_active(frozen)
    machines.systemctl(frozen, "kill --kill-who=main --signal=CONT billing")

    machines.systemctl(stopped, "stop billing")
    assert machines.systemctl(stopped, "is-failed billing") == "inactive"
    assert machines.next_active(stopped) == frozen


def test_the_program_owns_the_watchdog_and_can_report_that_it_is_ready(machines):
    machines.install("ready", READY)
    machines.run("first", """
        systemd-run --quiet --user --unit ready -p Type=notify -p NotifyAccess=all -p WatchdogSec=60
        -p TimeoutStartSec=30 -E REDLOCK_NODES redlock run ready -- ready""")
    assert machines.systemctl("first", "is-active ready") == "active"


def test_a_unit_without_a_command_holds_the_lock_while_it_is_active(machines):
    machines.run("first", """
        systemd-run --quiet --user --unit held -p Type=notify -E REDLOCK_NODES redlock run held""")
    assert machines.systemctl("first", "is-active held") == "active"
    assert redlock("run -n held -- true").code == 75
    machines.systemctl("first", "stop held")
    assert redlock("run -n held -- true").code == 0
