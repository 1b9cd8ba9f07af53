"""A request for every route of the HTTP API. The list of routes is the reference page, which a unit test holds to the route table."""
import re
from collections.abc import Callable
from typing import NamedTuple

from harness import PROJECT

from .teams import NODE, Team, auth_method, bearer_token, encoded

# The same in every namespace. Ids come from a team.
PLACEHOLDERS = {
    ":service": "web", ":node": "shared", ":gateway": "gate", ":key": "app/config", ":prefix": "app/", ":state": "any", ":name": "same",
    ":kind/:name": "service-defaults/web", ":kind": "agent", ":address": "127.0.0.1", ":datacenter": "dc1", ":path": "x", ":syntax": "hcl",
}
LOCAL_IDS = {"agent/check": "beat", "agent/connect/proxy": "local-sidecar-proxy", "agent": "local", "operator/join-token": "0"}
PAIR = "source=gate&destination=web"
QUERIES = {
    "/v1/kv/:key": "recurse", "/v1/kv-rollback/:key": "to={first}",
    "/v1/config-rollback": "to={first}&kind=service-defaults&name=web", "/v1/acl/policy-rollback": "to={first}&name=same&dry-run",
    "/v1/kv-changes/:prefix": "index={first}&wait=1ms", "/v1/catalog/changes": "index={first}&wait=1ms",
    "/v1/kv-ttl/:key": "ttl=1h", "/v1/health/services": "service=web", "/v1/internal/ui/instances": "search=web",
    "/v1/connect/intentions/match": "by=destination&name=web", "/v1/connect/intentions/check": PAIR, "/v1/connect/intentions/exact": PAIR,
    "/v1/internal/ui/service-topology/:service": "kind=", "/v1/agent/service/maintenance/:id": "enable=true",
    "/v1/catalog/maintenance/:node": "enable=true&service-id=web",
}


def described(team: Team) -> dict[str, object]:
    return {"Name": "same", "Description": f"{team.name} again"}


def intention(team: Team) -> dict[str, object]:
    return {"SourceName": "old", "DestinationName": "cache", "Action": "deny", "Description": team.name}


def binding_rule(team: Team) -> dict[str, object]:
    return {"AuthMethod": "same", "BindType": "service", "BindName": team.name}


def nothing(_: Team) -> None:
    return None


def transaction(team: Team) -> object:
    return [{"KV": {"Verb": "get-tree", "Key": "app/"}}, {"KV": {"Verb": "set", "Key": "app/config", "Value": encoded(team.name)}},
            {"Service": {"Verb": "set", "Node": "shared", "Service": team.service(Port=82)}}]


# The bodies of the routes in namespaces and partitions that are neither GET nor DELETE.
BODIES: dict[str, Callable[[Team], object]] = {
    "/v1/agent/service/register": Team.local_service,
    "/v1/agent/service/deregister/:id": nothing,
    "/v1/agent/service/maintenance/:id": nothing,
    "/v1/agent/check/register": lambda team: {"ID": "beat", "Name": team.name, "ServiceID": "local", "TTL": "2h"},
    "/v1/agent/check/deregister/:id": nothing,
    "/v1/agent/check/pass/:id": nothing,
    "/v1/agent/check/warn/:id": nothing,
    "/v1/agent/check/fail/:id": nothing,
    "/v1/agent/check/update/:id": lambda team: {"Status": "passing", "Output": team.name},
    "/v1/agent/connect/authorize": lambda team: {"Target": "web", "ClientCertURI": f"spiffe://x.consul/ns/{team.name}/dc/dc1/svc/gate"},
    "/v1/agent/connect/proxy/:id/snapshot": lambda _: {"Kind": "connect-proxy", "Port": 1, "Proxy": {"DestinationServiceName": "web"}},
    "/v1/catalog/register": lambda team: NODE | {"SkipNodeUpdate": True, "Service": team.service(Port=81)},
    "/v1/catalog/deregister": lambda _: {"Node": "shared", "ServiceID": "web"},
    "/v1/catalog/maintenance/:node": nothing,
    "/v1/kv/:key": lambda team: team.name,
    "/v1/kv-ttl/:key": lambda team: team.name,
    "/v1/kv-rollback/:key": nothing,
    "/v1/txn": transaction,
    "/v1/session/create": lambda team: {"Name": team.name, "Node": "shared", "NodeChecks": []},
    "/v1/session/destroy/:id": nothing,
    "/v1/session/renew/:id": nothing,
    "/v1/query": lambda team: {"Name": f"{team.name}-2", "Service": {"Service": "web"}},
    "/v1/query/:id": lambda team: {"Name": team.name, "Service": {"Service": "web", "OnlyPassing": True}},
    "/v1/acl/explain": lambda _: {"Resource": "key", "Segment": "app/config", "Access": "read"},
    "/v1/acl/token": lambda team: {"Description": team.name},
    "/v1/acl/token/:accessor": lambda team: {"Description": f"{team.name} again"},
    "/v1/acl/recording/:accessor": nothing,
    "/v1/acl/policy": lambda _: {"Name": "another"},
    "/v1/acl/policy/:id": described,
    "/v1/acl/role": lambda _: {"Name": "another"},
    "/v1/acl/role/:id": described,
    "/v1/acl/auth-method": lambda _: auth_method("another"),
    "/v1/acl/auth-method/:name": lambda team: auth_method("same", Description=f"{team.name} again"),
    "/v1/acl/binding-rule": binding_rule,
    "/v1/acl/binding-rule/:id": binding_rule,
    "/v1/acl/templated-policy/preview/:name": lambda _: {"Name": "web"},
    "/v1/acl/login": lambda team: {"AuthMethod": "same", "BearerToken": bearer_token(team=team.name)},
    "/v1/acl/oidc/auth-url": lambda _: {"AuthMethod": "same", "RedirectURI": "http://localhost/"},
    "/v1/acl/oidc/callback": lambda _: {"AuthMethod": "same", "State": "s", "Code": "c"},
    "/v1/config": lambda team: {"Kind": "service-defaults", "Name": "web", "Meta": {"again": team.name}},
    "/v1/config-apply": lambda team: {"Entries": [{"Kind": "service-defaults", "Name": "web", "Meta": {"applied": team.name}}]},
    "/v1/config-rollback": nothing,
    "/v1/acl/policy-rollback": nothing,
    "/v1/discovery-chain/:service": lambda _: {},
    "/v1/connect/intentions": intention,
    "/v1/connect/intentions/exact": lambda team: {"Action": "deny", "Description": team.name},
    "/v1/connect/intentions/:id": intention,
    "/v1/connect/intentions/audit": Team.audited_call,
    "/v1/agent/force-leave/:node": nothing,
    "/v1/coordinate/update": Team.coordinate,
    "/v1/namespace": lambda team: {"Name": "another", "Description": team.name},
    "/v1/namespace/:name": described,
    "/v1/peering/token": Team.peering,
    "/v1/peering/establish": lambda _: {"PeerName": "another", "PeeringToken": "invalid"},
    "/v1/internal/acl/authorize": lambda _: [{"Resource": "key", "Segment": "app/config", "Access": "read"}],
    "/v1/internal/service-virtual-ip": lambda _: {"Service": "web", "ManualVIPs": ["10.0.0.1"]},
}


class Route(NamedTuple):
    method: str
    pattern: str
    parameters: tuple[str, ...]

    def __str__(self) -> str:
        return f"{self.method} {self.pattern}"

    def is_scoped_for(self, team: Team) -> bool:
        return team.parameter in self.parameters

    @property
    def removes(self) -> bool:
        return self.method == "DELETE" or "deregister" in self.pattern or "destroy" in self.pattern

    def path(self, team: Team, *options: str) -> str:
        """With the ids of the team."""
        def value(placeholder: re.Match[str]) -> str:
            if "templated-policy" in self.pattern:
                return "builtin/service"
            if placeholder[0] == ":accessor":
                return team.ids["acl/token"]
            if placeholder[0] in PLACEHOLDERS:
                return PLACEHOLDERS[placeholder[0]]
            return next(value for start, value in (LOCAL_IDS | team.ids).items() if self.pattern.startswith(f"/v1/{start}/"))

        own = QUERIES.get(self.pattern, "").format(first=team.first_index)
        if self.pattern == "/v1/kv/:key" and self.method == "PUT":
            own = ""
        return re.sub(r":kind/:name|:\w+", value, self.pattern) + "?" + "&".join(filter(None, (own, *options)))

    def body(self, team: Team) -> object:
        """A new route in namespaces or partitions fails here until it has an entry in `BODIES`."""
        return BODIES[self.pattern](team) if self.is_scoped_for(team) and self.method not in ("GET", "DELETE") else None


def _table() -> list[Route]:
    page = (PROJECT / "docs/reference/http-api.md").read_text()
    rows = re.findall(r"^\| `(\w+) (/v1/[^`]*)`.*\| (.*) \|$", page, re.MULTILINE)
    assert len(rows) == page.count("\n| `") > 150
    return [Route(method, pattern, tuple(re.findall(r"`([^`]+)`", parameters))) for method, pattern, parameters in rows]


ROUTES = _table()
