"""The servers and client agents of a run, and what their operator does to keep them going."""
import itertools
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple, TypeVar

from harness import NoAnswer, wait_until_passes

from ..plan import Members, Plan
from ..record import RIG, Outcome, Record
from .clock import with_dynamic_libraries
from .configuration import DNS_TOKEN, Configuration
from .machine import Machine
from .network import RIG_ADDRESS, Host, create_networks

T = TypeVar("T")
CLIENTS = 2
# Seconds after the end of a fault.
RECOVERY_DEADLINE = 90
# A node without an agent, which no fault removes from the catalog.
EXTERNAL_NODE = {"Node": "external", "Address": RIG_ADDRESS}


class Binaries(NamedTuple):
    current: str
    # Consul, or the earlier release, if the plan has such members.
    other: str


class Unsettled(Exception):
    """The datacenter has not recovered, so the run cannot go on."""


class Datacenter:
    def __init__(self, plan: Plan, binaries: Binaries, folder: Path, record: Record) -> None:
        self.plan = plan
        if "clock-jump" in plan.faults:
            binaries = binaries._replace(current=with_dynamic_libraries(binaries.current))
        self.binaries = binaries
        self.record = record
        self.restores = 0
        self._barriers = itertools.count()
        create_networks()
        hosts = [Host(number + 1) for number in range(plan.servers + CLIENTS)]
        certificates = folder / "certificates"
        certificates.mkdir()
        configuration = Configuration(plan, binaries.current, certificates, hosts[:plan.servers], hosts[plan.servers:])
        self._configuration = configuration
        self._folder = folder
        self._guests: list[Machine] = []
        self._guest_numbers = itertools.count(len(hosts) + 1)
        names = [f"server-{number + 1}" for number in range(plan.servers)] + [f"client-{number + 1}" for number in range(CLIENTS)]
        self.machines = [Machine(configuration.agent(binaries.current, name, host), host, folder, record)
                         for name, host in zip(names, hosts, strict=True)]
        self.servers = self.machines[:plan.servers]
        self.clients = self.machines[plan.servers:]
        # The most servers that may fail together.
        self.tolerance = (plan.servers - 1) // 2
        others = {Members.UPGRADE: self.machines, Members.CONSUL: self.servers[-self.tolerance:] + self.clients[-1:]}
        for machine in others.get(plan.members, []):
            machine.agent.binary = binaries.other

    def start(self) -> None:
        for machine in self.machines:
            machine.agent.environment["PROCONSUL_CHECK_INVARIANTS"] = "1"
            if "clock-jump" in self.plan.faults:
                machine.agent.environment |= {"LD_PRELOAD": machine.clock.library, **machine.clock.environment}
            if self.plan.planted:
                machine.agent.environment["PROCONSUL_PLANTED_BUG"] = self.plan.planted
            if self.plan.members == Members.ENROLLED:
                self._enroll(machine)
            machine.start()
        self.settle()
        self.insist("PUT", "/v1/catalog/register", EXTERNAL_NODE)
        rules = 'service_prefix "" { policy = "read" } node_prefix "" { policy = "read" }'
        self.insist("PUT", "/v1/acl/policy", {"Name": "dns", "Rules": rules})
        self.insist("PUT", "/v1/acl/token", {"SecretID": DNS_TOKEN, "Policies": [{"Name": "dns"}]})
        # Machines have run for long before their first fault.
        for machine in self.machines:
            machine.disk.flush()

    def _enroll(self, machine: Machine) -> None:
        """Each machine gets a token that lasts, since faults may wipe it. The first server gets one once it has the datacenter."""
        first = self.servers[0]
        if machine is first:
            first.agent.arguments = ["-init"]
            first.start()
        order = {**self.join_token_order, "Server": machine in self.servers, "Node": machine.name}
        machine.agent.arguments = [f"-join-token={self.insist('PUT', '/v1/operator/join-tokens', order, at=first)['Token']}"]

    @property
    def join_token_order(self) -> dict[str, object]:
        """It outlasts any jump of a clock."""
        return {"TTL": "720h", "Addresses": [server.host.cluster_address for server in self.servers]}

    def guest(self, name: str, *, is_server: bool = False) -> Machine:
        """An agent that the rig neither starts nor waits for. Faults hit its servers, and its workload may kill it."""
        host = Host(next(self._guest_numbers))
        agent = self._configuration.agent(self.binaries.current, name, host, is_server=is_server)
        self._guests.append(machine := Machine(agent, host, self._folder, self.record))
        return machine

    def join(self, partition: str) -> Machine:
        """Starts a guest in an admin partition."""
        machine = self.guest(f"client-{partition}")
        machine.agent.config |= {"partition": partition, "retry_interval": "1s"}
        machine.start()
        return machine

    def close(self) -> None:
        for machine in self.machines + self._guests:
            machine.agent.close()

    def insist(self, method: str, path: str, body: object = None, at: Machine | None = None) -> Any:
        """Repeats a request until it succeeds."""
        return wait_until_passes(f"{method} {path}", lambda: (at or self.clients[0]).agent.call(method, path, body))

    def runs_current(self, machine: Machine) -> bool:
        return machine.agent.binary == self.binaries.current

    def runs_consul(self, machine: Machine) -> bool:
        return self.plan.members == Members.CONSUL and not self.runs_current(machine)

    def leader(self) -> Machine:
        """The leader as the first server that answers knows it; any server if there is none."""
        by_address = {f"{server.host.cluster_address}:8300": server for server in self.servers}
        answers = (server.agent.ask("/v1/status/leader", timeout=0.5) for server in self.servers if not server.agent.is_paused)
        return next((by_address[address] for address in answers if address), self.servers[0])

    # Settling

    def settle(self) -> None:
        """Waits until all agents run and see each other, and every server has applied a new write."""
        is_mixed = not all(map(self.runs_current, self.machines))
        operation = self.record.begin(RIG, RIG, "", "settle", {"mixed": is_mixed})
        # For the timeline: when each reason to wait was first seen.
        obstacles: dict[str, float] = {}

        def wait(what: str, check: Callable[[], T]) -> T:
            def attempt() -> T:
                try:
                    return check()
                except (AssertionError, NoAnswer) as problem:
                    obstacles.setdefault(str(problem)[:70], round(self.record.now(), 1))
                    raise
            return wait_until_passes(what, attempt, RECOVERY_DEADLINE)

        try:
            wait("the agents form one datacenter", self._check_members)
            index = wait("a write", self._write_barrier)
            wait("all servers have applied a write", lambda: self._check_applied(index))
        except AssertionError as problem:
            self.record.fail(operation, Outcome.UNKNOWN, str(problem))
            raise Unsettled from None
        self.record.answer(operation, obstacles)
        for machine in self.machines:
            machine.has_run_out_of_space = False

    def _check_members(self) -> None:
        self._restart_ended()
        names = {machine.name for machine in self.machines}
        for machine in self.machines:
            alive = {member["Name"] for member in machine.ask("GET", "/v1/agent/members") if member["Status"] == 1}
            assert alive >= names, f"{machine} does not see {names - alive}"
        wanted = {(server.agent.data_dir / "node-id").read_text().strip() for server in self.servers}
        for machine in self.machines:
            listed = machine.ask("GET", "/v1/operator/raft/configuration")["Servers"]
            assert {server["ID"] for server in listed if server["Voter"]} == wanted, f"{machine} has other voters: {listed}"
        checks = self.clients[0].ask("GET", "/v1/health/state/passing?consistent")
        passing = {check["Node"] for check in checks if check["CheckID"] == "serfHealth"}
        assert passing >= names, f"the catalog has {names - passing} as failed"

    def _write_barrier(self) -> int:
        write = {"KV": {"Verb": "set", "Key": "rig/barrier", "Flags": next(self._barriers)}}
        return int(self.clients[0].ask("PUT", "/v1/txn", [write])["Results"][0]["KV"]["ModifyIndex"])

    def _check_applied(self, index: int) -> None:
        self._restart_ended()
        for server in self.servers:
            applied = int(server.ask("GET", "/v1/agent/self")["Stats"]["raft"]["applied_index"])
            assert applied >= index, f"{server} has not applied index {index}"

    def _restart_ended(self) -> None:
        """What a service manager would do; and for a damaged data directory that its agent cannot repair, what an operator would."""
        for machine in self.machines:
            if machine.agent.is_running:
                continue
            is_excused = machine.has_run_out_of_space or not self.runs_current(machine)
            self.record.note("exit", machine.name, status=machine.agent.process.returncode, excused=is_excused)
            # Consul does not sync all of its files, and does not start with those that a power loss has left empty.
            if (machine.is_damaged and not self.runs_current(machine)) or self.runs_consul(machine):
                machine.wipe()
            machine.kill()
            machine.start()
