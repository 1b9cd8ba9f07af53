"""Two networks inside the rig's own namespace, which has no way out.

Agents talk to each other on the cluster network, where the faults happen. Clients reach them on the access network, so a machine
that is cut off can still be asked.
"""
import os
from collections.abc import Iterable

from harness import own_network

from .system import path_of, run

CLUSTER = "10.50.0"
ACCESS = "10.51.0"
# The rig itself answers on all addresses of this /16, as the instances of services.
INSTANCES = "10.52"
RIG_ADDRESS = f"{ACCESS}.254"


def create_networks() -> None:
    run("ip", "-batch", "-", stdin=f"""
        link set lo up
        link add cluster up type bridge
        link add access up address 02:00:00:00:ac:01 type bridge
        address add {RIG_ADDRESS}/24 dev access
        route add local {INSTANCES}.0.0/16 dev lo
    """)


class Host:
    """A network namespace with a link to each network."""

    def __init__(self, number: int) -> None:
        self.cluster_address = f"{CLUSTER}.{number}"
        self.access_address = f"{ACCESS}.{number}"
        self._port = f"cluster{number}"
        with own_network():
            self._namespace = f"/proc/{os.getpid()}/fd/{os.open('/proc/thread-self/ns/net', os.O_RDONLY)}"
        for network, address in ("cluster", self.cluster_address), ("access", self.access_address):
            run("ip", *f"link add {network}{number} up master {network} type veth peer {network} netns {self._namespace}".split())
            self._run("ip", "-batch", "-", stdin=f"address add {address}/24 dev {network}\nlink set {network} up\n")
        self._run("nft", "add table ip faults; add chain ip faults input { type filter hook input priority 0; }")

    @property
    def wrapper(self) -> list[str]:
        """The words in front of a command that is to run here."""
        return [path_of("nsenter"), f"--net={self._namespace}"]

    def drop_from(self, senders: Iterable["Host"], percent: int = 100) -> None:
        addresses = ", ".join(sender.cluster_address for sender in senders)
        share = f"numgen random mod 100 < {percent}" if percent < 100 else ""
        self._run("nft", f"add rule ip faults input ip saddr {{ {addresses} }} {share} drop")

    def drop_nothing(self) -> None:
        self._run("nft", "flush chain ip faults input")

    def throttle(self, kilobits_per_second: int) -> None:
        """Limits what it receives from other agents."""
        run("tc", *f"qdisc replace dev {self._port} root tbf rate {kilobits_per_second}kbit burst 4kb latency 200ms".split())

    def unthrottle(self) -> None:
        run("tc", "qdisc", "replace", "dev", self._port, "root", "pfifo")

    def _run(self, name: str, *arguments: str, stdin: str = "") -> None:
        run("nsenter", *self.wrapper[1:], path_of(name), *arguments, stdin=stdin)
