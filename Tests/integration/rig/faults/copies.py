"""Machines that come from a copy: of a live agent's disk, or of the datacenter's state. Earlier releases have no defence."""
import itertools
import json
import shutil
from collections.abc import Iterator
from random import Random

from harness import DEADLINE, let_pass, wait_until, wait_until_passes

from ..machines.datacenter import Datacenter
from ..machines.machine import Machine
from ..plan import Members
from .fault import fault, one_server

_numbers = itertools.count(1)


@fault(is_exclusive=True)
def cloned_machine(datacenter: Datacenter, random: Random) -> Iterator[str]:
    """Exclusive, because nothing distinguishes the copy of a machine that is down from a machine that has moved."""
    original = one_server(datacenter, random) if random.random() < 0.7 else random.choice(datacenter.clients)
    if not _is_protected(datacenter):
        yield "nobody"
        return
    clone = datacenter.guest(f"clone-{next(_numbers)}", is_server=original in datacenter.servers)
    original.agent.pause()
    shutil.copytree(original.agent.data_dir, clone.agent.data_dir)
    original.agent.resume()
    if datacenter.plan.members == Members.ENROLLED or random.random() < 0.5:
        clone.agent.config["node_name"] = original.name
    clone.start()
    _require_refusal(clone, "this machine is a copy of")
    yield original.name


@fault(is_exclusive=True)
def second_recovery(datacenter: Datacenter, random: Random) -> Iterator[str]:
    """A spare machine becomes the only server of a cluster with an earlier state, and joins gossip through any agent."""
    contact = random.choice(datacenter.machines)
    if not _is_protected(datacenter):
        yield "nobody"
        return
    spare = datacenter.guest(f"spare-{next(_numbers)}", is_server=True)
    archive = str(spare.agent.folder / "backup.snap")
    wait_until_passes("a snapshot is saved", lambda: datacenter.clients[0].agent.cli("snapshot", "save", archive))
    if datacenter.plan.members == Members.ENROLLED:
        spare.agent.arguments = ["-init", f"-restore={archive}"]
        spare.start()
        _require_refusal(spare, "has running servers")
        yield spare.name
        return
    spare.agent.join = []
    spare.start()
    with open(archive, "rb") as file:
        datacenter.insist("PUT", "/v1/snapshot", file.read(), at=spare)
    datacenter.insist("PUT", f"/v1/agent/join/{contact.host.cluster_address}", at=spare)
    wait_until("the finding", lambda: "different histories" in json.dumps(contact.agent.ask("/v1/operator/diagnose")))
    let_pass(3, "a leader could add it, and autopilot could give it a vote")
    datacenter.leader().agent.request("POST", "/v1/operator/raft/transfer-leader")
    yield f"{spare} through {contact}"
    spare.agent.put("/v1/agent/leave")
    spare.kill()


def _is_protected(datacenter: Datacenter) -> bool:
    if not all(map(datacenter.runs_current, datacenter.machines)):
        return False
    for server in datacenter.servers:
        wait_until(f"{server} has a cluster ID", (server.agent.data_dir / "raft/cluster-id").exists)
    return True


def _require_refusal(machine: Machine, reason: str) -> None:
    status = machine.agent.process.wait(DEADLINE)
    assert status == 1 and reason in machine.agent.log.read_text(), f"{machine} has ended with {status}, but not with: {reason}"
