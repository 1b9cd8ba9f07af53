"""The servers compare their states all the time, and must never find a difference."""
from collections.abc import Iterator

from ..actor import Actor
from ..history import History
from ..record import Finding, Operation
from ..workload import Workload

GUARANTEE = "servers have the same state"

# Seconds. After a partition, TCP's retransmissions can keep the leader's connection to a follower silent for a while.
RECONNECTING = 45


class Comparison(Workload):
    def start(self) -> None:
        self.repeat("comparison", self.compare, pause=1)

    def compare(self, actor: Actor, kind: str = "compare") -> Operation:
        """While Consul or an earlier release leads, or is the agent that is asked, there is no such request."""
        return actor.send(actor.random.choice(self.datacenter.machines), kind, {}, "PUT /v1/operator/state/compare", patience=10,
                          result=lambda response: {
                              it["Node"]: [it["Status"], *it["Tables"], it.get("Reason", "")] for it in response.json()["Servers"]})

    def finish(self, actor: Actor) -> None:
        if all(map(self.datacenter.runs_current, self.datacenter.machines)):
            self.wait_for(lambda: self.reaches_all_servers(actor), RECONNECTING)
            self.insist(lambda: self.compare(actor, "compare finally"))

    def reaches_all_servers(self, actor: Actor) -> bool:
        comparison = self.compare(actor)
        return comparison.is_answered and all(status != "skipped" for status, *_ in comparison.result.values())

    @classmethod
    def check(cls, history: History) -> Iterator[Finding]:
        for comparison in history.answered(cls.name):
            allowed = {"equal", "skipped"} if comparison.kind == "compare" else {"equal"}
            if not {status for status, *_ in comparison.result.values()} <= allowed:
                yield Finding(GUARANTEE, "not all servers are equal", [comparison])
