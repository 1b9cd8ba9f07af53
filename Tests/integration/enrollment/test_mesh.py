"""The mesh and peering in enrolled datacenters, and how an expelled machine loses its access to them."""
import datetime
import json
import shlex
import ssl

import pytest
from harness import Agent, wait_until
from mesh.calls import Traffic, connect, who
from mesh.certificates import OwnAuthority, context_of
from mesh.mesh import KINDS, Mesh

# Agents begin to renew their leaf certificates within 20 s.
RENEWAL = "-wait=22s"


def mesh_on(datacenter, name, kind):
    agent = datacenter.add(name, config={"ports": {"grpc_tls": 8503}})
    authority = agent.write("ca.pem", agent.cli("operator", "enrollment", "ca").stdout)
    agent.cli_variables = {"CONSUL_GRPC_ADDR": f"https://{agent.ip}:8503", "CONSUL_GRPC_CACERT": authority}
    return Mesh(agent, kind)


def call(address, context, session=None):
    """Whether a sidecar passes a request on, and the TLS session of the attempt."""
    try:
        with context.wrap_socket(connect(address), session=session) as tls:
            tls.sendall(b"GET / HTTP/1.1\r\nHost: api\r\n\r\n")
            return b" 200 " in tls.recv(100), tls.session
    except (ssl.SSLError, ConnectionError):
        return False, None


def printed_commands(output):
    return [shlex.split(line)[1:] for line in output.splitlines() if line.startswith("    consul ")]


def sidecar_of(mesh, service):
    return mesh.at(mesh.agent.get(f"/v1/agent/service/{service}-sidecar-proxy")["Port"])


def allow(mesh, service, *sources):
    mesh.configure({"Kind": "service-intentions", "Name": service, "Sources": [source | {"Action": "allow"} for source in sources]})


# One test for both proxies and the peer, because the rotation takes most of the time.
@pytest.mark.extended
@pytest.mark.duration(50)
def test_the_advice_of_expel_ends_the_access_of_the_machine_and_of_no_other(create):
    east, west = create(), create({"datacenter": "west"}, prefix="127.81")
    server = east.first
    meshes = [mesh_on(east, kind, kind) for kind in KINDS]
    abroad = mesh_on(west, "abroad", "envoy")
    for mesh, other in zip(meshes, reversed(meshes), strict=True):
        mesh.service(f"api-{mesh.kind}", 9090)
        mesh.service("web", 8080, upstreams={f"api-{other.kind}": 9191})
        allow(mesh, f"api-{mesh.kind}", {"Name": "web"}, {"Name": "shop"}, {"Name": "web", "Peer": "west"})
        mesh.sidecars(f"api-{mesh.kind}", "web")

    token = server.cli("peering", "generate-token", "-name", "west").stdout.strip()
    abroad.consul("peering", "establish", "-name", "east", "-peering-token", token)
    server.cli("services", "export", "-name", "api-envoy", "-consumer-peers", "west")
    meshes[0].agent.register("gateway", "gateway", meshes[0].ip, 8443, Kind="mesh-gateway")
    meshes[0].proxy("-gateway=mesh")
    abroad.service("web", 8080, proxy={"Upstreams": [abroad.upstream("api-envoy", 9191, DestinationPeer="east")]})
    abroad.sidecars("web")
    upstreams = [mesh.at(9191) for mesh in [*meshes, abroad]]
    wait_until("web reaches api", lambda: [who(it) for it in upstreams] == ["api-builtin", "api-envoy", "api-envoy"])

    expelled = Mesh(east.add("client-1"))
    shop, web = (server.put("/v1/acl/token", {"ServiceIdentities": [{"ServiceName": name}]}) for name in ("shop", "web"))
    expelled.agent.token = shop["SecretID"]
    expelled.service("shop", 8080)
    stolen = context_of(expelled, "shop")
    expiry = datetime.datetime.fromisoformat(expelled.leaf("shop")["ValidBefore"])
    wait_until("shop is in the catalog", lambda: server.get("/v1/catalog/service/shop"))
    output = server.cli("operator", "enrollment", "expel", "client-1").stdout
    commands = printed_commands(output)
    assert commands == [["acl", "token", "delete", f"-accessor-id={shop['AccessorID']}"], ["connect", "ca", "rotate-root"]], output
    assert "The service shop ran there" in output and web["AccessorID"] not in output
    until = datetime.datetime.fromisoformat(output.split("open connections until ")[1].split()[0])
    assert datetime.timedelta(0) <= until - expiry < datetime.timedelta(minutes=5)

    sidecars = [sidecar_of(mesh, f"api-{mesh.kind}") for mesh in meshes]
    before = [call(address, stolen) for address in sidecars]
    assert [is_served for is_served, _ in before] == [True, True]
    with Traffic(upstreams[0]), Traffic(upstreams[1]), Traffic(upstreams[2]):
        server.cli(*commands[0])
        server.cli(*commands[1], RENEWAL)
        wait_until("the certificate is refused", lambda: not any(call(address, stolen)[0] for address in sidecars))
    assert not any(call(address, stolen, session)[0] for address, (_, session) in zip(sidecars, before, strict=True))
    assert server.request("GET", "/v1/agent/connect/ca/leaf/shop", token=shop["SecretID"]).status == 403
    wait_until("the peer trusts one root", lambda: len(west.first.get("/v1/peering/east")["PeerCAPems"]) == 1)

    server.restart()
    wait_until("the new root signs after a restart", lambda: server.ask("/v1/agent/connect/ca/leaf/later"))
    wait_until("the peering resumes", lambda: (server.ask("/v1/peering/west") or {}).get("State") == "ACTIVE")


def test_expel_names_the_tokens_of_services_in_namespaces_and_partitions(create):
    datacenter = create({"tenancy": {"enabled": True}})
    server = datacenter.first
    server.cli("partition", "create", "-name=east")
    server.cli("namespace", "create", "-partition=east", "-name=team")
    client = datacenter.machine("client-1", f"-join-token={datacenter.join_token('-partition=east')}").start()
    wait_until("the agent answers", lambda: client.ask("/v1/catalog/nodes"))
    scope = "partition=east&ns=team"
    token = server.put(f"/v1/acl/token?{scope}", {"ServiceIdentities": [{"ServiceName": "shop"}]})
    client.put(f"/v1/agent/service/register?{scope}", {"Name": "shop"})
    wait_until("shop is in the catalog", lambda: server.get(f"/v1/catalog/service/shop?{scope}"))
    output = server.cli("operator", "enrollment", "expel", "-partition=east", "client-1").stdout
    assert "The service team/shop ran there" in output
    server.cli(*printed_commands(output)[0])
    assert server.request("GET", "/v1/acl/token/self", token=token["SecretID"]).status == 403


def test_the_root_can_be_rotated_repeatedly_and_keeps_the_configuration(datacenter):
    server = datacenter.first
    configuration = wait_until("the CA", lambda: server.ask("/v1/connect/ca/configuration"))["Config"]
    seen = set()
    for number in range(3):
        server.cli("connect", "ca", "rotate-root", "-wait=0s")
        [root] = server.get("/v1/connect/ca/roots")["Roots"]
        seen.add(root["SigningKeyID"])
        server.get(f"/v1/agent/connect/ca/leaf/web-{number}")
    assert len(seen) == 3 and server.get("/v1/connect/ca/configuration")["Config"] == configuration
    assert server.request("PUT", "/v1/connect/ca/rotation?step=finish", token="").status == 403
    assert server.request("PUT", "/v1/connect/ca/rotation").status == 400


def test_a_configured_root_is_replaced_with_set_config_and_then_finished(create):
    server = create(OwnAuthority().config).first
    assert "rotate-root -finish" in server.cli("connect", "ca", "rotate-root", "-wait=0s", check=False).stderr
    file = server.write("ca.json", json.dumps({"Provider": "consul", "Config": {"LeafCertTTL": "72h"}}))
    server.cli("connect", "ca", "set-config", f"-config-file={file}")
    roots = server.get("/v1/connect/ca/roots")
    assert len(roots["Roots"]) == 2
    server.cli("connect", "ca", "rotate-root", "-finish", "-wait=0s")
    assert [root["ID"] for root in server.get("/v1/connect/ca/roots")["Roots"]] == [roots["ActiveRootID"]]


def test_a_secondary_datacenter_finishes_after_the_primary(binary):
    def roots(agent):
        return [root["ID"] for root in (agent.ask("/v1/connect/ca/roots") or {}).get("Roots", [])]

    def rotate(agent, *flags):
        return agent.cli("connect", "ca", "rotate-root", "-wait=0s", *flags, check=False).stderr

    options = {"datacenter": "dc2", "primary_datacenter": "dc1", "retry_join_wan": ["127.80.1.1"]}
    with Agent(binary, "127.80.1.1") as primary, Agent(binary, "127.80.2.1", options) as secondary:
        wait_until("the secondary has the root", lambda: roots(secondary))
        assert "only the primary datacenter" in rotate(secondary)
        primary.put("/v1/connect/ca/rotation?step=start")
        assert "finish the rotation there first" in rotate(secondary, "-finish")
        assert [rotate(agent, "-finish") for agent in (primary, secondary)] == ["", ""]
        assert roots(secondary) == roots(primary) and len(roots(primary)) == 1
        secondary.get("/v1/agent/connect/ca/leaf/web")
