"""Teams write the same key in their namespaces and partitions. Some of those last, and others are created, filled and deleted.

A name that begins with `PARTITION` is that of a partition.
"""
import functools
from collections.abc import Iterator

from ..actor import Actor, entries_of, value_of
from ..history import History
from ..machines.machine import Machine
from ..plan import Members
from ..record import Finding, Operation
from ..workload import Workload

PARTITION = "part-"
LASTING = ["red", "blue", f"{PARTITION}red", f"{PARTITION}blue"]
KEY = "/v1/kv/namespaces/key"
APART = "namespaces stay apart"
DELETED = "a deleted namespace stays empty"
# With these, one command does not suffice to empty a namespace.
TRANSACTIONS, INSTANCES_IN_EACH = 3, 60


def record_of(name: str) -> str:
    return f"/v1/{'partition' if name.startswith(PARTITION) else 'namespace'}/{name}"


def scope_of(name: str) -> str:
    return f"{'partition' if name.startswith(PARTITION) else 'ns'}={name}"


class Namespaces(Workload):
    members = frozenset({Members.CURRENT, Members.UPGRADE, Members.ENROLLED})

    def start(self) -> None:
        actor = self._actor("namespaces-setup")
        for name in LASTING:
            self.insist(functools.partial(self.create, actor, self.datacenter.machines[0], name))
        self.repeat("namespaces-team", self.use_lasting, pause=0.3)
        self.repeat("namespaces-operator", self.create_and_delete, pause=3)

    def create(self, actor: Actor, machine: Machine, name: str) -> Operation:
        return actor.send(machine, "create", {"namespace": name}, f"PUT {record_of(name)}", {})

    def write(self, actor: Actor, machine: Machine, name: str) -> Operation:
        value = f"{name} {actor.unique()}"
        return actor.send(machine, "write", {"namespace": name, "value": value}, f"PUT {KEY}?{scope_of(name)}", value)

    def read(self, actor: Actor, machine: Machine, name: str, mode: str = "consistent") -> Operation:
        return actor.send(machine, "read", {"namespace": name, "mode": mode}, f"GET {KEY}?{scope_of(name)}&{mode}", statuses=(200, 404),
                          result=lambda response: [value_of(entry) for entry in entries_of(response)])

    def use_lasting(self, actor: Actor) -> None:
        self.write(actor, actor.random.choice(self.datacenter.machines), actor.random.choice(LASTING))
        self.read(actor, actor.random.choice(self.datacenter.machines), actor.random.choice([*LASTING, "default"]),
                  actor.random.choice(["consistent", "stale"]))

    def create_and_delete(self, actor: Actor) -> None:
        machine = actor.random.choice(self.datacenter.machines)
        name = actor.random.choice(["", PARTITION]) + actor.unique().replace(".", "-")
        if not (self.create(actor, machine, name).is_answered and self.write(actor, machine, name).is_answered):
            return
        node = {"Node": {"Verb": "set", "Node": {"Node": "namespaces", "Address": "192.0.2.53"}}}
        for batch in range(TRANSACTIONS):
            instances = [{"Service": {"Verb": "set", "Node": "namespaces", "Service": {"ID": f"{batch}-{number}", "Service": "team"}}}
                         for number in range(INSTANCES_IN_EACH)]
            actor.send(machine, "fill", {"namespace": name}, f"PUT /v1/txn?{scope_of(name)}", [node, *instances])
        actor.send(machine, "delete", {"namespace": name}, f"DELETE {record_of(name)}")
        self.write(actor, actor.random.choice(self.datacenter.machines), name)

    def finish(self, actor: Actor) -> None:
        def listed(kind: str) -> Operation:
            return self.insist(lambda: actor.send(
                self.datacenter.machines[0], f"list-{kind}", {}, f"GET /v1/{kind}?consistent",
                result=lambda response: {it["Name"]: "DeletedAt" in it for it in response.json()}))

        self.wait_for(lambda: not any(listed("namespaces").result.values()), 30)
        self.wait_for(lambda: not any(listed("partitions").result.values()), 30)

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
        last = [it for kind in ("namespaces", "partitions") for it in history.answered(cls.name, f"list-{kind}")[-1:]]
        for deletion in (it for it in history.answered(cls.name, "delete") if not is_restored_after(it)):
            for write in writes:
                if write["namespace"] == deletion["namespace"] and write.invoked > deletion.returned:
                    yield Finding(DELETED, "it has taken a write", [deletion, write])
            if any(deletion["namespace"] in it.result for it in last):
                yield Finding(DELETED, "it is still there", [deletion, *last])
        if any(any(it.result.values()) for it in last):
            yield Finding(DELETED, "a deletion never ends", last)
