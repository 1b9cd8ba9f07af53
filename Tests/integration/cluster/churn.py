"""Random changes to a datacenter, and the reads that can see them. There are few names, so that the changes collide."""
import itertools
import random
import re
from collections.abc import Callable, Sequence
from typing import Any

from harness import PROJECT, Agent

NODES = ["n1", "n2"]
SERVICES = ["api", "db"]
PROXIES = ["api-proxy", "api-sidecar-proxy"]
GATEWAYS = {"exit": "terminating-gateway", "entry": "ingress-gateway"}
KEYS = ["a", "a/b", "a/c"]
FIXED_ID = "00000000-0000-4000-8000-00000000dead"

_VALUES = {
    "service": SERVICES + PROXIES[:1], "node": NODES, "gateway": list(GATEWAYS), "state": ["any", "passing", "critical"],
    "key": KEYS[:2], "prefix": KEYS[:1], "datacenter": ["dc1"], "name": SERVICES[:1], "id": [FIXED_ID], "accessor": [FIXED_ID],
    "kind": ["service-defaults", "service-intentions"], "path": ["x"],
}
_SELECTIONS = {
    "tag": "tag=v1", "passing": "passing", "node-meta": "node-meta=rack:1", "merge-central-config": "merge-central-config",
    "recurse": "recurse", "keys": "keys&separator=/", "service": "service=api&service=db",
}
_REQUIRED = {
    "/v1/connect/intentions/match": ["by=destination&name=api", "by=source&name=db"],
    "/v1/connect/intentions/exact": ["source=db&destination=api"],
    "/v1/internal/ui/service-topology/:service": ["kind="],
}


def reads(*, having: str = "") -> list[str]:
    """Each GET route of the manual with the names in use, alone and with each parameter that selects a part of its result.

    With `having`, only the routes that list this parameter.
    """
    manual = (PROJECT / "docs/reference/http-api.md").read_text()
    paths = []
    for route, listed in re.findall(r"^\| `GET (/v1/\S+)`.*\|([^|]*)\|$", manual, re.MULTILINE):
        parameters = re.findall(r"`([\w-]+)`", listed)
        if route.endswith(("monitor", "stream", "snapshot")) or "/tap/" in route or (having and f"`{having}`" not in listed):
            continue
        queries = _REQUIRED.get(route) or ["", *(_SELECTIONS[name] for name in parameters if name in _SELECTIONS)]
        template = re.sub(r":\w+", "{}", route)
        for names in itertools.product(*(_VALUES[name] for name in re.findall(r":(\w+)", route))):
            paths += [f"{template.format(*names)}?{query}" for query in queries]
    return paths if having else [*paths, "/v1/config/service-defaults?", "/v1/config/terminating-gateway?"]


class Churn:
    """Makes one random change at a time. The servers may refuse a change, which then changes nothing."""

    def __init__(self, agent: Agent, seed: int, namespaces: Sequence[str] = ()) -> None:
        self.agent = agent
        self.namespaces = namespaces
        self.headers: dict[str, str] = {}
        self.random = random.Random(seed)
        self.history: list[str] = []

    def step(self) -> None:
        changes: list[Callable[[], None]] = [
            *[self._instance] * 7, *[self._deregistration] * 3, *[self._check] * 2, *[self._entry] * 4, self._node, self._key,
            self._session, self._access, self._query, self._login, self._peering, self._coordinate,
        ]
        if self.namespaces:
            self.headers = {"X-Consul-Namespace": self.random.choice(self.namespaces)}
        self.random.choice(changes)()

    def _send(self, method: str, path: str, body: object = None) -> None:
        status = self.agent.request(method, path, body, headers=self.headers).status
        self.history.append(f"{method} {path} {body or ''} {self.headers or ''} -> {status}")

    def _list(self, path: str) -> list[dict[str, Any]]:
        return list(self.agent.call("GET", path, headers=self.headers))

    def _register(self, **parts: object) -> None:
        node = self.random.choice(NODES)
        self._send("PUT", "/v1/catalog/register", {"Node": node, "Address": "192.0.2.1", "SkipNodeUpdate": True, **parts})

    def _instance_id(self) -> str:
        return f"i{self.random.randrange(4)}"

    def _instance(self) -> None:
        choice = self.random.choice
        gateway = choice(list(GATEWAYS))
        upstreams = choice([[], [{"DestinationName": choice(SERVICES), "LocalBindPort": 9000}]])
        proxy = {"Service": choice(PROXIES), "Kind": "connect-proxy", "Proxy": {"DestinationServiceName": choice(SERVICES), "Upstreams": upstreams}}
        kinds: list[dict[str, Any]] = [
            {"Service": choice(SERVICES)}, {"Service": choice(SERVICES), "Connect": {"Native": True}}, proxy, proxy,
            {"Service": gateway, "Kind": GATEWAYS[gateway]},
        ]
        self._register(Service={"ID": self._instance_id(), "Port": 80, "Tags": choice([[], ["v1"]]), **choice(kinds)})

    def _check(self) -> None:
        self._register(Check={
            "CheckID": f"c{self.random.randrange(3)}", "Name": "check", "ServiceID": self.random.choice(["", self._instance_id(), self._instance_id()]),
            "Status": self.random.choice(["passing", "warning", "critical"]),
        })

    def _node(self) -> None:
        self._register(SkipNodeUpdate=False, NodeMeta={"rack": self.random.choice("12")})

    def _deregistration(self) -> None:
        parts = [{}, {"CheckID": f"c{self.random.randrange(3)}"}, *[{"ServiceID": self._instance_id()}] * 6]
        self._send("PUT", "/v1/catalog/deregister", {"Node": self.random.choice(NODES), **self.random.choice(parts)})

    def _entry(self) -> None:
        choice = self.random.choice
        service, other = self.random.sample(SERVICES, 2)
        entries: list[dict[str, Any]] = [
            {"Kind": "service-defaults", "Name": service, "Protocol": choice(["tcp", "http", "http"]), "MaxInboundConnections": choice([1, 2])},
            {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": choice(["tcp", "http"])}},
            {"Kind": "service-resolver", "Name": service, **choice([{"ConnectTimeout": "7s"}, {"Redirect": {"Service": other}}])},
            {"Kind": "service-intentions", "Name": choice([service, "*"]), "Sources": [{"Name": choice([other, "*"]), "Action": choice(["allow", "deny"])}]},
            {"Kind": "exported-services", "Name": "default", "Services": [{"Name": choice([service, "*"]), "Consumers": [{"Peer": "api"}]}]},
            {"Kind": "terminating-gateway", "Name": "exit", "Services": [{"Name": choice([service, "*"])}]},
            {"Kind": "ingress-gateway", "Name": "entry", "Listeners": [
                {"Port": 8080, "Protocol": choice(["tcp", "http"]), "Services": [{"Name": choice([service, "*"])}]}]},
        ]
        entry = choice(entries)
        if self.random.random() < 0.3:
            self._send("DELETE", f"/v1/config/{entry['Kind']}/{entry['Name']}")
        else:
            self._send("PUT", "/v1/config", entry)

    def _key(self) -> None:
        key = self.random.choice(KEYS)
        sessions = [session["ID"] for session in self._list("/v1/session/list")]
        writes = [("PUT", ""), ("PUT", ""), ("DELETE", ""), ("DELETE", "?recurse"), *(("PUT", f"?acquire={held}") for held in sessions[:1])]
        method, query = self.random.choice(writes)
        self._send(method, f"/v1/kv/{key}{query}", str(self.random.random()) if method == "PUT" else None)

    def _toggle(self, listing: str, name: str, create: tuple[str, str, object], delete: tuple[str, str]) -> None:
        """Creates the record with this name, or deletes it if it exists."""
        found = [record["ID"] for record in self._list(listing) if record["Name"] == name]
        self._send(*((delete[0], delete[1] + found[0]) if found else create))

    def _session(self) -> None:
        session = {"Name": "api", "Node": self.random.choice(NODES), "NodeChecks": [], "Checks": [], "Behavior": self.random.choice(["release", "delete"])}
        self._toggle("/v1/session/list", "api", ("PUT", "/v1/session/create", session), ("PUT", "/v1/session/destroy/"))

    def _query(self) -> None:
        self._toggle("/v1/query", "api", ("POST", "/v1/query", {"Name": "api", "Service": {"Service": "api"}}), ("DELETE", "/v1/query/"))

    def _access(self) -> None:
        choice = self.random.choice(["policy", "role", "token"])
        policies = [{"ID": policy["ID"]} for policy in self._list("/v1/acl/policies") if policy["Name"] == "api"]
        if choice == "policy":
            self._toggle("/v1/acl/policies", "api", ("PUT", "/v1/acl/policy", {"Name": "api"}), ("DELETE", "/v1/acl/policy/"))
        elif choice == "role":
            self._toggle("/v1/acl/roles", "api", ("PUT", "/v1/acl/role", {"Name": "api", "Policies": policies}), ("DELETE", "/v1/acl/role/"))
        else:
            roles = [{"ID": role["ID"]} for role in self._list("/v1/acl/roles")]
            self._send("DELETE", f"/v1/acl/token/{FIXED_ID}")
            self._send("PUT", "/v1/acl/token", {"AccessorID": FIXED_ID, "Policies": policies, "Roles": roles})

    def _login(self) -> None:
        method = {"Name": "api", "Type": "aws-iam", "Config": {"BoundIAMPrincipalARNs": ["arn:aws:iam::1:role/api"]}}
        rule = {"AuthMethod": "api", "BindType": "service", "BindName": "api"}
        self._send(*self.random.choice([
            ("PUT", "/v1/acl/auth-method", method), ("PUT", "/v1/acl/binding-rule", rule), ("DELETE", "/v1/acl/auth-method/api", None)]))

    def _peering(self) -> None:
        token = {"PeerName": "api", "Meta": {"n": self.random.choice("12")}}
        self._send(*self.random.choice([("POST", "/v1/peering/token", token), ("DELETE", "/v1/peering/api", None)]))

    def _coordinate(self) -> None:
        coordinate = {"Vec": [self.random.random()] * 8, "Error": 1.5, "Adjustment": 0, "Height": 1e-5}
        self._send("PUT", "/v1/coordinate/update", {"Node": self.random.choice(NODES), "Coord": coordinate})
