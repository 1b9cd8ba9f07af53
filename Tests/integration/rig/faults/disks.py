"""Disks that lose their power, or are slow or full."""
import os
import subprocess
from collections.abc import Iterator
from random import Random

from ..machines.datacenter import Datacenter
from ..machines.machine import Machine
from ..machines.system import path_of
from .fault import fault, names, one_server, some_machines


def _without_power(victims: list[Machine]) -> Iterator[str]:
    for machine in victims:
        machine.agent.pause()
    for machine in victims:
        machine.lose_power()
    yield names(victims)
    for machine in victims:
        machine.start()


@fault()
def power_loss(datacenter: Datacenter, random: Random) -> Iterator[str]:
    yield from _without_power(some_machines(datacenter, random))


@fault()
def power_loss_everywhere(datacenter: Datacenter, _: Random) -> Iterator[str]:
    yield from _without_power(datacenter.machines)


@fault(is_exclusive=True)
def slow_disk(datacenter: Datacenter, random: Random) -> Iterator[str]:
    """Exclusive because a traced process cannot be paused or waited for like others."""
    server = one_server(datacenter, random)
    milliseconds = random.choice([50, 400, 2000])
    command = [path_of("strace"), "-qq", "-f", "-o", os.devnull, "-p", str(server.agent.process.pid),
               "-e", "trace=fsync,fdatasync", "-e", f"inject=fsync,fdatasync:delay_enter={milliseconds}ms"]
    with subprocess.Popen(command) as tracer:
        try:
            yield f"{server} takes {milliseconds} ms for each sync"
        finally:
            tracer.kill()


@fault()
def full_disk(datacenter: Datacenter, random: Random) -> Iterator[str]:
    victims = some_machines(datacenter, random)
    for machine in victims:
        machine.has_run_out_of_space = True
        machine.disk.fill()
    yield names(victims)
    for machine in victims:
        machine.disk.make_room()
