"""Two peered clusters: west calls the services of east through mesh gateways."""
import ssl

import pytest
from harness import wait_until

from .calls import Traffic, ask, connect, greeting, who
from .certificates import rotate_root
from .marks import envoy_only
from .mesh import Mesh
from .services import Greeting

GATEWAY = ("-gateway=mesh",)


@pytest.fixture
def clusters(start_mesh):
    """East always runs Envoy, since the built-in proxy accepts no calls from peers."""
    east = Mesh(start_mesh({"datacenter": "east"}).agent, "envoy")
    west = start_mesh({"datacenter": "west"}, "127.77.0.2")
    for mesh in east, west:
        mesh.agent.register("mesh-gateway", "mesh-gateway", mesh.ip, 8443, Kind="mesh-gateway")
    return east, west


def peer(east, west):
    token = wait_until("a token", lambda: east.agent.cli("peering", "generate-token", "-name=west", check=False).stdout.strip())
    west.consul("peering", "establish", "-name=east", f"-peering-token={token}")


def export(east, *names):
    east.configure({"Kind": "exported-services", "Name": "default",
                    "Services": [{"Name": name, "Consumers": [{"Peer": "west"}]} for name in names]})


def intend(east, service, **decision):
    east.configure({"Kind": "service-intentions", "Name": service, "Sources": [{"Name": "web", "Peer": "west", **decision}]})


def start_services(east, west):
    """The addresses at which web calls api (HTTP, through both gateways) and db (TCP, through that of east)."""
    east.speak("api")
    east.service("api", 9090)
    east.service("db", 5432, handler=Greeting)
    export(east, "api", "db")
    west.service("web", 8080, proxy={"Upstreams": [
        west.upstream("api", 9191, DestinationPeer="east", MeshGateway={"Mode": "local"}),
        west.upstream("db", 9192, DestinationPeer="east"),
    ]})
    east.proxies(GATEWAY, ("-sidecar-for", "api"), ("-sidecar-for", "db"))
    west.proxies(GATEWAY, ("-sidecar-for", "web"))
    return west.at(9191), west.at(9192)


def status_for_db(east, server_name):
    """What a request with the certificate of db gets at the gateway."""
    leaf = east.leaf("db")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.load_cert_chain(east.agent.write("db.pem", leaf["CertPEM"]), east.agent.write("db.key", leaf["PrivateKeyPEM"]))
    with context.wrap_socket(connect(east.at(8443)), server_hostname=server_name) as connection:
        connection.sendall(b"GET / HTTP/1.1\r\nHost: api\r\n\r\n")
        return int(connection.makefile("rb").readline().split()[1])


@pytest.mark.duration(15)
def test_intentions_decide_what_a_peer_may_call(clusters):
    east, west = clusters
    peer(east, west)
    api, db = start_services(east, west)
    wait_until("web reaches api", lambda: who(api) == "api")
    wait_until("web reaches db", lambda: greeting(db) == "db")
    callers = ask(api, headers={"x-forwarded-client-cert": "URI=forged"})[1]["headers"]["x-forwarded-client-cert"]
    assert "/dc/west/svc/web," in callers and callers.endswith("/gateway/mesh/dc/east") and "forged" not in callers

    intend(east, "api", Permissions=[{"Action": "deny", "HTTP": {"PathPrefix": "/admin"}}])
    wait_until("the path is denied", lambda: who(api, "/admin") == 403)
    assert who(api) == "api"
    intend(east, "db", Action="deny")
    wait_until("db is denied", lambda: greeting(db) != "db")

    # A local service that is denied must not pass as the gateway.
    east.configure({"Kind": "service-intentions", "Name": "api", "Sources": [{"Name": "db", "Action": "deny"}]})
    domain = east.agent.get("/v1/connect/ca/roots")["TrustDomain"]
    wait_until("the detour is denied", lambda: status_for_db(east, f"api.default.default.west.external.{domain}") == 403)
    assert who(api) == "api"

    east.consul("peering", "delete", "-name=west")
    wait_until("api is out of reach", lambda: who(api) != "api")


@envoy_only
@pytest.mark.duration(15)
def test_the_stream_passes_through_gateways_and_brings_new_roots(clusters):
    east, west = clusters
    for mesh in clusters:
        mesh.configure({"Kind": "mesh", "Peering": {"PeerThroughMeshGateways": True}})
    api, _ = start_services(east, west)
    peer(east, west)
    wait_until("web reaches api", lambda: who(api) == "api")
    assert west.agent.get("/v1/peering/east")["PeerServerAddresses"] == [f"{east.ip}:8443"]
    rotate_root(east)
    wait_until("west has the new root", lambda: len(west.agent.get("/v1/peering/east")["PeerCAPems"]) == 2)
    with Traffic(api) as traffic:
        traffic.wait_for_more(20)
