"""A private network that can be partitioned.

Each host is a network namespace with an address on a common bridge. All of them belong to a new
user namespace, so no privileges are needed, and nothing connects them to the machine's network. The
calling process stays outside, and reaches servers through their Unix sockets.
"""

import os
import shutil
import subprocess
import unittest

from servers import start

# Addresses that are reserved for documentation, and their Ethernet addresses.
HOSTS = {f"192.0.2.{number}": f"02:00:00:00:00:{number:02x}" for number in range(1, 33)}
NOBODY = "02:00:00:00:00:ff"
IP = shutil.which("ip", path=os.environ["PATH"] + ":/usr/sbin:/sbin") or "ip"
UNSHARE = ["unshare", "--map-root-user", "--net"]


def obstacle():
    """Why this machine cannot have a Network, or None."""
    probe = subprocess.run(
        [*UNSHARE, IP, "-batch", "-"], input="link add type bridge\nlink add type veth\n",
        capture_output=True, text=True, check=False)
    if probe.returncode != 0:
        return f"partitions need user namespaces and iproute2: {probe.stderr.strip()}"
    return None


class Namespace:
    """A network namespace, and the process that keeps it alive."""

    def __init__(self, *unshare):
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        self.process = start([*unshare, "sh", "-c", "echo; exec cat"], **pipes)
        if not self.process.stdout.readline():
            raise RuntimeError("a network namespace cannot be created")
        target = f"--target={self.process.pid}"
        self.entrance = ["nsenter", target, "--user", "--net", "--preserve-credentials"]

    def ip(self, *commands):
        batch = "\n".join(commands) + "\n"
        subprocess.run([*self.entrance, IP, "-batch", "-"], input=batch, text=True, check=True)

    def lose_packets_to(self, lost):
        """Sends packets for these hosts to an unused Ethernet address, which causes no error."""
        self.ip(*(
            f"neighbour replace {host} lladdr {NOBODY if host in lost else ethernet} dev eth0"
            for host, ethernet in HOSTS.items()
        ))


class Network:
    """Hosts are identified by their addresses. If there is an obstacle(), the test is skipped."""

    def __init__(self):
        if reason := obstacle():
            raise unittest.SkipTest(reason)
        self.hosts, self.switch = {}, Namespace(*UNSHARE)
        self.switch.ip("link add bridge0 type bridge", "link set bridge0 up")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for namespace in self.switch, *self.hosts.values():
            namespace.process.communicate()

    def add_host(self):
        host, link = list(HOSTS)[len(self.hosts)], f"host{len(self.hosts)}"
        inside = self.hosts[host] = Namespace(*self.switch.entrance, "unshare", "--net")
        peer = f"name eth0 address {HOSTS[host]} netns {inside.process.pid}"
        self.switch.ip(f"link add {link} up master bridge0 type veth peer {peer}")
        inside.ip(f"address add {host}/24 dev eth0", "link set eth0 up", "link set lo up")
        inside.lose_packets_to(())
        return host

    def entrance(self, host):
        """What comes before the command line of a program that runs on the host."""
        return self.hosts[host].entrance

    def cut_off(self, hosts, except_from=()):
        """These hosts reach only each other. Those in @except_from reach both sides."""
        others = self.hosts.keys() - {*hosts, *except_from}
        for side, lost in (hosts, others), (others, hosts):
            for host in side:
                self.hosts[host].lose_packets_to(lost)

    def heal(self):
        self.cut_off(())
