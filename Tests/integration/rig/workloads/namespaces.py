"""Teams write the same key in their namespaces. Two namespaces last, and others are created, filled and deleted."""
import functools
from collections.abc import Iterator

from ..actor import Actor, entries_of, value_of
from ..history import History
from ..machines.machine import Machine
from ..plan import Members
from ..record import Finding, Operation
from ..workload import Workload

LASTING = ["red", "blue"]
KEY = "/v1/kv/namespaces/key"
APART = "namespaces stay apart"
DELETED = "a deleted namespace stays empty"
# With these, one command does not suffice to empty a namespace.
TRANSACTIONS, INSTANCES_IN_EACH = 3, 60


class Namespaces(Workload):
    members = frozenset({Members.CURRENT})

    def start(self) -> None:
        actor = self._actor("namespaces-setup")
        for name in LASTING:
            self.insist(functools.partial(self.create, actor, self.datacenter.machines[0], name))
        self.repeat("namespaces-team", self.use_lasting, pause=0.3)
        self.repeat("namespaces-operator", self.create_and_delete, pause=3)

    def create(self, actor: Actor, machine: Machine, name: str) -> Operation:
        return actor.send(machine, "create", {"namespace": name}, f"PUT /v1/namespace/{name}", {})

    def write(self, actor: Actor, machine: Machine, name: str) -> Operation:
        value = f"{name} {actor.unique()}"
        return actor.send(machine, "write", {"namespace": name, "value": value}, f"PUT {KEY}?ns={name}", value)

    def read(self, actor: Actor, machine: Machine, name: str, mode: str = "consistent") -> Operation:
        return actor.send(machine, "read", {"namespace": name, "mode": mode}, f"GET {KEY}?ns={name}&{mode}", statuses=(200, 404),
                          result=lambda response: [value_of(entry) for entry in entries_of(response)])

    def use_lasting(self, actor: Actor) -> None:
        self.write(actor, actor.random.choice(self.datacenter.machines), actor.random.choice(LASTING))
        self.read(actor, actor.random.choice(self.datacenter.machines), actor.random.choice([*LASTING, "default"]),
                  actor.random.choice(["consistent", "stale"]))

    def create_and_delete(self, actor: Actor) -> None:
        machine, name = actor.random.choice(self.datacenter.machines), actor.unique().replace(".", "-")
        if not (self.create(actor, machine, name).is_answered and self.write(actor, machine, name).is_answered):
            return
        node = {"Node": {"Verb": "set", "Node": {"Node": "namespaces", "Address": "192.0.2.53"}}}
        for batch in range(TRANSACTIONS):
            instances = [{"Service": {"Verb": "set", "Node": "namespaces", "Service": {"ID": f"{batch}-{number}", "Service": "team"}}}
                         for number in range(INSTANCES_IN_EACH)]
            actor.send(machine, "fill", {"namespace": name}, f"PUT /v1/txn?ns={name}", [node, *instances])
        actor.send(machine, "delete", {"namespace": name}, f"DELETE /v1/namespace/{name}")
        self.write(actor, actor.random.choice(self.datacenter.machines), name)

    def finish(self, actor: Actor) -> None:
        def listed() -> Operation:
            return self.insist(lambda: actor.send(
                self.datacenter.machines[0], "list", {}, "GET /v1/namespaces?consistent",
                result=lambda response: {it["Name"]: "DeletedAt" in it for it in response.json()}))

        self.wait_for(lambda: not any(listed().result.values()), 30)

    @classmethod
    def check(cls, history: History) -> Iterator[Finding]:
        def is_restored_after(operation: Operation) -> bool:
            return any(restore.returned > operation.invoked for restore in history.restores)

        writes = history.answered(cls.name, "write")
        for read in history.answered(cls.name, "read"):
            if any(value.split()[0] != read["namespace"] for value in read.result):
                yield Finding(APART, f"{read['namespace']} has a value of another", [read])
            own = next((it for it in writes if it["namespace"] == read["namespace"] and it.returned < read.invoked), None)
            if own and not read.result and read["mode"] == "consistent" and not is_restored_after(own):
                yield Finding(APART, f"{read['namespace']} has lost its key", [own, read])
        last = history.answered(cls.name, "list")[-1:]
        for deletion in (it for it in history.answered(cls.name, "delete") if not is_restored_after(it)):
            for write in writes:
                if write["namespace"] == deletion["namespace"] and write.invoked > deletion.returned:
                    yield Finding(DELETED, "it has taken a write", [deletion, write])
            if last and deletion["namespace"] in last[0].result:
                yield Finding(DELETED, "it is still there", [deletion, *last])
        if last and any(last[0].result.values()):
            yield Finding(DELETED, "a deletion never ends", last)
