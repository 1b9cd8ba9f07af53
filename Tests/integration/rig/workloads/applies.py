"""Applies that give several config entries one unique mark and one protocol, which no single write could change, and their rollbacks."""
from collections.abc import Iterator

from harness import Response

from ..actor import Actor, query
from ..history import History, any_overlaps
from ..plan import Members
from ..record import Finding, Operation
from ..workload import Workload

NAMES = ["applied-a", "applied-b", "applied-c"]


def marks(response: Response) -> list[str]:
    return [entry["Meta"]["mark"] for entry in response.json() if entry["Name"] in NAMES]


def written(response: Response) -> dict[str, object]:
    report = response.json()
    return {"index": report["Index"], "marks": [it["After"]["Meta"]["mark"] for it in report["Changes"] if it["Kind"] == "service-defaults"]}


class Applies(Workload):
    members = frozenset({Members.CURRENT, Members.ENROLLED})

    def start(self) -> None:
        self.indexes: list[int] = []
        self.repeat("applies-writer", self.apply, pause=0.7)
        self.repeat("applies-undoer", self.roll_back, pause=1.5)
        self.repeat("applies-reader", lambda actor: self.read(actor, actor.random.choice(["stale", "consistent"])), pause=0.3)

    def apply(self, actor: Actor) -> None:
        mark, protocol = actor.unique(), actor.random.choice(["http", "grpc"])
        entries: list[object] = [{"Kind": "service-defaults", "Name": name, "Protocol": protocol, "Meta": {"mark": mark}} for name in NAMES]
        entries.append({"Kind": "service-resolver", "Name": NAMES[0], "Redirect": {"Service": NAMES[1]}})
        operation = actor.send(actor.random.choice(self.datacenter.machines), "apply", {"mark": mark}, "PUT /v1/config-apply?set=rig",
                               {"Entries": entries}, result=written)
        if operation.is_answered:
            self.indexes.append(operation.result["index"])

    def roll_back(self, actor: Actor) -> None:
        if self.indexes:
            index = actor.random.choice(self.indexes[-5:])
            actor.send(actor.random.choice(self.datacenter.machines), "rollback", {"to": index},
                       f"PUT /v1/config-rollback?set=rig&to={index}", result=written)

    def read(self, actor: Actor, mode: str) -> Operation:
        return actor.send(actor.random.choice(self.datacenter.machines), "read", {"mode": mode},
                          f"GET /v1/config/service-defaults?{query(mode)}", result=marks)

    def finish(self, actor: Actor) -> None:
        self.insist(lambda: self.read(actor, "consistent"))

    @classmethod
    def check(cls, history: History) -> Iterator[Finding]:
        applies = history.of(cls.name, "apply")
        writes = history.of(cls.name, "apply", "rollback")
        by_index = {it.result["index"]: it for it in applies if it.is_answered}
        restores = history.after_restores(0)
        for rollback in history.answered(cls.name, "rollback"):
            target = by_index[rollback["to"]]
            if rollback.result["marks"] not in ([], [target["mark"]] * len(NAMES)):
                yield Finding("a rollback restores the entries of its index", "it has written others", [target, rollback])
        for read in history.answered(cls.name, "read"):
            if read.result and read.result != read.result[:1] * len(NAMES):
                yield Finding("an apply writes all entries or none", "the read has a part of an apply", [read])
            earlier = [it for it in applies if it.is_answered and it.returned < read.invoked]
            if read["mode"] != "consistent" or not earlier:
                continue
            last = max(earlier, key=lambda it: it.returned)
            # A write without an answer may take effect at any later time.
            is_contested = any(it is not last and it.invoked < read.returned and (not it.is_answered or it.returned > last.invoked)
                               for it in writes)
            if not is_contested and not any_overlaps(restores, last.invoked, read.returned) and read.result[:1] != [last["mark"]]:
                yield Finding("an apply writes all entries or none", "an acknowledged apply is missing", [last, read])
