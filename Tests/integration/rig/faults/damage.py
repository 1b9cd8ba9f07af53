"""Disks that return other bytes than they were given. Each entry keeps an intact copy on some server."""
import collections
import contextlib
import itertools
from collections.abc import Callable, Iterator
from pathlib import Path
from random import Random

from harness import DEADLINE, let_pass, wait_until

from ..actor import Actor
from ..machines import raft_files
from ..machines.datacenter import Datacenter
from ..machines.machine import Machine
from ..machines.raft_files import BLOCK, SECTOR, Span
from ..workload import Groups
from ..workloads.keys import Keys, Turn
from .fault import fault, names

# Seconds in which servers that can elect a leader usually do.
ELECTION = 4
# So many entries at the end of a log are rarely covered by a snapshot.
RECENT = 60
# The workload `keys` numbers its own groups from 0 upwards.
_groups = itertools.count(-1, -1)


@fault(is_exclusive=True)
def damaged_file(datacenter: Datacenter, random: Random) -> Iterator[str]:
    """Beside Consul and earlier releases it always hits the same minority, since those can leave damage unnoticed for long."""
    all_repair = _all_repair(datacenter)
    server = random.choice(datacenter.servers if all_repair else datacenter.servers[:datacenter.tolerance])
    repairs = datacenter.runs_current(server)
    keeps_running = repairs and random.random() < 0.5
    kind = random.choice(["flip", "flip", "zero", "cut", "delete", *(["lost", "misplaced", "folder"] if repairs else [])])
    if all_repair:
        _uncover_damage(datacenter)
    earlier = _log_a_moment_ago(server) if kind == "lost" else {}
    if keeps_running:
        server.agent.pause()
    else:
        server.kill()
    path, damage = _lose_write(earlier, random) if kind == "lost" else _damage(server.raft, kind, random)
    server.is_damaged = keeps_running or not repairs
    if keeps_running:
        server.agent.resume()
    else:
        server.start()
    yield f"{server}, {'running' if keeps_running else 'stopped'}: {path.relative_to(server.agent.data_dir)} {damage}"


@fault(is_exclusive=True)
def damage_everywhere(datacenter: Datacenter, random: Random) -> Iterator[str]:
    """No log is complete, so the servers have to exchange entries before they can elect a leader."""
    if not _all_repair(datacenter):
        yield "nobody"
        return
    kind = random.choice(["flip", "record", "sector", "block"])
    _uncover_damage(datacenter)
    _cut_power(datacenter.servers)
    logs = {server: raft_files.entries(server.raft) for server in datacenter.servers}
    copies = collections.Counter(position for log in logs.values() for position in {entry.position for entry in log})
    losses = []
    for server, log in logs.items():
        recent = log[-RECENT:]
        for entry in random.sample(recent, len(recent)):
            size = {"sector": SECTOR, "block": BLOCK}.get(kind)
            span = Span.around(entry.span.file, entry.span.start, size) if size else entry.span
            lost = {other.position for other in log if other.span.overlaps(span)}
            if all(copies[position] > 1 for position in lost):
                copies.subtract(lost)
                if kind == "flip":
                    span.flip(random.randrange(8))
                else:
                    span.zero()
                losses.append(f"{server} at {min(lost)[1]} to {max(lost)[1]}")
                break
    for server in datacenter.servers:
        server.start()
    yield f"{'a flipped bit' if kind == 'flip' else f'a {kind} of zeros'}: {', '.join(losses)}"


@fault(is_exclusive=True)
def damaged_copy(datacenter: Datacenter, random: Random) -> Iterator[str]:
    """A bare majority has a write, and all of it but one server loses that write. The others must wait for that server."""
    if not _all_repair(datacenter):
        yield "nobody"
        return
    kind = random.choice(["empty disk", "zeros", "flipped bit", "no folder raft"])
    _uncover_damage(datacenter)
    keeper = datacenter.leader()
    followers = [server for server in random.sample(datacenter.servers, len(datacenter.servers)) if server is not keeper]
    lagging, victims = followers[:datacenter.tolerance], followers[datacenter.tolerance:]
    group = next(_groups)
    name = f"keys{group}"
    actor = Actor(Keys.name, name, datacenter.plan.random(name), datacenter.record)

    def reads(server: Machine) -> bool:
        return Turn(actor, server, Groups(), group).read("", "consistent").is_answered

    for server in lagging:
        server.agent.pause()
    write = Turn(actor, keeper, Groups(), group)
    write.write()
    _cut_power([keeper, *victims, *lagging])
    # If it lacks the write, then it was not the leader any more, and may lack entries that only the victims have.
    if not raft_files.entry_with(keeper.raft, write.folder):
        victims = []
    for server in victims:
        _lose_copy(server, write.folder, kind)
    for server in followers:
        server.start()
    _try_for(ELECTION, lambda: reads(lagging[0]))
    yield f"{keeper} is down, {names(lagging)} behind, and {names(victims) or 'nobody'} with {kind}"
    keeper.start()
    _try_for(DEADLINE, lambda: reads(lagging[0]))


def _all_repair(datacenter: Datacenter) -> bool:
    return all(map(datacenter.runs_current, datacenter.servers))


def _uncover_damage(datacenter: Datacenter) -> None:
    """A start finds what a running server has not noticed yet. Otherwise further damage could hit the last intact copy."""
    if damaged := [server for server in datacenter.servers if server.is_damaged]:
        for server in damaged:
            server.kill()
            server.is_damaged = False
            server.start()
        datacenter.settle()


def _cut_power(servers: list[Machine]) -> None:
    for server in servers:
        server.agent.pause()
    for server in servers:
        server.lose_power()


def _try_for(seconds: float, attempt: Callable[[], bool]) -> None:
    """It is for the checks to judge a failure."""
    with contextlib.suppress(AssertionError):
        wait_until("an answer", attempt, seconds)


def _lose_copy(server: Machine, text: str, kind: str) -> None:
    if kind == "empty disk":
        server.wipe()
    elif kind == "no folder raft":
        raft_files.remove(server.raft)
    elif entry := raft_files.entry_with(server.raft, text):
        if kind == "zeros":
            entry.span._replace(end=raft_files.used_part(entry.span.file).end).zero()
        else:
            entry.span.flip()


def _damage(raft: Path, kind: str, random: Random) -> tuple[Path, str]:
    if kind == "folder":
        folder = random.choice([folder for folder in (raft, raft / "log", raft / "snapshots") if folder.exists()])
        raft_files.remove(folder)
        return folder, "is gone"
    parts = [raft_files.used_part(file) for file in sorted(raft.rglob("*")) if file.is_file() and file.name not in ("LOCK", "peers.info")]
    parts = [part for part in parts if part.end]
    file, _, size = random.choice(parts)
    position = int(random.random() * size)
    byte = Span(file, position, position + 1)
    block = Span.around(file, position, random.choice([SECTOR, BLOCK]))
    match kind:
        case "flip":
            byte.flip(random.randrange(8))
            return file, f"has a flipped bit at {position}"
        case "zero":
            block.zero()
            return file, f"has zeros from {block.start} to {block.end}"
        case "cut":
            byte.cut()
            return file, f"ends at {position}"
        case "misplaced":
            source = random.choice(parts)
            origin = Span.around(source.file, int(random.random() * source.end), BLOCK)
            block.write(origin.read())
            return file, f"has at {block.start} what belongs at {origin.start} of {origin.file.name}"
        case _:
            file.unlink()
            return file, "is gone"


def _log_a_moment_ago(server: Machine) -> dict[Path, bytes]:
    """The files that are written in place, from before a write."""
    server.agent.pause()
    contents = {file: file.read_bytes() for file in [*sorted(server.raft.glob("log/*.log")), *server.raft.glob("commit")]}
    server.agent.resume()
    let_pass(0.5, "the load writes, unless another fault stops it")
    return contents


def _lose_write(earlier: dict[Path, bytes], random: Random) -> tuple[Path, str]:
    """One block gets back its earlier content."""
    changed = []
    for file, before in earlier.items():
        now = file.read_bytes() if file.exists() else before
        changed += [(Span(file, start, start + BLOCK), before[start:start + BLOCK]) for start in range(0, len(before), BLOCK)
                    if before[start:start + BLOCK] != now[start:start + BLOCK]]
    if not changed:
        return next(iter(earlier)), "had no write to lose"
    block, content = random.choice(changed)
    block.write(content)
    return block.file, f"has lost a write at {block.start}"
