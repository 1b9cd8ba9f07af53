"""What operators do to a running datacenter."""
from collections.abc import Iterator
from random import Random

from harness import NoAnswer, Response, let_pass, wait_until

from ..machines.datacenter import Datacenter
from ..machines.machine import Machine
from ..record import RIG, Outcome
from .fault import fault, one_server


@fault(is_exclusive=True)
def restart(datacenter: Datacenter, random: Random) -> Iterator[str]:
    server = one_server(datacenter, random)
    server.stop()
    yield server.name
    server.start()


@fault(is_exclusive=True)
def empty_server(datacenter: Datacenter, random: Random) -> Iterator[str]:
    """The link is slow, so that the new server knows the leader for some time before it has the state."""
    server = one_server(datacenter, random)
    server.wipe()
    server.host.throttle(200)
    server.start()
    let_pass(3, "the link is slow for longer than other faults last")
    yield server.name
    server.host.unthrottle()


@fault(is_exclusive=True)
def restore(datacenter: Datacenter, random: Random) -> Iterator[str]:
    machine = random.choice(datacenter.machines)
    archive = wait_until("a snapshot is saved", lambda: _snapshot_request(datacenter, machine, "save")).body
    yield f"through {machine}"
    wait_until("a snapshot is restored", lambda: _snapshot_request(datacenter, machine, "restore", archive))
    datacenter.restores += 1


def _snapshot_request(datacenter: Datacenter, machine: Machine, kind: str, archive: bytes | None = None) -> Response | None:
    operation = datacenter.record.begin(RIG, RIG, machine.name, kind, {})
    try:
        response = machine.agent.request("PUT" if archive else "GET", "/v1/snapshot", archive)
    except NoAnswer as problem:
        datacenter.record.fail(operation, Outcome.UNKNOWN, str(problem))
        return None
    if response.status != 200:
        datacenter.record.fail(operation, Outcome.UNKNOWN, response.text)
        return None
    datacenter.record.answer(operation)
    return response


def upgrade(datacenter: Datacenter, _: Random) -> Iterator[str]:
    """The next machine of a rolling upgrade, servers first. It is not drawn like the others."""
    machine = next(machine for machine in datacenter.machines if not datacenter.runs_current(machine))
    machine.stop()
    machine.agent.binary = datacenter.binaries.current
    machine.start()
    yield machine.name
    if all(map(datacenter.runs_current, datacenter.servers)):
        # The remaining faults and client agents meet the new format.
        wait_until("the format rises", lambda: machine.agent.request("PUT", "/v1/operator/upgrade/finish").status == 200)
