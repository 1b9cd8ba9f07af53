"""Tokens that are used once or never, and a recorded token that writes new keys. Consistent reads ask what the leader was told."""
import itertools
import re
import uuid
from collections.abc import Iterator

from ..actor import Actor
from ..history import History, any_overlaps
from ..plan import Members
from ..record import RIG, Finding, Operation
from ..workload import PROMPTLY, Workload

# Seconds. An agent whose reports keep failing tries again at least every two minutes.
REPORT_TIME = 125 + PROMPTLY
# For each kind of use, the kind of read that has to show it.
READS = {"use": "list", "recorded use": "derive"}


class Uses(Workload):
    members = frozenset({Members.CURRENT, Members.UPGRADE, Members.ENROLLED})

    def start(self) -> None:
        self.names: dict[str, str] = {}
        policy = self.datacenter.insist("PUT", "/v1/acl/policy", {"Name": "uses", "Rules": 'key_prefix "uses/" { policy = "write" }'})
        self.policies = [{"ID": policy["ID"]}]
        self.recorded = self.datacenter.insist("PUT", "/v1/acl/token", {"Policies": self.policies})
        self.datacenter.insist("PUT", f"/v1/acl/recording/{self.recorded['AccessorID']}")
        self.repeat("uses-user", self.use, pause=1)
        self.repeat("uses-reader", self.read, pause=1)

    def use(self, actor: Actor) -> None:
        name = actor.unique()
        secret, accessor = (str(uuid.UUID(int=actor.random.getrandbits(128))) for _ in range(2))
        self.names[accessor] = name
        machine = actor.random.choice(self.datacenter.machines)
        body = {"AccessorID": accessor, "SecretID": secret, "Policies": self.policies}
        is_created = actor.send(machine, "create", {"name": name}, "PUT /v1/acl/token", body).is_answered
        for kind, token in ("use", is_created and secret), ("recorded use", self.recorded["SecretID"]):
            if token and actor.random.random() < 0.7:
                actor.send(machine, kind, {"name": name}, f"PUT /v1/kv/uses/{name}", token=token)

    def read(self, actor: Actor) -> None:
        machine = actor.random.choice(self.datacenter.machines)
        actor.send(machine, "list", {}, "GET /v1/acl/token-uses?consistent",
                   result=lambda response: [self.names[it["AccessorID"]] for it in response.json()["Uses"] if it["AccessorID"] in self.names])
        actor.send(machine, "derive", {}, f"GET /v1/acl/least-policy/{self.recorded['AccessorID']}?consistent",
                   result=lambda response: re.findall(r'"uses/(.*?)"', response.json()["Rules"]))

    def finish(self, actor: Actor) -> None:
        # Whatever the faults were, these have to be reported.
        for _ in range(5):
            self.use(actor)

        def is_all_reported() -> bool:
            self.read(actor)
            return not any(unreported(History(self.record.operations)))

        self.wait_for(is_all_reported, REPORT_TIME)

    @classmethod
    def check(cls, history: History) -> Iterator[Finding]:
        restores = history.after_restores(PROMPTLY)
        for kind, read_kind in READS.items():
            # Also those that were refused: the agent has seen the token.
            began = {it["name"]: it.invoked for it in history.operations if (it.workload, it.kind) == (cls.name, kind)}
            reads = history.answered(cls.name, read_kind)
            for read in reads:
                if invented := [name for name in read.result if name not in began or began[name] > read.returned]:
                    yield Finding("reports invent no use", f"{invented[0]} was not used", [read])
            for earlier, later in itertools.pairwise(reads):
                lost = sorted(set(earlier.result) - set(later.result))
                if lost and not any_overlaps(restores, earlier.invoked, later.returned):
                    yield Finding("a reported use stays", f"{lost[0]} is missing", [earlier, later])
        for operations in unreported(history):
            yield Finding("uses are reported", f"it is missing after {REPORT_TIME:g} s", operations)


def unreported(history: History) -> Iterator[list[Operation]]:
    """Each use that the last read lacks, with that read. An agent that ends, or a restore, may lose the uses before it."""
    losses = [it.invoked for it in history.of(RIG, "start")] + [it.end for it in history.after_restores(PROMPTLY)]
    for kind, read_kind in READS.items():
        for read in history.answered(Uses.name, read_kind)[-1:]:
            for use in history.answered(Uses.name, kind):
                if use.invoked > max(losses) and use["name"] not in read.result:
                    yield [use, read]
