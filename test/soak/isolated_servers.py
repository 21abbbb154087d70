"""Servers in network namespaces of their own, or in containers, so that their network can fail
too. The namespaces need root."""

import ctypes
import os
import shutil
import time

from servers import NODES, Connection, Servers, run, start

PORT = 6379
CHAIN = "inet chaos input"
NETWORK = "libredlock-nodes"
CLONE_NEWNET = 0x40000000


class Namespaces(Servers):
    """Processes behind a bridge. This process is in a namespace of its own already: nothing is left
    behind."""

    name = "local, network namespaces"
    missing = {}
    holders = ()

    def prepare(self):
        run("ip", "link", "set", "lo", "up")
        run("ip", "link", "add", "br0", "type", "bridge")
        run("ip", "address", "add", "10.83.65.1/24", "dev", "br0")
        run("ip", "link", "set", "br0", "up")
        self.make_chain()
        self.holders = [start(["unshare", "-n", "sleep", "infinity"]) for _ in range(NODES)]
        time.sleep(0.3)
        for node, holder in enumerate(self.holders):
            self.join(node, holder.pid)

    def make_chain(self, *entrance):
        """For rules that hit packets on their way in."""
        run(*entrance, "nft", "add table inet chaos")
        run(*entrance, "nft", f"add chain {CHAIN} {{ type filter hook input priority 0; }}")

    def join(self, node, pid):
        ends = ["type", "veth", "peer", "name", "eth0", "netns", str(pid)]
        run("ip", "link", "add", f"n{node}", *ends)
        run("ip", "link", "set", f"n{node}", "master", "br0", "up")
        self.inside(node, "ip", "address", "add", f"{self.address(node)[0]}/24", "dev", "eth0")
        self.inside(node, "ip", "link", "set", "lo", "up")
        self.inside(node, "ip", "link", "set", "eth0", "up")
        self.make_chain(*self.entrance(node))

    def entrance(self, node):
        return ["nsenter", f"--net=/proc/{self.holders[node].pid}/ns/net"]

    def inside(self, node, *command):
        return run(*self.entrance(node), *command)

    def address(self, node):
        return f"10.83.65.{11 + node}", PORT

    def down(self):
        super().down()
        for holder in self.holders:
            holder.kill()
            holder.wait()

    def disconnect(self, node):
        run("ip", "link", "set", f"n{node}", "down")

    def reconnect(self, node):
        run("ip", "link", "set", f"n{node}", "up")

    def drop_requests(self, node):
        self.inside(node, "nft", f"add rule {CHAIN} tcp dport {PORT} drop")

    def drop_answers(self, node):
        run("nft", f"add rule {CHAIN} ip saddr {self.address(node)[0]} tcp sport {PORT} drop")

    def reject(self, node):
        self.inside(node, "nft", f"add rule {CHAIN} tcp dport {PORT} reject with tcp reset")

    def heal_network(self, node):
        """Rules for other nodes stay."""
        self.inside(node, "nft", f"flush chain {CHAIN}")
        for line in run("nft", "-a", f"list chain {CHAIN}").splitlines():
            if f" {self.address(node)[0]} " in line:
                run("nft", f"delete rule {CHAIN} handle {line.split()[-1]}", check=False)

    def reset(self, node):
        run("ss", "-K", "dst", self.address(node)[0], check=False)


def local_servers(room, clock):
    """Returns Namespaces if this machine allows it, and otherwise Servers on loopback. In the first
    case the calling thread, and everything that it starts later, is in a new network namespace."""
    tools = all(map(shutil.which, ("ip", "nft", "nsenter", "ss")))
    isolated = tools and ctypes.CDLL(None).unshare(CLONE_NEWNET) == 0
    return (Namespaces if isolated else Servers)(room, clock)


class Containers(Servers):
    """Those of docker-compose.yml, as far as Docker can hurt them."""

    subnet = ""

    def container(self, node):
        return f"libredlock-node{node + 1}"

    def inner_address(self, node):
        """In the subnet with which the cluster was started."""
        if not self.subnet:
            form = "{{(index .IPAM.Config 0).Subnet}}"
            self.subnet = run("docker", "network", "inspect", "-f", form, NETWORK)
        return f"{self.subnet.rpartition('.')[0]}.{11 + node}"

    def address(self, node):
        return "127.0.0.1", 6401 + node

    def words(self, node):
        return Connection(self.address(node))

    def start(self, node):
        run("docker", "start", self.container(node))
        self.wait_up(node)

    def stop(self, node):
        run("docker", "stop", "--time", "5", self.container(node))

    def kill(self, node):
        run("docker", "kill", self.container(node))

    def pause(self, node):
        run("docker", "pause", self.container(node))

    def unpause(self, node):
        run("docker", "unpause", self.container(node))

    def disconnect(self, node):
        run("docker", "network", "disconnect", NETWORK, self.container(node))

    def reconnect(self, node):
        place = ["--ip", self.inner_address(node), "--alias", f"node{node + 1}", NETWORK]
        run("docker", "network", "connect", *place, self.container(node))
        time.sleep(0.05)


class Compose(Containers, Namespaces):
    """./dev soak has started them with a room of each mounted at /chaos. Rules live in a
    container's network namespace, which a restart makes anew."""

    name = "compose, five containers"
    missing = {}

    def up(self):
        self.make_chain()
        for node in range(NODES):
            self.make_chain(*self.entrance(node))
            self.wait_up(node)

    def down(self):
        run("nft", "delete table inet chaos", check=False)

    def address(self, node):
        return self.inner_address(node), PORT

    def inspect(self, node, form):
        return run("docker", "inspect", "-f", form, self.container(node)).strip()

    def entrance(self, node):
        return ["nsenter", f"--net=/proc/{self.inspect(node, '{{.State.Pid}}')}/ns/net"]

    def words(self, node):
        return Servers.words(self, node)

    def restart(self, node, keep):
        if not keep:
            form = '{{range .Mounts}}{{if eq .Destination "/data"}}{{.Source}}{{end}}{{end}}'
            data = self.inspect(node, form)
            for name in os.listdir(data):
                path = os.path.join(data, name)
                shutil.rmtree(path) if os.path.isdir(path) else os.remove(path)
            # Else its command would take it for a node that is made just now.
            os.makedirs(os.path.join(data, "appendonlydir"))
        self.start(node)
        self.make_chain(*self.entrance(node))
