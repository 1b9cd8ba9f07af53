"""The ways in which programs learn the instances of the service `web`. Each gives a view: for each instance, whether it is healthy."""
import abc
import json
import socket
import socketserver
import ssl
from typing import Any

import dns.exception
import dns.message
import dns.query
import dns.rcode
from harness import Response, envoy_program, get, wait_until

from .actor import PATIENCE, Actor
from .machines.machine import Machine
from .record import Operation, Outcome, Record

SERVICE = "web"
PORT = 9000
View = dict[str, bool]


def view_of(response: Response) -> View:
    """An instance is known by its address. The health of its node does not count."""
    return {entry["Service"]["Address"]: all(check["Status"] == "passing" for check in entry["Checks"] if check["ServiceID"])
            for entry in response.json()}


class Observer(abc.ABC):
    """It records operations of the kind `view`, with the arguments `way` and `shows`."""

    way: str
    # `all` instances; only the `healthy` ones on healthy nodes; or `one` of those.
    shows = "all"
    pause = 0.25

    def __init__(self, machine: Machine, record: Record) -> None:
        self.machine = machine
        self.record = record
        self.last: View = {}

    @property
    def arguments(self) -> dict[str, Any]:
        return {"way": self.way, "shows": self.shows}

    def turn(self, actor: Actor) -> None:
        if (operation := self.look(actor)).is_answered:
            self.last = operation.result

    @abc.abstractmethod
    def look(self, actor: Actor) -> Operation:
        """Gets one view, and records it."""


class Outsider(Observer):
    """It does not use the HTTP API."""

    def look(self, actor: Actor) -> Operation:
        operation = actor.begin(self.machine, "view", **self.arguments)
        try:
            self.record.answer(operation, self.fetch())
        except (OSError, EOFError, dns.exception.DNSException) as problem:
            self.record.fail(operation, Outcome.REFUSED, repr(problem))
        return operation

    @abc.abstractmethod
    def fetch(self) -> View: ...


class Poller(Observer):
    def __init__(self, machine: Machine, record: Record, way: str) -> None:
        """way: `consistent` or `cached`."""
        super().__init__(machine, record)
        self.way = way

    def look(self, actor: Actor) -> Operation:
        return actor.send(self.machine, "view", self.arguments, f"GET /v1/health/service/{SERVICE}?{self.way}", result=view_of)


class Watcher(Observer):
    """Its queries wait longer than a run takes. A client agent answers them from a stream."""

    pause = 0.1

    def __init__(self, machine: Machine, record: Record, way: str) -> None:
        super().__init__(machine, record)
        self.way = way
        self.index = 1

    def look(self, actor: Actor) -> Operation:
        def result(response: Response) -> View:
            self.index = response.consul_index if response.consul_index >= self.index else 1
            return view_of(response)

        return actor.send(self.machine, "view", self.arguments, f"GET /v1/health/service/{SERVICE}?wait=10m&index={self.index}",
                          result=result, patience=700)


class Resolver(Outsider):
    way = "dns"
    shows = "healthy"

    def fetch(self) -> View:
        # Over TCP, since an answer over UDP has only some of the records.
        answer = dns.query.tcp(dns.message.make_query(f"{SERVICE}.service.consul", "A"), self.machine.agent.ip, PATIENCE, 8600)
        if answer.rcode() not in (dns.rcode.NOERROR, dns.rcode.NXDOMAIN):
            raise OSError(dns.rcode.to_text(answer.rcode()))
        return {str(record): True for records in answer.answer for record in records}


def _start_proxy(machine: Machine, name: str, ports: range, *command: str) -> None:
    """A sidecar with the upstream `web`. It runs beside the rig, so it outlives its agent. The ports: inbound, upstream, admin."""
    agent = machine.agent
    proxy = {"DestinationServiceName": f"{name}-app", "Upstreams": [{"DestinationName": SERVICE, "LocalBindPort": ports[1]}]}
    agent.register(name, name, "127.0.0.1", ports[0], Kind="connect-proxy", Proxy=proxy)
    flags = [f"-proxy-id={name}", f"-admin-bind=127.0.0.1:{ports[2]}"]
    process = agent.spawn([agent.binary, "connect", command[0], *flags, *command[1:]], agent.cli_environment())
    wait_until(f"{name} is ready", lambda: get(f"http://127.0.0.1:{ports[2]}/ready")[0] == 200 or not process.is_running)
    assert process.is_running, process.output()


class Envoy(Outsider):
    """The endpoints that a real Envoy has received."""

    way = "xds"
    shows = "healthy"
    PORTS = range(21000, 21003)

    def __init__(self, machine: Machine, record: Record) -> None:
        super().__init__(machine, record)
        _start_proxy(machine, "envoy", self.PORTS, "envoy", f"-envoy-binary={envoy_program()}",
                     "--", "--concurrency", "1", "--log-level", "warning")

    def fetch(self) -> View:
        status, text = get(f"http://127.0.0.1:{self.PORTS[2]}/clusters?format=json")
        if status != 200:
            raise OSError(f"Envoy answers {status}")
        clusters = [cluster for cluster in json.loads(text)["cluster_statuses"] if cluster["name"].startswith(f"{SERVICE}.")]
        hosts = [host for cluster in clusters for host in cluster.get("host_statuses", [])]
        healthy = [host for host in hosts if host["health_status"]["eds_health_status"] == "HEALTHY"]
        return {host["address"]["socket_address"]["address"]: True for host in healthy}


class BuiltInProxy(Outsider):
    """The instance to which the built-in proxy sends a connection."""

    way = "proxy"
    shows = "one"
    pause = 0.1
    PORTS = range(21010, 21013)

    def __init__(self, machine: Machine, record: Record) -> None:
        super().__init__(machine, record)
        machine.agent.host(_Instances(machine))
        _start_proxy(machine, "built-in", self.PORTS, "proxy")

    def fetch(self) -> View:
        with socket.create_connection(("127.0.0.1", self.PORTS[1]), PATIENCE) as connection:
            address = connection.recv(100).decode()
        if not address:
            raise EOFError("the proxy has closed the connection")
        return {address: True}


class _Instances(socketserver.ThreadingTCPServer):
    """Every instance that there ever is: it tells its callers which address they have dialled."""

    daemon_threads = True

    def __init__(self, machine: Machine) -> None:
        super().__init__(("", PORT), socketserver.BaseRequestHandler)
        leaf = wait_until("a certificate", lambda: machine.agent.ask(f"/v1/agent/connect/ca/leaf/{SERVICE}"))
        self._tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._tls.load_cert_chain(machine.agent.write("web.pem", leaf["CertPEM"] + leaf["PrivateKeyPEM"]))

    def finish_request(self, request: Any, _: object) -> None:
        address = request.getsockname()[0]
        try:
            with self._tls.wrap_socket(request, server_side=True) as secured:
                secured.sendall(address.encode())
                secured.recv(1)
        except OSError:
            # The caller records it.
            pass
