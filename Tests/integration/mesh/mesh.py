"""Services and proxies around one agent. Nothing here needs pytest, so benchmarks use it, too."""
import json
import re
from collections.abc import Mapping, Sequence
from typing import Any, Literal, NamedTuple

from harness import Agent, Process, envoy_program, get, wait_until

from .services import Answering, Handler, Service

Kind = Literal["envoy", "builtin"]
KINDS: tuple[Kind, Kind] = ("envoy", "builtin")


class Proxy(NamedTuple):
    admin: str
    process: Process

    def is_ready(self) -> bool:
        assert self.process.is_running, "the proxy has ended"
        return get(f"http://{self.admin}/ready")[0] == 200

    def refused(self, reason: str) -> int:
        """How many callers the built-in proxy has refused for a reason."""
        found = re.search(rf'reason="{reason}"}} (\d+)', get(f"http://{self.admin}/metrics")[1])
        assert found, f"the proxy does not count {reason}"
        return int(found[1])


class Mesh:
    """Everything listens on the address of a running agent, and ends when that is closed.

    `kind` says which proxies are started, and may be changed between two of them.
    """

    def __init__(self, agent: Agent, kind: Kind = "builtin") -> None:
        self.agent = agent
        self.kind = kind
        self.ip = agent.ip
        self.envoy_options: list[str] = []
        self._admin_port = 19000

    def at(self, port: int) -> str:
        return f"{self.ip}:{port}"

    def consul(self, *arguments: str) -> str:
        """What a command prints. It has to succeed."""
        return self.agent.cli(*arguments).stdout

    def configure(self, entry: str | Mapping[str, Any]) -> None:
        """Writes a config entry in HCL or as a value."""
        self.agent.cli("config", "write", "-", stdin=entry if isinstance(entry, str) else json.dumps(entry))

    def speak(self, service: str, protocol: str = "http") -> None:
        self.agent.put("/v1/config", {"Kind": "service-defaults", "Name": service, "Protocol": protocol})

    def upstream(self, name: str, port: int, **more: object) -> dict[str, object]:
        return {"DestinationName": name, "LocalBindAddress": self.ip, "LocalBindPort": port, **more}

    def service(self, name: str, port: int, identifier: str | None = None, handler: Handler = Answering,
                upstreams: Mapping[str, int] | None = None, proxy: Mapping[str, Any] | None = None, **more: object) -> Service:
        """Starts a service and registers it with a sidecar; the keys of `upstreams` are names, the values local ports."""
        identifier = identifier or name
        server = self.agent.host(Service((self.ip, port), handler, identifier))
        listed = [self.upstream(to, at) for to, at in (upstreams or {}).items()]
        sidecar = {"Checks": [{"Name": "its service", "AliasService": identifier}],
                   "Proxy": {"LocalServiceAddress": self.ip, "Upstreams": listed, **(proxy or {})}}
        self.agent.register(name, identifier, self.ip, port, Connect={"SidecarService": sidecar}, **more)
        return server

    def proxy(self, *arguments: str) -> Proxy:
        """Starts a proxy with the arguments of `consul connect envoy`, and waits until it is ready."""
        return self.proxies(arguments)[0]

    def sidecars(self, *services: str) -> list[Proxy]:
        return self.proxies(*(("-sidecar-for", service) for service in services))

    def proxies(self, *all_arguments: Sequence[str]) -> list[Proxy]:
        """Starts several proxies at the same time."""
        proxies = [self.begin_proxy(*arguments) for arguments in all_arguments]
        for proxy, arguments in zip(proxies, all_arguments, strict=True):
            wait_until(f"the proxy {' '.join(arguments)} is ready", proxy.is_ready)
        return proxies

    def begin_proxy(self, *arguments: str, wrapper: Sequence[str] = ()) -> Proxy:
        """A proxy that need not be ready yet; `wrapper` are the words in front of its command."""
        self._admin_port += 1
        admin = self.at(self._admin_port)
        # For an agent with TLS, the environment has the addresses, the certificates and the token.
        has_tls = self.agent.tls or "CONSUL_GRPC_CACERT" in self.agent.cli_variables
        environment = self.agent.cli_environment() if has_tls else None
        http, grpc = ([], []) if environment else ([f"-http-addr={self.at(8500)}"], [f"-grpc-addr={self.at(8502)}"])
        common = [*arguments, *http, f"-admin-bind={admin}"]
        if self.kind == "builtin":
            # Connections that are still open must not hold up the end of a test.
            command = ["proxy", "-drain-time=100ms", *common]
        else:
            command = ["envoy", *grpc, *common, f"-envoy-binary={envoy_program()}",
                       "--", "--concurrency", "1", "--log-level", "warning", *self.envoy_options]
        return Proxy(admin, self.agent.spawn([*wrapper, self.agent.binary, "connect", *command], environment))

    def tap(self, *arguments: str) -> Process:
        """Starts `consul connect tap`, and waits until it listens."""
        environment = self.agent.cli_environment() if self.agent.tls else None
        address = [] if environment else [f"-http-addr={self.agent.url}"]
        tap = self.agent.spawn([self.agent.binary, "connect", "tap", *address, *arguments], environment)
        wait_until("the tap is open", lambda: "Tapping" in tap.output())
        return tap

    def leaf(self, service: str) -> Any:
        return self.agent.get(f"/v1/agent/connect/ca/leaf/{service}")
