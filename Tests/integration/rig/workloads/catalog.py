"""Instances that are registered with client agents, fail, recover and leave, as every way of discovery sees them.

Each instance goes through its stages once and in order. So a view tells how far it has got, and no view may be ahead of the
requests, behind an earlier view, or late.
"""
import bisect
import functools
import itertools
import math
from collections.abc import Iterator

from .. import discovery
from ..actor import Actor
from ..discovery import Observer, View
from ..history import History, Period, any_overlaps
from ..machines.configuration import ANTI_ENTROPY_INTERVAL
from ..machines.datacenter import EXTERNAL_NODE
from ..machines.machine import Machine
from ..machines.network import INSTANCES
from ..plan import Members
from ..record import RIG, Finding, Operation
from ..workload import PROMPTLY, Workload, grouped

# Whether an instance is healthy at each stage: not yet registered, registered, failed, recovered, deregistered.
STAGES = [None, True, False, True, None]
# Seconds of calm. An agent's next comparison with the catalog is due within twice its interval.
CONVERGENCE_TIME = 2 * ANTI_ENTROPY_INTERVAL + PROMPTLY
# Seconds that Envoy waits at most before it connects to a restarted agent.
ENVOY_BACKOFF = 30
# On the external node. It is healthy from before the first view to the end.
ALWAYS = f"{INSTANCES}.0.1"


def permanent_beside(address: str) -> str:
    """The instance of the same agent that never changes. A view that has it takes the node for healthy."""
    return f"{address.rsplit('.', 2)[0]}.{int(address.split('.')[2]) // 100 * 100}.1"


def has_ttl_check(address: str) -> bool:
    """The others fail by going into maintenance."""
    return int(address.rsplit(".", 1)[1]) % 2 == 0


def definition(address: str) -> dict[str, object]:
    return {"ID": address, "Address": address, "Port": discovery.PORT, "Connect": {"Native": True}}


class Owner:
    """Changes the instances of one agent, one at a time."""

    def __init__(self, workload: Workload, machine: Machine, number: int) -> None:
        self.workload = workload
        self.machine = machine
        self.addresses = (f"{INSTANCES}.{100 * number + count // 250}.{count % 250 + 1}" for count in itertools.count())
        self.permanent = next(self.addresses)
        self.stages: dict[str, int] = {}
        self.process = machine.agent.process
        # Of earlier releases, which may lose a removal with their power: the last stage of each instance.
        self.unsynced: dict[str, int] = {}
        workload.datacenter.insist("PUT", "/v1/agent/service/register", {"Name": discovery.SERVICE, **definition(self.permanent)}, machine)

    def repeat_after_start(self, actor: Actor) -> None:
        """An agent that starts may have lost the last status of a TTL check."""
        while self.process is not self.machine.agent.process:
            self.process = self.machine.agent.process
            requests = [(address, self.heartbeat(address, self.stages[address])) for address in filter(has_ttl_check, self.stages)]
            requests += [(address, self.request(address, stage)[0]) for address, stage in self.unsynced.items() if stage > 2]
            for address, request in requests:
                self.workload.insist(functools.partial(actor.send, self.machine, "heartbeat", {"instance": address}, request,
                                                       statuses=(200,) if address in self.stages else (200, 404), patience=120))
        if self.workload.datacenter.runs_current(self.machine):
            self.unsynced = {}

    def turn(self, actor: Actor) -> None:
        self.repeat_after_start(actor)
        address = next(self.addresses) if len(self.stages) < 3 else actor.random.choice(list(self.stages))
        stage = self.stages.pop(address, 0) + 1
        request, body = self.request(address, stage)
        is_former = not self.workload.datacenter.runs_current(self.machine)
        # It waits for as long as the agent runs, so that no request can take effect after the next one.
        self.workload.insist(lambda: actor.send(self.machine, "change", {"instance": address, "stage": stage}, request, body,
                                                statuses=(200, 404) if stage == 4 else (200,), patience=120))
        if is_former:
            self.unsynced[address] = stage
        if stage < 4:
            self.stages[address] = stage

    @classmethod
    def request(cls, address: str, stage: int) -> tuple[str, object]:
        if stage == 1:
            check = {"Check": {"TTL": "100h", "Status": "passing"}} if has_ttl_check(address) else {}
            return "PUT /v1/agent/service/register", {"Name": discovery.SERVICE, **definition(address), **check}
        if stage == 4:
            return f"PUT /v1/agent/service/deregister/{address}", None
        if has_ttl_check(address):
            return cls.heartbeat(address, stage), None
        return f"PUT /v1/agent/service/maintenance/{address}?enable={'true' if stage == 2 else 'false'}", None

    @staticmethod
    def heartbeat(address: str, stage: int) -> str:
        return f"PUT /v1/agent/check/{'pass' if STAGES[stage] else 'fail'}/service:{address}"


class Catalog(Workload):
    def start(self) -> None:
        datacenter = self.datacenter
        datacenter.insist("PUT", "/v1/catalog/register", {**EXTERNAL_NODE, "Service": {"Service": discovery.SERVICE, **definition(ALWAYS)}})
        # Consul may lose a registration with its power.
        machines = [machine for machine in datacenter.clients if not datacenter.runs_consul(machine)]
        self.owners = [Owner(self, machine, number + 1) for number, machine in enumerate(machines)]
        self.observers = list(self.create_observers())
        datacenter.settle()
        for owner in self.owners:
            self.repeat(f"owner-{owner.machine}", owner.turn, pause=0.3)
        for observer in self.observers:
            self.repeat(f"{observer.way}-{observer.machine}", observer.turn, observer.pause, is_observer=True)

    def create_observers(self) -> Iterator[Observer]:
        first, second = self.datacenter.clients
        yield discovery.Poller(first, self.record, "consistent")
        yield discovery.Watcher(self.datacenter.servers[0], self.record, "blocking")
        for machine in self.datacenter.machines:
            yield discovery.Resolver(machine, self.record)
        for machine in first, second:
            yield discovery.Watcher(machine, self.record, "stream")
            yield discovery.Poller(machine, self.record, "cached")
        if self.datacenter.plan.members != Members.CONSUL:
            yield discovery.Envoy(first, self.record)
            yield discovery.BuiltInProxy(second, self.record)

    def finish(self, actor: Actor) -> None:
        """Records what each observer believes in the end, and which instances the built-in proxy reaches."""
        instances: View = {ALWAYS: True}
        for owner in self.owners:
            owner.repeat_after_start(actor)
            instances |= {owner.permanent: True} | {address: bool(STAGES[stage]) for address, stage in owner.stages.items()}
        healthy = {address: True for address, is_healthy in instances.items() if is_healthy}

        def belief(observer: Observer) -> View:
            if observer.shows != "one":
                return observer.last
            return {address: True for _ in range(25 * len(healthy)) for address in observer.look(actor).result or {}}

        start = self.record.now()
        for observer in self.observers:
            expected = instances if observer.shows == "all" else healthy
            backoff = ENVOY_BACKOFF if self.datacenter.plan.faults else 0
            seconds = start + CONVERGENCE_TIME + backoff - self.record.now()
            self.wait_for(functools.partial(lambda it, view: belief(it) == view, observer, expected), seconds)
            self.record.answer(actor.begin(observer.machine, "last view", way=observer.way, expected=expected), belief(observer))

    @classmethod
    def check(cls, history: History) -> Iterator[Finding]:
        model = Model(history)
        for views in grouped(history.answered(cls.name, "view"), lambda it: it.client).values():
            yield from model.check(views)
        for last in history.answered(cls.name, "last view"):
            if differing := {address for address, _ in last.result.items() ^ last["expected"].items()}:
                changes = [model.changes[address][-1] for address in sorted(differing) if address in model.changes]
                yield Finding("discovery converges", f"in the end, {last['way']} is wrong about {sorted(differing)}", [*changes[:3], last])


class Model:
    def __init__(self, history: History) -> None:
        self.history = history
        self.changes = grouped(history.of(Catalog.name, "change"), lambda it: it["instance"])
        # For each instance and stage after the first: when it was first asked for, and by when everybody has to know of it.
        self.asked: dict[str, list[float]] = {}
        self.due: dict[str, list[float]] = {}
        for address, changes in self.changes.items():
            self.asked[address] = [attempts[0].invoked for attempts in grouped(changes, lambda it: it["stage"]).values()]
            self.due[address] = [history.after_calm(it.returned, CONVERGENCE_TIME) for it in changes if it.is_answered]
        # Consul and earlier releases let a write that an agent has given up on overtake later ones.
        self.overtaken = {address for address, changes in self.changes.items()
                          if any(it.invoked < history.mixed_until and any_overlaps(history.disturbances, it.invoked, it.returned) for it in changes)}
        self.restores = history.after_restores(CONVERGENCE_TIME)
        # For each agent, the times from its restarts until its heartbeats have certainly reached every observer.
        starts = grouped(history.of(RIG, "start"), lambda it: it.agent)
        self.restarts = {agent: [Period(it.invoked, history.after_calm(it.invoked, CONVERGENCE_TIME)) for it in own[1:]]
                         for agent, own in starts.items()}
        self.consistent = [it for it in history.answered(Catalog.name, "view") if it["way"] == "consistent"]

    def check(self, views: list[Operation]) -> Iterator[Finding]:
        """The views of one observer."""
        exceptions = self.may_go_back(views[0])
        # For each instance, the earliest stage that explains the views so far, and the view that has raised it last.
        reached: dict[str, tuple[int, Operation]] = {}
        for view in views:
            for address in view.result.keys() - self.asked.keys() - {ALWAYS} - {permanent_beside(it) for it in view.result}:
                yield Finding("discovery invents nothing", f"nobody has registered {address}", [view])
            if view["shows"] != "one" and ALWAYS not in view.result and view.invoked >= self.history.mixed_until:
                yield Finding("discovery never answers nothing", f"the view lacks {ALWAYS}, which was always there", [view])
                continue
            is_excepted = any_overlaps(exceptions, view.invoked, view.returned)
            if is_excepted:
                reached = {}
            elif view["way"] == "dns":
                reached = self.known_to_all_servers(view)
            yield from self.check_view(view, reached, is_excepted=is_excepted)
            if is_excepted:
                reached = {}

    def check_view(self, view: Operation, reached: dict[str, tuple[int, Operation]], *, is_excepted: bool) -> Iterator[Finding]:
        for address in self.asked:
            stages = self.stages_that_fit(view, address)
            lowest, earlier = reached.get(address, (0, view))
            due = 0 if is_excepted else bisect.bisect(self.due[address], view.invoked)
            if not stages:
                yield Finding("discovery invents nothing", f"{address} was never like this", [*self.changes[address], view])
            elif address in self.overtaken:
                continue
            elif stages[-1] < lowest:
                yield Finding("discovery never goes back", f"{address} is as it was before", [*self.changes[address], earlier, view])
            elif stages[-1] < due:
                yield Finding("discovery converges", f"{address} is out of date", [*self.changes[address], view])
            elif (stage := min(it for it in stages if it >= lowest)) > lowest:
                reached[address] = (stage, view)

    def stages_that_fit(self, view: Operation, address: str) -> list[int]:
        possible = range(bisect.bisect(self.asked[address], view.returned) + 1)
        shown = view.result.get(address)
        if has_ttl_check(address) and any_overlaps(self.restarts[self.changes[address][0].agent], view.invoked, view.returned):
            is_known = shown is not None or view["shows"] == "all"
            return [stage for stage in possible if not is_known or (STAGES[stage] is None) == (shown is None)]
        if shown or view["shows"] == "all":
            return [stage for stage in possible if STAGES[stage] is shown]
        if view["shows"] == "healthy" and permanent_beside(address) in view.result:
            return [stage for stage in possible if not STAGES[stage]]
        return list(possible)

    def known_to_all_servers(self, view: Operation) -> dict[str, tuple[int, Operation]]:
        """DNS may ask another server each time, but none is behind a consistent read from before the datacenter last settled."""
        oldest = self.history.oldest_state(view.invoked)
        known = next((it for it in reversed(self.consistent) if it.returned < oldest), None)
        if not known or any_overlaps(self.may_go_back(known), known.invoked, view.returned):
            return {}
        fitting = {address: self.stages_that_fit(known, address) for address in known.result if address in self.asked}
        return {address: (stages[0], known) for address, stages in fitting.items() if stages}

    def may_go_back(self, view: Operation) -> list[Period]:
        """A restore takes the catalog back until the agents have mended it, and an agent that starts has at most an earlier view."""
        periods = [*self.restores, Period(-math.inf, self.history.mixed_until)]
        if view["way"] == "consistent":
            return periods
        seconds = ENVOY_BACKOFF if view["way"] == "xds" else PROMPTLY
        return periods + [Period(start, self.history.settles_after(start) + seconds) for start, _ in self.restarts[view.agent]]
