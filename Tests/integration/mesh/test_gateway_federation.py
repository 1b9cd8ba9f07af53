"""Datacenters whose servers cannot reach each other, and are federated through their mesh gateways."""
import base64
import contextlib
import gzip
import os
import socket
import ssl

import pytest
from harness import DEADLINE, wait_until

from .calls import Traffic, who
from .marks import builtin_only
from .sites import Site, only_gateways_between

EXPOSED = {"consul-wan-federation": "1"}
CONFIG = {
    "connect": {"enabled": True, "enable_mesh_gateway_wan_federation": True}, "retry_interval_wan": "1s",
    "gossip_wan": {"probe_interval": "1s", "probe_timeout": "500ms", "gossip_interval": "200ms"},
}


@pytest.fixture
def federate(own_network, binary, tmp_path, kind):
    """Starts dc1 and dc2 with one gateway each."""
    with contextlib.ExitStack() as stack:
        stack.enter_context(only_gateways_between("127.1.0.0/16", "127.2.0.0/16"))

        def start(servers=1, binaries=(None, None)):
            # Consul takes 5 s to publish a gateway. Quick probes would declare it failed meanwhile.
            config = CONFIG | {"gossip_wan": {"probe_interval": "5s", "probe_timeout": "3s"}} if any(binaries) else CONFIG
            first = Site(binary, tmp_path, "dc1", "127.1", kind, servers=servers, server_binary=binaries[0], config=config)
            stack.enter_context(first.cluster)
            first.first_gateway = first.gateway(Meta=EXPOSED)
            second = Site(binary, tmp_path, "dc2", "127.2", kind, servers=servers, server_binary=binaries[1], primary="dc1",
                          config=config | {"primary_gateways": [first.wan_address()]})
            stack.enter_context(second.cluster)
            second.first_gateway = second.gateway(Meta=EXPOSED)
            wait_for_calls(first, second)
            return first, second

        yield start


def wait_for_calls(*sites):
    for site, other in sites, reversed(sites):
        wait_until(f"{site.name} writes in {other.name}",
                   lambda site=site, other=other: site.agent.request("PUT", f"/v1/kv/from?dc={other.name}", site.name).status == 200)
        assert other.agent.request("GET", "/v1/kv/from?raw").text == site.name


def statuses(site):
    return [member["Status"] for member in site.cluster.wait_for_leader().get("/v1/agent/members?wan=1")]


def wait_for_members(first, second):
    """A server that was declared failed before its gateway ran may come back only with the WAN's exchange of states, once a minute."""
    alive = [1] * len(first.cluster.servers + second.cluster.servers)
    wait_until("all servers are alive", lambda: statuses(first) == statuses(second) == alive, 3 * DEADLINE)


def use_every_protocol(first, second):
    for site, other in (first, second), (second, first):
        site.agent.cli("snapshot", "save", f"-datacenter={other.name}", "other.snap")
        services = site.agent.get(f"/v1/health/service/consul?dc={other.name}&index=1&wait=1s")
        assert {entry["Node"]["Node"] for entry in services} == {server.name for server in other.cluster.servers}
    # The answers of the other datacenter's servers are gossip packets.
    key = base64.b64encode(b"n" * 32).decode()
    wait_until("a key reaches all servers", lambda: first.agent.request("POST", "/v1/operator/keyring", {"Key": key}).status == 200)
    pools = wait_until("an answer of every server", lambda: second.agent.ask("/v1/operator/keyring", timeout=30))
    [pool] = [pool for pool in pools if pool["WAN"]]
    assert pool["Keys"][key] == len(first.cluster.servers + second.cluster.servers), pool


@pytest.mark.extended
@pytest.mark.duration(45)
def test_calls_and_traffic_outlive_a_leader_and_a_gateway(federate):
    first, second = federate(servers=3)
    wait_for_members(first, second)
    use_every_protocol(first, second)
    assert [state["Datacenter"] for state in second.agent.get("/v1/internal/federation-states")] == ["dc1", "dc2"]
    assert first.agent.get("/v1/internal/federation-state/dc2")["State"]["MeshGateways"][0]["Service"]["ID"] == "gateway-0"

    second.mesh.service("api", 9090)
    first.mesh.service("web", 8080, proxy={"Upstreams": [first.mesh.upstream("api", 9191, Datacenter="dc2", MeshGateway={"Mode": "local"})]})
    first.agent.cli("intention", "create", "web", "api")
    second.sidecar("api")
    first.sidecar("web")
    api = first.mesh.at(9191)
    wait_until("web reaches api", lambda: who(api) == "api")
    with Traffic(api):
        for site in first, second:
            site.cluster.wait_for_leader().kill()
            wait_for_calls(first, second)

    for site in first, second:
        site.gateway(1, Meta=EXPOSED)
    wait_until("both know all gateways", lambda: all(
        [len(found) for found in site.agent.get("/v1/internal/federation-states/mesh-gateways").values()] == [2, 2]
        for site in (first, second)))
    for site in first, second:
        site.first_gateway.process.kill()
    wait_for_calls(first, second)
    wait_until("web reaches api", lambda: all(who(api) == "api" for _ in range(20)))


@pytest.mark.extended
@builtin_only
@pytest.mark.duration(25)
@pytest.mark.parametrize("place", [0, 1], ids=["as_primary", "as_secondary"])
def test_consul_federates_with_us(federate, consul, place):
    first, second = federate(binaries=[consul if number == place else None for number in range(2)])
    wait_for_members(first, second)
    use_every_protocol(first, second)


@pytest.mark.extended
@builtin_only
@pytest.mark.duration(25)
def test_snapshots_of_consul_arrive_whole(federate, consul):
    first, second = federate(binaries=[None, consul])
    # More than the kernel sends at once, so that a reset of the connection would discard the rest.
    for number in range(4):
        second.agent.put(f"/v1/kv/large/{number}", os.urandom(500_000))
    for number in range(80):
        response = first.agent.request("GET", "/v1/snapshot?dc=dc2")
        assert response.status == 200, f"save {number}: {response.text}"
        assert len(gzip.decompress(response.body)) > 2_000_000


@builtin_only
@pytest.mark.duration(20)
def test_strangers_cannot_gossip_and_a_lost_gateway_is_diagnosed(federate):
    first, second = federate()
    server = first.cluster.servers[0]
    context = ssl.create_default_context(cafile=first.agent.config["ca_file"])
    context.load_cert_chain(first.agent.config["cert_file"], first.agent.config["key_file"])
    context.set_alpn_protocols(["consul/wan-gossip/packet"])
    with context.wrap_socket(socket.create_connection((server.ip, 8300)), server_hostname="server.dc1.consul"):
        wait_until("the refusal", lambda: "not a server certificate" in server.process.output())
    assert "primary_gateways" in server.cli("join", "-wan", second.cluster.servers[0].ip, check=False).stderr

    second.first_gateway.process.kill()
    wait_until("the diagnosis", lambda: f"server.dc2.consul: through the mesh gateway {first.mesh.at(8443)}"
               in " ".join(server.cli("operator", "diagnose", check=False).stdout.split()))
    # The secondary needs no gateway of its own to reach the primary.
    wait_until("dc2 writes in dc1", lambda: second.agent.request("PUT", "/v1/kv/late?dc=dc1", "x").status == 200)
    second.gateway(Meta=EXPOSED)
    wait_for_calls(first, second)
