"""A datacenter with namespaces, ACLs and TLS. Tests use it through its client agent."""
import contextlib
import itertools

import pytest
from harness import wait_until
from harness.secured import https_cluster

from .partitions import agent_in, wait_until_joined
from .teams import ENABLED


@pytest.fixture
def cluster(binary, tmp_path):
    audit = {"audit": {"enabled": True, "sink": {"main": {"path": "audit.json"}}}}
    with https_cluster(binary, tmp_path, "127.53", ENABLED | audit) as cluster:
        wait_until("the CA has a root", lambda: (cluster.clients[0].ask("/v1/connect/ca/roots") or {}).get("ActiveRootID"))
        yield cluster


@pytest.fixture
def agent(cluster):
    return cluster.clients[0]


@pytest.fixture
def join(cluster):
    """Starts a client agent in a partition that exists. All of them have the node name `worker`."""
    numbers = itertools.count(10)
    with contextlib.ExitStack() as agents:
        def start(partition, **config):
            agent = agent_in(cluster, partition, f"127.53.{next(numbers)}.1")
            agent.config |= config
            wait_until_joined(agents.enter_context(agent))
            return agent

        yield start
