"""Agents, servers and snapshot archives of Proconsul and of a real Consul work together, by the checks in ../shared/peers."""
import os
import subprocess
import sys

import pytest
from harness import SHARED, Agent, Cluster, wait_until
from harness.secured import ROOT_TOKEN, create_token


@pytest.mark.shared("the checks of agents, servers and archives beside a real Consul (peers/mixed.py)")
@pytest.mark.duration(40)
def test_both_kinds_of_agent_work_together(binary, consul, tmp_path):
    environment = os.environ | {"BINARY": binary, "CONSUL": consul, "TMPDIR": str(tmp_path)}
    subprocess.run([sys.executable, "-B", SHARED / "peers/mixed.py"], env=environment, check=True)


@pytest.mark.duration(10)
def test_a_client_of_consul_resolves_a_token_that_only_the_primary_has(binary, consul, own_network):
    def config(datacenter, token):
        acl = {"enabled": True, "default_policy": "deny", "tokens": {"agent": ROOT_TOKEN, token: ROOT_TOKEN}}
        return {"datacenter": datacenter, "primary_datacenter": "dc1", "acl": acl}

    with Agent(binary, "127.1.0.1", config("dc1", "master"), mode="server", token=ROOT_TOKEN) as primary:
        secondary = Cluster(binary, "127.2", config("dc2", "replication") | {"retry_join_wan": [primary.ip]}, servers=1, clients=1,
                            client_config=config("dc2", "replication"), token=ROOT_TOKEN)
        [client] = secondary.clients
        client.binary = consul
        token = create_token(primary, 'agent_prefix "" { policy = "read" }')
        with secondary:
            wait_until("the token works", lambda: client.request("GET", "/v1/agent/self", token=token).status == 200, seconds=20)
            assert "do not know the agent token" not in secondary.servers[0].cli("operator", "diagnose", check=False).stdout
