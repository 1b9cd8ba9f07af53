"""The semaphore of `consul lock -n`: each contender locks a key of its own, and adds itself to a list by check-and-set."""
import functools
import json
from collections.abc import Iterator
from typing import Any

from harness import Response, let_pass, pace

from ..actor import Actor, entries_of, value_of, verb
from ..history import History, any_overlaps
from ..machines.machine import Machine
from ..record import Finding, Operation
from ..sessions import create_session, destroy_session, renew_session
from ..workload import Workload

LIMIT = 2
HOLDERS = "semaphore/.lock"


def is_true(response: Response) -> bool:
    return response.json() is True


class Semaphores(Workload):
    def start(self) -> None:
        for machine in self.datacenter.machines[-4:]:
            self.repeat(f"semaphore-{machine}", functools.partial(self.turn, machine), pause=0.2)

    def turn(self, machine: Machine, actor: Actor) -> None:
        session = create_session(actor, machine, "semaphore", {}, "delete").result
        if not session:
            return
        arguments = {"session": session}
        own = f"semaphore/{session}"
        is_contender = actor.send(machine, "contend", arguments, f"PUT /v1/kv/{own}?acquire={session}", result=is_true).result
        if is_contender and any(self.take_slot(actor, machine, arguments) for _ in range(3)):
            for _ in range(actor.random.randint(1, 4)):
                pace(0.2)
                renew_session(actor, machine, arguments)
                actor.send(machine, "confirm", arguments, "PUT /v1/txn?consistent", [verb("check-session", own, Session=session)],
                           result=lambda response: response.status == 200, statuses=(200, 409))
        if actor.random.random() < 0.95:
            destroy_session(actor, machine, arguments)

    def take_slot(self, actor: Actor, machine: Machine, arguments: dict[str, Any]) -> bool:
        def result(response: Response) -> dict[str, Any]:
            entries = {entry["Key"]: entry for entry in entries_of(response)}
            listed = entries.get(HOLDERS, {"ModifyIndex": 0})
            alive = {entry.get("Session") for entry in entries.values()}
            return {"index": listed["ModifyIndex"], "holders": [it for it in json.loads(value_of(listed) or "[]") if it in alive]}

        seen = actor.send(machine, "read", arguments, "GET /v1/kv/semaphore/?recurse", result=result, statuses=(200, 404)).result
        if not seen or len(seen["holders"]) >= LIMIT:
            let_pass(0.2, "a contender backs off")
            return False
        holders = [*seen["holders"], arguments["session"]]
        return bool(actor.send(machine, "take", arguments, f"PUT /v1/kv/{HOLDERS}?cas={seen['index']}", holders, result=is_true).result)

    def finish(self, actor: Actor) -> None:
        """The record has all that the check needs."""

    @classmethod
    def check(cls, history: History) -> Iterator[Finding]:
        """A slot is certainly held from the answer that grants it until the last confirmation that its session is alive."""
        last_confirmation = {it["session"]: it for it in history.answered(cls.name, "confirm") if it.result}
        restores = history.after_restores(0)
        holds: list[tuple[Operation, Operation]] = []
        for take in sorted(history.answered(cls.name, "take"), key=lambda it: it.returned):
            confirmation = last_confirmation.get(take["session"])
            if not take.result or not confirmation or any_overlaps(restores, take.invoked, confirmation.returned):
                continue
            holds = [hold for hold in holds if hold[1].invoked > take.returned] + [(take, confirmation)]
            if len(holds) > LIMIT:
                yield Finding("a semaphore keeps its limit", f"{len(holds)} sessions hold one of {LIMIT} slots",
                              [operation for hold in holds for operation in hold])
