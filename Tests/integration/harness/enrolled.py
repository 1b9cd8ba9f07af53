"""A datacenter whose machines get their certificates, keys and tokens from `-init` and join tokens."""
import json
from typing import Any, Self

from .agent import Agent, Config, Mode
from .waiting import wait_until, wait_until_passes

# Seconds after which servers vote, and failures are noticed, instead of ten and five.
QUICK: Config = {
    "autopilot": {"server_stabilization_time": "200ms", "cleanup_dead_servers": False},
    "gossip_lan": {"probe_interval": "300ms", "probe_timeout": "250ms"},
}


class Enrolled:
    """Machines at PREFIX.1.1, PREFIX.2.1 and so on. `with` starts the first server, and ends all agents."""

    def __init__(self, binary: str, config: Config | None = None, prefix: str = "127.80") -> None:
        """config: of every server."""
        self.binary = binary
        self.config = dict(config or {})
        self.token = ""
        self.agents: list[Agent] = []
        self._prefix = prefix
        self.first = self.machine("server-1", "-init", mode="server")

    def __enter__(self) -> Self:
        try:
            self.found(self.first)
        except BaseException as problem:
            self.__exit__(type(problem))
            raise
        return self

    def __exit__(self, kind: type[BaseException] | None = None, *_: object) -> None:
        for agent in self.agents:
            agent.__exit__(kind)

    def machine(self, name: str, *arguments: str, mode: Mode = "client", config: Config | None = None, ip: str = "") -> Agent:
        """An agent that has not been started, by default at an address of its own."""
        options = {**QUICK, "bootstrap_expect": 0, **(self.config if mode == "server" else {}), **(config or {})}
        agent = Agent(self.binary, ip or f"{self._prefix}.{len(self.agents) + 1}.1", options, mode=mode, name=name, token=self.token,
                      arguments=arguments)
        self.agents.append(agent)
        return agent

    def found(self, server: Agent) -> Agent:
        """Starts a server that has `-init`. From now on it is `first`, and all requests carry its management token."""
        def has_token() -> bool:
            server.assert_running()
            return file.exists()

        file = server.data_dir / "management-token"
        self.first = server.start()
        wait_until("the management token", has_token)
        self.token = file.read_text().strip()
        for agent in self.agents:
            agent.token = self.token
        self.wait_until_serving(server)
        return server

    def join_token(self, *flags: str) -> str:
        return self.first.cli("operator", "join-token", "create", *flags).stdout.strip()

    def add(self, name: str, *, mode: Mode = "client", config: Config | None = None, token: str = "") -> Agent:
        """Lets a machine join, by default with a token of its own."""
        token = token or self.join_token(*(["-server"] if mode == "server" else []))
        agent = self.machine(name, f"-join-token={token}", mode=mode, config=config).start()
        self.wait_until_serving(agent)
        return agent

    def grow(self) -> list[Agent]:
        """Adds two servers and a client agent, and returns all four agents once the servers vote."""
        agents = [self.first, self.add("server-2", mode="server"), self.add("server-3", mode="server"), self.add("client-1")]
        self.wait_for_voters(3)
        return agents

    def wait_for_voters(self, count: int) -> None:
        def votes() -> list[bool]:
            return [server["Voter"] for server in (self.first.ask("/v1/operator/raft/configuration") or {}).get("Servers", [])]

        wait_until(f"{count} voters", lambda: votes() == [True] * count)

    def wait_until_serving(self, agent: Agent) -> None:
        """Until the agent has registered its own node, which takes its certificate, the gossip key and its token."""
        def check() -> None:
            node = (agent.ask(f"/v1/catalog/node/{agent.name}?consistent") or {}).get("Node", {})
            assert node.get("TaggedAddresses") and node["Address"] == agent.ip, node
            checks = agent.ask(f"/v1/health/node/{agent.name}") or []
            assert [it["Status"] for it in checks if it["CheckID"] == "serfHealth"] == ["passing"], checks

        def attempt() -> None:
            if not agent.is_running:
                raise RuntimeError(f"{agent.name} has ended: {agent.logs()}")
            check()

        wait_until_passes(f"{agent.name} serves", attempt)


def credentials(agent: Agent) -> Any:
    """What the agent has got from the servers."""
    return json.loads((agent.data_dir / "enrollment.json").read_text())
