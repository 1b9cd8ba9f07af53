"""Partitions with client agents."""
from harness import Agent, Cluster, wait_until


def create_partition(agent: Agent, name: str, **more: object) -> str:
    """Returns the secret of a token that administers it."""
    agent.put("/v1/partition", {"Name": name, **more})
    return str(agent.put(f"/v1/acl/token?partition={name}", {"Policies": [{"Name": "partition-management"}]})["SecretID"])


def node_token(agent: Agent, partition: str, node: str) -> str:
    identity = {"NodeName": node, "Datacenter": "dc1"}
    return str(agent.put(f"/v1/acl/token?partition={partition}", {"NodeIdentities": [identity]})["SecretID"])


def agent_in(cluster: Cluster, partition: str, ip: str, *, name: str = "worker", agent_token: str | None = None) -> Agent:
    """A client agent like that of the cluster, not yet started. By default its own token may write only its node."""
    like = cluster.clients[0]
    tokens = {"agent": node_token(like, partition, name) if agent_token is None else agent_token}
    config = like.config | {"partition": partition, "acl": like.config["acl"] | {"tokens": tokens}}
    agent = Agent(like.binary, ip, config, mode="client", name=name, join=like.join, token=like.token, tls=like.tls)
    agent.cli_variables = like.cli_variables | {"CONSUL_GRPC_ADDR": f"https://{ip}:8503"}
    return agent


def wait_until_joined(agent: Agent) -> None:
    def is_alive() -> bool:
        return any(check["CheckID"] == "serfHealth" and check["Status"] == "passing" for check in agent.ask(f"/v1/health/node/{agent.name}") or [])

    wait_until(f"{agent} is alive in its partition", is_alive)
