"""An installation with the Gateway API, objects for it, and calls through its gateways."""
import base64
import contextlib
import http.client
import json
import socket
import ssl
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from harness import SHARED, wait_until, wait_until_passes

from .cluster import Kubernetes, Object
from .workloads import GATEWAY_API, pod, service

CONTROLLER = "consul.hashicorp.com/gateway-controller"
EVERYBODY = {"namespaces": {"from": "All"}}
# Seconds until a change is in effect, which may need a new pod.
SETTLING = 90.0
# Answers with its name in the header `backend`, and with the head of the request as the body.
ECHO = r"""
    head=$(while read -r line && [ ${#line} -gt 1 ]; do echo "$line"; done)
    printf 'HTTP/1.1 200 OK\r\nbackend: %s\r\nconnection: close\r\ncontent-length: %s\r\n\r\n%s' "$NAME" ${#head} "$head" """


def install_definitions(kubernetes: Kubernetes) -> None:
    """The official ones, which validate objects and fill in their defaults."""
    kubernetes.run(f"""kubectl apply --server-side -f {SHARED}/peers/gateway-api
                       kubectl wait --for=condition=Established customresourcedefinitions --all""")


def install(kubernetes: Kubernetes, settings: str = "") -> None:
    install_definitions(kubernetes)
    kubernetes.run(f"""helm install consul $CHART --namespace=consul --create-namespace {settings} \\
                         --set server.replicas=1,controller.replicas=1,gatewayAPI.enabled=true,gatewayAPI.serviceType=NodePort""")
    kubernetes.await_installation()


def echo(name: str, answers_as: str = "", *, sidecar: bool = False) -> list[Object]:
    """With a sidecar its port stays open, so only intentions protect it."""
    template = pod(name, {"transparent-proxy": "false"},
                   command=["sh", "-c", 'trap exit TERM; nc -ll -p 8080 -e sh -c "$ECHO" & wait'],
                   env=[{"name": "ECHO", "value": ECHO}, {"name": "NAME", "value": answers_as or name}])
    if not sidecar:
        del template["metadata"]["annotations"]
    return service(name, template)


def api_object(kind: str, name: str, spec: Object, namespace: str = "default") -> Object:
    return {"apiVersion": f"{GATEWAY_API}/v1", "kind": kind, "metadata": {"name": name, "namespace": namespace}, "spec": spec}


def gateway(name: str, *listeners: Object, **spec: Any) -> Object:
    return api_object("Gateway", name, {"gatewayClassName": "consul", "listeners": listeners or [listener()], **spec})


def listener(name: str = "http", **fields: Any) -> Object:
    return {"name": name, "protocol": "HTTP", "port": 80, **fields}


def https(name: str, *certificates: Object, **fields: Any) -> Object:
    return {"name": name, "protocol": "HTTPS", "port": 443, "tls": {"certificateRefs": certificates}, **fields}


def route(name: str, parents: str, *rules: Object, namespace: str = "default", **spec: Any) -> Object:
    """`parents` has `GATEWAY` or `GATEWAY/LISTENER` for each, with spaces between them."""
    references = [{"namespace": "default", **dict(zip(("name", "sectionName"), parent.split("/"), strict=False))} for parent in parents.split()]
    return api_object("HTTPRoute", name, {"parentRefs": references, "rules": rules, **spec}, namespace)


def to(backend: str | Object | None, *matches: str | Object, **fields: Any) -> Object:
    """A rule. A match that is a string is a prefix."""
    backends = [] if backend is None else [{"port": 80, **({"name": backend} if isinstance(backend, str) else backend)}]
    return {"backendRefs": backends, "matches": [{"path": {"value": it}} if isinstance(it, str) else it for it in matches or ["/"]], **fields}


def grant(name: str, namespace: str, source: Object, target: Object) -> Object:
    spec = {"from": [{"group": GATEWAY_API, "namespace": "default", **source}], "to": [{"group": "", **target}]}
    return api_object("ReferenceGrant", name, spec, namespace)


def bare_service(name: str, **spec: Any) -> Object:
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
            "spec": {"ports": [{"name": "http", "port": 80, "targetPort": 8080}], **spec}}


def endpoint_slice(name: str, address: str, port: int = 8080) -> Object:
    return {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4",
            "metadata": {"name": name, "labels": {"kubernetes.io/service-name": name}},
            "ports": [{"name": "http", "port": port}], "endpoints": [{"addresses": [address]}]}


def tls_secret(name: str, certificate: str, key: str, namespace: str = "default") -> Object:
    return {"apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/tls", "metadata": {"name": name, "namespace": namespace},
            "data": {"tls.crt": base64.b64encode(certificate.encode()).decode(), "tls.key": base64.b64encode(key.encode()).decode()}}


@dataclass(frozen=True)
class Answer:
    status: int
    headers: http.client.HTTPMessage
    body: str

    @property
    def summary(self) -> str | int:
        """The backend's name, the status and location of a redirect, or else the status."""
        if "location" in self.headers:
            return f"{self.status} {self.headers['location']}"
        return self.headers.get("backend", self.status)

    def received(self, header: str) -> str:
        """The values that the backend has got, with commas between them."""
        fields = [line.split(":", 1) for line in self.body.splitlines()[1:] if line]
        return ",".join(value.strip() for name, value in fields if name.lower() == header)


class Gateways:
    """Applies the objects of one test, and deletes them afterwards."""

    def __init__(self, kubernetes: Kubernetes) -> None:
        self.kubernetes = kubernetes
        self._applied: list[Object] = []
        self._addresses: dict[str, str] = {}

    def apply(self, *objects: Object) -> None:
        self._applied += objects
        self.kubernetes.apply(*objects)

    def delete(self, *objects: Object) -> None:
        self.kubernetes.run("kubectl delete --ignore-not-found --wait=false -f -", json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))

    def close(self) -> None:
        if self._applied:
            self.delete(*self._applied)

    def certificate(self, *hosts: str) -> tuple[str, str]:
        """A new one, and its key."""
        self.kubernetes.run(f"""openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={hosts[0]} \\
                                  -addext 'subjectAltName={",".join("DNS:" + host for host in hosts)}' -keyout new.key -out new.crt""")
        return (self.kubernetes.folder / "new.crt").read_text(), (self.kubernetes.folder / "new.key").read_text()

    def status(self, what: str) -> dict[str, Any]:
        """Each condition as "STATUS REASON" by its type. What concerns a listener or a parent has its name and a dot in front."""
        found = self.kubernetes.get(what)
        status = found.get("status", {})
        parts = {"": status} | {it["name"] + ".": it for it in status.get("listeners", [])} \
            | {it["parentRef"]["name"] + ".": it for it in status.get("parents", []) if it["controllerName"] == CONTROLLER}
        facts: dict[str, Any] = {}
        for prefix, part in parts.items():
            for condition in part.get("conditions", []):
                assert condition.get("observedGeneration") == found["metadata"]["generation"], f"{what} has an outdated {condition}"
                facts[prefix + condition["type"]] = f"{condition['status']} {condition['reason']}"
            if "attachedRoutes" in part:
                facts[prefix + "routes"] = part["attachedRoutes"]
                facts[prefix + "kinds"] = [kind["kind"] for kind in part.get("supportedKinds", [])]
        return facts | {"generation": found["metadata"]["generation"]}

    def expect_status(self, what: str, expected: Mapping[str, Any]) -> None:
        """True stands for a condition that holds, with its type as the reason."""
        wanted = {key: f"True {key.split('.')[-1]}" if value is True else value for key, value in expected.items()}

        def check() -> None:
            facts = self.status(what)
            assert {key: facts.get(key) for key in wanted} == wanted, facts

        wait_until_passes(f"the status {wanted} of {what}", check, SETTLING)

    def address(self, name: str) -> str:
        if name not in self._addresses:
            self.expect_status(f"gateway/{name}", {"Programmed": True})
            self._addresses[name] = self.kubernetes.get(f"gateway/{name}")["status"]["addresses"][0]["value"]
        return self._addresses[name]

    def pod_address(self, app: str, namespace: str = "default") -> str:
        return wait_until(f"the address of {app}", lambda: self.kubernetes.run(
            f"kubectl --namespace={namespace} get pods --selector=app={app} --output='jsonpath={{.items[*].status.podIP}}'"), SETTLING)

    def call(self, name: str, request: str, *, port: int = 0, trusted: str = "", method: str = "GET") -> Answer:
        """`request` is `[HOST]/PATH [HEADER=VALUE]…`. With a `trusted` certificate it uses TLS."""
        target, *headers = request.split()
        host, _, path = target.partition("/")
        with contextlib.closing(http.client.HTTPConnection(self.address(name), port or (443 if trusted else 80))) as connection:
            connection.sock = socket.create_connection((connection.host, connection.port), timeout=2)
            connection.sock.settimeout(20)
            if trusted:
                connection.sock = ssl.create_default_context(cadata=trusted).wrap_socket(connection.sock, server_hostname=host)
            connection.request(method, "/" + path, headers={"Host": host or connection.host, **dict(it.split("=") for it in headers)})
            response = connection.getresponse()
            return Answer(response.status, response.headers, response.read().decode())

    def expect(self, name: str, expected: Mapping[str, str | int], **options: Any) -> None:
        """Waits until all requests have their `Answer.summary` at the same time."""
        def check() -> None:
            answers = {request: self.call(name, request, **options).summary for request in expected}
            assert answers == expected, {request: answer for request, answer in answers.items() if answer != expected[request]}

        self.address(name)
        wait_until_passes(f"the answers of {name}", check, SETTLING)
