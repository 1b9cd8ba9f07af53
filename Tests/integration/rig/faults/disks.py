"""Disks that lose their power, are slow or full, or return other bytes than they were given."""
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path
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


@fault(is_exclusive=True)
def damaged_file(datacenter: Datacenter, random: Random) -> Iterator[str]:
    """Always on the same minority, since damage can stay unnoticed for long."""
    server = random.choice(datacenter.servers[:datacenter.tolerance])
    server.kill()
    server.is_damaged = True
    files = sorted(file for file in (server.agent.data_dir / "raft").rglob("*") if file.is_file() and file.read_bytes().strip(b"\0"))
    file = random.choice([file for file in files if file.name not in ("LOCK", "peers.info")])
    damage = _damage(file, random)
    server.start()
    yield f"{server}: {file.relative_to(server.agent.data_dir)} {damage}"


def _damage(file: Path, random: Random) -> str:
    content = bytearray(file.read_bytes())
    # Segments of the log end in zeros.
    position = int(random.random() * len(content.rstrip(b"\0")))
    match random.choice(["flip", "flip", "zero", "cut", "delete"]):
        case "flip":
            content[position] ^= 1 << random.randrange(8)
            description = f"has a flipped bit at {position}"
        case "zero":
            start = position - position % 512
            content[start:start + 512] = bytes(len(content[start:start + 512]))
            description = f"has a sector of zeros at {start}"
        case "cut":
            del content[position:]
            description = f"ends at {position}"
        case _:
            file.unlink()
            return "is gone"
    with file.open("wb") as output:
        output.write(content)
        os.fsync(output.fileno())
    return description
