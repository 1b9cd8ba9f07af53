"""Services with several named ports: in the catalog, in DNS and in the mesh."""
import subprocess

import dns.message
import dns.query
import pytest
from harness import envoy_program, program, wait_until
from harness.secured import create_token, https_cluster

from .calls import connect, greeting, who
from .mesh import Mesh, Proxy
from .services import Answering, Greeting, Service
from .test_datacenters import datacenters, gateway, sidecar  # noqa: F401
from .test_transparent import NETWORK, PROXY_USER, user  # noqa: F401

PORTS = [{"Name": "metrics", "Port": 9102, "Default": False}, {"Name": "http", "Port": 9090, "Default": True}]


class SecuredMesh(Mesh):
    """Sidecars that reach their agent over TLS, each with a token for its own service."""

    def begin_proxy(self, *arguments, wrapper=()):
        self._admin_port += 1
        admin = self.at(self._admin_port)
        token = self.agent.put("/v1/acl/token", {"ServiceIdentities": [{"ServiceName": arguments[-1]}]})["SecretID"]
        common = [*arguments, f"-admin-bind={admin}"]
        if self.kind == "builtin":
            command = ["proxy", "-drain-time=100ms", *common]
        else:
            command = ["envoy", *common, f"-envoy-binary={envoy_program()}", "--", "--concurrency", "1"]
        return Proxy(admin, self.agent.spawn([self.agent.binary, "connect", *command], self.agent.cli_environment(token)))


@pytest.fixture
def cluster(binary, tmp_path):
    with https_cluster(binary, tmp_path, "127.79") as started:
        yield started


def start_api(mesh, handler=Answering):
    """Each port answers with its name."""
    for port in PORTS:
        mesh.agent.host(Service((mesh.ip, port["Port"]), handler, port["Name"]))
    sidecar_service = {"Checks": [{"Name": "its service", "AliasService": "api"}], "Proxy": {"LocalServiceAddress": mesh.ip}}
    mesh.agent.register("api", "api", mesh.ip, 0, Ports=PORTS, Connect={"SidecarService": sidecar_service})


def srv_ports(agent, name):
    response = dns.query.udp(dns.message.make_query(name, "SRV"), agent.ip, timeout=5, port=8600)
    return sorted(record.port for records in response.answer for record in records)


@pytest.mark.extended
@pytest.mark.duration(15)
def test_ports_reach_the_catalog_and_dns_and_survive_restarts(cluster):
    server, client = cluster.agents
    client.put("/v1/agent/token/dns", {"Token": create_token(client, 'service "api" { policy = "read" } node_prefix "" { policy = "read" }')})
    index = client.request("GET", "/v1/health/service/api?cached").consul_index
    client.cli("services", "register", client.write("api.hcl", f"""
        service {{
          name    = "api"
          address = "{client.ip}"
          ports   = [{{ name = "metrics", port = 9102 }}, {{ name = "http", port = 9090, default = true }}]
        }}"""))
    streamed = wait_until("the stream has the service", lambda: client.get(f"/v1/health/service/api?index={index}&wait=5s"))
    assert streamed[0]["Service"]["Ports"] == PORTS
    assert streamed[0]["Service"]["TaggedAddresses"]["lan_ipv4"]["Port"] == 9090
    assert client.get("/v1/catalog/service/api")[0]["ServicePorts"] == PORTS

    other = {"ID": "api-2", "Service": "api", "Ports": [{"Name": "http", "Port": 7070, "Default": True}]}
    client.put("/v1/catalog/register", {"Node": "external", "Address": "192.0.2.1"})
    client.put("/v1/txn", [{"Service": {"Verb": "set", "Node": "external", "Service": other}}])
    client.call("POST", "/v1/query", {"Name": "apis", "Service": {"Service": "api"}})
    assert srv_ports(client, "api.service.consul") == srv_ports(client, "apis.query.consul") == [7070, 9090]
    assert srv_ports(client, "_api._tcp.service.metrics.port.consul") == [9102]

    refused = client.request("PUT", "/v1/agent/service/register", {"Name": "both", "Port": 80, "Ports": PORTS})
    assert refused.status == 400 and "both Port and Ports" in refused.text

    client.cli("snapshot", "save", "state.snap")
    client.put("/v1/catalog/deregister", {"Node": "external"})
    client.cli("snapshot", "restore", "state.snap")
    assert server.get("/v1/catalog/node/external")["Services"]["api-2"]["Ports"] == other["Ports"]
    client.stop()
    server.put("/v1/catalog/deregister", {"Node": client.name, "ServiceID": "api"})
    client.start().wait_until_ready()
    wait_until("the agent registers the ports again",
               lambda: [row["ServicePorts"] for row in server.get("/v1/catalog/service/api") if row["ServiceID"] == "api"] == [PORTS])


@pytest.mark.extended
@pytest.mark.duration(15)
def test_upstreams_reach_each_port_and_intentions_hold_on_all(cluster, kind):
    mesh = SecuredMesh(cluster.clients[0], kind)
    mesh.speak("api")
    start_api(mesh)
    upstreams = [mesh.upstream("api", 9191), mesh.upstream("api", 9192, DestinationPort="metrics"),
                 mesh.upstream("api", 9193, DestinationPort="http"), mesh.upstream("api", 9194, DestinationPort="absent")]
    mesh.service("web", 8080, proxy={"Upstreams": upstreams})
    mesh.sidecars("api", "web")

    def answers(path="/"):
        return [who(mesh.at(port), path) for port in (9191, 9192, 9193, 9194)]

    def intend(**source):
        mesh.configure({"Kind": "service-intentions", "Name": "api", "Sources": [{"Name": "web", **source}]})

    wait_until("every port denies by default", lambda: answers() == [403, 403, 403, 503])
    intend(Permissions=[{"Action": "allow", "HTTP": {"PathExact": "/open"}}])
    wait_until("each upstream leads to its port", lambda: answers("/open") == ["http", "metrics", "http", 503])
    assert answers("/other") == [403, 403, 403, 503]
    intend(Action="deny")
    wait_until("every port denies again", lambda: answers("/open") == [403, 403, 403, 503])


def test_a_port_is_reached_through_mesh_gateways(datacenters):  # noqa: F811
    one, two = datacenters
    start_api(two, Greeting)
    far = {"Datacenter": "dc2", "MeshGateway": {"Mode": "local"}}
    one.service("web", 8080, proxy={"Upstreams": [one.upstream("api", 9191, **far), one.upstream("api", 9192, DestinationPort="metrics", **far),
                                                  one.upstream("api", 9193, DestinationPort="absent", **far)]})
    one.proxies(gateway(one), sidecar("web"))
    two.proxies(gateway(two), sidecar("api"))
    wait_until("both ports answer", lambda: [greeting(one.at(port)) for port in (9191, 9192)] == ["http", "metrics"])
    assert greeting(one.at(9193)) == ""
    two.consul("intention", "create", "-deny", "web", "api")
    wait_until("both are denied", lambda: [greeting(one.at(port)) for port in (9191, 9192)] == ["", ""])


def test_a_transparent_proxy_reaches_ports_by_virtual_names(own_network, start_mesh, user):  # noqa: F811
    program("nft", "Debian: nftables")
    subprocess.run(["sh", "-ec", NETWORK], check=True)
    mesh = start_mesh()
    mesh.speak("api")
    mesh.service("api", 9089, "without-ports")
    mesh.service("web", 8080, proxy={"Mode": "transparent"})
    wait_until("the proxy is ready", mesh.begin_proxy("-sidecar-for", "web", wrapper=user).is_ready)
    # The ports appear while the caller's proxy is running.
    start_api(mesh)
    mesh.agent.deregister("without-ports")
    mesh.sidecars("api")
    mesh.consul("connect", "redirect-traffic", f"-proxy-uid={PROXY_USER}", "-proxy-id=web-sidecar-proxy",
                f"-consul-dns-ip={mesh.ip}", "-consul-dns-port=8600", "-redirect-all-dns")
    wait_until("a port's name leads to it", lambda: who("metrics.api.virtual.consul:80") == "metrics")
    wait_until("the service's name leads to the default port", lambda: who("api.virtual.consul:80") == "http")
    assert who("absent.api.virtual.consul:80") == 0


def test_a_permissive_sidecar_does_not_wait_for_tls_at_its_plaintext_ports(own_network, start_mesh):
    mesh = start_mesh()
    mesh.configure({"Kind": "mesh", "AllowEnablingPermissiveMutualTLS": True})
    mesh.configure({"Kind": "service-defaults", "Name": "api", "MutualTLSMode": "permissive", "Mode": "transparent"})
    start_api(mesh, Greeting)
    mesh.sidecars("api")
    # Nothing listens at this address: only the sidecar can answer there.
    outside = "127.77.9.9"
    rules = f"table ip test {{ chain output {{ type nat hook output priority -100; ip daddr {outside} meta l4proto tcp dnat to {mesh.at(21000)}; }}; }}"
    subprocess.run([program("nft", "Debian: nftables"), rules], check=True)
    for port in PORTS:
        with connect(f"{outside}:{port['Port']}") as connection:
            assert connection.recv(100).decode() == port["Name"] + "\n"
