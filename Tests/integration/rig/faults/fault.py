"""The table of faults, and how they choose their victims."""
import contextlib
from collections.abc import Callable, Iterable, Iterator
from random import Random
from typing import NamedTuple

from ..machines.datacenter import Datacenter
from ..machines.machine import Machine

Generator = Callable[[Datacenter, Random], Iterator[str]]


class Fault(NamedTuple):
    name: str
    during: Callable[[Datacenter, Random], contextlib.AbstractContextManager[str]]
    # Whether no other fault may overlap it, because the two together could destroy what only a majority can keep.
    is_exclusive: bool


FAULTS: dict[str, Fault] = {}


def fault(*, is_exclusive: bool = False) -> Callable[[Generator], Generator]:
    """Lists a function as the fault of that name."""
    def register(generator: Generator) -> Generator:
        name = generator.__name__.replace("_", "-")
        FAULTS[name] = Fault(name, contextlib.contextmanager(generator), is_exclusive)
        return generator
    return register


def one_server(datacenter: Datacenter, random: Random) -> Machine:
    """The leader, or any server."""
    anyone = random.choice(datacenter.servers)
    return datacenter.leader() if random.random() < 0.5 else anyone


def some_machines(datacenter: Datacenter, random: Random) -> list[Machine]:
    """One server, and often further machines: at times a majority of the servers."""
    first = one_server(datacenter, random)
    further = random.sample(datacenter.machines, random.choice([0, 0, 1, 2, 3]))
    return [first, *(machine for machine in further if machine is not first)]


def names(machines: Iterable[Machine]) -> str:
    return ", ".join(machine.name for machine in machines)
