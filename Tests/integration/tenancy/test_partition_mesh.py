"""Services of equal names in several partitions, whose proxies and gateways have tokens of their own partition."""
import pytest
from harness import Agent, envoy_program, wait_until
from mesh.calls import who
from mesh.mesh import KINDS, Mesh
from mesh.services import Answering, Service
from mesh.sites import GATEWAY_RULES, only_gateways_between

from .partitions import create_partition
from .teams import ENABLED, NODE, token_in


class Site(Mesh):
    """The client agent of a partition. Its services speak HTTP, and reach other partitions through both gateways."""

    def __init__(self, agent, kind, name):
        super().__init__(agent, kind)
        self.name = name
        self.configure({"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}, "MeshGateway": {"Mode": "local"}})

    def run(self, grant, *arguments):
        root, self.agent.token = self.agent.token, self.agent.put("/v1/acl/token", grant)["SecretID"]
        self.proxy(*arguments)
        self.agent.token = root

    def sidecar(self, service):
        self.run({"ServiceIdentities": [{"ServiceName": service}]}, f"-sidecar-for={service}-{self.name}")

    def start(self, service, port, **proxy):
        server = self.service(service, port, f"{service}-{self.name}", proxy=proxy)
        self.sidecar(service)
        return server

    def gateway(self):
        self.agent.register("mesh-gateway", "mesh-gateway", self.ip, 9443, Kind="mesh-gateway")
        policy = self.agent.put("/v1/acl/policy", {"Name": "gateway", "Rules": GATEWAY_RULES + 'mesh = "write"'})
        self.run({"Policies": [{"ID": policy["ID"]}]}, "-gateway=mesh")

    def export(self, *consumers, service="api"):
        self.configure({"Kind": "exported-services", "Name": self.name, "Services": [{"Name": service, "Consumers": consumers}] if consumers else []})

    def allow(self, *sources):
        self.configure({"Kind": "service-intentions", "Name": "api", "Sources": [{"Name": "web", "Action": "allow", **it} for it in sources]})


@pytest.fixture(params=KINDS)
def site(request, own_network, agent, join):
    def start(name):
        create_partition(agent, name)
        return Site(join(name), request.param, name)

    return start


def reaches(address, expected):
    wait_until(f"the call ends in {expected}", lambda: who(address) == expected)


def fails(address):
    wait_until("the call fails", lambda: isinstance(who(address), int))


@pytest.mark.duration(30)
def test_a_call_between_partitions_needs_an_export_and_an_intention(site):
    east, west = site("east"), site("west")
    with only_gateways_between(east.ip, west.ip):
        for one in east, west:
            one.gateway()
            one.start("api", 9090)
            one.allow({})
        west.start("web", 8080, Upstreams=[west.upstream("api", 9191), west.upstream("api", 9192, DestinationPartition="east")])
        assert west.leaf("web")["ServiceURI"].endswith("/ap/west/ns/default/dc/dc1/svc/web")
        reaches(west.at(9191), "api-west")
        fails(west.at(9192))
        east.export({"Partition": "west"})
        # The intention of east is for its own web.
        reaches(west.at(9192), 403)
        east.allow({"Partition": "west"})
        reaches(west.at(9192), "api-east")
        east.export()
        fails(west.at(9192))
        assert who(west.at(9191)) == "api-west"


@pytest.mark.parametrize("site", ["builtin"], indirect=True)
def test_a_service_of_a_partition_can_be_tapped(site):
    east = site("east")
    east.start("api", 9090)
    east.start("web", 8080, Upstreams=[east.upstream("api", 9191)])
    east.allow({})
    tap = east.tap("api")
    wait_until("the tap shows a call", lambda: who(east.at(9191)) == "api-east" and "GET" in tap.output())


@pytest.mark.extended
@pytest.mark.duration(20)
def test_without_gateways_a_sidecar_still_refuses_what_is_not_exported(site):
    east, west = site("east"), site("west")
    east.start("api", 9090)
    east.allow({"Partition": "west"})
    east.export({"Partition": "west"})
    # This token reads all partitions, so its proxy knows the instance with or without an export.
    west.service("web", 8080, proxy={"Upstreams": [west.upstream("api", 9191, DestinationPartition="east", MeshGateway={"Mode": "none"})]})
    west.sidecars("web")
    reaches(west.at(9191), "api-east")
    east.export()
    fails(west.at(9191))


@pytest.mark.extended
@pytest.mark.duration(40)
def test_a_service_fails_over_along_its_group_to_a_partition_and_a_peer(site, binary):
    east, west = site("east"), site("west")
    with Agent(binary, "127.53.30.1", ENABLED | {"datacenter": "far"}) as outside:
        far = Mesh(outside, east.kind)
        far.speak("api")
        far.service("api", 9090, "api-far")
        outside.register("mesh-gateway", "mesh-gateway", far.ip, 9443, Kind="mesh-gateway")
        far.configure({"Kind": "exported-services", "Name": "default", "Services": [{"Name": "api", "Consumers": [{"Peer": "west"}]}]})
        far.proxies(["-gateway=mesh"], ["-sidecar-for=api-far"])
        token = wait_until("a token", lambda: outside.cli("peering", "generate-token", "-name=west", check=False).stdout.strip())
        west.consul("peering", "establish", "-name=far", f"-peering-token={token}")
        assert east.agent.get("/v1/peerings") == []

        east.configure({"Kind": "sameness-group", "Name": "twins", "Members": [{"Partition": "west"}]})
        east.export({"SamenessGroup": "twins"})
        east.allow({"SamenessGroup": "twins"})
        west.allow({})
        west.configure({"Kind": "sameness-group", "Name": "twins", "IncludeLocal": True, "DefaultForFailover": True,
                        "Members": [{"Partition": "east"}, {"Peer": "far"}]})
        for one in east, west:
            one.gateway()
            one.start("api", 9090)
        west.start("web", 8080, Upstreams=[west.upstream("api", 9191)])
        stranger = token_in(west.agent, "default", 'key "k" { policy = "read" }')
        with only_gateways_between(east.ip, west.ip, far.ip):
            for mesh, name in (west, "west"), (east, "east"), (far, "far"):
                reaches(west.at(9191), f"api-{name}")
                wait_until("the catalog agrees", lambda name=name: [it["Service"]["ID"] for it in west.agent.get(
                    "/v1/health/service/api?sameness-group=twins&passing")] == [f"api-{name}"])
                assert west.agent.call("GET", "/v1/health/service/api?sameness-group=twins&passing", token=stranger) == []
                mesh.agent.put(f"/v1/agent/service/maintenance/api-{name}?enable=true")
            fails(west.at(9191))
            west.agent.put("/v1/agent/service/maintenance/api-west?enable=false")
            reaches(west.at(9191), "api-west")


@pytest.mark.extended
@pytest.mark.duration(30)
def test_a_peer_calls_what_a_partition_exports_to_it(site, binary):
    east = site("east")
    with Agent(binary, "127.53.30.1", {"datacenter": "far"}) as outside:
        far = Mesh(outside, east.kind)
        token = east.consul("peering", "generate-token", "-name=far").strip()
        far.consul("peering", "establish", "-name=east", f"-peering-token={token}")
        east.start("api", 9090)
        east.export({"Peer": "far"})
        east.gateway()
        far.service("web", 8080, proxy={"Upstreams": [far.upstream("api", 9191, DestinationPeer="east")]})
        far.sidecars("web")
        reaches(far.at(9191), 403)
        east.allow({"Peer": "far"})
        reaches(far.at(9191), "api-east")
        assert east.agent.get("/v1/peerings?partition=default") == []


@pytest.mark.extended
@pytest.mark.duration(20)
@pytest.mark.parametrize("kind", KINDS)
def test_sidecars_without_agents_work_in_a_partition_without_gossip(cluster, agent, kind):
    server, = cluster.servers
    create_partition(agent, "pods", DisableGossip=True)
    agent.host(Service((agent.ip, 8080), Answering, "api"))
    agent.put("/v1/config?partition=pods", {"Kind": "service-intentions", "Name": "api", "Sources": [{"Name": "web", "Action": "allow"}]})
    upstream = {"DestinationName": "api", "LocalBindAddress": agent.ip, "LocalBindPort": 9191}
    for number, (name, upstreams) in enumerate([("api", []), ("web", [upstream])]):
        proxy = {"DestinationServiceName": name, "LocalServiceAddress": agent.ip, "LocalServicePort": 8080, "Upstreams": upstreams}
        agent.put("/v1/catalog/register?partition=pods", NODE | {"Service": {
            "Kind": "connect-proxy", "Service": f"{name}-proxy", "Address": agent.ip, "Port": 21000 + number, "Proxy": proxy}})
        token = agent.put("/v1/acl/token?partition=pods", {"ServiceIdentities": [{"ServiceName": name}, {"ServiceName": f"{name}-proxy"}]})
        words = [f"-server={server.ip}", "-http-addr=https://:8501", "-partition=pods", f"-node-name={NODE['Node']}", f"-proxy-id={name}-proxy",
                 f"-admin-bind={agent.ip}:{19000 + number}"]
        envoy = ["-grpc-addr=https://:8503", f"-envoy-binary={envoy_program()}", "--", "--concurrency", "1"]
        command = ["proxy", "-drain-time=100ms", *words] if kind == "builtin" else ["envoy", *words, *envoy]
        agent.spawn([agent.binary, "connect", *command], agent.cli_variables | {"CONSUL_HTTP_TOKEN": token["SecretID"]})
    reaches(f"{agent.ip}:9191", "api")
