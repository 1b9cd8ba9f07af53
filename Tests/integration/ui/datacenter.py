"""An agent with access control and a small shop in its catalog. Nothing runs at the addresses, and nothing connects to them."""
import contextlib
import http.server
import json
import socketserver
from collections.abc import Iterator, Sequence
from email.message import Message
from typing import Any

from harness import Agent

MANAGEMENT = "e8a1c0de-5eed-4a11-9b00-0000000000a1"
IP = "127.79.0.1"
CONFIG = {
    "acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": MANAGEMENT, "agent": MANAGEMENT}},
    "log_level": "warn",
    "ui_config": {
        "metrics_provider": "prometheus",
        "metrics_proxy": {"base_url": f"http://{IP}:9090", "add_headers": [{"name": "X-Scope", "value": "shop"}]},
        "dashboard_url_templates": {"service": "https://grafana.example/d?service={{Service.Name}}&dc={{Datacenter}}"}},
}
READING = """service_prefix "" {
  policy     = "read"
  intentions = "read"
}
node_prefix "" { policy = "read" }
key_prefix "" { policy = "read" }
"""


class Prometheus(socketserver.ThreadingTCPServer):
    """Has the same figures for every query, and keeps the path and the headers of each."""
    allow_reuse_address = True
    daemon_threads = True

    def __init__(self) -> None:
        super().__init__((IP, 9090), Query)
        self.requests: list[tuple[str, Message]] = []


class Query(http.server.BaseHTTPRequestHandler):
    server: Prometheus

    def do_GET(self) -> None:
        self.server.requests.append((self.path, self.headers))
        value = "38" if "quantile" in self.path else "0.6" if "rq_xx" in self.path else "120"
        sample = {"metric": {"consul_source_service": "web", "consul_destination_service": "api",
                             "consul_destination_service_subset": "v1"}, "value": [0, value]}
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"data": {"result": [sample]}}).encode())

    def log_message(self, *_: object) -> None:
        pass


class Datacenter:
    """Fills the catalog of a running agent."""

    def __init__(self, agent: Agent) -> None:
        self.agent = agent
        self.url = agent.url
        self.put = agent.put
        self.prometheus = agent.host(Prometheus())
        self._register_services()
        self._write_config_entries()
        for key in "config/api/database", "config/api/features", "config/web/theme", "locks/nightly", "motd":
            self.put(f"/v1/kv/{key}", json.dumps({"host": "postgres.service.consul", "pool": 20, "tls": True}, indent=2))
        self.session = self.put("/v1/session/create", {"Name": "nightly job"})["ID"]
        self.policy = self.put("/v1/acl/policy", {"Name": "read-only", "Description": "For dashboards", "Rules": READING})["ID"]
        self.role = self.put("/v1/acl/role", {"Name": "observer", "Policies": [{"Name": "read-only"}]})["ID"]
        self.reader = self.put("/v1/acl/token", {"Description": "Wall dashboard", "Policies": [{"Name": "read-only"}]})

    def find(self, path: str) -> Any:
        """What the agent answers; None for what does not exist."""
        response = self.agent.request("GET", path)
        assert response.status in (200, 404), f"{path}: {response.text}"
        if response.status == 404:
            return None
        return response.body if path.endswith("?raw") else response.json()

    def value(self, key: str) -> Any:
        return self.find(f"/v1/kv/{key}?raw")

    def instance(self, name: str, number: int = 1, status: str = "passing", output: str = "HTTP GET /health: 200 OK",
                 tags: Sequence[str] = (), upstreams: Sequence[str] | None = None, version: str = "v1") -> None:
        node, identifier = {"Node": f"app-{number}", "Address": f"192.0.2.{number}"}, f"{name}-{number}"
        self.put("/v1/catalog/register", {
            **node, "Service": {"Service": name, "ID": identifier, "Port": 8080, "Tags": list(tags), "Meta": {"version": version}},
            "Check": {"CheckID": f"health:{identifier}", "Name": "HTTP health", "ServiceID": identifier, "Status": status, "Output": output}})
        if upstreams is not None:
            listed = [{"DestinationName": to, "LocalBindPort": 9000 + place} for place, to in enumerate(upstreams)]
            self.put("/v1/catalog/register", {**node, "Service": {
                "Kind": "connect-proxy", "Service": f"{name}-sidecar-proxy", "ID": f"{identifier}-sidecar-proxy", "Port": 21000,
                "Meta": {"version": version},
                "Proxy": {"DestinationServiceName": name, "DestinationServiceID": identifier, "Upstreams": listed}}})

    def _register_services(self) -> None:
        for number in 1, 2, 3:
            self.instance("web", number, tags=["v3", "public"], upstreams=["api"])
            self.instance("api", number, tags=["v1"], upstreams=["payments", "search", "accounts"])
            for name in "payments", "search", "accounts":
                self.instance(name, number, tags=["v2"], upstreams=[])
            self.put("/v1/coordinate/update", {
                "Node": f"app-{number}", "Coord": {"Vec": [number / 2000] + [0] * 7, "Error": 0.1, "Height": 1e-5, "Adjustment": 0}})
        self.instance("payments", 3, "critical", 'Get "http://192.0.2.3:8080/health": connection refused', ["v2"])
        self.instance("search", 2, "warning", "disk 91% full", ["v2"])
        self.instance("reports", upstreams=["api"])
        for name in "postgres", "redis", "mailer", "grafana":
            self.instance(name, tags=["primary"])

    def _write_config_entries(self) -> None:
        for entry in (
            {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}},
            {"Kind": "service-resolver", "Name": "api", "Failover": {"v1": {"Datacenters": ["dc2"]}},
             "Subsets": {name: {"Filter": f"Service.Meta.version == {name}"} for name in ("v1", "v2")}},
            {"Kind": "service-splitter", "Name": "api", "Splits": [{"Weight": 90, "ServiceSubset": "v1"}, {"Weight": 10, "ServiceSubset": "v2"}]},
            {"Kind": "service-router", "Name": "api", "Routes": [{"Match": {"HTTP": {"PathPrefix": "/find"}}, "Destination": {"Service": "search"}}]},
            {"Kind": "service-intentions", "Name": "api", "Sources": [
                {"Name": "web", "Action": "allow", "Description": "The storefront"}, {"Name": "reports", "Action": "deny"}]},
            {"Kind": "service-intentions", "Name": "payments", "Sources": [
                {"Name": "api", "Permissions": [{"Action": "allow", "HTTP": {"PathPrefix": "/charge"}}]}]},
            {"Kind": "service-intentions", "Name": "*", "Sources": [{"Name": "api", "Action": "allow"}]},
            {"Kind": "exported-services", "Name": "default", "Services": [{"Name": "search", "Consumers": [{"Peer": "east"}]}]},
        ):
            self.put("/v1/config", entry)


@contextlib.contextmanager
def seeded_datacenter(binary: str) -> Iterator[Datacenter]:
    with Agent(binary, IP, CONFIG, name="server-1", token=MANAGEMENT) as agent:
        yield Datacenter(agent)
