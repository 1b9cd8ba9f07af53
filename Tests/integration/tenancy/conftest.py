"""A datacenter with namespaces, ACLs and TLS. Tests use it through its client agent."""
import pytest
from harness import wait_until
from harness.secured import https_cluster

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
