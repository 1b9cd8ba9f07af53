"""Runs the simulated agents of Benchmarks/Fleet."""
import concurrent.futures
import contextlib
import json
import os
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Self

from harness import Agent, Cluster, Missing
from harness.process import cpu_seconds, memory
from harness.secured import client_files

from .agents import PREFIX
from .measure import Figures

# Besides what the node identity of each token allows.
RULES = """
service_prefix "svc-" { policy = "write" }
node_prefix "" { policy = "read" }
"""


class Fleet:
    """`with` starts the process, in which no agent runs yet. FleetProgram.swift lists its commands."""

    def __init__(self, program: str, cluster: Cluster, folder: Path, agents: int, partitions: Sequence[str] = ("",),
                 settings: Mapping[str, object] | None = None, prefix: str = PREFIX) -> None:
        """`cluster` is a `secured_cluster` whose certificates are in `folder`. The partitions share the agents equally.

        FleetSettings.swift lists the `settings`.
        """
        if not os.access(program, os.X_OK):
            raise Missing(f"{program} is missing: build it with `make fleet`, or name it with --fleet")
        server = cluster.servers[0]
        files = client_files(folder)
        file = folder / f"fleet-{prefix}.json"
        file.write_text(json.dumps({
            "Prefix": prefix, "Join": [f"{each.ip}:8301" for each in cluster.servers],
            "AuthorityFile": files.ca, "CertificateFile": files.certificate, "KeyFile": files.key,
            "Pools": [{"Partition": name, "GossipKey": server.config["encrypt"], "Tokens": _create_tokens(server, agents // len(partitions), name)}
                      for name in partitions],
            "Streams": _has_streams(server),
            "Consul": "proconsul" not in server.get("/v1/agent/self")["Member"]["Tags"]["build"],
            **(settings or {}),
        }))
        self._command = [program, str(file)]
        self._log = folder / f"fleet-{prefix}.log"

    def __enter__(self) -> Self:
        with self._log.open("w") as log:
            self._process = subprocess.Popen(self._command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)
        return self

    def __exit__(self, kind: type[BaseException] | None = None, *_: object) -> None:
        self._process.kill()
        self._process.communicate()
        if kind:
            print(f"The end of the fleet's log:\n{self._log.read_text(errors='replace')[-3000:]}")

    def do(self, command: str) -> Figures:
        """Returns when the command is done."""
        assert self._process.stdin and self._process.stdout
        self._process.stdin.write(f"{command}\n".encode())
        self._process.stdin.flush()
        answer = self._process.stdout.readline().decode()
        assert answer and not answer.startswith("error:"), f"fleet, {command}: {answer.strip() or 'it has ended'}"
        return {name: float(value) for name, _, value in (word.partition("=") for word in answer.split())}

    def cpu_seconds(self) -> float:
        return cpu_seconds(self._process.pid)

    def memory(self) -> float:
        return memory(self._process.pid)


class Fleets:
    """Several processes that share the agents equally, because one can open too few files for all of them."""

    def __init__(self, fleets: Sequence[Fleet]) -> None:
        self._fleets = fleets

    def do(self, command: str) -> Figures:
        """Counts add up. A time is that of the slowest process."""
        verb, _, count = command.partition(" ")
        share = f"{verb} {int(count) // len(self._fleets)}" if count else verb
        figures: Figures = {}
        with concurrent.futures.ThreadPoolExecutor(len(self._fleets)) as pool:
            for part in pool.map(lambda fleet: fleet.do(share), self._fleets):
                for name, value in part.items():
                    known = figures.get(name, 0)
                    figures[name] = max(known, value) if name.endswith("_ms") else known + value
        return figures

    def cpu_seconds(self) -> float:
        return sum(fleet.cpu_seconds() for fleet in self._fleets)

    def memory(self) -> float:
        return sum(fleet.memory() for fleet in self._fleets)


@contextlib.contextmanager
def fleets(program: str, cluster: Cluster, folder: Path, agents: int, partitions: Sequence[str],
           settings: Mapping[str, object] | None, processes: int) -> Iterator[Fleets]:
    """Each process has its own partitions, since the agents of a gossip pool share a member list, and its own addresses."""
    first, second = PREFIX.split(".")
    with contextlib.ExitStack() as stack:
        yield Fleets([
            stack.enter_context(Fleet(program, cluster, folder, agents // processes, partitions[number::processes], settings,
                                      f"{first}.{int(second) + number}"))
            for number in range(processes)
        ])


def _create_tokens(server: Agent, count: int, partition: str) -> list[str]:
    """One for each agent, which may write its own node."""
    query = f"?partition={partition}" if partition else ""
    policy = server.put(f"/v1/acl/policy{query}", {"Name": "fleet", "Rules": RULES})["ID"]

    def create(number: int) -> str:
        identity = {"NodeName": f"node-{number}", "Datacenter": "dc1"}
        return str(server.put(f"/v1/acl/token{query}", {"Policies": [{"ID": policy}], "NodeIdentities": [identity]})["SecretID"])

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        return list(pool.map(create, range(count)))


def _has_streams(server: Agent) -> bool:
    """Consul's servers stream by default from 1.10 on."""
    major, minor = server.get("/v1/agent/self")["Config"]["Version"].split(".")[:2]
    return (int(major), int(minor)) >= (1, 10)
