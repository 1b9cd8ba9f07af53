"""Single agents and datacenters. Requests carry the management token unless they name another."""
import contextlib

import pytest
from harness import Agent, Cluster, wait_until

from .tools import ROOT


@pytest.fixture
def start_agent(binary):
    """Takes the arguments of `Agent`, and waits until that is in the catalog."""
    with contextlib.ExitStack() as agents:
        def start(config=None, ip="127.120.0.1", **options):
            agent = agents.enter_context(Agent(binary, ip, config, token=ROOT, **options))
            wait_until(f"{agent.name} is in the catalog", lambda: agent.ask(f"/v1/catalog/node/{agent.name}"))
            return agent

        yield start


@pytest.fixture
def start_datacenter(binary):
    """Returns three servers, the leader first, and a client agent."""
    with contextlib.ExitStack() as clusters:
        def start(config=None):
            cluster = clusters.enter_context(Cluster(binary, "127.120", config, clients=1, token=ROOT))
            client, = cluster.clients
            wait_until("all nodes pass", lambda: len(client.ask("/v1/health/state/passing") or []) == 4)
            leader = cluster.wait_for_leader()
            return sorted(cluster.servers, key=lambda server: server is not leader), client

        yield start
