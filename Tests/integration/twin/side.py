"""One of the two datacenters. Each has a network namespace of its own, so both have the same names and addresses."""
import contextlib
import dataclasses
import itertools
import shutil
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from harness import Agent, Cluster, own_network, wait_until
from harness.agent import Config

# The only option that is not at its default. Consul would ask its makers for news.
NO_UPDATE_CHECK = {"disable_update_check": True}
# Agents start one after the other. On a busy machine, Consul gives up if its listeners take a second.
_STARTING = threading.Lock()


@dataclasses.dataclass(frozen=True, eq=False)
class Setting:
    """A kind of datacenter. The scenarios of one setting share it and run at the same time, so one that disturbs needs its own.

    Without servers and clients it is an empty network, in which a scenario starts what it needs.
    """

    name: str
    servers: int = 3
    clients: int = 1
    # For all agents.
    config: Config = dataclasses.field(default_factory=dict)
    # Goes with every request.
    token: str = ""


def start(agent: Agent) -> Agent:
    with _STARTING:
        agent.start()
        wait_until(f"{agent.name} answers", lambda: not agent.is_running or agent.request("GET", "/v1/agent/members"))
    agent.assert_running()
    return agent


class Side:
    def __init__(self, binary: str, setting: Setting) -> None:
        self.binary = binary
        self._config = {**NO_UPDATE_CHECK, **setting.config}
        self._options: dict[str, Any] = {"tuned": False, "token": setting.token}
        self.cluster = Cluster(binary, config=self._config, servers=setting.servers, clients=setting.clients, **self._options)
        self.servers = self.cluster.servers
        self.clients = self.cluster.clients
        self._further: list[Agent] = []
        self._numbers = itertools.count(1)
        self._writes = itertools.count()

    @contextlib.contextmanager
    def running(self, logs: Path) -> Iterator[None]:
        """Threads that the block starts are in the side's network, too. The logs of all programs end up in `logs`."""
        with own_network():
            try:
                for agent in self.cluster.agents:
                    start(agent)
                self.cluster.wait_until_whole(120)
                yield
            finally:
                for agent in self.cluster.agents + self._further:
                    for log in agent.folder.glob("*.log"):
                        (logs / agent.name).mkdir(parents=True, exist_ok=True)
                        shutil.copy(log, logs / agent.name)
                    agent.close()

    def new_agent(self, name: str, config: Config | None = None, **options: Any) -> Agent:
        """An agent that waits for `start`, and ends with the side. `options` are those of `Agent`.

        Its address depends on the order in which scenarios ask, so it belongs in no observation.
        """
        agent = Agent(self.binary, f"127.2.{next(self._numbers)}.1", {**self._config, **(config or {})}, name=name, **self._options | options)
        self._further.append(agent)
        return agent

    def new_client(self, name: str, config: Config | None = None) -> Agent:
        """A client agent that is in the catalog, and is idle unless the caller uses it."""
        agent = start(self.new_agent(name, config, mode="client", join=[server.ip for server in self.servers]))
        wait_until(f"{name} is in the catalog", lambda: agent.ask(f"/v1/health/node/{name}"))
        return agent

    def add_instance(self, service: str, node: str, address: str, port: int = 80, status: str = "passing", **fields: object) -> None:
        """Writes to the catalog an instance on a node that has no agent. `fields` are those of the service."""
        self.servers[0].put("/v1/catalog/register", {
            "Node": node, "Address": address, "Service": {"Service": service, "Port": port, **fields},
            "Check": {"CheckID": service, "Name": service, "ServiceID": fields.get("ID", service), "Status": status},
        })

    def settle(self) -> None:
        """Waits until every server can answer a stale read with what has been written."""
        self.servers[0].put("/v1/kv/settled", str(next(self._writes)))
        index = self.servers[0].request("GET", "/v1/kv/settled").consul_index
        wait_until("all servers have applied a write",
                   lambda: all(server.request("GET", "/v1/kv/settled?stale").consul_index >= index for server in self.servers))
