"""Agents check the services of nodes that have no agent, and discovery degrades instead of going silent."""
import socket
from pathlib import Path

import pytest
from harness import Agent, wait_until
from harness.secured import create_token, secured_cluster

from .names import resolve
from .test_replacement import GOSSIP

NODES = 8


def statuses(agent, check):
    return [it["Status"] for it in agent.ask("/v1/health/state/any") or [] if it["CheckID"] == check]


@pytest.mark.extended
@pytest.mark.duration(20)
def test_agents_share_the_checks_of_external_nodes_and_take_over_from_one_that_dies(own_network, binary, tmp_path):
    config = GOSSIP | {"external_checks": {"enabled": True, "ping_interval": "1s"}}
    with secured_cluster(binary, tmp_path, "127.1", config, servers=1) as cluster, socket.create_server(("0.0.0.0", 5432), backlog=999) as listener:
        server, client = cluster.agents
        token = create_token(server, 'node_prefix "" { policy = "write" } service "db" { policy = "write" }')
        for agent in cluster.agents:
            agent.put("/v1/agent/token/agent", {"Token": token})
        for number in range(NODES):
            address = f"127.2.0.{number + 1}"
            server.put("/v1/catalog/register", {
                "Node": f"db{number}", "Address": address, "NodeMeta": {"external-node": "true", "external-probe": "true"},
                "Service": {"Service": "db", "Port": 5432},
                "Checks": [
                    {"CheckID": "port", "ServiceID": "db", "Definition": {"TCP": f"{address}:5432", "Interval": "1s"}},
                    {"CheckID": "script", "Status": "passing", "Definition": {"ScriptArgs": ["/bin/true"], "Interval": "1s"}},
                    {"CheckID": "ttl", "Status": "passing", "Definition": {"TTL": "1s"}},
                    {"CheckID": "by-hand", "Status": "warning"},
                ],
            })
        wait_until("all pass", lambda: statuses(server, "port") + statuses(server, "externalNodeHealth") == ["passing"] * 2 * NODES)
        assert all("Check is now passing" in agent.log.read_text() for agent in cluster.agents)
        assert statuses(server, "script") + statuses(server, "ttl") == ["passing"] * 2 * NODES
        assert "external nodes have no ttl checks" in server.log.read_text()
        client.kill()
        listener.close()
        server.put("/v1/catalog/deregister", {"Node": "db0"})
        Path("/proc/sys/net/ipv4/icmp_echo_ignore_all").write_text("1")
        for check in "port", "externalNodeHealth":
            wait_until("all fail", lambda check=check: statuses(server, check) == ["critical"] * (NODES - 1))
        assert statuses(server, "by-hand") == ["warning"] * (NODES - 1)


def test_below_its_threshold_a_service_is_found_with_its_failing_instances(binary):
    with Agent(binary, "127.1.1.1") as agent:
        for number in 1, 2, 3:
            agent.register("web", f"web{number}", f"127.2.0.{number}", 80, Meta={"discovery-threshold": "50%"},
                           Check={"CheckID": f"up{number}", "TTL": "1h", "Status": "passing"})

        def found():
            response = agent.request("GET", "/v1/health/service/web?passing")
            return len(response.json()), len(resolve(agent, "web.service.consul")), "X-Consul-Discovery-Degraded" in response.headers

        agent.put("/v1/agent/check/fail/up1")
        wait_until("two are enough", lambda: found() == (2, 2, False))
        agent.put("/v1/agent/check/fail/up2")
        wait_until("one is too few", lambda: found() == (3, 3, True))
        agent.put("/v1/agent/service/maintenance/web1?enable=true")
        wait_until("one of two is enough", lambda: found() == (1, 1, False))
        assert agent.request("PUT", "/v1/agent/service/register", {"Name": "a", "Meta": {"discovery-threshold": "0.5"}}).status == 400
