"""Runs one mesh after the other on the same server, client agent and proxies, with ACLs.

Starting a dozen proxies would take longer than testing a mesh. So the proxies stay, and are registered again for each mesh,
under new service names and on a new address. Nothing that an agent or a proxy remembers then applies to the new mesh, and it
is known when that has arrived: entries are written first, then instances, then their callers, so the first configuration that a
proxy gets for its new name is the final one, and it has that once it listens on its new address.
"""
import contextlib
import json
import socket
from typing import Any, Self

from harness import Agent, get, wait_until
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN, create_token

from ..mesh import Kind, Mesh, Proxy
from ..services import Service
from .placement import Placement
from .scenario import PREFIX, Answer, Entry, Instance, Request, Scenario
from .traffic import Recorder, call

PROXY_RULES = 'mesh = "read" service_prefix "" { policy = "write" } node_prefix "" { policy = "read" } agent_prefix "" { policy = "read" }'
EVERYWHERE = ' namespace_prefix "" { service_prefix "" { policy = "write" } node_prefix "" { policy = "read" } }'
# The entries whose names cannot change.
GLOBAL_ENTRIES = [("mesh", "mesh"), ("proxy-defaults", "global")]
# The patterns that tag Envoy's metrics would cost it 0.2 s for each new cluster.
UNTAGGED_METRICS = {"envoy_stats_config_json": '{"use_all_default_tags": false}'}
FIRST_INSTANCE_PORT = 7000
FIRST_PROXY_PORT = 7100
FIRST_GATEWAY_PORT = 7200
GATEWAYS = ["terminating-gateway", "ingress-gateway", "api-gateway"]


class Testbed:
    __test__ = False

    def __init__(self, binary: str, kind: Kind, default: str, network: int, placement: Placement) -> None:
        """All addresses begin with 127.`network`."""
        self.kind = kind
        self.network = network
        config = {**ACCESS_CONTROL, "log_level": "warn", **({"default_intention_policy": "allow"} if default == "allow" else {})}
        self._placement = placement
        if placement.names:
            config["tenancy"] = {"enabled": True}
        authority = {"connect": {"enabled": True, "ca_config": {"csr_max_per_second": 0}}}
        self.server = Agent(binary, f"127.{network}.0.1", config | authority, token=ROOT_TOKEN)
        client = {"ports": {"grpc": 8502}, "start_join": [self.server.ip]}
        self.agent = Agent(binary, f"127.{network}.0.2", config | client, mode="client", token=ROOT_TOKEN)
        self._mesh = Mesh(self.agent, kind)
        self._options = UNTAGGED_METRICS if kind == "envoy" else {}
        self._stack = contextlib.ExitStack()
        self._token = ""
        self._proxies: dict[str, Proxy] = {}
        self._instance_ports: dict[str, int] = {}
        self._written: list[Entry] = []
        self._callers: list[Entry] = []
        self._count = 0
        # The proxies of the current mesh by their namespaces and ids: the arguments that start them, and the ports on which they listen.
        self._expected: dict[str, tuple[list[str], list[int]]] = {}

    def __enter__(self) -> Self:
        with self._stack as stack:
            stack.enter_context(self.server)
            stack.enter_context(self.agent)
            wait_until("the client agent has joined", lambda: self.agent.ask(f"/v1/catalog/node/{self.agent.name}"))
            for name in self._placement.names:
                self.agent.put("/v1/namespace", {"Name": name})
            self._token = create_token(self.agent, PROXY_RULES + EVERYWHERE * bool(self._placement.names))
            self._stack = stack.pop_all()
        return self

    def __exit__(self, kind: type[BaseException] | None, problem: BaseException | None, _: object) -> None:
        self._stack.__exit__(kind, problem, None)

    @property
    def ip(self) -> str:
        """That of the current mesh."""
        return f"127.{self.network}.{self._count // 250 % 250 + 1}.{self._count % 250 + 1}"

    @property
    def _prefix(self) -> str:
        return f"m{self._count}-"

    def ask(self, request: Request) -> Answer:
        sent = self._placement.host(request.host)
        answer = call(self.ip, request._replace(host=sent.replace(PREFIX, self._prefix)))
        host = answer.host.replace(self._prefix, PREFIX)
        return answer._replace(host=request.host if host == sent else host, caller=answer.caller.replace(self._prefix, PREFIX))

    def deploy(self, mesh: Scenario) -> None:
        """Replaces the current mesh, and returns when all proxies have the new one."""
        self._remove_entries(mesh)
        self._count += 1
        self._expected = {}
        self._callers = []
        for entry in mesh.entries:
            self._put("/v1/config", self._placement.entry(entry))
            if entry["Kind"] not in dict(GLOBAL_ENTRIES):
                self._written.append(entry)
        for instance in mesh.instances:
            if instance.is_outside:
                self._register_outside(instance)
        for gateway in mesh.all("terminating-gateway"):
            self._register_gateway("terminating-gateway", gateway["Name"], [])
        for instance in mesh.instances:
            if not instance.is_outside:
                self._register_instance(instance)
        wait_until("the catalog has the instances", lambda: self._is_in_catalog(mesh))
        wait_until("the routes are bound", lambda: self._are_routes_bound(mesh))
        self._register_callers(mesh)
        for identifier, (arguments, _) in self._expected.items():
            if identifier not in self._proxies:
                self._proxies[identifier] = self._mesh.begin_proxy(*arguments, f"-token={self._token}")
        for identifier in self._expected:
            wait_until(f"{identifier} has its configuration", lambda: self._has_arrived(identifier))  # noqa: B023 - It is called at once.

    # Writing

    def _put(self, path: str, body: Entry) -> None:
        self.agent.put(path, json.dumps(body).replace(PREFIX, self._prefix))

    def _get(self, path: str) -> Any:
        return self.agent.get(path.replace(PREFIX, self._prefix))

    def _remove_entries(self, successor: Scenario) -> None:
        # Or the agent would configure the callers anew after each deletion.
        for caller in self._callers:
            self._register_sidecar(caller, "passing", [])
        while self._written:
            entry = self._written.pop()
            name = entry["Name"].replace(PREFIX, self._prefix)
            self.agent.call("DELETE", f"/v1/config/{entry['Kind']}/{name}?{self._placement.query(entry['Name'])}")
        for kind, name in GLOBAL_ENTRIES:
            if not successor.all(kind):
                self.agent.call("DELETE", f"/v1/config/{kind}/{name}")

    def _service(self, instance: Instance) -> Entry:
        """Starts the instance if it is new."""
        if instance.id not in self._instance_ports:
            port = self._instance_ports[instance.id] = FIRST_INSTANCE_PORT + len(self._instance_ports)
            self.agent.host(Service((self.agent.ip, port), Recorder, instance.id))
        return {"ID": instance.id, "Address": self.agent.ip, "Port": self._instance_ports[instance.id], "Tags": instance.tags,
                "Meta": {"version": instance.version}, "Weights": dict(zip(("Passing", "Warning"), instance.weights, strict=True))}

    def _register_outside(self, instance: Instance) -> None:
        self._put(f"/v1/catalog/register?{self._placement.query(instance.service)}", {
            "Node": "outside", "Address": self.agent.ip, "Service": {"Service": instance.service, **self._service(instance)},
            "Check": {"CheckID": instance.id, "Name": "health", "ServiceID": instance.id, "Status": instance.health}})

    def _expect(self, name: str, identifier: str, arguments: list[str], ports: list[int], has_own_port: bool) -> int:
        """Returns the port of the proxy's registration."""
        own = FIRST_PROXY_PORT + len(self._expected)
        namespace = self._placement.of(name)
        arguments = [*arguments, f"-proxy-id={identifier}", f"-namespace={namespace}"]
        self._expected[f"{namespace}/{identifier}"] = arguments, [*ports, own] if has_own_port else ports
        return own

    def _register_sidecar(self, service: Entry, health: str, upstreams: list[Entry]) -> None:
        port = self._expect(service["Name"], f"{service['ID']}-sidecar-proxy", [], [it["LocalBindPort"] for it in upstreams], True)
        check = {"CheckID": f"{PREFIX}{service['ID']}", "Name": "health", "TTL": "24h", "Status": health}
        sidecar = {"Address": self.ip, "Port": port, "Checks": [check], "Weights": service.get("Weights"),
                   "Proxy": {"LocalServiceAddress": self.agent.ip, "Upstreams": upstreams, "Config": self._options}}
        self._put(f"/v1/agent/service/register?replace-existing-checks=true&{self._placement.query(service['Name'])}",
                  {**service, "Connect": {"SidecarService": sidecar}})

    def _register_instance(self, instance: Instance) -> None:
        self._register_sidecar({"Name": instance.service, **self._service(instance)}, instance.health, [])

    def _register_gateway(self, kind: str, name: str, ports: list[int]) -> None:
        # Gateways with listeners report their health at -address.
        address = self._mesh.at(FIRST_GATEWAY_PORT + GATEWAYS.index(kind))
        port = self._expect(name, kind, [f"-gateway={kind.removesuffix('-gateway')}", f"-address={address}"], ports, has_own_port=not ports)
        self._put(f"/v1/agent/service/register?{self._placement.query(name)}",
                  {"Kind": kind, "ID": kind, "Name": name, "Address": self.ip, "Port": port, "Proxy": {"Config": self._options}})

    def _register_callers(self, mesh: Scenario) -> None:
        for owner, kind in {door.owner: door.kind for door in mesh.doors}.items():
            doors = [door for door in mesh.doors if door.owner == owner]
            if kind != "sidecar":
                self._register_gateway(kind, owner, [door.port for door in doors])
                continue
            upstreams = [{"DestinationName": door.upstream, "LocalBindAddress": self.ip, "LocalBindPort": door.port, "Config": door.config,
                          "DestinationNamespace": self._placement.of(door.upstream)} for door in doors]
            self._callers.append({"ID": owner.removeprefix(PREFIX), "Name": owner, "Port": 1})
            self._register_sidecar(self._callers[-1], "passing", upstreams)

    # Signals

    def _is_in_catalog(self, mesh: Scenario) -> bool:
        """Agents synchronise their services and checks with the catalog by themselves."""
        everywhere = self._placement.query("*")
        services = self._get(f"/v1/catalog/node-services/{self.agent.name}?{everywhere}")["Services"] or []
        registered = {f"{service.get('Namespace', '')}/{service['ID']}" for service in services if service["Address"] == self.ip}
        # A sidecar that the current mesh has in another namespace stays registered.
        checks = [check for check in self._get(f"/v1/health/node/{self.agent.name}?{everywhere}")
                  if f"{check.get('Namespace', '')}/{check['ServiceID']}" in registered]
        health = {(check["ServiceID"], check["CheckID"], check["Status"]) for check in checks if check["ServiceID"].startswith("instance")}
        wanted = {(f"{instance.id}-sidecar-proxy", f"{self._prefix}{instance.id}", instance.health)
                  for instance in mesh.instances if not instance.is_outside}
        return registered == set(self._expected) and health == wanted

    def _are_routes_bound(self, mesh: Scenario) -> bool:
        """The leader binds routes to API gateways some time after they are written."""
        routes = {route["Name"].replace(PREFIX, self._prefix) for route in mesh.all("http-route") + mesh.all("tcp-route")}
        bound = self._get(f"/v1/config/bound-api-gateway?{self._placement.query('*')}") if routes else []
        return routes <= {route["Name"] for gateway in bound for listener in gateway["Listeners"] for route in listener.get("Routes") or []}

    def _has_arrived(self, identifier: str) -> bool:
        proxy = self._proxies[identifier]
        assert proxy.process.is_running, f"{identifier} has ended"
        for port in self._expected[identifier][1]:
            with socket.socket() as connection:
                if connection.connect_ex((self.ip, port)):
                    return False
        if self.kind == "builtin":
            return True
        # Envoy opens a listener while its clusters may still wait for their endpoints.
        return get(f"http://{proxy.admin}/stats?filter=^cluster_manager.warming_clusters$")[1].endswith(": 0\n")
