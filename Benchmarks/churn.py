"""Whether memory, file descriptors and data directories level off while everything in a datacenter keeps being replaced.

Three durable servers and a client agent use mutual TLS, a gossip key and ACLs. The load goes through the client agent at a fixed
rate. The amount of live data is constant after half a minute, so whatever grows later is left over from things that are gone.
"""
import contextlib
import heapq
import itertools
import os
import tempfile
import time
from collections.abc import Callable, Sequence
from pathlib import Path

import grpc  # type: ignore[import-untyped]
from harness import Agent, Cluster, NoAnswer, wait_until
from harness.secured import ROOT_TOKEN, client_files, secured_cluster

from .agents import COMMON, PREFIX
from .churn_loads import GRPC_PORT, KINDS, Cycle, Features, Kind, Programs
from .measure import Figures, Run

SAMPLES = 180
# With their default limits these would take hours to fill, and their growth would hide a leak.
SMALL = {"max_bytes": 256 << 10}
SMALL_HISTORIES = {"kv_history": SMALL, "catalog_history": {"feed": SMALL, "timeline": SMALL}, "config_history": SMALL,
                   "last_good_answers": SMALL}
SMALL_LOG = {"raft_snapshot_threshold": 2048, "raft_trailing_logs": 1024}


class Schedule:
    """Begins cycles at the rates of their kinds, and takes each of their steps when it is due."""

    def __init__(self, programs: Programs, kinds: Sequence[Kind], scale: float) -> None:
        self.cycles = 0
        self.failures = 0
        self._programs = programs
        self._steps = 0
        # A heap by time. The number of the step keeps equal times in order.
        self._due: list[tuple[float, int, Cycle]] = []
        for kind in kinds:
            self._add(time.monotonic(), self._begin_cycles(kind, 1 / (kind.rate * scale)))

    def run_until(self, end: float) -> None:
        while self._due[0][0] < end:
            due, _, cycle = heapq.heappop(self._due)
            time.sleep(max(0, due - time.monotonic()))
            began = time.monotonic()
            # Pauses count from now: after a stall the rate resumes, without a burst that would raise the memory.
            if (pause := self._step(cycle)) is not None:
                self._add(began + pause, cycle)
        time.sleep(max(0, end - time.monotonic()))

    def close(self) -> None:
        for _, _, cycle in self._due:
            cycle.close()

    def _step(self, cycle: Cycle) -> float | None:
        """The pause before the next step, or None after the last. A rare failure must not cost the figures of a whole hour."""
        try:
            return next(cycle, None)
        except (AssertionError, NoAnswer, OSError, grpc.RpcError):
            self.failures += 1
            if self.failures > 1 + self.cycles // 100:
                raise
            return None

    def _add(self, due: float, cycle: Cycle) -> None:
        self._steps += 1
        heapq.heappush(self._due, (due, self._steps, cycle))

    def _begin_cycles(self, kind: Kind, interval: float) -> Cycle:
        for number in itertools.count(1):
            self.cycles += 1
            self._add(time.monotonic(), kind.cycle(self._programs, number))
            yield interval


def _descriptors(agent: Agent) -> float:
    return len(os.listdir(f"/proc/{agent.process.pid}/fd"))


def _data_mb(agent: Agent) -> float:
    """The space that the data directory takes on the disk."""
    blocks = 0
    for folder, _, files in os.walk(agent.data_dir):
        for name in [".", *files]:
            with contextlib.suppress(FileNotFoundError):
                blocks += os.stat(f"{folder}/{name}").st_blocks
    return blocks * 512 / 2**20


GAUGES: dict[str, Callable[[Agent], float]] = {
    "memory_mb": lambda agent: agent.process.memory(),
    "descriptors": _descriptors,
    "data_mb": _data_mb,
}


def sample(cluster: Cluster) -> Figures:
    """Each gauge of the client agent, and of the server where it is highest."""
    roles = {"client": cluster.clients, "server": cluster.servers}
    return {f"{role}_{name}": max(map(gauge, agents)) for role, agents in roles.items() for name, gauge in GAUGES.items()}


def levels(samples: Sequence[Figures]) -> Figures:
    """The peak in each third of the run, and what the last third added. Peaks, because the Raft log grows and shrinks in turns."""
    figures: Figures = {}
    third = len(samples) // 3
    for name in samples[0]:
        peaks = [max(taken[name] for taken in samples[part * third:(part + 1) * third]) for part in range(3)]
        figures |= {f"{name}_{part}": peak for part, peak in zip(("first", "second", "last"), peaks)}
        figures[f"{name}_growth"] = peaks[2] - peaks[1]
    return figures


def datacenter(run: Run) -> Figures:
    seconds = run.seconds(180)
    features = Features.of(run.binary)
    config = {**COMMON, **SMALL_LOG, **(SMALL_HISTORIES if features.histories else {}),
              "connect": {"enabled": True}, "ports": {"grpc_tls": GRPC_PORT} if features.xds else {}}
    with (
        tempfile.TemporaryDirectory(prefix="certificates-") as folder,
        secured_cluster(run.binary, Path(folder), PREFIX, config, tuned=False) as cluster,
    ):
        def cpu_seconds() -> float:
            return time.process_time() + sum(agent.process.cpu_seconds() for agent in cluster.agents)

        client = cluster.clients[0]
        # DNS queries and alias checks cannot bring a token of their own.
        client.put("/v1/agent/token/default", {"Token": ROOT_TOKEN})
        wait_until("the CA signs", lambda: client.ask("/v1/agent/connect/ca/leaf/first"))
        programs = Programs(client, client_files(Path(folder)), features)
        samples = []
        cpu_before = cpu_seconds()
        began = time.monotonic()
        with programs.connection, contextlib.closing(Schedule(programs, KINDS, run.scale)) as schedule:
            for number in range(1, SAMPLES + 1):
                schedule.run_until(began + seconds * number / SAMPLES)
                samples.append(sample(cluster))
        elapsed = time.monotonic() - began
        return levels(samples) | {"cycles_per_s": schedule.cycles / elapsed, "failed_cycles": schedule.failures,
                                  "cpu_percent": (cpu_seconds() - cpu_before) * 100 / elapsed}
