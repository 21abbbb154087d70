#!/usr/bin/env python3
"""docs/three-servers.md, word for word, on three machines: each has a root, a network and processes
of its own. The job of the page runs once in a night, also after all servers were restarted.

usage: unshare --mount --net check_three_servers.py SOURCE_ROOT SYSTEM

SYSTEM is the root of a Debian system that has what the page installs. It is not changed.
tools/package/debian.sh makes it.
"""

import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import crontab  # noqa: E402

MACHINES = 3
PATIENCE_S = 300  # Only a hang takes so long.
NETWORK = "10.73.0"  # In the namespace that this was started in.
STEP = re.compile(r"^## [^\n]* on (each|one) machine\n(.*?)(?=^## |\Z)", re.MULTILINE | re.DOTALL)
SHELL = re.compile(r"^```sh\n(.*?)^```$", re.MULTILINE | re.DOTALL)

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
# There is no systemd; its words are those of the page.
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
        self.name, self.home, self.crons = f"lock{number}", home / f"lock{number}", []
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
        """As root, who has just logged in."""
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
        if done.returncode != 0:
            sys.exit(f"ends with {done.returncode}")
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
    """Three o'clock on all of them."""
    before, end = sum(machine.ran() for machine in machines), time.monotonic() + PATIENCE_S
    crons = [machine.cron(*job) for machine in machines]
    while True:
        running = [process for process, _ in crons if process.poll() is None]
        ran = sum(machine.ran() for machine in machines) - before
        if len(running) <= ran:
            break
        if time.monotonic() > end:
            sys.exit("the night has no end")
        time.sleep(0.1)
    for machine, (process, mail) in zip(machines, crons):
        mail.seek(0)
        print(f"{machine.name}: exit code {process.poll()}, mail: '{mail.read()}'", flush=True)
    if ran != 1 or any(process.poll() for process, _ in crons):
        sys.exit(f"the job has run {ran} times, or a machine has ended with an error")
    machines[0].run("redlock status report")
    for process in running:  # It would stay for ten minutes. Its lease remains on the servers.
        crontab.end_job(process)


def play(page, machines):
    for where, text in STEP.findall(page):
        for script in SHELL.findall(text):
            for machine in machines if where == "each" else machines[:1]:
                said = machine.run(script)
            if "redlock status" in script and "3 of 3 nodes can vote" not in said:
                sys.exit("the servers do not vote")
    (text,) = crontab.shown(page)
    settings, ((command, feed),) = crontab.read(text)
    job = settings, command, feed
    night(machines, job)
    for machine in machines:
        machine.run(A_DAY_PASSES)
        machine.run("systemctl restart redis-server")
    night(machines, job)


def main():
    root, system = (pathlib.Path(name).resolve() for name in sys.argv[1:])
    page = (root / "docs/three-servers.md").read_text(encoding="utf-8")
    subprocess.run("ip link add switch type bridge".split(), check=True)
    subprocess.run("ip link set switch up".split(), check=True)
    machines = []
    with tempfile.TemporaryDirectory(prefix="redlock-machines-", dir=system.parent) as home:
        try:
            for number in range(1, MACHINES + 1):
                machines.append(Machine(number, system, pathlib.Path(home)))
            play(page, machines)
        finally:
            for machine in machines:
                machine.process.send_signal(signal.SIGKILL)
                machine.process.wait()


main()
