"""An operator rotates the CA and the gossip key without pause, and a machine joins, loses its power, and is expelled, over and over."""
import math
from collections.abc import Iterator

from ..actor import Actor
from ..history import History
from ..plan import Members
from ..record import Finding, Operation
from ..workload import Workload

PATH = "/v1/operator/enrollment"
# The status of a member.
ALIVE = 1
# Seconds of calm. A machine that joins pauses for up to 13 s between two attempts, and a step of a rotation may have to wait
# until gossip has noticed that an agent is gone.
DEADLINE = 45
# Gossip probes one member at a time, so each wiped machine that still counts as alive delays the detection of other failures.
GHOSTS_MAX = 4


class Enrollment(Workload):
    members = frozenset({Members.ENROLLED})

    def start(self) -> None:
        self.joiner = self.datacenter.guest("joiner")
        # The name under which the joiner runs at present.
        self.node = ""
        self.repeat("enrollment-rotations", self.rotate, pause=1.5)
        self.repeat("enrollment-joins", self.join_or_expel, pause=0.5)

    def send(self, actor: Actor, kind: str, request: str, body: object = None, **arguments: object) -> Operation:
        return actor.send(actor.random.choice(self.datacenter.machines), kind, arguments, request, body, result=lambda it: it.json())

    def changes(self, actor: Actor) -> Operation:
        return actor.send(actor.random.choice(self.datacenter.machines), "status", {}, f"GET {PATH}", result=lambda it: it.json()["Changes"])

    def rotate(self, actor: Actor) -> None:
        # An agent has a way back after ten rotations of the CA, and no fault lasts as long as those take.
        if self.changes(actor).result == []:
            self.send(actor, "rotate", f"PUT {PATH}?change={actor.random.choice(['rotate-ca', 'rotate-gossip-key'])}")

    def join_or_expel(self, actor: Actor) -> None:
        if not self.node:
            if self.ghosts(actor) < GHOSTS_MAX:
                self.begin_to_join(actor)
        elif actor.random.random() < 0.15:
            self.joiner.lose_power()
            self.joiner.start()
        elif self.has_joined(actor):
            self.expel(actor)

    def ghosts(self, actor: Actor) -> int:
        members = actor.random.choice(self.datacenter.machines).agent.ask("/v1/agent/members", timeout=1)
        if members is None:
            return GHOSTS_MAX
        return sum(it["Name"].startswith("enrollment-joins") and it["Status"] == ALIVE for it in members)

    def begin_to_join(self, actor: Actor) -> None:
        node = actor.unique().replace(".", "-")
        order = {**self.datacenter.join_token_order, "Node": node, "MaxUses": 1}
        created = self.send(actor, "create", "PUT /v1/operator/join-tokens", order, node=node)
        if created.is_answered:
            self.node = node
            self.joiner.agent.name = node
            self.joiner.agent.arguments = [f"-join-token={created.result['Token']}"]
            self.joiner.start()
            self.wait_for(lambda: False, actor.random.uniform(0.05, 0.4))
            self.joiner.lose_power()
            self.joiner.start()

    def has_joined(self, actor: Actor) -> bool:
        """A failure of the request is no finding, since the agent listens only once it has joined."""
        node = (self.joiner.agent.ask(f"/v1/catalog/node/{self.node}?consistent", timeout=1) or {}).get("Node", {})
        has_joined = bool(node.get("TaggedAddresses"))
        self.record.answer(actor.begin(self.joiner, "joined", node=self.node, runs=self.joiner.agent.is_running), has_joined)
        return has_joined

    def expel(self, actor: Actor) -> None:
        self.joiner.wipe()
        order = {"Nodes": [self.node], "KeepKeys": actor.random.random() < 0.5}

        def attempt() -> Operation:
            operation = self.send(actor, "expel", f"PUT {PATH}/expel", order, node=self.node)
            # An earlier attempt, whose outcome was unknown, has succeeded.
            if "no machine is enrolled" in operation.error:
                operation = actor.begin(self.joiner, "expel", node=self.node)
                self.record.answer(operation)
            return operation

        self.insist(attempt)
        self.node = ""

    def finish(self, actor: Actor) -> None:
        self.wait_for(lambda: not self.node or self.has_joined(actor), DEADLINE + 5)
        self.wait_for(lambda: self.changes(actor).result == [], DEADLINE)
        self.insist(lambda: self.send(actor, "final-status", f"GET {PATH}"))
        self.insist(lambda: self.send(actor, "final-machines", f"GET {PATH}/machines"))
        self.insist(lambda: self.send(actor, "final-tokens", "GET /v1/operator/join-tokens"))

    @classmethod
    def check(cls, history: History) -> Iterator[Finding]:
        created = {it["node"]: it for it in history.answered(cls.name, "create")}
        for look in history.of(cls.name, "joined"):
            creation = created[look["node"]]
            if not look["runs"]:
                yield Finding("a join survives a loss of power", f"{look['node']} has given up", [creation, look])
            elif not look.result and look.invoked > history.after_calm(creation.returned, DEADLINE):
                yield Finding("a join survives a loss of power", f"{look['node']} has not joined", [creation, look])
        for status in history.answered(cls.name, "final-status"):
            if status.result["Changes"] or len(status.result["CACertificates"]) != 1:
                yield Finding("a rotation ends", f"it waits for {status.result['WaitingFor']}", [status])
        for tokens in history.answered(cls.name, "final-tokens"):
            if any(token["Uses"] > (token["MaxUses"] or math.inf) for token in tokens.result):
                yield Finding("a join token has no more uses than its limit", "a token has more", [tokens])
        expulsions = {it["node"]: it for it in history.answered(cls.name, "expel")}
        for machines in history.answered(cls.name, "final-machines"):
            for machine in machines.result:
                if machine["EnrolledAt"] and machine["Node"] in expulsions:
                    yield Finding("an expulsion lasts", f"{machine['Node']} is enrolled", [expulsions[machine["Node"]], machines])
