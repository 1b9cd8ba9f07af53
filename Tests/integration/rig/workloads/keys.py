"""Transactions, check-and-set, and reads and deletions of prefixes, on groups of three keys.

Every request is recorded as a list of simple actions, which the model executes on a dictionary.
"""
import functools
from collections.abc import Callable, Iterator
from typing import Any

from harness import Response
from harness.linearizability import Step

from ..actor import Actor, entries_of, query, value_of, verb
from ..history import History
from ..linearizability import contradiction_across_restores, earliest_read, step_of
from ..machines.machine import Machine
from ..record import Finding, Operation
from ..workload import Groups, Workload, grouped

KEYS = ["a", "b/1", "b/2"]
PREFIXES = ["", "b/"]
MODES = ["consistent", "default", "stale"]
State = frozenset[tuple[str, str]]
# A name, a key or prefix, and for some a value.
Action = list[Any]


def execute(actions: list[Action], state: State) -> tuple[State, object]:
    """The model. The result is what was read, or None if a condition does not hold."""
    keys = dict(state)
    found: dict[str, str] = {}
    for action in actions:
        match action:
            case ["expect", key, value] if keys.get(key) != value:
                return state, None
            case ["expect-if-present", key, value] if keys.get(key, value) != value:
                return state, None
            case ["set", key, value]:
                keys[key] = value
            case ["delete", prefix]:
                keys = {key: value for key, value in keys.items() if not key.startswith(prefix)}
            case ["get", prefix]:
                found |= {key: value for key, value in keys.items() if key.startswith(prefix)}
    return frozenset(keys.items()), found


def is_read(actions: list[Action]) -> bool:
    return all(name == "get" for name, *_ in actions)


class Turn:
    """One request of a client, or a read and a write that depends on it."""

    def __init__(self, actor: Actor, machine: Machine, groups: Groups, group: int) -> None:
        self.actor = actor
        self.random = actor.random
        self.machine = machine
        self.groups = groups
        self.group = group
        self.folder = f"keys/{group}/"
        self.key = self.random.choice(KEYS)
        # The ModifyIndex of the keys that it has read. No value is written twice, so each has one index.
        self.indexes: dict[str, int] = {}

    def read(self, prefix: str | None = None, mode: str | None = None) -> Operation:
        prefix = self.random.choice(KEYS + PREFIXES) if prefix is None else prefix
        mode = mode or self.random.choice(MODES)
        recurse = "recurse&" if prefix in PREFIXES else ""
        return self.send([["get", prefix]], f"GET /v1/kv/{self.folder}{prefix}?{recurse}{query(mode)}", mode=mode)

    def read_in_transaction(self) -> None:
        mode = self.random.choice(MODES)
        verbs = [verb("get-tree", self.folder + "a"), verb("get-tree", self.folder + "b/")]
        self.send([["get", ""]], f"PUT /v1/txn?{query(mode)}", verbs, mode=mode)

    def write(self) -> None:
        value = self.actor.unique()
        self.send([["set", self.key, value]], f"PUT /v1/kv/{self.folder}{self.key}", value)

    def delete(self) -> None:
        prefix = self.random.choice(KEYS + PREFIXES)
        self.send([["delete", prefix]], f"DELETE /v1/kv/{self.folder}{prefix}{'?recurse' if prefix in PREFIXES else ''}")

    def write_two(self) -> None:
        first = self.actor.unique()
        second = self.actor.unique()
        other = self.random.choice(KEYS[1:])
        verbs = [verb("delete-tree", self.folder + "b/"), verb("set", self.folder + "a", first), verb("set", self.folder + other, second)]
        self.send([["delete", "b/"], ["set", "a", first], ["set", other, second]], "PUT /v1/txn", verbs)

    def check_and_set(self) -> None:
        if not (read := self.read("")).is_answered:
            return
        expected = read.result.get(self.key)
        index = self.indexes.get(self.key, 0)
        path = f"/v1/kv/{self.folder}{self.key}?cas={index}"
        if expected and self.random.random() < 0.3:
            self.send([["expect-if-present", self.key, expected], ["delete", self.key]], f"DELETE {path}")
        else:
            value = self.actor.unique()
            self.send([["expect", self.key, expected], ["set", self.key, value]], f"PUT {path}", value)

    def write_if_another_is_unchanged(self) -> None:
        """The write comes first, so a failed condition has to undo it."""
        if not (read := self.read("")).is_answered:
            return
        other = self.random.choice([key for key in KEYS if key != self.key])
        value = self.actor.unique()
        check = "check-index" if other in read.result else "check-not-exists"
        condition = verb(check, self.folder + other, Index=self.indexes.get(other, 0))
        actions: list[Action] = [["set", self.key, value], ["expect", other, read.result.get(other)]]
        self.send(actions, "PUT /v1/txn", [verb("set", self.folder + self.key, value), condition])

    def send(self, actions: list[Action], request: str, body: object = None, mode: str = "consistent") -> Operation:
        def result(response: Response) -> dict[str, str] | None:
            if response.status == 409 or response.text.strip() == "false":
                return None
            entries = {it["Key"].removeprefix(self.folder): it for it in entries_of(response)} if is_read(actions) else {}
            self.indexes = {key: entry["ModifyIndex"] for key, entry in entries.items()}
            return {key: value_of(entry) for key, entry in entries.items()}

        kind, arguments = ("read", {"mode": mode}) if is_read(actions) else ("write", {})
        operation = self.actor.send(self.machine, kind, {"group": self.group, "actions": actions, **arguments}, request, body,
                                    result=result, statuses=(200, 404, 409))
        self.groups.count(operation, is_write=kind == "write")
        return operation


class Keys(Workload):
    def start(self) -> None:
        self.groups = Groups()
        for machine in self.datacenter.machines:
            self.repeat(f"keys-{machine}", functools.partial(self.turn, machine), pause=0.08)

    def turn(self, machine: Machine, actor: Actor) -> None:
        # Now and then it reads an earlier group, whose keys every server has had for long.
        if actor.random.random() < 0.15:
            Turn(actor, machine, self.groups, actor.random.randint(0, self.groups.current)).read("")
            return
        turn = Turn(actor, machine, self.groups, self.groups.current)
        choices: list[Callable[[], object]] = [turn.read, turn.read, turn.read_in_transaction, turn.write, turn.write_two, turn.delete,
                                               turn.check_and_set, turn.write_if_another_is_unchanged]
        actor.random.choice(choices)()

    def finish(self, actor: Actor) -> None:
        for group in range(self.groups.current + 1):
            turn = Turn(actor, actor.random.choice(self.datacenter.machines), Groups(), group)
            self.insist(functools.partial(turn.read, "", "consistent"))

    @classmethod
    def check(cls, history: History) -> Iterator[Finding]:
        def step(operation: Operation) -> Step:
            effect = functools.partial(execute, operation["actions"])
            if operation.kind == "read":
                return step_of(operation, effect, is_read=True, earliest=earliest_read(operation, operation["mode"], history))
            return step_of(operation, effect, is_read=operation.is_answered and operation.result is None)

        for group, operations in grouped(history.of(cls.name), lambda it: it["group"]).items():
            if found := contradiction_across_restores([step(it) for it in operations], frozenset(), history):
                yield Finding("keys are linearizable", f"no order of the operations on keys/{group}/ explains these results", found)
