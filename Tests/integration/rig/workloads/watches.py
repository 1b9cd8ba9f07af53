"""Blocking queries of prefixes. Each gets its next key only when its watcher has seen the last, so no wake-up can make up for a
lost one."""
import functools
import math
from collections.abc import Iterator

from harness import Response

from ..actor import Actor, query
from ..history import History, any_overlaps
from ..machines.machine import Machine
from ..record import Finding
from ..workload import PROMPTLY, Workload, grouped


class Watch:
    def __init__(self, workload: Workload, machine: Machine, mode: str) -> None:
        self.workload = workload
        self.machine = machine
        self.mode = mode
        self.key = f"watches/{machine}/{mode}/"
        self.written = 0
        self.seen = 0
        self.index = 0
        self.restores = 0

    def write(self, actor: Actor) -> None:
        datacenter = self.workload.datacenter
        if self.is_current():
            self.written += 1
        elif self.restores == datacenter.restores:
            return
        self.restores = datacenter.restores
        arguments = {"key": self.key, "value": self.written}
        self.workload.insist(lambda: actor.send(actor.random.choice(datacenter.machines), "write", arguments,
                                                f"PUT /v1/kv/{self.key}{self.written}"))

    def watch(self, actor: Actor) -> None:
        def result(response: Response) -> int:
            self.index = response.consul_index if response.consul_index >= self.index else 0
            return max(int(key.removeprefix(self.key)) for key in response.json()) if response.status == 200 else 0

        request = f"GET /v1/kv/{self.key}?keys&wait=10m&index={self.index}&{query(self.mode)}"
        operation = actor.send(self.machine, "watch", {"key": self.key}, request, result=result, statuses=(200, 404), patience=700)
        if operation.is_answered:
            self.seen = max(self.seen, operation.result)

    def is_current(self) -> bool:
        return self.seen >= self.written


class Watches(Workload):
    def start(self) -> None:
        self.watches = [Watch(self, machine, mode) for machine in self.datacenter.machines for mode in ("default", "stale")]
        for watch in self.watches:
            self.repeat(f"writer-{watch.machine}-{watch.mode}", watch.write, pause=1)
            self.repeat(f"watcher-{watch.machine}-{watch.mode}", watch.watch, pause=0.2, is_observer=True)

    def finish(self, actor: Actor) -> None:
        self.wait_for(lambda: all(watch.is_current() for watch in self.watches), PROMPTLY + 0.5)
        self.record.answer(actor.begin(self.datacenter.machines[0], "end"))

    @classmethod
    def check(cls, history: History) -> Iterator[Finding]:
        end = max((it.returned for it in history.of(cls.name, "end")), default=-math.inf)
        watches = grouped(history.answered(cls.name, "watch"), lambda it: it["key"])
        is_restored = functools.partial(any_overlaps, history.after_restores(0))
        for write in history.answered(cls.name, "write"):
            seen = min((it.returned for it in watches.get(write["key"], []) if it.result >= write["value"]), default=end)
            deadline = history.after_calm(write.returned, PROMPTLY)
            if seen > deadline and not is_restored(write.invoked, deadline):
                waiting = [it for it in history.of(cls.name, "watch")
                           if it["key"] == write["key"] and it.invoked <= deadline <= it.returned]
                yield Finding("blocking queries wake", f"nobody was told of this write by {deadline:.3f}", [write, *waiting])
