"""Machines that die and are replaced under the same name: the catalog, health and DNS must tell the truth each time.

Three servers and a client agent run as real processes.
Whoever loses a dispute about its name ends, and is started again as a service manager would do it.
"""
import shutil

import pytest
from harness import Agent, Cluster, wait_until, wait_until_passes

from .names import resolve

NAME = "web1"
# Whoever is silent counts as failed after a few seconds, also on a busy machine.
GOSSIP = {"gossip_lan": {"gossip_interval": "100ms", "probe_interval": "250ms", "probe_timeout": "200ms", "suspicion_mult": 3}}


@pytest.fixture
def cluster(binary):
    with Cluster(binary, config=GOSSIP) as started:
        yield started


@pytest.fixture
def agent(cluster):
    """The machine, which has the service `first`."""
    with machine(cluster, "127.1.9.1") as started:
        serve(started, "first")
        wait_until_passes("a new agent is passing", lambda: check_alive(cluster, started, "first"))
        yield started


def machine(cluster, ip, **config):
    servers = [server.ip for server in cluster.servers]
    return Agent(cluster.servers[0].binary, ip, GOSSIP | config, mode="client", name=NAME, join=servers)


def serve(agent, service, **more):
    """Registers a service at the agent as soon as it answers."""
    agent.wait_until_ready()
    check = {"CheckID": f"{service}-check", "TTL": "10m", "Status": "passing"}
    agent.put("/v1/agent/service/register", {"Name": service, "Port": 80, "Check": check} | more)


def reinstall(agent):
    shutil.rmtree(agent.data_dir)
    agent.start()


def status(server):
    checks = server.get(f"/v1/health/node/{NAME}")
    return next((check["Status"] for check in checks if check["CheckID"] == "serfHealth"), None)


def check_alive(cluster, agent, service):
    """By all servers, the node is that of the agent, passing, with this service and no other."""
    node_id = agent.get("/v1/agent/self")["Config"]["NodeID"]
    for server in cluster.servers:
        node = server.get(f"/v1/catalog/node/{NAME}")
        assert node, "the node is missing"
        assert (node["Node"]["ID"], node["Node"]["Address"]) == (node_id, agent.ip)
        assert list(node["Services"]) == [service]
        assert status(server) == "passing"
        assert resolve(server, f"{NAME}.node.consul") == [agent.ip]
        assert resolve(server, f"{service}.service.consul") == [agent.ip]


def check_dead(cluster, service):
    """By all servers, the node is critical, and nobody is sent there."""
    for server in cluster.servers:
        assert status(server) == "critical"
        assert not server.get(f"/v1/health/service/{service}?passing")
        assert not resolve(server, f"{service}.service.consul")


@pytest.mark.duration(10)
def test_a_machine_is_replaced_before_and_after_its_death_is_noticed(cluster, agent):
    agent.kill()
    reinstall(agent)
    serve(agent, "second")
    wait_until_passes("the node is the new one", lambda: check_alive(cluster, agent, "second"))

    agent.kill()
    wait_until_passes("the node is critical", lambda: check_dead(cluster, "second"))
    reinstall(agent)
    serve(agent, "third")
    wait_until_passes("the replacement is accepted", lambda: check_alive(cluster, agent, "third"))


def test_a_node_that_lost_its_id_dies_and_is_replaced_while_the_leader_changes(cluster, agent):
    cluster.servers[0].put("/v1/catalog/register", {"Node": NAME, "Address": agent.ip})
    agent.kill()
    wait_until_passes("the node is critical", lambda: check_dead(cluster, "first"))

    leader = cluster.wait_for_leader()
    leader.kill()
    reinstall(agent)
    leader.start()
    serve(agent, "second")
    wait_until_passes("the replacement is accepted", lambda: check_alive(cluster, agent, "second"))


def test_tags_set_through_the_catalog_survive_a_change_of_a_check(cluster, agent):
    server = cluster.servers[0]
    serve(agent, "tagged", Tags=["old"], EnableTagOverride=True)
    wait_until("the service is in the catalog", lambda: server.ask("/v1/health/checks/tagged"))
    tagged = {"ID": "tagged", "Service": "tagged", "Port": 80, "Tags": ["new"], "EnableTagOverride": True}
    server.put("/v1/catalog/register", {"Node": NAME, "SkipNodeUpdate": True, "Service": tagged})
    agent.put("/v1/agent/check/update/tagged-check", {"Status": "warning", "Output": "busy"})
    wait_until("the check changes", lambda: any(check["Status"] == "warning" for check in server.ask("/v1/health/checks/tagged") or []))
    assert server.get("/v1/catalog/service/tagged")[0]["ServiceTags"] == ["new"]


@pytest.mark.extended
@pytest.mark.duration(20)
def test_a_second_agent_gets_a_name_only_when_the_first_is_dead(cluster, agent):
    # It has its service from the start, as it may end before it could be told of one.
    rival = machine(cluster, "127.1.9.2", service={"name": "rival", "port": 80}).start()
    complaints = "rejects this node", "another agent has this node name"
    wait_until("the second agent is told so", lambda: any(text in rival.process.output() for text in complaints))
    wait_until_passes("the first one keeps the name", lambda: check_alive(cluster, agent, "first"))

    def succeeds():
        if not rival.is_running:
            rival.start()
        check_alive(cluster, rival, "rival")

    agent.kill()
    wait_until_passes("the second one takes its place at another address", succeeds, 180)
