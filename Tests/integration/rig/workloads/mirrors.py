"""Mirrors of a large catalog, each fed by its changes over one connection.

Indexes are never used twice, not even after a restore. So all copies at one index have to be equal, however they came about.
"""
import functools
import itertools
import json
import zlib
from collections.abc import Iterator
from typing import Any

from harness import Response

from ..actor import Actor, query
from ..history import History
from ..machines.machine import Machine
from ..plan import Members
from ..record import Finding, Operation
from ..workload import Workload, grouped

NODE = "mirrored"
SERVICES = 5000
# The writer changes so many. Beside other workloads there is one batch only, or the machine would be too busy for those.
CHANGING = 20
BATCH = 125
EQUAL = "a mirror equals the catalog"


class Copy:
    """A checksum of each row, and their sum."""

    def __init__(self) -> None:
        self.rows: dict[tuple[str, str, str], int] = {}
        self.digest = 0
        self.index = 0

    def apply(self, response: Response) -> dict[int, int]:
        """Returns the digest after each transaction, and at the index of the page."""
        digests = {}
        for change in response.json():
            kind = next(kind for kind in ("Node", "Service", "Check") if kind in change)
            row = change[kind]
            key = (change["NodeName"].lower(), kind, "" if kind == "Node" else row.get("CheckID") or row["ID"])
            self.digest -= self.rows.pop(key, 0)
            if change["Operation"] != "deregister":
                self.rows[key] = zlib.crc32(json.dumps([key, row["ModifyIndex"], row.get("Status"), row.get("Port")]).encode())
                self.digest += self.rows[key]
            digests[change["Index"]] = self.digest
        self.index = response.consul_index
        return digests | {self.index: self.digest}


class Mirror:
    def __init__(self, machine: Machine, mode: str) -> None:
        self.machine = machine
        self.mode = mode
        self.copy = Copy()
        self.history = ""

    def turn(self, actor: Actor) -> Operation:
        if not self.copy.index:
            return actor.send(self.machine, "copy", {"after": None}, f"GET /v1/catalog/contents?{query(self.mode)}", result=self.begin, patience=30)
        request = f"GET /v1/catalog/changes?index={self.copy.index}&history={self.history}&wait=500ms&{query(self.mode)}"
        return actor.send(self.machine, "copy", {"after": self.copy.index}, request, result=self.follow, statuses=(200, 410))

    def begin(self, response: Response) -> list[Any]:
        self.copy.apply(response)
        self.history = response.headers.get("X-Consul-History", "")
        return [[self.copy.index, self.copy.digest]]

    def follow(self, response: Response) -> list[Any] | None:
        if response.status == 410:
            self.copy = Copy()
            return None
        return [list(pair) for pair in self.copy.apply(response).items()]


def instance(number: int, port: int) -> dict[str, Any]:
    return {"Service": {"Verb": "set", "Node": NODE, "Service": {"ID": f"m{number}", "Service": f"m{number}", "Port": port}}}


class Mirrors(Workload):
    members = frozenset({Members.CURRENT, Members.UPGRADE, Members.ENROLLED})

    def start(self) -> None:
        servers, clients = self.datacenter.servers, self.datacenter.clients
        send = functools.partial(self._actor("mirrors-setup").send, servers[0], "fill", {}, patience=30)
        self.insist(functools.partial(send, "PUT /v1/catalog/register", {"Node": NODE, "Address": "192.0.2.250"}))
        count = SERVICES if self.datacenter.plan.workloads == (self.name,) else BATCH
        for first in range(0, count, BATCH):
            self.insist(functools.partial(send, "PUT /v1/txn", [instance(first + it, 1) for it in range(BATCH)]))
        self.mirrors = [Mirror(clients[0], "stale"), Mirror(servers[-1], "default")]
        for number, mirror in enumerate(self.mirrors):
            self.repeat(f"mirrors-reader-{number}", mirror.turn, pause=0.3, is_observer=True)
        self.repeat("mirrors-writer", self.write, pause=0.3)
        self.repeat("mirrors-witness", lambda actor: Mirror(actor.random.choice(servers), "stale").turn(actor), pause=8)

    def write(self, actor: Actor) -> None:
        number = actor.random.randrange(CHANGING)
        check = {"Node": NODE, "CheckID": f"m{number}", "ServiceID": f"m{number}", "Status": actor.random.choice(["passing", "warning"])}
        operations = actor.random.choice([
            [instance(number, actor.random.randrange(1, 9999))],
            [instance(number, 1), {"Check": {"Verb": "set", "Check": check}}],
            [{"Service": instance(number, 1)["Service"] | {"Verb": "delete"}}],
        ])
        actor.send(actor.random.choice(self.datacenter.machines), "write", {}, "PUT /v1/txn", operations)

    def finish(self, actor: Actor) -> None:
        last = Mirror(self.datacenter.clients[0], "consistent")
        self.insist(functools.partial(last.turn, actor))
        self.wait_for(lambda: all(mirror.copy.index >= last.copy.index for mirror in self.mirrors), 30)
        indexes = [mirror.copy.index for mirror in self.mirrors]
        self.record.answer(actor.begin(last.machine, "last indexes", expected=last.copy.index), indexes)

    @classmethod
    def check(cls, history: History) -> Iterator[Finding]:
        copies = [it for it in history.answered(cls.name, "copy") if it.result]
        listings = [it for it in copies if "reader" not in it.client]
        for own in grouped((it for it in copies if "reader" in it.client), lambda it: it.client).values():
            yield from cls.compare(own, listings)
        for last in history.answered(cls.name, "last indexes"):
            if min(last.result) < last["expected"]:
                yield Finding(EQUAL, "a mirror does not catch up", [last])

    @staticmethod
    def compare(pages: list[Operation], listings: list[Operation]) -> Iterator[Finding]:
        """A page covers the indexes after that of the page before it, unless the mirror has begun anew."""
        for earlier, page in itertools.pairwise(pages):
            if page["after"] != earlier.result[-1][0]:
                continue
            for listing in listings:
                [[index, digest]] = listing.result
                if page["after"] <= index <= page.result[-1][0]:
                    own = [mirrored for at, mirrored in [earlier.result[-1], *page.result] if at <= index][-1]
                    if own != digest:
                        yield Finding(EQUAL, f"the mirror differs at index {index}", [page, listing])
