"""Secrets that are replaced and purged. No server may show them again, whatever happens to it afterwards."""
from collections.abc import Iterator

from ..actor import Actor, entries_of, value_of
from ..history import History
from ..machines.machine import Machine
from ..plan import Members
from ..record import RIG, Finding
from ..workload import Workload

FOLDER = "purges/"


class Purges(Workload):
    members = frozenset({Members.CURRENT, Members.UPGRADE, Members.ENROLLED})

    def start(self) -> None:
        self.repeat("purges-writer", self.leak_and_purge, pause=0.8)
        self.repeat("purges-reader", lambda actor: self.read(actor, actor.random.choice(self.datacenter.machines)), pause=0.4)

    def leak_and_purge(self, actor: Actor) -> None:
        machine = actor.random.choice(self.datacenter.machines)
        secret = actor.unique()
        key = FOLDER + secret
        steps = [("leak", f"PUT /v1/kv/{key}", secret), ("delete", f"DELETE /v1/kv/{key}", None),
                 ("purge", f"DELETE /v1/kv-history/{key}", None)]
        for kind, request, body in steps:
            if not actor.send(machine, kind, {"secret": secret}, request, body, result=lambda response: response.json()).is_answered:
                return

    def read(self, actor: Actor, machine: Machine) -> None:
        actor.send(machine, "read", {}, f"GET /v1/kv-history/{FOLDER}?recurse&stale&limit=1000", statuses=(200, 404),
                   result=lambda response: [value for entry in entries_of(response) if (value := value_of(entry))])

    def finish(self, actor: Actor) -> None:
        for server in self.datacenter.servers:
            self.read(actor, server)

    @classmethod
    def check(cls, history: History) -> Iterator[Finding]:
        leaks = {it["secret"]: it for it in history.of(cls.name, "leak")}
        purges = {it["secret"]: it for it in history.answered(cls.name, "purge") if it.result}
        # A restore brings back the keys that existed when its snapshot was saved.
        saves = history.of(RIG, "save", "restore")
        for read in history.answered(cls.name, "read"):
            for purge in (purges[secret] for secret in read.result if secret in purges):
                is_saved = any(leaks[purge["secret"]].invoked < it.returned and it.invoked < purge.returned for it in saves)
                if purge.returned < history.oldest_state(read.invoked) and not is_saved:
                    yield Finding("purged values stay purged", f"the history still has {purge['secret']}", [purge, read])
