"""Namespaces and partitions that have one of everything, under the same names."""
import base64
import dataclasses
import time
import uuid
from typing import Any

from harness import Agent, wait_until
from joserfc import jwk, jwt

from .partitions import create_partition

ENABLED = {"tenancy": {"enabled": True}}
NODE = {"Node": "shared", "Address": "192.0.2.1"}
LOGIN_KEY = jwk.ECKey.generate_key("P-256")


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def bearer_token(**claims: object) -> str:
    return jwt.encode({"alg": "ES256"}, {"nbf": 1, "exp": int(time.time()) + 3600, **claims}, LOGIN_KEY)


def auth_method(name: str, **more: object) -> dict[str, object]:
    """Takes the results of `bearer_token`, and knows their claim `team`."""
    config = {"JWTValidationPubKeys": [LOGIN_KEY.as_pem(private=False).decode()], "JWTSupportedAlgs": ["ES256"],
              "ClaimMappings": {"team": "team"}}
    return {"Name": name, "Type": "jwt", "Config": config, **more}


def create_namespace(agent: Agent, name: str, **more: object) -> str:
    """Returns the secret of a token that administers it."""
    agent.put("/v1/namespace", {"Name": name, **more})
    return str(agent.put(f"/v1/acl/token?ns={name}", {"Policies": [{"Name": "namespace-management"}]})["SecretID"])


def token_in(agent: Agent, namespace: str, rules: str) -> str:
    """The secret of a new token with these rules."""
    policy = agent.put(f"/v1/acl/policy?ns={namespace}", {"Name": f"rules-{uuid.uuid4()}", "Rules": rules})
    return str(agent.put(f"/v1/acl/token?ns={namespace}", {"Policies": [{"ID": policy["ID"]}]})["SecretID"])


@dataclasses.dataclass
class Team:
    """The name of its namespace or partition is also in every value that it stores."""

    name: str
    # Whether it has a `namespace` or a `partition`.
    level: str = "namespace"
    # The client agent in its partition.
    agent: Agent | None = None
    token: str = ""
    # By the first words of the routes that take them. A team that was never filled has ids that name nothing.
    ids: dict[str, str] = dataclasses.field(default_factory=lambda: {
        kind: str(uuid.uuid4()) for kind in ("session", "acl/token", "acl/policy", "acl/role", "acl/binding-rule", "connect/intentions", "query")})
    first_index: int = 1

    @property
    def parameter(self) -> str:
        return "ns" if self.level == "namespace" else "partition"

    @property
    def scope(self) -> str:
        """The part of a query that names it."""
        return f"{self.parameter}={self.name}"

    def is_in(self, text: str) -> bool:
        """Whether the text has its name, a value or an id of it."""
        return any(trace in text for trace in (self.name, encoded(self.name), *self.ids.values()))

    def service(self, name: str = "web", **more: object) -> dict[str, Any]:
        return {"ID": name, "Service": name, "Port": 80, "Tags": [self.name], "Meta": {"team": self.name}, **more}

    def local_service(self) -> dict[str, Any]:
        sidecar = {"Checks": [{"Name": self.name, "TTL": "1h", "Status": "passing"}],
                   "Proxy": {"Upstreams": [{"DestinationName": self.name, "LocalBindPort": 9191}]}}
        return {"Name": "web", "ID": "local", "Port": 80, "Tags": [self.name], "Connect": {"SidecarService": sidecar},
                "Check": {"CheckID": "beat", "Notes": self.name, "TTL": "1h"}}

    def coordinate(self) -> dict[str, Any]:
        return {"Node": "shared", "Segment": self.name, "Coord": {"Vec": [0] * 8, "Error": 1, "Adjustment": 0, "Height": 0.001}}

    def audited_call(self) -> dict[str, Any]:
        level = "NS" if self.level == "namespace" else "Partition"
        return {"SourceName": self.name, f"Source{level}": self.name, "DestinationName": "web", f"Destination{level}": self.name}

    def peering(self) -> dict[str, Any]:
        return {"PeerName": "same", "Meta": {"team": self.name}}

    def fill(self, agent: Agent) -> None:
        """With the agent's own token, which may also write nodes."""
        def put(path: str, body: object = None, method: str = "PUT") -> Any:
            return agent.call(method, path, body, headers={f"X-Consul-{self.level.title()}": self.name})

        if self.level == "namespace":
            self.token = create_namespace(agent, self.name)
        else:
            self.token = create_partition(agent, self.name)
            put("/v1/catalog/register", NODE | {"NodeMeta": {"team": self.name}})
            put("/v1/coordinate/update", self.coordinate())
            put("/v1/namespace", {"Name": "same", "Description": self.name})
            wait_until("it has a peering", lambda: agent.request("POST", f"/v1/peering/token?{self.scope}", self.peering()).status == 200)
            put("/v1/config", {"Kind": "exported-services", "Name": self.name, "Services": [{"Name": self.name, "Consumers": [{"Peer": "same"}]}]})
        put("/v1/kv/app/config", self.name)
        self.first_index = agent.request("GET", f"/v1/kv/app/config?{self.scope}").consul_index
        put("/v1/kv/app/config?flags=1", self.name)
        put(f"/v1/kv-ttl/app/{self.name}?ttl=1h", self.name)
        check = {"CheckID": "alive", "Name": self.name, "ServiceID": "web", "Status": "warning"}
        put("/v1/catalog/register", NODE | {"SkipNodeUpdate": True, "Service": self.service(), "Check": check})
        put("/v1/catalog/register", NODE | {"SkipNodeUpdate": True, "Service": self.service(self.name)})
        put("/v1/catalog/register", NODE | {"SkipNodeUpdate": True, "Service": self.service("gate", Kind="ingress-gateway")})
        put("/v1/agent/service/register", self.local_service())
        put("/v1/agent/check/pass/beat")
        meta = {"Meta": {"team": self.name}}
        put("/v1/config", {"Kind": "service-defaults", "Name": "web", "Protocol": "tcp", **meta})
        put("/v1/config", {"Kind": "ingress-gateway", "Name": "gate", "Listeners": [{"Port": 81, "Services": [{"Name": "web"}]}], **meta})
        put("/v1/connect/intentions/exact?source=gate&destination=web", {"Action": "allow", "Description": self.name})
        put(f"/v1/connect/intentions/exact?source={self.name}&destination=web", {"Action": "allow", "AuditDeny": True})
        agent.call("POST", "/v1/agent/connect/audit", [self.audited_call()])
        token = put("/v1/acl/token", {"Description": self.name})
        agent.call("GET", "/v1/acl/token/self", token=token["SecretID"])
        put(f"/v1/acl/recording/{token['AccessorID']}")
        described = {"Name": "same", "Description": self.name}
        put("/v1/acl/auth-method", auth_method("same", Description=self.name))
        rule = {"AuthMethod": "same", "BindType": "role", "BindName": "same", "Description": self.name}
        self.ids |= {
            "session": put("/v1/session/create", {"Name": self.name, "Node": "shared", "NodeChecks": []})["ID"],
            "acl/policy": put("/v1/acl/policy", described)["ID"],
            "acl/role": put("/v1/acl/role", described)["ID"],
            "acl/token": token["AccessorID"],
            "acl/binding-rule": put("/v1/acl/binding-rule", rule)["ID"],
            "query": put("/v1/query", {"Name": self.name, "Service": {"Service": "web"}}, "POST")["ID"],
        }
        self.wait_until_synced(agent)

    def wait_until_synced(self, agent: Agent) -> None:
        wait_until(f"the catalog has the local services of {self.name}",
                   lambda: len(agent.ask(f"/v1/health/node/{agent.name}?{self.scope}&filter=ServiceID!=%22%22") or []) == 2)
