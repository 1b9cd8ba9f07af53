"""A datacenter of several agents."""
import functools
from typing import Any, Self

from .agent import Agent, Config
from .waiting import DEADLINE, wait_until


class Cluster:
    """Servers at PREFIX.1.1, PREFIX.2.1 and so on, followed by client agents.

    `with` starts them all and waits until they serve, and ends them as that of an `Agent` does.
    """

    def __init__(self, binary: str, prefix: str = "127.1", config: Config | None = None, *, servers: int = 3, clients: int = 0,
                 client_config: Config | None = None, **options: Any) -> None:
        """`config` is that of the client agents, too, unless they have their own. `options` are those of `Agent`."""
        ips = [f"{prefix}.{number}.1" for number in range(1, servers + clients + 1)]
        join = ips[:servers]
        client_config = config if client_config is None else client_config
        self.servers = [Agent(binary, ip, config, mode="server", join=join, **options) for ip in join]
        self.clients = [Agent(binary, ip, client_config, mode="client", join=join, **options) for ip in ips[servers:]]

    @property
    def agents(self) -> list[Agent]:
        return self.servers + self.clients

    def __enter__(self) -> Self:
        try:
            for agent in self.agents:
                agent.start()
            self.wait_until_whole()
        except BaseException as problem:
            self.__exit__(type(problem))
            raise
        return self

    def __exit__(self, kind: type[BaseException] | None = None, *_: object) -> None:
        for agent in self.agents:
            agent.__exit__(kind)

    def leader(self) -> Agent | None:
        """The server that leads, by what the first server says that knows one."""
        by_ip = {server.ip: server for server in self.servers}
        for server in self.servers:
            if server.is_running and not server.is_paused:
                address = server.ask("/v1/status/leader") or ""
                if leader := by_ip.get(address.rsplit(":", 1)[0]):
                    return leader
        return None

    def wait_for_leader(self) -> Agent:
        return wait_until("a leader", self.leader)

    def wait_until_whole(self, seconds: float = DEADLINE) -> None:
        """Until every agent knows all servers as voters and carries out a consistent read."""
        def serves(agent: Agent) -> bool:
            agent.assert_running()
            listed = (agent.ask("/v1/operator/raft/configuration") or {}).get("Servers", [])
            voters = [server for server in listed if server["Voter"]]
            return len(voters) == len(self.servers) and agent.ask("/v1/catalog/nodes?consistent") is not None

        for agent in self.agents:
            wait_until(f"{agent.name} serves, and all servers vote", functools.partial(serves, agent), seconds)
