"""docs/three-servers.md, word for word, on three machines: each has a root, a network and processes
of its own. The job of the page runs once in a night, also after all servers were restarted.

`./dev package` runs this file as root, under `unshare --mount --net`. It sets REDLOCK_TEST_SYSTEM
to the absolute path of a Debian system that has what the page installs. That system is not changed.
"""

import os
import pathlib
import re
import signal
import subprocess
import tempfile
import time

import pytest

import crontab
import manual

PAGE = "docs/three-servers.md"
SYSTEM = os.environ.get("REDLOCK_TEST_SYSTEM")
MACHINES = 3
PATIENCE_S = 300  # Only a hang takes so long.
NETWORK = "10.73.0"  # In the namespace that this was started in.
STEP = re.compile(r" on (each|one) machine$")  # The end of a heading.

# The first process waits for all others, as an init does.
BOOT = """
hostname "$1"
mount -t overlay overlay -o "lowerdir=$2,upperdir=$3/upper,workdir=$3/work" "$3/system"
mount -t proc proc "$3/system/proc"
mount --rbind /dev "$3/system/dev"
ip link set lo up
echo up
sleep infinity &
wait
"""
# The machines have no systemd, so this translates the page's systemctl commands.
SYSTEMCTL = """#!/bin/sh
exec service "$2" "$1"
"""
REPORT = """#!/bin/sh
hostname >>/var/tmp/ran
"""
# The machines share the real clock, so this expires the keys that would not last until the next
# night, and prints them. A lease without an expiry would stay, and keep the job from running.
A_DAY_PASSES = """REDISCLI_AUTH=PASSWORD redis-cli -e eval "
local expired = {}
for _, key in ipairs(redis.call('KEYS', '*')) do
    local left = redis.call('PTTL', key)
    if left >= 0 and left < 24 * 3600 * 1000 then
        redis.call('DEL', key)
        table.insert(expired, key .. ' had ' .. left .. ' ms left')
    end
end
return expired" 0
"""


class Machine:
    def __init__(self, number, system, home):
        self.name, self.home = f"lock{number}", home / f"lock{number}"
        for folder in ("upper", "work", "system"):
            (self.home / folder).mkdir(parents=True)
        self.write("etc/hosts", "127.0.0.1 localhost\n" + "".join(
            f"{NETWORK}.{other} lock{other}\n" for other in range(1, MACHINES + 1)
        ))
        self.write("usr/local/bin/systemctl", SYSTEMCTL)
        self.write("usr/local/bin/report", REPORT)
        self.process = subprocess.Popen(
            ["unshare", "--mount", "--net", "--pid", "--uts", "--fork", "--kill-child",
             "sh", "-euc", BOOT, "sh", self.name, system, self.home],
            stdout=subprocess.PIPE, text=True,
        )
        assert self.process.stdout.readline() == "up\n", "the machine does not start"
        self.init = str(crontab.child_of(self.process.pid))
        self.plug_in(number)

    def plug_in(self, number):
        for command in (
            f"ip link add port{number} type veth peer name eth0 netns {self.init}",
            f"ip link set port{number} master switch up",
            f"nsenter -t {self.init} -n ip address add {NETWORK}.{number}/24 dev eth0",
            f"nsenter -t {self.init} -n ip link set eth0 up",
        ):
            subprocess.run(command.split(), check=True)

    def write(self, name, text):
        path = self.home / "upper" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
        path.chmod(0o755)

    def command(self, *words, **environment):
        """The command line that runs a program on this machine, as root after logging in."""
        environment = {"HOME": "/root", "LC_ALL": "C.UTF-8", **environment}
        return [
            "nsenter", "-t", self.init, "-m", "-n", "-p", "-u", "chroot", self.home / "system",
            "env", "-i", "-C", "/root", *(f"{name}={text}" for name, text in environment.items()),
            *words,
        ]

    def run(self, script):
        print(f"== {self.name}", script, sep="\n", flush=True)
        path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
        done = subprocess.run(
            self.command("sh", "-euc", script, PATH=path), text=True, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=PATIENCE_S, check=False,
        )
        print(done.stdout, flush=True)
        assert done.returncode == 0
        return done.stdout

    def cron(self, settings, command, feed):
        mail = tempfile.TemporaryFile("w+", encoding="utf-8")
        words = self.command(settings["SHELL"], "-c", command, **settings)
        process = subprocess.Popen(
            words, stdin=subprocess.PIPE, stdout=mail, stderr=mail, text=True
        )
        process.stdin.write(feed)
        process.stdin.close()
        return process, mail

    def ran(self):
        path = self.home / "upper/var/tmp/ran"
        return len(path.read_text(encoding="utf-8").splitlines()) if path.exists() else 0


def night(machines, job):
    """Starts the cron job on all machines at once. Exactly one must run the report."""
    before, end = sum(machine.ran() for machine in machines), time.monotonic() + PATIENCE_S
    crons = [machine.cron(*job) for machine in machines]
    while True:
        running = [process for process, _ in crons if process.poll() is None]
        ran = sum(machine.ran() for machine in machines) - before
        if len(running) <= ran:
            break
        assert time.monotonic() < end, "the cron jobs do not finish"
        time.sleep(0.1)
    for machine, (process, mail) in zip(machines, crons):
        mail.seek(0)
        print(f"{machine.name}: exit code {process.poll()}, mail: '{mail.read()}'", flush=True)
    assert ran == 1
    assert not any(process.poll() for process, _ in crons)
    machines[0].run("redlock status report")
    for process in running:  # It would stay for ten minutes. Its lease remains on the servers.
        crontab.end_job(process)


@pytest.fixture
def machines():
    system = pathlib.Path(SYSTEM)
    subprocess.run("ip link add switch type bridge".split(), check=True)
    subprocess.run("ip link set switch up".split(), check=True)
    machines = []
    with tempfile.TemporaryDirectory(prefix="redlock-machines-", dir=system.parent) as home:
        try:
            for number in range(1, MACHINES + 1):
                machines.append(Machine(number, system, pathlib.Path(home)))
            yield machines
        finally:
            for machine in machines:
                machine.process.send_signal(signal.SIGKILL)
                machine.process.wait()


@pytest.mark.skipif(not SYSTEM, reason="this needs the Debian system that ./dev package prepares")
def test_the_job_runs_once_a_night_even_after_all_servers_have_restarted(machines):
    for block in manual.parse(PAGE):
        if block.label == "sh":
            where = STEP.search(block.heading)
            assert where, f"'{block.heading}' does not say on which machines to run its commands"
            for machine in machines if where[1] == "each" else machines[:1]:
                output = machine.run(block.code)
            if "redlock status" in block.code:
                assert "3 of 3 nodes can vote" in output
    (text,) = manual.blocks(PAGE, "crontab")
    settings, ((command, feed),) = crontab.read(text)
    job = settings, command, feed
    night(machines, job)
    for machine in machines:
        machine.run(A_DAY_PASSES)
        machine.run("systemctl restart redis-server")
    night(machines, job)
