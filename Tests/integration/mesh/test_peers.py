"""Two peered clusters: west calls the services of east through mesh gateways."""
import pytest
from cryptography import x509
from harness import wait_until

from .calls import Traffic, ask, connect, greeting, who
from .certificates import OwnAuthority, context_of, rotate_root
from .marks import envoy_only
from .services import Greeting

GATEWAY = ("-gateway=mesh",)


@pytest.fixture
def clusters(start_mesh):
    east = start_mesh({"datacenter": "east"})
    west = start_mesh({"datacenter": "west"}, "127.77.0.2")
    for mesh in east, west:
        mesh.agent.register("mesh-gateway", "mesh-gateway", mesh.ip, 8443, Kind="mesh-gateway")
    return east, west


def peer(east, west, name="west"):
    token = wait_until("a token", lambda: east.agent.cli("peering", "generate-token", f"-name={name}", check=False).stdout.strip())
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


def trust_domain(mesh):
    return mesh.agent.get("/v1/connect/ca/roots")["TrustDomain"]


def status_at_gateway(east, context):
    """What a request for api gets with this certificate; 0 if the connection is refused."""
    try:
        with context.wrap_socket(connect(east.at(8443)), server_hostname=f"api.default.default.west.external.{trust_domain(east)}") as tls:
            tls.sendall(b"GET / HTTP/1.1\r\nHost: api\r\n\r\n")
            return int(tls.makefile("rb").readline().split()[1])
    except (OSError, IndexError):
        return 0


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
    wait_until("the detour is denied", lambda: status_at_gateway(east, context_of(east, "db")) == 403)
    assert who(api) == "api"

    east.consul("peering", "delete", "-name=west")
    wait_until("api is out of reach", lambda: who(api) != "api")


@pytest.mark.duration(10)
def test_a_peer_cannot_pass_as_another(start_mesh):
    authority = OwnAuthority()
    east = start_mesh({"datacenter": "east"})
    west = start_mesh({"datacenter": "west", **authority.config}, "127.77.0.2")
    north = start_mesh({"datacenter": "north"}, "127.77.0.3")
    peer(east, west)
    peer(east, north, "north")
    east.agent.register("mesh-gateway", "mesh-gateway", east.ip, 8443, Kind="mesh-gateway")
    east.speak("api")
    east.service("api", 9090)
    east.consul("services", "export", "-name=api", "-consumer-peers=west,north")
    east.configure({"Kind": "service-intentions", "Name": "api", "Sources": [
        {"Name": "web", "Peer": "north", "Action": "allow"}, {"Name": "guest", "Peer": "west", "Action": "allow"},
        {"Name": "*", "Peer": "west", "Action": "deny"}]})
    east.proxies(GATEWAY, ("-sidecar-for", "api"))
    guest, own = (f"spiffe://{trust_domain(west)}/ns/default/dc/west/svc/{name}" for name in ("guest", "web"))
    other = f"spiffe://{trust_domain(north)}/ns/default/dc/north/svc/web"
    wait_until("north is let in", lambda: status_at_gateway(east, context_of(north, "web")) == 200)
    wait_until("the guest is let in", lambda: status_at_gateway(east, authority.context(west.agent, guest)) == 200)

    # Whatever is not recognised is denied, as with `default_policy = "deny"`.
    east.configure({"Kind": "service-intentions", "Name": "*", "Sources": [{"Name": "*", "Action": "deny"}]})
    wait_until("web of west is denied", lambda: status_at_gateway(east, authority.context(west.agent, own)) == 403)
    subject = x509.Name([x509.NameAttribute(x509.OID_ORGANIZATION_NAME, text) for text in ("west", f"x;URI={other}")])
    forgeries = {
        "the other's URI": authority.context(west.agent, other),
        "a second URI": authority.context(west.agent, own, other),
        "text behind the URI": authority.context(west.agent, f"{own};URI={other}"),
        "the subject": authority.context(west.agent, own, subject=subject),
        "a DNS name": authority.context(west.agent, own, hosts=[f"x;URI={other}"]),
    }
    assert [name for name, context in forgeries.items() if status_at_gateway(east, context) == 200] == []


@pytest.mark.extended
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
