"""The kinds of churn. Each creates something with a name that was never used before, uses it, and removes it.

A cycle is a generator that yields the seconds until its next step, so one thread keeps hundreds of them going.
"""
import contextlib
import queue
import re
import socket
import struct
import subprocess
from collections.abc import Callable, Generator, Iterator
from pathlib import Path
from typing import Any, NamedTuple, Self

import grpc  # type: ignore[import-untyped]
from envoy.service.discovery.v3.discovery_pb2 import (  # type: ignore[import-untyped]
    DeltaDiscoveryRequest,
    DeltaDiscoveryResponse,
)
from harness import DEADLINE, Agent
from harness.client import Response
from harness.secured import ClientFiles
from mesh.simulated_envoy import CLUSTERS, ENDPOINTS, LISTENERS, METHOD, envoy_node

from .data import address

Cycle = Generator[float, None, None]

GRPC_PORT = 8503
# The shortest that Consul accepts by default, in seconds.
SESSION_TTL = 10


class Features(NamedTuple):
    """What older releases of Consul lack."""

    intention_entries: bool
    # The delta protocol of xDS, on `ports.grpc_tls`.
    xds: bool
    # Histories and last good answers, which only Proconsul has.
    histories: bool

    @classmethod
    def of(cls, binary: str) -> Self:
        text = subprocess.check_output([binary, "version"], text=True)
        found = re.search(r"Consul v(\d+)\.(\d+)", text)
        assert found, f"{binary} does not print a version of Consul"
        version = int(found[1]), int(found[2])
        return cls(intention_entries=version >= (1, 9), xds=version >= (1, 14), histories="Proconsul" in text)


class Programs:
    """The programs on a machine, which all talk to its client agent."""

    def __init__(self, agent: Agent, files: ClientFiles, features: Features) -> None:
        self.agent = agent
        self.connection = agent.client()
        self.features = features
        self.credentials = grpc.ssl_channel_credentials(*(Path(file).read_bytes() for file in (files.ca, files.key, files.certificate)))

    def request(self, method: str, path: str, body: object = None, *, token: str = "", status: int = 200) -> Response:
        response = self.connection.call(method, path, body, headers={"X-Consul-Token": token} if token else None)
        assert response.status == status, f"{method} {path} was answered with {response.status} {response.text}"
        return response

    def get(self, path: str, *, token: str = "", status: int = 200) -> Response:
        return self.request("GET", path, token=token, status=status)

    def put(self, path: str, body: object = None) -> Any:
        return self.request("PUT", path, body).json()

    def delete(self, path: str) -> None:
        self.request("DELETE", path)

    @contextlib.contextmanager
    def watch(self, path: str, *, token: str = "", status: int = 200) -> Iterator[None]:
        """Reads a path and blocks on it. The caller disconnects at the end of the block, without waiting for a response."""
        index = self.get(path, token=token, status=status).consul_index
        target = f"{path}{'&' if '?' in path else '?'}index={index}&wait=10m"
        with socket.create_connection((self.agent.ip, self.agent.port), DEADLINE) as caller:
            caller.sendall(f"GET {target} HTTP/1.1\r\nHost: consul\r\nX-Consul-Token: {token or self.agent.token}\r\n\r\n".encode())
            yield

    def resolve(self, name: str, *, exists: bool) -> None:
        """Asks for the SRV records of a name."""
        labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
        with socket.socket(type=socket.SOCK_DGRAM) as resolver:
            resolver.settimeout(DEADLINE)
            resolver.sendto(struct.pack(">6H", 1, 0, 1, 0, 0, 0) + labels + struct.pack(">BHH", 0, 33, 1), (self.agent.ip, 8600))
            code = resolver.recv(4096)[3] & 15
        assert code == (0 if exists else 3), f"DNS answered {name} with code {code}"

    @contextlib.contextmanager
    def envoy(self, proxy: str) -> Iterator[None]:
        """A stream on a connection of its own, which has received and acknowledged the proxy's configuration."""
        requests: queue.SimpleQueue[Any] = queue.SimpleQueue()
        options = [("grpc.use_local_subchannel_pool", 1)]
        with grpc.secure_channel(f"{self.agent.ip}:{GRPC_PORT}", self.credentials, options) as channel:
            method = channel.stream_stream(METHOD, request_serializer=DeltaDiscoveryRequest.SerializeToString,
                                           response_deserializer=DeltaDiscoveryResponse.FromString)
            requests.put(DeltaDiscoveryRequest(type_url=CLUSTERS, node=envoy_node(proxy)))
            responses = method(iter(requests.get, None), metadata=[("x-consul-token", self.agent.token)], timeout=DEADLINE)
            try:
                while True:
                    response = next(responses)
                    requests.put(DeltaDiscoveryRequest(type_url=response.type_url, response_nonce=response.nonce))
                    if response.type_url == LISTENERS:
                        break
                    if response.type_url == CLUSTERS:
                        names = [resource.name for resource in response.resources if resource.name != "local_app"]
                        requests.put(DeltaDiscoveryRequest(type_url=ENDPOINTS, resource_names_subscribe=names))
                        requests.put(DeltaDiscoveryRequest(type_url=LISTENERS))
                yield
            finally:
                requests.put(None)
                responses.cancel()


def services(programs: Programs, number: int) -> Cycle:
    """A service of the agent, with a TTL check and a check of another kind, which examines the agent itself and need not pass."""
    name = f"app-{number}"
    agent = programs.agent
    others = [
        {"HTTP": f"{agent.url}/v1/status/leader?from={name}", "Interval": "2s"},
        {"TCP": f"{agent.ip}:{agent.port}", "Interval": "2s"},
        {"GRPC": f"{agent.ip}:{GRPC_PORT}/{name}", "GRPCUseTLS": True, "TLSSkipVerify": True, "Interval": "2s"},
        {"AliasNode": agent.name, "AliasService": f"app-{number - 1}"},
    ]
    checks = [{"CheckID": f"{name}-ttl", "TTL": "1h", "DeregisterCriticalServiceAfter": "1h"}, others[number % len(others)]]
    programs.put("/v1/agent/service/register", {"Name": name, "Port": 8000, "Tags": [f"v{number}"], "Checks": checks})
    yield 1
    programs.put(f"/v1/agent/check/pass/{name}-ttl?note=cycle-{number}")
    yield 3
    programs.put(f"/v1/agent/service/deregister/{name}")


def discovery(programs: Programs, number: int) -> Cycle:
    """A service on a node of its own, which is looked up in every way that does not block."""
    name = f"job-{number}"
    node = f"machine-{number}"
    programs.put("/v1/catalog/register", {"Node": node, "Address": address(number % 50_000), "Service": {"Service": name, "Port": 80},
                                          "Check": {"Name": "ready", "Status": "passing", "ServiceID": name}})
    yield 2
    programs.resolve(f"{name}.service.consul", exists=True)
    programs.resolve(f"no-{name}.service.consul", exists=False)
    programs.get(f"/v1/health/service/{name}?stale&passing")
    programs.get(f"/v1/catalog/service/{name}?stale")
    programs.get(f"/v1/catalog/node/{node}?stale&filter=Service+%3D%3D+%22{name}%22")
    yield 1
    programs.put("/v1/catalog/deregister", {"Node": node})


def watches(programs: Programs, number: int) -> Cycle:
    """Blocking queries for a key and a service that never appear."""
    with programs.watch(f"/v1/kv/awaited/{number}", status=404), programs.watch(f"/v1/health/service/awaited-{number}"):
        yield 3


def cached(programs: Programs, number: int) -> Cycle:
    """The same through the agent's cache, which goes on following what it was asked for."""
    with programs.watch(f"/v1/{'health' if number % 2 else 'catalog'}/service/cached-{number}?cached"):
        yield 3


def sessions(programs: Programs, number: int) -> Cycle:
    """A session that holds a lock. Every other one is destroyed, and the rest expire."""
    session = programs.put("/v1/session/create", {"Name": f"holder-{number}", "TTL": f"{SESSION_TTL}s", "Behavior": "delete"})["ID"]
    assert programs.put(f"/v1/kv/locks/{number}?acquire={session}", "held"), "a new lock was not acquired"
    yield 1
    programs.put(f"/v1/session/{'renew' if number % 2 else 'destroy'}/{session}")


def keys(programs: Programs, number: int) -> Cycle:
    """A key, deleted by its name or with its folder."""
    folder = f"/v1/kv/jobs/{number}/"
    programs.put(f"{folder}state", "x" * 256)
    programs.get(f"{folder}state")
    yield 2
    programs.delete(f"{folder}state" if number % 2 else f"{folder}?recurse")


def tokens(programs: Programs, number: int) -> Cycle:
    """A token with a policy of its own, used at the agent, in its cache and at the servers, and once more after its deletion."""
    rules = f'key_prefix "team-{number}/" {{ policy = "read" }} service "consul" {{ policy = "read" }}'
    policy = programs.put("/v1/acl/policy", {"Name": f"team-{number}", "Rules": rules})["ID"]
    token = programs.put("/v1/acl/token", {"Policies": [{"ID": policy}]})
    yield 2
    programs.get("/v1/agent/services", token=token["SecretID"])
    programs.get("/v1/catalog/service/consul?cached", token=token["SecretID"])
    programs.get(f"/v1/kv/team-{number}/key", token=token["SecretID"], status=404)
    yield 1
    programs.delete(f"/v1/acl/token/{token['AccessorID']}")
    programs.delete(f"/v1/acl/policy/{policy}")
    yield 1
    programs.get("/v1/acl/token/self", token=token["SecretID"], status=403)


def proxies(programs: Programs, number: int) -> Cycle:
    """A service with a sidecar, a leaf certificate and an Envoy. Its upstream is the service of the cycle before."""
    name = f"meshed-{number}"
    upstream = {"DestinationName": f"meshed-{number - 1}", "LocalBindPort": 9191}
    # Without a check of its own, a sidecar gets one that connects to its port.
    sidecar = {"Proxy": {"Upstreams": [upstream]}, "Check": {"TTL": "1h", "Status": "passing"}}
    programs.put("/v1/agent/service/register", {"Name": name, "Port": 8000, "Connect": {"SidecarService": sidecar}})
    programs.get(f"/v1/agent/connect/ca/leaf/{name}")
    with programs.envoy(f"{name}-sidecar-proxy") if programs.features.xds else contextlib.nullcontext():
        yield 5
    programs.put(f"/v1/agent/service/deregister/{name}")


def config_entries(programs: Programs, number: int) -> Cycle:
    """Defaults, a resolver and an intention for a service, and what follows from them."""
    name = f"configured-{number}"
    entries: list[dict[str, object]] = [{"Kind": "service-defaults", "Protocol": "http"},
                                        {"Kind": "service-resolver", "ConnectTimeout": "3s"}]
    if programs.features.intention_entries:
        entries.append({"Kind": "service-intentions", "Sources": [{"Name": f"caller-{number}", "Action": "allow"}]})
    for entry in entries:
        programs.put("/v1/config", {"Name": name, **entry})
    programs.get(f"/v1/discovery-chain/{name}")
    programs.get(f"/v1/connect/intentions/check?source=caller-{number}&destination={name}")
    yield 3
    for entry in reversed(entries):
        programs.delete(f"/v1/config/{entry['Kind']}/{name}")


def events(programs: Programs, number: int) -> Cycle:
    """A user event."""
    programs.put(f"/v1/event/fire/deploy-{number}", "x" * 100)
    yield 1
    programs.get(f"/v1/event/list?name=deploy-{number}")


class Kind(NamedTuple):
    cycle: Callable[[Programs, int], Cycle]
    # Cycles that begin in a second.
    rate: float


KINDS = [
    Kind(services, 1),
    Kind(discovery, 1),
    Kind(watches, 1.5),
    Kind(cached, 1.5),
    Kind(sessions, 1),
    Kind(keys, 2),
    Kind(tokens, 0.5),
    Kind(proxies, 0.3),
    Kind(config_entries, 0.3),
    Kind(events, 0.3),
]
