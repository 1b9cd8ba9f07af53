"""What one more of something costs an agent, beside few and beside ten times as many.

The CPU time includes what follows from a write after its response: the leader's own writes, and the work for connected proxies.
"""
import contextlib
import statistics
import time
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import NamedTuple

from harness import Agent, Client, Process, wait_until
from harness.agent import Config
from mesh.mesh import Mesh
from mesh.simulated_envoy import simulated_envoy

from .agents import single_agent
from .data import address
from .measure import Figures, Run, milliseconds_since

CHANGES = 10
TOKEN = "5c0f3b1e-7d1a-4c55-9f0e-2b8a6d4e9c17"
ACLS: Config = {"primary_datacenter": "dc1", "acl": {"enabled": True, "default_policy": "deny", "tokens": {"master": TOKEN}}}


class Write(NamedTuple):
    path: str
    body: object = None
    method: str = "PUT"


# The writes that add the thing with a number.
Step = Callable[[int], list[Write]]


def _send(client: Client, writes: list[Write]) -> None:
    for write in writes:
        response = client.call(write.method, write.path, write.body)
        assert response.status == 200, f"{write.path}: {response.status} {response.text[:200]}"


def _cpu_ms(process: Process) -> float:
    """By the process's CPU clock (clock_getcpuclockid(3)), since /proc counts in steps of 10 ms."""
    return time.clock_gettime(~process.pid << 3 | 2) * 1000


def _has_work(process: Process) -> bool:
    """Whether a thread runs or waits for a core."""
    for thread in Path(f"/proc/{process.pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            if (thread / "stat").read_text().rsplit(")", 1)[1].split()[0] == "R":
                return True
    return False


def _wait_until_idle(processes: list[Process], quiet: float) -> None:
    """Waits for `quiet` seconds in which the processes use less than a twentieth of a core."""
    deadline = time.monotonic() + 120
    while True:
        before = sum(map(_cpu_ms, processes))
        time.sleep(quiet)
        if sum(map(_cpu_ms, processes)) - before < quiet * 50 and not any(map(_has_work, processes)):
            return
        assert time.monotonic() < deadline, "the agent does not come to rest"


def _received_kb(process: Process) -> float:
    """What the process has read from sockets and files."""
    return int(Path(f"/proc/{process.pid}/io").read_text().split()[1]) / 1000


@dataclass(frozen=True)
class Growth:
    """An agent is filled to a size, and each change is then made several times, one at a time."""

    # The larger size.
    size: int
    fill: Step
    # By the word with which their figures begin.
    changes: dict[str, Step]
    first: list[Write] = field(default_factory=list)
    # The registration of a proxy that is connected meanwhile.
    proxy: dict[str, object] | None = None
    # The route tables that it asks for.
    routes: tuple[str, ...] = ()
    is_built_in: bool = False
    # An older Consul yields no figures. It has the delta protocol of xDS since 1.10.
    since: tuple[int, int] = (1, 8)
    has_acls: bool = False

    def take(self, run: Run) -> Figures:
        figures: Figures = {}
        for size in (self.size // 10, self.size):
            agent = single_agent(run, config=ACLS if self.has_acls else {})
            agent.token = TOKEN if self.has_acls else ""
            with agent:
                wait_until("the agent accepts writes", lambda: agent.request("PUT", "/v1/kv/ready").status == 200)  # noqa: B023
                if tuple(map(int, agent.get("/v1/agent/self")["Config"]["Version"].split(".")[:2])) < self.since:
                    return {}
                figures |= {f"{name}_beside_{size}": value for name, value in self._beside(run, agent, run.size(size)).items()}
        return dict(sorted(figures.items()))

    def _beside(self, run: Run, agent: Agent, size: int) -> Figures:
        with agent.client(timeout=120) as client, contextlib.ExitStack() as stack:
            _send(client, self.first + [write for number in range(size) for write in self.fill(number)])
            processes = [agent.process]
            if self.proxy:
                agent.put("/v1/agent/service/register", {"ID": "proxy", "Name": "proxy", "Port": 21000, **self.proxy})
                if self.is_built_in:
                    processes.append(Mesh(agent).proxy("-proxy-id", "proxy").process)
                else:
                    stack.enter_context(simulated_envoy(agent, "proxy", self.routes))
            _wait_until_idle(processes, quiet=0.2)
            figures: Figures = {}
            for name, change in self.changes.items():
                turns = [self._cost(client, processes, change(size + turn)) for turn in range(run.repeats(CHANGES))]
                figures |= {f"{name}_{figure}": statistics.median(turn[figure] for turn in turns) for figure in turns[0]}
            return figures

    def _cost(self, client: Client, processes: list[Process], writes: list[Write]) -> Figures:
        def counters() -> Figures:
            own = {"cpu_ms": _cpu_ms(processes[0])}
            if not self.is_built_in:
                return own
            return own | {"proxy_cpu_ms": _cpu_ms(processes[1]), "proxy_kb": _received_kb(processes[1])}

        before = counters()
        began = time.monotonic()
        _send(client, writes)
        took = milliseconds_since(began)
        # The built-in proxy pauses for 20 ms before its next request.
        _wait_until_idle(processes, quiet=0.05 if self.is_built_in else 0.015)
        return {"ms": took} | {name: value - before[name] for name, value in counters().items()}


def _entry(kind: str, name: str, **fields: object) -> Write:
    return Write("/v1/config", {"Kind": kind, "Name": name, **fields})


def _instance(name: str, number: int, **fields: object) -> Write:
    service = {"ID": f"{name}-{number}", "Service": name, "Port": 8000, **fields}
    return Write("/v1/catalog/register", {"Node": f"node-{number}", "Address": address(number), "Service": service})


def _sidecar(name: str, number: int) -> Write:
    return _instance(f"{name}-proxy", number, Kind="connect-proxy", Proxy={"DestinationServiceName": name})


def _mesh_service(number: int) -> list[Write]:
    return [_sidecar(f"service-{number}", number)]


def _listed_service(number: int) -> list[Write]:
    """A mesh gateway serves only the services that have an instance under their own name."""
    return [_instance(f"service-{number}", number), *_mesh_service(number)]


def _plain_service(number: int) -> list[Write]:
    return [_instance(f"plain-{number}", number)]


def _mesh_instance(number: int) -> list[Write]:
    return [_sidecar("service-0", number)]


def _unrelated_defaults(number: int) -> list[Write]:
    return [_entry("service-defaults", f"nobody-{number}", Protocol="http")]


def _unrelated_intention(number: int) -> list[Write]:
    return [Write(f"/v1/connect/intentions/exact?source=other&destination=unknown-{number}", {"Action": "deny"})]


def _route(protocol: str, number: int, gateway: str) -> Write:
    services = {"Services": [{"Name": f"service-{number}"}]}
    fields = {"Rules": [services], "Hostnames": [f"host-{number}.test"]} if protocol == "http" else services
    return _entry(f"{protocol}-route", f"route-{number}", Parents=[{"Kind": "api-gateway", "Name": gateway}], **fields)


def _api_gateway(protocol: str, name: str) -> Write:
    return _entry("api-gateway", name, Listeners=[{"Name": "main", "Port": 8080, "Protocol": protocol}])


def _http_route(number: int) -> list[Write]:
    return [_route("http", number, "proxy")]


def _tcp_route(number: int) -> list[Write]:
    return [_api_gateway("tcp", f"gateway-{number}"), _route("tcp", number, f"gateway-{number}")]


def _legacy_source(number: int) -> list[Write]:
    return [Write("/v1/connect/intentions", {"SourceName": f"caller-{number}", "DestinationName": "db", "Action": "allow"}, "POST")]


def _exact_source(number: int) -> list[Write]:
    return [Write(f"/v1/connect/intentions/exact?source=caller-{number}&destination=db", {"Action": "allow"})]


def _all_sources(number: int) -> list[Write]:
    return [_entry("service-intentions", "db", Sources=[{"Name": f"caller-{n}", "Action": "allow"} for n in range(number + 20)])]


def _destination(number: int) -> list[Write]:
    return [Write("/v1/connect/intentions", {"SourceName": "web", "DestinationName": f"db-{number}", "Action": "allow"}, "POST")]


def _resolver(number: int) -> list[Write]:
    return [_entry("service-resolver", f"service-{number}", Failover={"*": {"Service": f"spare-{number}"}})]


def _policy(number: int) -> list[Write]:
    return [Write("/v1/acl/policy", {"Name": f"policy-{number}", "Rules": f'key "{number}" {{ policy = "read" }}'})]


def _token(_: int) -> list[Write]:
    return [Write("/v1/acl/token", {"Policies": [{"Name": "policy-0"}]})]


def _session(_: int) -> list[Write]:
    return [Write("/v1/session/create", {"TTL": "1h", "Checks": [], "NodeChecks": []})]


def _query(number: int) -> list[Write]:
    return [Write("/v1/query", {"Name": f"query-{number}", "Service": {"Service": "web"}}, "POST")]


def _all(*steps: Step) -> Step:
    return lambda number: [write for step in steps for write in step(number)]


ALL_HTTP = _entry("proxy-defaults", "global", Config={"protocol": "http"})
TRANSPARENT: dict[str, object] = {"Kind": "connect-proxy", "Proxy": {"DestinationServiceName": "web", "Mode": "transparent"}}
UNRELATED: dict[str, Step] = {"defaults": _unrelated_defaults, "intention": _unrelated_intention, "plain": _plain_service}
MESH_CHANGES: dict[str, Step] = UNRELATED | {"instance": _mesh_instance, "service": _mesh_service}

HTTP_ROUTES = Growth(400, _http_route, {"route": _http_route, "defaults": _unrelated_defaults},
                     [ALL_HTTP, _api_gateway("http", "proxy")], since=(1, 15))
TCP_ROUTES = Growth(400, _tcp_route, {"route": _tcp_route}, since=(1, 15))
RESOLVERS = Growth(2000, _resolver, {"resolver": _resolver, "defaults": _unrelated_defaults})
SOURCES = Growth(1000, _exact_source, {"exact": _exact_source, "entry": _all_sources}, since=(1, 9))
LEGACY_SOURCES = Growth(1000, _legacy_source, {"source": _legacy_source})
DESTINATIONS = Growth(2000, _destination, {"intention": _destination})
TRANSPARENT_PROXY = Growth(2000, _mesh_service, MESH_CHANGES, proxy=TRANSPARENT, since=(1, 10))
BESIDE_TERMINATING = Growth(2000, _mesh_service, UNRELATED, [_entry("terminating-gateway", "exit", Services=[{"Name": "*"}])],
                            proxy=TRANSPARENT, since=(1, 10))
WITH_ACLS = Growth(2000, _mesh_service, {"token": _token, "policy": _policy},
                   [*_policy(0), _entry("service-intentions", "*", Sources=[{"Name": "*", "Action": "allow"}])],
                   proxy=TRANSPARENT, since=(1, 10), has_acls=True)
API_GATEWAY = replace(HTTP_ROUTES, proxy={"Kind": "api-gateway"}, routes=("8080",))
MESH_GATEWAY = Growth(1000, _listed_service, MESH_CHANGES | {"service": _listed_service}, proxy={"Kind": "mesh-gateway"}, since=(1, 10))
INGRESS_GATEWAY = Growth(
    1000, _mesh_service, MESH_CHANGES,
    [ALL_HTTP, _entry("ingress-gateway", "proxy", Listeners=[{"Port": 8080, "Protocol": "http", "Services": [{"Name": "*"}]}])],
    proxy={"Kind": "ingress-gateway"}, routes=("8080",), since=(1, 10))
TERMINATING_GATEWAY = Growth(
    200, _plain_service, {"defaults": _unrelated_defaults, "instance": lambda number: [_instance("plain-0", number)]},
    [_entry("terminating-gateway", "proxy", Services=[{"Name": "*"}])], proxy={"Kind": "terminating-gateway"}, since=(1, 10))
BUILT_IN_PROXY = Growth(1000, _mesh_service, {"instance": _mesh_instance}, proxy=TRANSPARENT, is_built_in=True, since=(1, 21))
OTHER_RECORDS = Growth(2000, _all(_policy, _token, _session, _query),
                       {"policy": _policy, "token": _token, "session": _session, "query": _query}, has_acls=True)
