"""Keys with a TTL. Each is written once, and consistent reads list those that exist."""
from collections.abc import Iterator

from ..actor import Actor
from ..history import History, Period, any_overlaps
from ..plan import Members
from ..record import Finding, Operation
from ..workload import PROMPTLY, Workload

LONGEST_TTL = 3
# Seconds within which a leader notices that its clock was set.
CLOCK_INTERVAL = 10


class Expiry(Workload):
    members = frozenset({Members.CURRENT, Members.UPGRADE, Members.ENROLLED})

    def start(self) -> None:
        self.repeat("expiry-writer", self.write, pause=0.5)
        self.repeat("expiry-reader", self.read, pause=0.15)

    def write(self, actor: Actor) -> None:
        key = f"expiry/{actor.unique()}"
        ttl = actor.random.randint(1, LONGEST_TTL)
        actor.send(actor.random.choice(self.datacenter.machines), "write", {"key": key, "ttl": ttl}, f"PUT /v1/kv-ttl/{key}?ttl={ttl}s")

    def read(self, actor: Actor) -> Operation:
        return actor.send(actor.random.choice(self.datacenter.machines), "read", {}, "GET /v1/kv/expiry/?keys&consistent",
                          result=lambda response: response.json() if response.status == 200 else [], statuses=(200, 404))

    def finish(self, actor: Actor) -> None:
        self.wait_for(lambda: self.read(actor).result == [], LONGEST_TTL + PROMPTLY + 0.5)

    @classmethod
    def check(cls, history: History) -> Iterator[Finding]:
        reads = history.answered(cls.name, "read")
        # A TTL ends by the leader's wall clock.
        jumps = [Period(start, end + CLOCK_INTERVAL) for start, end in history.during("clock-jump")]
        restores = history.after_restores(PROMPTLY)
        for write in history.answered(cls.name, "write"):
            earliest = write.invoked + write["ttl"]
            latest = history.after_calm(write.returned + write["ttl"], PROMPTLY)
            gone = None
            for read in (it for it in reads if it.invoked > write.returned):
                if write["key"] not in read.result:
                    gone = gone or read
                    if read.returned < earliest and not any_overlaps(jumps + restores, write.invoked, read.returned):
                        yield Finding("keys expire on time", "the key is gone before its TTL", [write, read])
                elif gone and not any_overlaps(restores, gone.invoked, read.returned):
                    yield Finding("keys expire on time", "the key has come back", [write, gone, read])
                elif read.invoked > latest and not (any_overlaps(jumps, write.invoked, latest)
                                                    or any_overlaps(restores + jumps, read.invoked, read.returned)):
                    yield Finding("keys expire on time", f"the key is still there after {latest:.3f}", [write, read])
