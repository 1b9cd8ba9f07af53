"""A large datacenter: three real servers and one real client agent, with 5,000 simulated clients of 10 instances each.

The scenarios follow each other on the same servers. Benchmarks/README.md describes them and their figures.
"""
import concurrent.futures
import contextlib
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from urllib.parse import quote

from harness import Cluster, NoAnswer, wait_until
from harness.secured import secured_cluster

from .agents import COMMON, FAST_RAFT, PREFIX
from .fleet import Fleets, fleets
from .measure import Figures, Run, milliseconds_since, percentile
from .tenancy import ENABLED

INSTANCES_PER_AGENT = 10
AGENTS_PER_PARTITION = 100
# For comparing processor time. Each partition has a common service of its own, so many would get more writes than one. And
# without the pause a start takes all processors, whatever it costs.
EQUAL_LOAD = {"ChangesCommonService": False, "StartPause": "55ms"}
# How many agents are starting at a time, as in a rollout.
STARTING = 250
WRITES_PER_SECOND = 20
# The fleet's layout needs so many.
FEWEST_AGENTS = 20
# Seconds. Gossip takes up to 90 s to give up on a member if few others confirm the suspicion.
PATIENCE = 180
CRITICAL_MEMBERS = "/v1/health/state/critical?filter=" + quote('CheckID == "serfHealth"')


class Datacenter:
    def __init__(self, run: Run, cluster: Cluster, fleet: Fleets, agents: int, partitions: Sequence[str]) -> None:
        self.run = run
        self.cluster = cluster
        self.fleet = fleet
        self.agents = agents
        # What follows the query of a request, for each partition that has members.
        self.scopes = {"", *(f"&partition={name}" for name in partitions if name)}
        # How many of them were killed and not started again.
        self.failed = 0
        self.figures: Figures = {}

    # Scenarios

    def start(self, name: str, version: int, at_a_time: int = STARTING) -> None:
        """All agents start, and register a version of their instances that the catalog does not have."""
        with self._measuring(name) as figures, self._writing(figures):
            began = time.monotonic()
            self.fleet.do(f"kill {self.agents}")
            self.fleet.do(f"start {at_a_time}")
            self.failed = 0
            self.fleet.do("await-sync")
            self._await_critical(0)
            figures["catalog_s"] = time.monotonic() - began
            self.fleet.do("await-watches")
            figures["watches_s"] = time.monotonic() - began
        cpu_ms = self.figures[f"{name}_leader_cpu_percent"] / 100 * figures["watches_s"] * 1000
        self.figures[f"{name}_leader_ms_per_agent"] = cpu_ms / self.agents
        self._check_catalog(version)

    def rest(self) -> None:
        # Agents open their connections to a second server within their first minute, which belongs to their start.
        self.run.settle(60)
        with self._measuring("idle"):
            time.sleep(self.run.seconds(10))

    def change(self) -> None:
        with self._measuring("steady") as figures, self._changing(figures):
            time.sleep(self.run.seconds(20))

    def lose_leader(self) -> None:
        leader = self.cluster.wait_for_leader()
        with self._measuring("failover") as figures, self._changing(figures):
            self.run.settle(1)
            began = time.monotonic()
            leader.kill()
            survivor = next(server for server in self.cluster.servers if server is not leader)
            wait_until("a write succeeds", lambda: survivor.request("PUT", "/v1/kv/probe", "x").status == 200, PATIENCE)
            figures["write_s"] = time.monotonic() - began
            self._await_critical(self.failed + 1)
            figures["catalog_s"] = time.monotonic() - began
        leader.start()
        self.cluster.wait_until_whole(PATIENCE)
        self._await_critical(self.failed)

    def lose_a_tenth(self) -> None:
        self.failed = self.agents // 10
        with self._measuring("failure") as figures:
            began = time.monotonic()
            self.fleet.do(f"kill {self.failed}")
            with self._changing(figures):
                self._await_critical(self.failed)
                figures["catalog_s"] = time.monotonic() - began
                self.fleet.do("await-watches")
                figures["watches_s"] = time.monotonic() - began

    # Measuring

    @contextlib.contextmanager
    def _measuring(self, scenario: str) -> Iterator[Figures]:
        """Adds what the block has cost to the figures that it sets. The leader is the one at its end."""
        figures: Figures = {}
        before = {agent: agent.process.cpu_seconds() for agent in self.cluster.agents}
        fleet_before = self.fleet.cpu_seconds()
        began = time.monotonic()
        yield figures
        seconds = time.monotonic() - began
        percent = {agent: (agent.process.cpu_seconds() - before[agent]) / seconds * 100
                   for agent in self.cluster.agents if agent.is_running}
        leader = self.cluster.wait_for_leader()
        figures["leader_cpu_percent"] = percent[leader]
        figures["follower_cpu_percent"] = max(percent.get(server, 0) for server in self.cluster.servers if server is not leader)
        figures["fleet_cpu_percent"] = (self.fleet.cpu_seconds() - fleet_before) / seconds * 100
        figures["client_cpu_percent"] = percent[self.cluster.clients[0]]
        figures["leader_mb"] = leader.process.memory()
        self.figures |= {f"{scenario}_{name}": value for name, value in figures.items()}

    @contextlib.contextmanager
    def _changing(self, figures: Figures) -> Iterator[None]:
        """Checks change during the block. Sets how long they took to reach all watchers."""
        self.fleet.do("begin-changes")
        yield
        found = self.fleet.do("end-changes")
        assert not found["lost"], f"{found['lost']:g} changes had not reached all their watchers after a minute"
        figures |= {name: value for name, value in found.items() if name.endswith("_ms")}

    @contextlib.contextmanager
    def _writing(self, figures: Figures) -> Iterator[None]:
        """A program writes a key through the real client agent during the block. Sets its latency, and the number of elections."""
        is_over = threading.Event()
        times: list[float] = []

        def write() -> int:
            failures = 0
            with self.cluster.clients[0].client(timeout=PATIENCE) as connection:
                while not is_over.wait(1 / WRITES_PER_SECOND) or not times:
                    began = time.monotonic()
                    try:
                        failures += connection.call("PUT", "/v1/kv/beside", str(len(times))).status != 200
                    except NoAnswer:
                        failures += 1
                    times.append(milliseconds_since(began))
            return failures

        term = self._term()
        with concurrent.futures.ThreadPoolExecutor(1) as background:
            writer = background.submit(write)
            try:
                yield
            finally:
                is_over.set()
        figures |= {"write_p50_ms": percentile(times, 50), "write_p99_ms": percentile(times, 99), "write_max_ms": max(times),
                    "write_failures": writer.result(), "elections": self._term() - term}

    def _term(self) -> int:
        return int(self.cluster.wait_for_leader().get("/v1/agent/self")["Stats"]["raft"]["term"])

    def _await_critical(self, count: int) -> None:
        """Until the catalog shows so many members as failed."""
        def is_right() -> bool:
            leader = self.cluster.leader()
            lists = [leader.ask(CRITICAL_MEMBERS + scope) if leader else None for scope in self.scopes]
            return None not in lists and sum(len(checks or []) for checks in lists) == count

        deadline = time.monotonic() + PATIENCE
        # More often, the query would be a noticeable part of the leader's work.
        while not is_right():
            assert time.monotonic() < deadline, f"the catalog does not show {count} failed members after {PATIENCE} s"
            time.sleep(0.25)

    def _check_catalog(self, version: int) -> None:
        """The fleet's word is not enough: the servers must have every member and every instance, healthy and in this version."""
        leader = self.cluster.wait_for_leader()
        checks = [check for scope in self.scopes for check in leader.get(f"/v1/health/state/passing?{scope}")]
        members = sum(check["CheckID"] == "serfHealth" for check in checks)
        assert members == self.agents + len(self.cluster.agents), f"the catalog has {members} healthy members"
        versions = Counter(check["ServiceTags"][-1] for check in checks if check["ServiceID"])
        assert versions == {f"v{version}": INSTANCES_PER_AGENT * self.agents}, f"the catalog has these instances: {versions}"


@contextlib.contextmanager
def _started(run: Run, agents: int, partitions: Sequence[str] = ("",), config: Mapping[str, object] | None = None,
             fleet_settings: Mapping[str, object] | None = None, *, servers: int = 3, processes: int = 1) -> Iterator[Datacenter]:
    """After the scenarios `join`, `idle` and `steady`."""
    with (
        tempfile.TemporaryDirectory(prefix="certificates-") as folder,
        secured_cluster(run.binary, Path(folder), PREFIX, {**COMMON, **FAST_RAFT, **(config or {})}, servers=servers,
                        tuned=False) as cluster,
    ):
        for name in filter(None, partitions):
            cluster.servers[0].put("/v1/partition", {"Name": name})
        with fleets(run.fleet, cluster, Path(folder), agents, partitions, fleet_settings, processes) as fleet:
            measured = Datacenter(run, cluster, fleet, agents, partitions)
            measured.start("join", version=1)
            measured.rest()
            measured.change()
            yield measured


def datacenter(run: Run) -> Figures:
    with _started(run, max(FEWEST_AGENTS, run.size(5000))) as measured:
        measured.lose_a_tenth()
        # A change of servers makes all agents sync, which would weigh on any other scenario that followed.
        measured.lose_leader()
        measured.start("restart", version=2, at_a_time=measured.agents)
        return measured.figures | {"client_mb": measured.cluster.clients[0].process.memory(), "fleet_mb": measured.fleet.memory()}


def largest(run: Run) -> Figures:
    """Four times as many agents through a start and a failover, with at most 20,000 file descriptors in any process."""
    partitions = ["", "team-1", "team-2", "team-3"]
    agents = len(partitions) * max(FEWEST_AGENTS, run.size(5000))
    # Two cores cannot simulate the second connections and the common services of so many agents.
    settings = {"Standby": False, "ChangesCommonService": False, "Timeout": "10m"}
    with _started(run, agents, partitions, ENABLED, settings, servers=5, processes=len(partitions)) as measured:
        measured.lose_leader()
        return measured.figures | {"fleet_mb": measured.fleet.memory()}


def in_partitions(run: Run) -> Figures:
    """The same agents in one partition, and then in many."""
    count = max(2, run.size(50))

    def cost(partitions: Sequence[str]) -> Figures:
        with _started(run, AGENTS_PER_PARTITION * count, partitions, ENABLED, EQUAL_LOAD) as measured:
            return {name: value for name, value in measured.figures.items() if "leader" in name or "follower" in name}

    one, many = cost([""]), cost([f"team-{number}" for number in range(count)])
    return many | {f"{name}_x_one": many[name] / one[name] for name in one if one[name]}
