"""Agents that bind to an IPv6 address, and ranges of virtual IPs."""
import json
import socket
import subprocess

import dns.message
import dns.query
import pytest
from harness import Agent, Cluster, program, wait_until

from .calls import who
from .services import Answering, Service
from .test_transparent import NETWORK, PROXY_USER, user  # noqa: F401

# Nobody answers at the router: what is not redirected gets lost.
IPV6_NETWORK = """
    ip address add fd78::2/64 dev eth0 nodad
    ip -6 route add default via fd78::1"""


class IPv6Service(Service):
    address_family = socket.AF_INET6


@pytest.fixture
def mesh(own_network, start_mesh):
    subprocess.run(["sh", "-ec", NETWORK + IPV6_NETWORK], check=True)
    return start_mesh({"bind_addr": "fd78::2", "client_addr": "127.0.0.1 ::1"}, "127.0.0.1")


def register(mesh, name, port, **proxy):
    """With no address anywhere, and with the sidecar's default checks."""
    mesh.agent.put("/v1/agent/service/register", {"Name": name, "Port": port, "Connect": {"SidecarService": {"Proxy": proxy}}})


def addresses(agent, name, kind):
    response = dns.query.udp(dns.message.make_query(name, kind), agent.ip, timeout=5, port=8600)
    return [str(record) for records in response.answer for record in records]


@pytest.mark.extended
@pytest.mark.duration(15)
def test_applications_use_either_loopback_address(mesh, user):  # noqa: F811
    program("nft", "Debian: nftables")
    mesh.agent.host(Service(("127.0.0.1", 9004), Answering, "four"))
    mesh.agent.host(IPv6Service(("::1", 9006), Answering, "six"))
    register(mesh, "four", 9004)
    register(mesh, "six", 9006)
    upstreams = [{"DestinationName": "four", "LocalBindPort": 9194}, {"DestinationName": "six", "LocalBindPort": 9196}]
    register(mesh, "web", 8080, Mode="transparent", Upstreams=upstreams)
    for service in "four", "six":
        mesh.proxy("-sidecar-for", service)
    wait_until("the proxy is ready", mesh.begin_proxy("-sidecar-for", "web", wrapper=user).is_ready)
    for service, port in ("four", 9194), ("six", 9196):
        wait_until(f"the sidecar of {service} passes", lambda name=service: mesh.agent.get(f"/v1/health/connect/{name}?passing"))
        for host in "127.0.0.1", "[::1]":
            wait_until(f"{host} leads to {service}", lambda at=f"{host}:{port}", name=service: who(at) == name)

    assert addresses(mesh.agent, "six.virtual.consul", "A") == ["240.0.0.2"]
    assert addresses(mesh.agent, "six.virtual.consul", "AAAA") == ["2000::2"]
    mesh.consul("connect", "redirect-traffic", f"-proxy-uid={PROXY_USER}", "-proxy-id=web-sidecar-proxy", "-consul-dns-ip=::1",
                "-consul-dns-port=8600")
    wait_until("both virtual addresses lead to the service", lambda: who("[2000::2]:80") == who("240.0.0.2:80") == "six")
    response = dns.query.udp(dns.message.make_query("four.virtual.consul", "AAAA"), "::1", timeout=5, port=53)
    assert str(response.answer[0][0]) == "2000::1"


def test_a_sidecar_on_a_host_without_the_ipv6_loopback_address_serves_ipv4(own_network, start_mesh):
    subprocess.run(["sh", "-ec", NETWORK + IPV6_NETWORK + "; ip address delete ::1/128 dev lo"], check=True)
    mesh = start_mesh({"bind_addr": "fd78::2"}, "127.0.0.1")
    mesh.service("api", 9090)
    register(mesh, "web", 8080, Upstreams=[{"DestinationName": "api", "LocalBindPort": 9191}])
    mesh.sidecars("api", "web")
    wait_until("web reaches api", lambda: who("127.0.0.1:9191") == "api")


@pytest.mark.parametrize(("client_addr", "grpc_host"), [("127.0.0.1 ::1", "::1"), ("127.0.0.1", "127.0.0.1")])
def test_envoy_defaults_to_ipv6_where_the_agent_listens_there(own_network, binary, client_addr, grpc_host):
    with Agent(binary, config={"bind_addr": "::1", "client_addr": client_addr}) as agent:
        agent.cli_variables["CONSUL_GRPC_ADDR"] = ""
        agent.put("/v1/agent/service/register", {"Name": "web", "Port": 80, "Connect": {"SidecarService": {}}})
        bootstrap = json.loads(agent.cli("connect", "envoy", "-sidecar-for", "web", "-bootstrap").stdout)
    assert bootstrap["admin"]["address"]["socket_address"] == {"address": "::1", "port_value": 19000}
    assert f'"address": "{grpc_host}"' in json.dumps(bootstrap["static_resources"]["clusters"][0])


@pytest.mark.extended
@pytest.mark.duration(15)
def test_servers_with_different_ranges_assign_the_same_addresses(binary):
    cluster = Cluster(binary, "127.80", servers=2)
    ranges = {server.ip: f"10.{number}.0." for number, server in enumerate(cluster.servers, 1)}
    for server in cluster.servers:
        server.config["connect"] = {"virtual_ip_cidr_v4": ranges[server.ip] + "0/24"}

    def assert_address(service, expected):
        cluster.wait_for_leader().put("/v1/agent/service/register", {"Name": service, "Port": 80, "Connect": {"Native": True}})
        for server in cluster.servers:
            wait_until(f"{server.name} has {expected}", lambda at=server: addresses(at, f"{service}.virtual.consul", "A") == [expected])

    with cluster:
        first = cluster.wait_for_leader()
        assert_address("old", ranges[first.ip] + "1")
        first.cli("operator", "raft", "transfer-leader")
        second = wait_until("the other server leads", lambda: (leader := cluster.leader()) is not first and leader)
        assert_address("new", ranges[second.ip] + "2")
        assert_address("old", ranges[first.ip] + "1")
