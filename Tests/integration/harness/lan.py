"""A network between namespaces, each of which has one address, like the machines of a datacenter."""
import contextlib
import os
import subprocess
from collections.abc import Iterator

from .namespaces import own_network
from .programs import program


def _ip(commands: str) -> None:
    subprocess.run([program("ip", "Debian: iproute2"), "-batch", "-"], input=commands, text=True, check=True)


class Lan:
    """The bridge is in the caller's namespace, which has to be its own, and has the address 10.60.0.254."""

    def __init__(self) -> None:
        self._count = 0
        _ip("link add lan up type bridge\naddress add 10.60.0.254/24 dev lan\n")

    @contextlib.contextmanager
    def new_host(self) -> Iterator[str]:
        """Runs the block in a new namespace, and yields its address. The namespace lasts as long as the processes started in it."""
        self._count += 1
        address, port = f"10.60.0.{self._count}", f"port{self._count}"
        with open("/proc/thread-self/ns/net") as outside, own_network():
            _ip(f"link add eth0 up type veth peer {port} netns /proc/{os.getpid()}/fd/{outside.fileno()}\n"
                f"address add {address}/24 dev eth0\n")
            yield address
        _ip(f"link set {port} up master lan\n")
