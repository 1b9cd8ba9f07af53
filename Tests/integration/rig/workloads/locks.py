"""Sessions that contend for a lock, write behind it, and are destroyed or abandoned."""
import functools
import math
from collections.abc import Iterator
from typing import Any, NamedTuple

from harness import Response, let_pass, pace
from harness.linearizability import Step

from ..actor import Actor, entries_of, value_of, verb
from ..history import History
from ..linearizability import contradiction_across_restores, earliest_read, step_of
from ..machines.machine import Machine
from ..record import Finding, Operation
from ..sessions import TTL, create_session, destroy_session, renew_session
from ..workload import PROMPTLY, Groups, Workload, falling_indexes, grouped


class State(NamedTuple):
    sessions: frozenset[str] = frozenset()
    holder: str | None = None
    # What was last written behind the lock.
    value: str | None = None


def without(session: str, state: State) -> State:
    return state._replace(sessions=state.sessions - {session}, holder=None if state.holder == session else state.holder)


def execute(operation: Operation, state: State) -> tuple[State, object]:
    """The model."""
    session = operation.result if operation.kind == "create" else operation.arguments.get("session", "")
    is_holder = state.holder == session
    match operation.kind:
        case "create":
            return state._replace(sessions=state.sessions | {session}), session
        case "destroy":
            return without(session, state), None
        case "renew":
            return state, session in state.sessions
        case "acquire" if session in state.sessions and (is_holder or not state.holder):
            return state._replace(holder=session), True
        case "release" if is_holder:
            return state._replace(holder=None), True
        case "write" if is_holder:
            return state._replace(value=operation["value"]), True
        case "read":
            return state, [state.holder, state.value]
    return state, False


def execute_after_expiry(operation: Operation, due: dict[str, float], state: State) -> tuple[State, object]:
    """A session may end by itself once it is due. The model lets that happen only when a result needs it."""
    latest, wanted = (operation.returned, operation.result) if operation.is_answered else (math.inf, True)
    involved = [it for it in (state.holder, operation.arguments.get("session")) if it in due and due[it] <= latest]
    outcomes = [execute(operation, it) for it in [state, *(without(session, state) for session in involved)]]
    return next((outcome for outcome in outcomes if outcome[1] == wanted), outcomes[0])


class Contender:
    """The life of one session."""

    def __init__(self, actor: Actor, machine: Machine, groups: Groups, group: int) -> None:
        self.actor = actor
        self.machine = machine
        self.groups = groups
        self.arguments: dict[str, Any] = {"group": group}
        self.lock = f"locks/{group}/lock"
        self.guarded = f"locks/{group}/value"

    def run(self) -> None:
        created = self.counted(create_session(self.actor, self.machine, "locks", self.arguments))
        if not created.is_answered:
            return
        session = self.arguments["session"] = created.result
        for _ in range(self.actor.random.randint(1, 6)):
            if self.counted(renew_session(self.actor, self.machine, self.arguments)).result is False:
                return
            if self.transact("acquire", [verb("lock", self.lock, self.actor.unique(), Session=session)]):
                self.write(session)
                if self.actor.random.random() < 0.1:
                    let_pass(self.actor.random.uniform(1, 2.5) * TTL, "the program hangs until its session has probably ended")
                    self.write(session)
                self.transact("release", [verb("unlock", self.lock, Session=session)])
            self.read()
            pace(self.actor.random.uniform(0, 0.4))
        self.counted(destroy_session(self.actor, self.machine, self.arguments))

    def write(self, session: str) -> None:
        value = self.actor.unique()
        self.transact("write", [verb("check-session", self.lock, Session=session), verb("set", self.guarded, value)], value=value)

    def read(self) -> Operation:
        def result(response: Response) -> list[str | None]:
            entries = {entry["Key"]: entry for entry in entries_of(response)}
            return [entries.get(self.lock, {}).get("Session") or None, value_of(entries.get(self.guarded, {})) or None]

        request = f"GET /v1/kv/locks/{self.arguments['group']}/?recurse&consistent"
        return self.counted(self.actor.send(self.machine, "read", self.arguments, request, result=result, statuses=(200, 404)))

    def transact(self, kind: str, verbs: list[dict[str, Any]], **arguments: object) -> bool:
        indexes: list[int] = []

        def result(response: Response) -> bool:
            indexes.extend(entry["ModifyIndex"] for entry in entries_of(response))
            return response.status == 200

        operation = self.actor.send(self.machine, kind, self.arguments | arguments, "PUT /v1/txn", verbs,
                                    result=result, statuses=(200, 409))
        if kind == "acquire" and operation.result:
            operation.arguments["fence"] = indexes[0]
        return bool(self.counted(operation).result)

    def counted(self, operation: Operation) -> Operation:
        self.groups.count(operation, is_write=operation.kind not in ("read", "renew"))
        return operation


class Locks(Workload):
    def start(self) -> None:
        self.groups = Groups()
        for machine in self.datacenter.machines[-4:]:
            self.repeat(f"locks-{machine}", functools.partial(self.turn, machine), pause=0.2)

    def turn(self, machine: Machine, actor: Actor) -> None:
        Contender(actor, machine, self.groups, self.groups.current).run()

    def finish(self, actor: Actor) -> None:
        machine = self.datacenter.clients[0]

        def list_sessions(kind: str) -> Operation:
            return actor.send(machine, kind, {}, "GET /v1/session/list?consistent",
                              result=lambda response: [it["ID"] for it in response.json() if it["Name"] == "locks"])

        self.wait_for(lambda: list_sessions("list").result == [], 2 * TTL + PROMPTLY)
        self.insist(lambda: list_sessions("leftovers"))
        for group in range(self.groups.current + 1):
            self.insist(Contender(actor, machine, Groups(), group).read)

    @classmethod
    def check(cls, history: History) -> Iterator[Finding]:
        operations = history.of(cls.name, "create", "destroy", "renew", "acquire", "release", "write", "read")
        for group, own in grouped(operations, lambda it: it["group"]).items():
            if found := contradiction_across_restores(list(steps(own, history)), State(), history):
                yield Finding("a lock has one holder", f"no order of the operations on locks/{group}/ explains these results", found)
        for pair in falling_indexes((it for it in operations if "fence" in it.arguments), lambda it: it["fence"]):
            yield Finding("fencing tokens grow", "the later holder has no higher index", pair)
        for listing in history.answered(cls.name, "leftovers"):
            if listing.result:
                yield Finding("sessions end", "these have outlived twice their TTL", [listing])


def steps(operations: list[Operation], history: History) -> Iterator[Step]:
    # When each session has first gone without a renewal for its TTL.
    due = {it.result: it.invoked + TTL for it in operations if it.kind == "create" and it.is_answered}
    for renewal in operations:
        if renewal.kind == "renew" and renewal.result and renewal.returned < due[renewal["session"]]:
            due[renewal["session"]] = renewal.invoked + TTL
    for operation in operations:
        effect = functools.partial(execute_after_expiry, operation, due)
        if operation.kind == "renew":
            yield step_of(operation, effect, is_read=True, earliest=earliest_read(operation, "default", history))
        elif operation.kind != "create" or operation.is_answered:
            yield step_of(operation, effect, is_read=operation.kind == "read" or operation.result is False)
