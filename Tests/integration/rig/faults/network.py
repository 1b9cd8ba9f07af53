"""Packets between agents that are lost or slow."""
import contextlib
from collections.abc import Iterator, Sequence
from random import Random

from harness import let_pass
from harness.firewall import SHORTEST_MEMORY, ForgetfulFirewall

from ..machines.datacenter import Datacenter
from ..machines.machine import Machine
from .fault import fault, names, one_server, some_machines


@contextlib.contextmanager
def _dropping(senders: Sequence[Machine], receivers: Sequence[Machine], percent: int = 100) -> Iterator[None]:
    for receiver in receivers:
        receiver.host.drop_from((sender.host for sender in senders), percent)
    yield
    for receiver in receivers:
        receiver.host.drop_nothing()


def _two_sides(datacenter: Datacenter, random: Random) -> tuple[list[Machine], list[Machine]]:
    one = some_machines(datacenter, random)
    return one, [machine for machine in datacenter.machines if machine not in one]


@fault()
def partition(datacenter: Datacenter, random: Random) -> Iterator[str]:
    one, other = _two_sides(datacenter, random)
    with _dropping(one, other), _dropping(other, one):
        yield f"{names(one)} | {names(other)}"


@fault()
def one_way_partition(datacenter: Datacenter, random: Random) -> Iterator[str]:
    senders, receivers = random.sample(_two_sides(datacenter, random), 2)
    with _dropping(senders, receivers):
        yield f"nothing gets from {names(senders)} to {names(receivers)}"


@fault()
def partial_partition(datacenter: Datacenter, random: Random) -> Iterator[str]:
    """Some machines still reach both sides."""
    server = one_server(datacenter, random)
    others = [machine for machine in datacenter.machines if machine is not server]
    lost = random.sample(others, random.randint(1, len(others) - 1))
    with _dropping([server], lost), _dropping(lost, [server]):
        yield f"{server} | {names(lost)}"


@fault()
def packet_loss(datacenter: Datacenter, random: Random) -> Iterator[str]:
    victims = some_machines(datacenter, random)
    percent = random.choice([10, 30, 60])
    with _dropping(datacenter.machines, victims, percent):
        yield f"{names(victims)} lose {percent} %"


@fault()
def slow_link(datacenter: Datacenter, random: Random) -> Iterator[str]:
    server = one_server(datacenter, random)
    rate = random.choice([100, 400])
    server.host.throttle(rate)
    yield f"{server} receives {rate} kbit/s"
    server.host.unthrottle()


@fault(is_exclusive=True)
def forgetful_firewall(datacenter: Datacenter, random: Random) -> Iterator[str]:
    """It watches for as long as it remembers before it drops anything, and is then like one that has always been there.

    The crash of a server makes the others use connections that were silent. Another fault beside it would last too long.
    """
    firewalls = [ForgetfulFirewall(SHORTEST_MEMORY, "cluster", machine.host.wrapper) for machine in datacenter.machines]
    let_pass(SHORTEST_MEMORY, "the firewalls watch")
    for firewall in firewalls:
        firewall.enforce()
    server = one_server(datacenter, random)
    server.kill()
    yield f"connections are forgotten after {SHORTEST_MEMORY} s, and {server} is killed"
    server.start()
    for firewall in firewalls:
        firewall.remove()
