"""The history of keys: readers of changes, reads of the past, and rollbacks.

Indexes are never used twice, not even after a restore. So all answers about one index have to agree, whoever gave them.
"""
import bisect
import functools
import itertools
from collections.abc import Iterator
from typing import Any

from harness import Response

from ..actor import Actor, entries_of, query, value_of, verb
from ..history import History
from ..machines.machine import Machine
from ..plan import Members
from ..record import Finding, Operation
from ..workload import Workload, falling_indexes

FOLDER = "changes/"
KEYS = [f"{FOLDER}{folder}/{number}" for folder in "ab" for number in range(3)]
COMPLETE = "readers of changes miss none"
PAST = "the past does not change"


def listed(response: Response) -> dict[str, Any] | None:
    if response.status == 410:
        return None
    keys = {entry["Key"]: value_of(entry) for entry in entries_of(response)}
    return {"index": response.consul_index, "keys": keys, "history": response.headers["X-Consul-History"]}


class Reader:
    """Keeps a copy of the keys as the manual says, and asks another agent for each page."""

    def __init__(self, machines: list[Machine], mode: str, *, names_history: bool) -> None:
        self.machines = machines
        self.mode = mode
        self.names_history = names_history
        self.index = 0
        self.history = ""

    def turn(self, actor: Actor) -> None:
        machine = actor.random.choice(self.machines)
        if self.index:
            self.read_page(actor, machine)
        elif found := actor.send(machine, "list", {}, f"GET /v1/kv-list/{FOLDER}?{query(self.mode)}", result=listed).result:
            self.index = found["index"]
            self.history = found["history"]

    def read_page(self, actor: Actor, machine: Machine) -> None:
        def result(response: Response) -> dict[str, Any] | None:
            if response.status == 410:
                return None
            changes = [[it["Index"], it["Key"], value_of(it) if it["Operation"] == "set" else None, it.get("Cause")]
                       for it in response.json()]
            return {"through": response.consul_index, "changes": changes}

        identity = f"&history={self.history}" if self.names_history else ""
        limit = actor.random.choice([2, 100])
        request = f"GET /v1/kv-changes/{FOLDER}?index={self.index}&limit={limit}&wait=300ms&{query(self.mode)}{identity}"
        page = actor.send(machine, "page", {"after": self.index}, request, result=result, statuses=(200, 410))
        if page.is_answered:
            self.index = page.result["through"] if page.result else 0


class Changes(Workload):
    members = frozenset({Members.CURRENT, Members.UPGRADE, Members.ENROLLED})

    def start(self) -> None:
        machines = self.datacenter.machines
        # Those of acknowledged writes.
        self.indexes: list[int] = []
        self.readers = [Reader(machines, "stale", names_history=True), Reader(machines, "stale", names_history=False),
                        Reader(machines, "default", names_history=True)]
        for number, reader in enumerate(self.readers):
            self.repeat(f"changes-reader-{number}", reader.turn, pause=0.15, is_observer=True)
        for number in range(2):
            self.repeat(f"changes-writer-{number}", self.write, pause=0.2)
        self.repeat("changes-past", self.read_past, pause=0.2)
        self.repeat("changes-rollback", self.roll_back, pause=1.5)

    def write(self, actor: Actor) -> None:
        values = {key: actor.unique() for key in actor.random.sample(KEYS, actor.random.randint(1, 2))}
        deleted = actor.random.choice([[], [], [verb("delete", actor.random.choice(KEYS))], [verb("delete-tree", f"{FOLDER}a/")]])
        operation = actor.send(actor.random.choice(self.datacenter.machines), "write", {"values": values}, "PUT /v1/txn",
                               deleted + [verb("set", key, value) for key, value in values.items()],
                               result=lambda response: entries_of(response)[-1]["ModifyIndex"])
        if operation.is_answered:
            self.indexes.append(operation.result)

    def read_past(self, actor: Actor) -> None:
        if self.indexes:
            index = actor.random.choice(self.indexes[-actor.random.choice([5, 500]):])
            actor.send(actor.random.choice(self.datacenter.machines), "past", {"at": index}, f"GET /v1/kv-list/{FOLDER}?stale&at={index}",
                       result=listed, statuses=(200, 410))

    def roll_back(self, actor: Actor) -> None:
        if self.indexes:
            index = actor.random.choice(self.indexes[-10:])
            actor.send(actor.random.choice(self.datacenter.machines), "rollback", {"to": index},
                       f"PUT /v1/kv-rollback/{FOLDER}?recurse&to={index}", result=lambda response: response.json())

    def finish(self, actor: Actor) -> None:
        request = f"GET /v1/kv-list/{FOLDER}?consistent"
        last = self.insist(functools.partial(actor.send, self.datacenter.clients[0], "list", {}, request, result=listed))
        self.wait_for(lambda: all(reader.index >= last.result["index"] for reader in self.readers), 10)

    @classmethod
    def check(cls, history: History) -> Iterator[Finding]:
        pages = [it for it in history.answered(cls.name, "page") if it.result]
        writes = history.of(cls.name, "write")
        log = Log(pages)
        lists = [it for it in history.answered(cls.name, "list", "past") if it.result]
        yield from log.check_pages()
        yield from log.check_writes(writes)
        yield from log.check_lists(sorted(lists, key=index_of))
        yield from log.check_rollbacks(history.of(cls.name, "rollback"), lists)
        for pair in falling_indexes((it for it in writes if it.is_answered), lambda it: it.result):
            yield Finding("fencing tokens grow", "the later write has no higher index", pair)
        if not history.restores:
            for page in history.answered(cls.name, "page", "past"):
                if not page.result and not history.during("damaged-file") and not history.during("full-disk"):
                    yield Finding(COMPLETE, "the reader is told of a gap, but nothing was restored or lost", [page])


def index_of(listing: Operation) -> int:
    return int(listing.arguments.get("at") or listing.result["index"])


class Log:
    """The changes that any reader was told of."""

    def __init__(self, pages: list[Operation]) -> None:
        self.pages = sorted(pages, key=lambda page: page["after"])
        # For each index, the first page that has it.
        self.witnesses: dict[int, Operation] = {}
        for page in pages:
            for index, *_ in page.result["changes"]:
                self.witnesses.setdefault(index, page)
        self.indexes = sorted(self.witnesses)

    def at(self, index: int, page: Operation | None = None) -> list[list[Any]]:
        return [change for change in (page or self.witnesses[index]).result["changes"] if change[0] == index]

    def between(self, after: int, through: int) -> list[int]:
        return self.indexes[bisect.bisect_right(self.indexes, after):bisect.bisect_right(self.indexes, through)]

    def covering(self, after: int, through: int) -> list[Operation] | None:
        """Pages that together span these indexes; None if no reader got from one to the other."""
        found = []
        for page in self.pages:
            if after < through and page["after"] <= after < page.result["through"]:
                found.append(page)
                after = page.result["through"]
        return found if after >= through else None

    def replayed(self, listing: Operation, through: int) -> dict[str, str]:
        keys = dict(listing.result["keys"])
        for index in self.between(index_of(listing), through):
            keys |= {key: value for _, key, value, _ in self.at(index)}
        return {key: value for key, value in keys.items() if value is not None}

    def check_pages(self) -> Iterator[Finding]:
        for page in self.pages:
            own = [index for index, *_ in page.result["changes"]]
            indexes = [page["after"], *own, page.result["through"]]
            if indexes != sorted(indexes) or page["after"] in own:
                yield Finding(COMPLETE, "the page is out of order", [page])
            for index in self.between(page["after"], page.result["through"]):
                if self.at(index, page) != self.at(index):
                    yield Finding(COMPLETE, f"two pages differ about index {index}", [self.witnesses[index], page])

    def check_writes(self, writes: list[Operation]) -> Iterator[Finding]:
        for write in (it for it in writes if it.is_answered):
            told = {key: value for _, key, value, _ in self.at(write.result) if value} if write.result in self.witnesses else {}
            if told != write["values"] and (pages := self.covering(write.result - 1, write.result)):
                yield Finding(COMPLETE, f"the page lacks the write at index {write.result}", [write, *pages])
        written = {pair for write in writes for pair in write["values"].items()}
        for index, page in self.witnesses.items():
            if any(value and (key, value) not in written for _, key, value, _ in self.at(index)):
                yield Finding(COMPLETE, f"nobody has written the value at index {index}", [page])

    def check_lists(self, lists: list[Operation]) -> Iterator[Finding]:
        for earlier, later in itertools.pairwise(lists):
            pages = self.covering(index_of(earlier), index_of(later))
            if pages is not None and self.replayed(earlier, index_of(later)) != later.result["keys"]:
                yield Finding(PAST, "the changes do not lead from the first list to the second", [earlier, *pages, later])

    def check_rollbacks(self, rollbacks: list[Operation], lists: list[Operation]) -> Iterator[Finding]:
        """The keys that a rollback changes get the values that they had at the index that was asked for."""
        def keys_at(index: int) -> dict[str, str] | None:
            base = max((it for it in lists if index_of(it) <= index), key=index_of, default=None)
            return self.replayed(base, index) if base and self.covering(index_of(base), index) is not None else None

        for index, page in self.witnesses.items():
            changed = {key: value for _, key, value, cause in self.at(index) if cause == "rollback"}
            if not changed:
                continue
            candidates = [it for it in rollbacks if it["to"] < index and it.invoked < page.returned]
            targets = (keys_at(it["to"]) for it in reversed(candidates))
            if not any(keys is None or all(keys.get(key) == value for key, value in changed.items()) for keys in targets):
                yield Finding(PAST, f"the rollback at index {index} restores what nobody asked for", [*candidates[-1:], page])
