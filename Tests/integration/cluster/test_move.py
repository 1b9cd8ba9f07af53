"""Moves a running datacenter from a real Consul to another binary, machine by machine, and back, while clients use it.

Three servers and two client agents, each a process with an address and a data directory that it keeps. One after the other is
ended and started again as the other kind: servers first on the way there and last on the way back, the leader last of them.
The next one follows when the one before takes part again: an operator would look at the same answers.

The rig's workloads of keys, locks and watches run meanwhile, and its checks judge their record. Services, their checks, tokens
and keys survive at every machine, and those that are not touched go on serving.
"""
import base64
import concurrent.futures
import contextlib
import dataclasses
import itertools
import json
import os
import shutil
import threading
import time

import pytest
from harness import (
    DEADLINE,
    Agent,
    Cluster,
    NoAnswer,
    let_pass,
    wait_until,
    wait_until_passes,
)
from rig import checks
from rig.history import History
from rig.machines.datacenter import EXTERNAL_NODE
from rig.plan import Members, Plan
from rig.record import RIG, Record
from rig.workloads import WORKLOADS

WORKLOAD_NAMES = ("keys", "locks", "watches")
TOKEN = "8a6f2b1e-6f43-4f0b-9d55-0d0c5b8f7a10"
KEY = "cHJvY29uc3VsIG1vdmVzIQ=="
# Both kinds have these settings, and a datacenter that is moved has no mesh yet. Agents that are told to end would leave
# otherwise, and take their services with them.
SETTINGS = {
    "connect": {"enabled": False}, "encrypt": KEY, "leave_on_terminate": False,
    # An agent that is slow to start on a busy machine must not count as failed: its sessions would end.
    "gossip_lan": {"suspicion_mult": 20},
    "acl": {"enabled": True, "default_policy": "deny", "enable_token_persistence": True, "token_ttl": "2s"},
}
SERVER_SETTINGS = SETTINGS | {
    "acl": SETTINGS["acl"] | {"tokens": {"master": TOKEN}},
    "autopilot": {"cleanup_dead_servers": False, "server_stabilization_time": "1s"},
}


class Datacenter(Cluster):
    """Three servers and two client agents."""

    def __init__(self, consul):
        super().__init__(consul, config=SERVER_SETTINGS, clients=2, client_config=SETTINGS)
        self.consul, self.key = consul, KEY
        # Where every service is.
        self.services = {"web": self.agents}

    def __enter__(self):
        """Does not wait: without tokens nobody is told who the servers are."""
        for agent in self.agents:
            agent.start()
        return self

    def prepare(self):
        """Gives every machine its token, and a service whose check has passed."""
        for agent in self.agents:
            path = f"/v1/agent/token/default?token={TOKEN}"
            call_until_done(f"{agent.name} takes its token", agent, path, {"Token": TOKEN})
        for agent in self.agents:
            check = {"CheckID": "alive", "TTL": "1h"}
            agent.put("/v1/agent/service/register", {"Name": "web", "Port": 80, "Check": check})
            agent.put("/v1/agent/check/pass/alive?note=fine")
        self.wait_until_well()
        self.servers[0].put("/v1/catalog/register", EXTERNAL_NODE)
        self.change_key()

    def change_key(self):
        """From now on only the data directories have the key, not the configuration."""
        old, self.key = self.key, base64.b64encode(os.urandom(16)).decode()
        # Each step can be repeated, and has to be where the answer of one member got lost.
        for method, key in ("POST", self.key), ("PUT", self.key), ("DELETE", old):
            path = "/v1/operator/keyring"
            call_until_done(f"{method} of a key at every member", self.servers[0], path, {"Key": key}, method)

    def change(self, agent, service):
        """Lets a machine that has moved store something anew, which the other kind has to read when the machine returns."""
        # Agents of 1.8 resolve tokens in an older way until they have heard that all servers know today's.
        call_until_done(f"{agent.name} takes its token again", agent, "/v1/agent/token/default", {"Token": TOKEN})
        agent.put("/v1/agent/service/register", {"Name": service})
        self.services[service] = [agent]
        wait_until_passes("everybody finds a new service there", self.has_services)
        self.change_key()

    def servers_in_order(self):
        """One after the other, the leader last, so that others are asked to lead only once."""
        left = list(self.servers)
        while left:
            leader = self.leader()
            left.sort(key=lambda server: server is leader)
            yield left.pop(0)

    def replace(self, agent, binary):
        """Ends an agent and lets the other kind go on with its data directory."""
        agent.stop()
        if agent in self.servers:
            # It returns without its log, and its vote could make somebody leader who lacks what only it and one other server
            # had. A write that goes through without it tells that the others have everything.
            other = next(server for server in self.servers if server is not agent)
            call_until_done("the other servers take writes", other, "/v1/kv/moved", agent.name)
            if binary == self.consul:
                put_log_aside(agent)
        agent.binary = binary
        agent.start()

    def wait_until_well(self):
        """Until an operator may go on with the next machine."""
        self.wait_until_whole()
        # What autopilot says may be older than the restart. It is not if it knows of this write.
        call_until_done("a write", self.servers[0], "/v1/kv/moved", time.time())
        index = wait_until_passes("a read", lambda: self.servers[0].get("/v1/kv/moved?consistent"))[0]["ModifyIndex"]
        wait_until_passes("all servers vote and are healthy", lambda: self.is_healthy(index))
        wait_until_passes("everybody finds every service where it was", self.has_services)

    def is_healthy(self, index):
        """Autopilot calls the servers healthy and knows each of them to have the entry with this index."""
        for server in self.servers:
            health = server.get("/v1/operator/autopilot/health")
            assert health["Healthy"], server
            assert len(health["Servers"]) == len(self.servers)
            assert not [each["Name"] for each in health["Servers"] if each["LastIndex"] < index or not each["Voter"]]

    def has_services(self):
        """Everybody finds all services where they belong, and all instances pass."""
        for agent, (service, places) in itertools.product(self.agents, self.services.items()):
            found = {entry["Node"]["Node"] for entry in agent.get(f"/v1/health/service/{service}?passing")}
            assert found == {place.name for place in places}, f"{service} by {agent.name}"


def call_until_done(what, agent, path, body, method="PUT"):
    """A request that is sent again until it succeeds."""
    wait_until_passes(what, lambda: agent.call(method, path, body))


def put_log_aside(server):
    """Ours does that by itself with the log of the other kind; a real Consul has to be spared the sight of ours."""
    folder = server.data_dir / "raft"
    os.rename(folder, f"{folder}-{time.time():.0f}")


@dataclasses.dataclass
class Machine:
    agent: Agent

    @property
    def name(self):
        return self.agent.name

    def __str__(self):
        return self.name


class Stage:
    """What the rig's workloads need of a datacenter. Each move counts as a fault."""

    restores = 0

    def __init__(self, datacenter, seed):
        self.datacenter = datacenter
        self.plan = Plan(seed, Members.CONSUL, len(datacenter.servers), rounds=0, workloads=WORKLOAD_NAMES, faults=())
        self.record = Record()
        self.machines = [Machine(agent) for agent in datacenter.agents]
        self.clients = [Machine(agent) for agent in datacenter.clients]

    def move(self, agent, binary, number):
        print(f"step {number}: {agent.name} moves to {os.path.basename(binary)}")
        self.wait_for_progress()
        start = self.record.now()
        with self.recording("fault", name="move"):
            self.datacenter.replace(agent, binary)
        with self.recording("settle", mixed=True):
            self.datacenter.wait_until_well()
            self.datacenter.change(agent, f"step-{number}")
        self.wait_for_progress()
        for other in self.datacenter.agents:
            pauses = [after - before for before, after in itertools.pairwise([start, *self.writes(other, since=start)])]
            assert other is agent or max(pauses) < DEADLINE, f"{other.name} hung"

    @contextlib.contextmanager
    def recording(self, kind, **arguments):
        operation = self.record.begin(RIG, RIG, "", kind, arguments)
        yield
        self.record.answer(operation)

    def writes(self, agent, since):
        """When an agent has acknowledged changes of keys."""
        answered = History(self.record.operations).answered("keys", "write")
        return sorted(it.returned for it in answered if it.agent == agent.name and it.returned > since)

    def wait_for_progress(self):
        since = self.record.now()
        wait_until("the clients of all agents get on", lambda: all(self.writes(agent, since) for agent in self.datacenter.agents))
        wait_until("the lock is used again", lambda: any(
            it.result and it.invoked > since for it in History(self.record.operations).answered("locks", "write")))


class Application:
    """A program that needs the service all the time, and leads others by a lock that lives as long as its agent does."""

    def __init__(self, agent, stranger):
        self.name = f"application at {agent.name}"
        self.client = agent.client(4)
        self.stranger = stranger
        self.index = 0
        self.lock = f"leader/{agent.name}"
        self.session = agent.put("/v1/session/create", {"Name": self.name})["ID"]
        agent.put(f"/v1/kv/{self.lock}?acquire={self.session}", self.name)
        self.expected = self.instances(self.client.call("GET", "/v1/health/service/web")[1])

    def run(self, is_over):
        while not is_over.wait(0.02):
            with contextlib.suppress(NoAnswer):
                self.turn()

    @staticmethod
    def instances(text):
        """Nodes with the service, and what it says of its health there."""
        return {entry["Node"]["Node"]: (entry["Node"]["ID"], entry["Node"]["Address"], [
            (check["Status"], check["Output"]) for check in entry["Checks"] if check["ServiceName"]
        ]) for entry in json.loads(text)}

    def turn(self):
        response = self.client.call("GET", f"/v1/health/service/web?wait=2s&index={self.index}", timeout=8)
        status, text, index = response.status, response.body, response.consul_index
        if status != 200:
            return let_pass(0.1, "a client backs off")
        self.index = index if index >= self.index else 0
        found = self.instances(text)
        if found != self.expected:
            changed = {node: found.get(node) for node in self.expected | found if found.get(node) != self.expected.get(node)}
            raise AssertionError(f"{self.name} found {changed} at index {index}, expected {self.expected}")
        status, text, _ = self.client.call("GET", f"/v1/kv/{self.lock}")
        if status == 404 or status == 200 and json.loads(text)[0].get("Session") != self.session:
            raise AssertionError(f"{self.name} has lost its lock: {status} {text}")
        status, text, _ = self.client.call("GET", f"/v1/kv/{self.lock}?token={self.stranger}")
        if status == 200:
            raise AssertionError(f"{self.name} shows its lock to a token without rights")


@pytest.mark.extended
@pytest.mark.duration(100)
def test_a_datacenter_moves_from_consul_and_back_while_clients_use_it(binary, consul, seed):
    with Datacenter(consul) as datacenter, concurrent.futures.ThreadPoolExecutor() as pool, contextlib.ExitStack() as ends:
        datacenter.prepare()
        stranger = datacenter.servers[0].put("/v1/acl/token", {})["SecretID"]
        is_over = threading.Event()
        ends.callback(is_over.set)
        applications = [pool.submit(Application(agent, stranger).run, is_over) for agent in datacenter.clients]
        stage = Stage(datacenter, seed)
        workloads = [ends.enter_context(contextlib.closing(WORKLOADS[name](stage))) for name in WORKLOAD_NAMES]
        for workload in workloads:
            workload.start()
        there = itertools.chain(datacenter.servers_in_order(), datacenter.clients)
        back = itertools.chain(datacenter.clients, datacenter.servers_in_order())
        steps = itertools.chain(((agent, binary) for agent in there), ((agent, consul) for agent in back))
        for number, (agent, program) in enumerate(steps, 1):
            stage.move(agent, program, number)
        for workload in workloads:
            workload.end()
            assert not workload.failures
    for application in applications:
        application.result()
    print(f"{len(stage.record.operations)} operations")
    findings = checks.findings(History(stage.record.operations), WORKLOAD_NAMES)
    assert not findings, "\n".join(str(line) for it in findings for line in (it.guarantee, it.explanation, *it.operations))


@pytest.mark.duration(25)
def test_a_reinstalled_server_of_consul_replaces_its_predecessor(binary, consul):
    cluster = Cluster(binary, config={"autopilot": {"server_stabilization_time": "1s"}})
    theirs = cluster.servers[2]
    theirs.binary = consul
    with cluster:
        predecessor = theirs.get("/v1/agent/self")["Config"]["NodeID"]
        theirs.kill()
        shutil.rmtree(theirs.data_dir)
        theirs.start()

        def has_replaced():
            servers = cluster.servers[0].get("/v1/operator/raft/configuration")["Servers"]
            assert [server["Voter"] for server in servers] == [True] * 3 and predecessor not in [server["ID"] for server in servers]

        wait_until_passes("the new server votes under its own id", has_replaced)
