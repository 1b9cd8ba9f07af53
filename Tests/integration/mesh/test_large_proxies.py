"""A large proxy is rebuilt in parts. After any changes it has what one that has just connected gets."""
import random

import pytest
from harness import Agent, wait_until
from harness.secured import create_token, https_cluster

from .calls import who
from .mesh import Mesh
from .simulated_envoy import CLUSTERS, ENDPOINTS, simulated_envoy

SERVICES = 24
PROXIES = {
    "connect-proxy": {"Proxy": {"DestinationServiceName": "web", "Mode": "transparent"}},
    "mesh-gateway": {},
    "ingress-gateway": {},
    "api-gateway": {},
}
GATEWAYS = {
    "ingress-gateway": {"Port": 8080, "Protocol": "http", "Services": [{"Name": "*"}]},
    "api-gateway": {"Name": "main", "Port": 8080, "Protocol": "http"},
}


class Datacenter:
    def __init__(self, agent, kind):
        self.agent = agent
        self.kind = kind
        self.configure("proxy-defaults", "global", Config={"protocol": "http"})
        if kind in GATEWAYS:
            self.configure(kind, "proxy", Listeners=[GATEWAYS[kind]])

    def configure(self, kind, name, **fields):
        self.agent.put("/v1/config", {"Kind": kind, "Name": name, **fields})

    def add(self, name, variant):
        sidecar = {"Service": f"{name}-proxy", "Kind": "connect-proxy", "Proxy": {"DestinationServiceName": name}}
        for service in {"Service": name}, sidecar:
            self.agent.put("/v1/catalog/register", {"Node": name, "Address": "192.0.2.1", "Service": {"Port": 8000 + variant, **service}})
        if self.kind == "api-gateway":
            self.configure("http-route", name, Parents=[{"Kind": "api-gateway", "Name": "proxy"}], Hostnames=[f"{name}-{variant}.test"],
                           Rules=[{"Services": [{"Name": name}]}])

    def remove(self, name, _):
        self.agent.put("/v1/catalog/deregister", {"Node": name})
        self.agent.call("DELETE", f"/v1/config/http-route/{name}")

    def resolve(self, name, variant):
        self.configure("service-resolver", name, ConnectTimeout=f"{variant}s", Subsets={f"v{variant}": {"OnlyPassing": True}})

    def forget_resolver(self, name, _):
        self.agent.call("DELETE", f"/v1/config/service-resolver/{name}")

    def set_tls(self, _, variant):
        self.agent.put("/v1/config", {"Kind": "mesh", "TLS": {"Outgoing": {"TLSMinVersion": f"TLSv1_{2 + variant % 2}"}}})


@pytest.mark.extended
@pytest.mark.duration(10)
@pytest.mark.parametrize("kind", PROXIES)
def test_a_connected_proxy_has_what_a_new_one_gets_after_each_change(binary, kind):
    choices = random.Random(kind)
    routes = ["8080"] if kind in GATEWAYS else []
    with Agent(binary, "127.77.0.1") as agent:
        datacenter = Datacenter(agent, kind)
        for number in range(SERVICES):
            datacenter.add(f"service-{number}", 0)
        agent.put("/v1/agent/service/register", {"Name": "proxy", "Kind": kind, "Port": 21000, **PROXIES[kind]})

        def is_like_a_new_one():
            with simulated_envoy(agent, "proxy", routes) as new:
                wait_until("the new one is configured", lambda: {type_ for type_, _ in new.copy()} > {CLUSTERS, ENDPOINTS})
                return connected == new

        with simulated_envoy(agent, "proxy", routes) as connected:
            states = set()
            changes = [datacenter.add, datacenter.resolve] * 5 + [datacenter.remove, datacenter.forget_resolver, datacenter.set_tls] * 2
            choices.shuffle(changes)
            for variant, change in enumerate(changes, 1):
                change(f"service-{choices.randrange(SERVICES - 3, SERVICES + 2)}", variant)
                wait_until(f"the proxy has followed change {variant}", is_like_a_new_one)
                states.add(frozenset(connected.copy().items()))
            assert len(states) >= 6


@pytest.mark.extended
@pytest.mark.duration(20)
def test_a_large_gateway_follows_each_change_on_a_client_agent_with_acls_and_tls(binary, tmp_path, kind):
    with https_cluster(binary, tmp_path, "127.78") as cluster:
        client = cluster.clients[0]
        mesh = Mesh(client, kind)
        datacenter = Datacenter(client, "api-gateway")
        for number in range(SERVICES):
            datacenter.add(f"service-{number}", 0)
        mesh.service("web", 8081)
        datacenter.configure("service-intentions", "web", Sources=[{"Name": "proxy", "Action": "allow"}])
        token = create_token(client, """mesh = "read"
                                        service "proxy" { policy = "write" }
                                        service_prefix "" { policy = "read" }
                                        node_prefix "" { policy = "read" }
                                        agent_prefix "" { policy = "read" }""")
        mesh.sidecars("web")
        mesh.proxy("-gateway=api", "-register", "-service=proxy", f"-address={mesh.ip}:8888", f"-token={token}")

        def route(hostname):
            datacenter.configure("http-route", "web", Parents=[{"Kind": "api-gateway", "Name": "proxy"}], Hostnames=[hostname],
                                 Rules=[{"Services": [{"Name": "web"}]}])

        def answer(hostname):
            return who(mesh.at(8080), headers={"Host": hostname})

        route("old.test")
        wait_until("a new route leads to its service", lambda: answer("old.test") == "web")
        datacenter.remove("service-0", 0)
        wait_until("a deleted route is gone", lambda: answer("service-0-0.test") == 404)
        assert answer("old.test") == "web"
        route("new.test")
        wait_until("a changed route has only its new name", lambda: (answer("old.test"), answer("new.test")) == (404, "web"))
        datacenter.configure("service-intentions", "web", Sources=[{"Name": "proxy", "Action": "deny"}])
        wait_until("a denial holds", lambda: answer("new.test") == 403)
