"""Requests go to a client agent, so that each has to get through the servers' port as well."""
import contextlib

import pytest
from harness import Cluster, wait_until

from ..tools import ACL, ROOT


@contextlib.contextmanager
def client_agent(binary, prefix, config):
    config = {**ACL, "connect": {"enabled": True}, "performance": {"raft_multiplier": 1}, **config}
    with Cluster(binary, prefix, config, servers=1, clients=1, token=ROOT, tuned=False) as cluster:
        client, = cluster.clients
        wait_until("the client agent is in the catalog", lambda: client.ask(f"/v1/catalog/node/{client.name}"))
        yield client


@pytest.fixture(scope="module")
def client(binary):
    """With the default limits."""
    audit = {"enabled": True, "sink": {"main": {"path": "audit.json"}}}
    with client_agent(binary, "127.145", {"tenancy": {"enabled": True}, "audit": audit, "ports": {"grpc": 8502}}) as agent:
        yield agent


@pytest.fixture
def start_client(binary):
    """For a test that needs other options, or fills its datacenter."""
    with contextlib.ExitStack() as stack:
        yield lambda config: stack.enter_context(client_agent(binary, "127.146", config))
