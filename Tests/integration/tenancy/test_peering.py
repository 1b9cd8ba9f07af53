"""Services of any namespace are exported to peers."""
import pytest
from cluster.names import resolve
from harness import Agent, wait_until
from mesh.mesh import KINDS, Mesh

from .teams import ENABLED, NODE, create_namespace
from .test_namespaces import names, status
from .test_partition_mesh import fails, reaches


def peer(near, far):
    token = wait_until("a token", lambda: near.cli("peering", "generate-token", "-name=far", check=False).stdout.strip())
    far.cli("peering", "establish", "-name=near", f"-peering-token={token}")


def export_all(exporter, to):
    for number, name in enumerate(["default", "billing", "shop"]):
        exporter.put("/v1/namespace", {"Name": name})
        exporter.put(f"/v1/catalog/register?ns={name}", NODE | {"Service": {"Service": "api", "Address": f"192.0.2.{10 + number}"}})
    exporter.cli("services", "export", "-namespace=*", "-name=*", f"-consumer-peers={to}")


@pytest.mark.extended
@pytest.mark.duration(20)
def test_imports_keep_their_namespace_whether_or_not_it_exists_here(agent, binary):
    token = create_namespace(agent, "shop", Budget={"Instances": 1})
    agent.put("/v1/agent/token/dns", {"Token": token})

    def imported():
        return [resolve(agent, f"api.service.{name}.ns.far.peer.consul") for name in ("default", "billing", "shop")]

    def has_all():
        return imported() == [["192.0.2.10"], ["192.0.2.11"], ["192.0.2.12"]]

    with Agent(binary, "127.53.30.1", ENABLED | {"datacenter": "far"}) as far:
        export_all(far, "near")
        peer(agent, far)
        wait_until("each is in its namespace", has_all)
        assert far.cli("peering", "exported-services", "-name=near").stdout.split() == ["api", "billing/api", "shop/api"]
        assert names(agent) == ["default", "shop"] and status(agent, "PUT /v1/kv/k?ns=billing", "x") == 400
        assert agent.get("/v1/namespace/shop")["Usage"]["Instances"] == 0
        assert agent.call("GET", "/v1/health/service/api?ns=billing&peer=far", token="") == []
        agent.put("/v1/snapshot", agent.request("GET", "/v1/snapshot").body)
        create_namespace(agent, "billing")
        wait_until("they outlast a restore and a creation", has_all)
        agent.call("DELETE", "/v1/namespace/billing")
        wait_until("they outlast a deletion here", has_all)
        far.call("DELETE", "/v1/namespace/shop")
        far.put("/v1/catalog/deregister", {"Node": "shared", "ServiceID": "api"})
        wait_until("only one is left on the node", lambda: imported() == [[], ["192.0.2.11"], []])
        agent.call("DELETE", "/v1/peering/far")

        def has_no_trace():
            agent.cli("snapshot", "save", "all.snap")
            return "billing" not in agent.cli("snapshot", "decode", "all.snap").stdout

        wait_until("nothing is left of the peer's namespace", has_no_trace)


def test_a_peer_without_namespaces_gets_only_the_default(agent, binary):
    with Agent(binary, "127.53.30.1", {"datacenter": "far"}) as far:
        export_all(agent, "far")
        peer(agent, far)
        wait_until("it has that one", lambda: resolve(far, "api.service.near.peer.consul") == ["192.0.2.10"])
        wait_until("diagnose says so", lambda: "takes only the default namespace" in agent.request("GET", "/v1/operator/diagnose").text)


@pytest.mark.extended
@pytest.mark.duration(30)
@pytest.mark.parametrize("protocol", ["tcp", "http"])
@pytest.mark.parametrize("kind", KINDS)
def test_services_of_namespaces_call_each_other_across_a_peering(agent, binary, kind, protocol):
    with Agent(binary, "127.53.30.1", ENABLED | {"datacenter": "far"}) as outside:
        near, far = Mesh(agent, kind), Mesh(outside, kind)
        peer(agent, outside)
        for mesh, own, other, name in (near, "shop", "billing", "far"), (far, "billing", "shop", "near"):
            mesh.agent.put("/v1/namespace", {"Name": own})
            mesh.configure({"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": protocol}, "MeshGateway": {"Mode": "local"}})
            mesh.service("api", 9090, own, proxy={"Upstreams": [mesh.upstream("api", 9191, DestinationPeer=name, DestinationNamespace=other)]}, Namespace=own)
            mesh.consul("services", "export", f"-namespace={own}", "-name=api", f"-consumer-peers={name}")
            mesh.agent.register("mesh-gateway", "mesh-gateway", mesh.ip, 9443, Kind="mesh-gateway")
            mesh.proxy("-gateway=mesh")
        agent.put("/v1/acl/policy", {"Name": "gateways", "Rules": 'service "mesh-gateway" { policy = "read" }'})
        agent.put("/v1/namespace/shop", {"ACLs": {"PolicyDefaults": [{"Name": "gateways"}]}})
        token = agent.put("/v1/acl/token?ns=shop", {"ServiceIdentities": [{"ServiceName": "api"}]})["SecretID"]
        near.proxy(f"-token={token}", "-sidecar-for=shop")
        far.proxy("-namespace=billing", "-sidecar-for=billing")
        reaches(near.at(9191), "billing")
        for namespace in "billing", "default":
            source = {"Name": "api", "Peer": "far", "Namespace": namespace, "Action": "allow"}
            near.configure({"Kind": "service-intentions", "Name": "api", "Namespace": "shop", "Sources": [source]})
            if namespace == "billing":
                reaches(far.at(9191), "shop")
        fails(far.at(9191))
