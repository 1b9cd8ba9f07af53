"""Features that have ways of their own to the servers."""
import socket

import pytest
from cluster.names import resolve
from harness import Agent, Cluster, wait_until
from harness.secured import ROOT_TOKEN
from mesh.calls import who
from mesh.mesh import KINDS, Mesh
from mesh.proxyless import Caller, instance

from .teams import ENABLED, NODE, create_namespace


def test_locks_watches_and_queries_work_in_a_namespace(agent):
    agent.put("/v1/acl/policy", {"Name": "agents", "Rules": 'agent_prefix "" { policy = "read" }'})
    tokens = {name: create_namespace(agent, name, ACLs={"PolicyDefaults": [{"Name": "agents"}]}) for name in "ab"}
    inner = f"{agent.binary} lock -token={tokens['b']} -timeout=20s job echo both"
    assert agent.cli("lock", "job", inner, token=tokens["a"]).stdout == "both\n"
    for name in tokens:
        agent.put(f"/v1/catalog/register?ns={name}", NODE | {"Service": {"Service": "web", "Tags": [f"of-{name}"]}})
    watched = agent.cli("watch", "-namespace=b", "-type=service", "-service=web").stdout
    assert "of-b" in watched and "of-a" not in watched
    agent.call("POST", "/v1/query", {"Name": "q", "Service": {"Service": "web", "Namespace": "b"}})
    assert [it["Service"]["Tags"] for it in agent.get("/v1/query/q/execute")["Nodes"]] == [["of-b"]]
    assert agent.call("GET", "/v1/query/q/execute", token=tokens["a"])["Nodes"] == []


def test_last_good_answers_stay_apart(cluster, agent):
    agent.put("/v1/agent/token/default", {"Token": ROOT_TOKEN})
    addresses = {"a": "192.0.2.1", "b": "192.0.2.2"}
    for name, address in addresses.items():
        agent.put("/v1/namespace", {"Name": name})
        agent.put(f"/v1/catalog/register?ns={name}", NODE | {"Service": {"Service": "web", "Address": address}})

    def has_both():
        return all(resolve(agent, f"web.service.{name}.ns.consul") == [address] for name, address in addresses.items())

    wait_until("DNS has both", has_both)
    cluster.servers[0].kill()
    wait_until("it has both without servers", has_both)
    assert resolve(agent, "web.service.consul") == []


def test_agents_run_the_external_checks_of_all_namespaces(binary):
    with Agent(binary, config=ENABLED | {"external_checks": {"enabled": True}}) as agent, socket.create_server(("127.0.0.1", 0)) as listener:
        for name, port, status in ("a", listener.getsockname()[1], "critical"), ("b", 1, "passing"):
            agent.put("/v1/namespace", {"Name": name})
            check = {"CheckID": "tcp", "Name": "tcp", "ServiceID": "db", "Status": status,
                     "Definition": {"TCP": f"127.0.0.1:{port}", "Interval": "1s"}}
            agent.put(f"/v1/catalog/register?ns={name}", NODE | {"NodeMeta": {"external-node": "true"}, "Service": {"Service": "db"}, "Check": check})
        wait_until("each has its own status", lambda: [it["Status"] for it in agent.get("/v1/health/checks/db?ns=*")] == ["passing", "critical"])


def test_a_grpc_client_finds_the_instances_of_its_namespace(agent, tmp_path):
    tokens = {name: create_namespace(agent, name) for name in "ab"}
    with instance("a", "127.53.9.1:9000"), instance("b", "127.53.9.1:9001"):
        for port, token in enumerate(tokens.values(), 9000):
            agent.call("PUT", "/v1/agent/service/register", {"Name": "hello", "Address": "127.53.9.1", "Port": port}, token=token)
        caller = Caller(agent, tmp_path, agent.ip, tokens["b"])
        try:
            caller.reaches("b")
        finally:
            caller.close()


@pytest.mark.extended
@pytest.mark.duration(15)
@pytest.mark.parametrize("kind", KINDS)
def test_mesh_gateways_lead_to_the_namespaces_of_another_datacenter(binary, kind):
    secondary = {"datacenter": "dc2", "primary_datacenter": "dc1", "retry_join_wan": ["127.53.1.1"], "retry_interval_wan": "1s"}
    with Agent(binary, "127.53.1.1", ENABLED) as first, Agent(binary, "127.53.2.1", ENABLED | secondary) as second:
        near, far = Mesh(first, kind), Mesh(second, kind)
        for name in "ab":
            first.put("/v1/namespace", {"Name": name})
        wait_until("the secondary has them", lambda: len(second.get("/v1/namespaces")) == 3)
        for port, name in enumerate("ab", 9090):
            far.service("api", port, f"api-{name}", Namespace=name)
        upstreams = [near.upstream("api", port, DestinationNamespace=name, Datacenter="dc2", MeshGateway={"Mode": "local"})
                     for port, name in enumerate("ab", 9191)]
        near.service("web", 8080, proxy={"Upstreams": upstreams}, Namespace="a")
        for mesh in near, far:
            mesh.agent.register("mesh-gateway", "mesh-gateway", mesh.ip, 8443, Kind="mesh-gateway")
        far.proxies(["-gateway=mesh"], *([f"-namespace={name}", f"-sidecar-for=api-{name}"] for name in "ab"))
        near.proxies(["-gateway=mesh"], ["-namespace=a", "-sidecar-for=web"])
        wait_until("each upstream reaches its own", lambda: [who(near.at(port)) for port in (9191, 9192)] == ["api-a", "api-b"])


@pytest.mark.extended
@pytest.mark.duration(15)
def test_no_namespace_is_made_while_a_server_runs_consul(binary, consul):
    cluster = Cluster(binary, "127.53", ENABLED | {"connect": {"enabled": False}})
    older = cluster.servers[-1]
    older.binary, older.config = consul, {"connect": {"enabled": False}}
    with cluster:
        ours = cluster.servers[0]
        response = ours.request("PUT", "/v1/namespace", {"Name": "a"})
        assert response.status != 200, response.text
        ours.put("/v1/kv/k?ns=default", "x")
        assert older.request("GET", "/v1/kv/k?raw").text == "x"
        assert ours.request("PUT", "/v1/kv/k?ns=a", "y").status != 200
        assert older.request("GET", "/v1/kv/k?raw").text == "x"
