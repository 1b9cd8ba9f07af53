"""Random listeners and routes, and the rule that the Gateway API's specification chooses for a request.

The model judges each request by itself, from the objects as the API server stores them. It shares nothing with the product.
"""
from dataclasses import dataclass
from random import Random
from typing import Any

from .cluster import Object
from .gateways import api_object, listener

PATTERNS = ["a.test", "x.a.test", "y.x.a.test", "b.test", "*.test", "*.a.test", "*.x.a.test"]
HOSTS = ["a.test", "x.a.test", "y.x.a.test", "z.x.a.test", "z.a.test", "b.test", "c.test", "other.example"]
PATHS = ["/", "/a", "/a/", "/ab", "/a/b", "/a/b/c", "/a.b"]


@dataclass(frozen=True)
class Request:
    port: int
    method: str
    host: str
    path: str
    headers: dict[str, str]
    query: dict[str, str]

    @property
    def text(self) -> str:
        """For `Gateways.call`."""
        query = "&".join(f"{name}={value}" for name, value in self.query.items())
        return " ".join([f"{self.host}{self.path}?{query}", *(f"{name}={value}" for name, value in self.headers.items())])


def random_listeners(random: Random, port: int) -> list[Object]:
    hosts = random.sample([{"hostname": pattern} for pattern in PATTERNS], random.randint(1, 3))
    return [listener(f"l{port}-{number}", port=port, allowedRoutes={"namespaces": {"from": random.choice(["Same", "All", "All"])}}, **host)
            for number, host in enumerate(hosts + [{}] * (random.random() < 0.7))]


def random_route(random: Random, name: str, gateway: str, listeners: list[Object]) -> Object:
    """Each rule redirects to `NAME-POSITION`, or has a filter that nobody knows."""
    def conditions(*names: str) -> list[Object]:
        return [{"name": it, "value": random.choice("112")} for it in names if random.random() < 0.2]

    def match() -> Object:
        path = {"type": random.choice(["Exact", "PathPrefix", "PathPrefix"]), "value": random.choice(PATHS)}
        method = {"method": random.choice(["GET", "POST"])} if random.random() < 0.2 else {}
        return {"path": path, "headers": conditions("h", "H", "i"), "queryParams": conditions("q", "Q"), **method}

    def rule(position: int) -> Object:
        matches = [match() for _ in range(random.randint(1, 3))]
        if random.random() < 0.1:
            return {"matches": matches, "filters": [{"type": "ExtensionRef", "extensionRef": {"group": "a.test", "kind": "Odd", "name": "odd"}}]}
        redirect: Object = {"hostname": f"{name}-{position}"}
        if random.random() < 0.3:
            redirect["path"] = {"type": "ReplaceFullPath", "replaceFullPath": "/new"}
        return {"matches": matches, "filters": [{"type": "RequestRedirect", "requestRedirect": redirect}]}

    parent = {"name": gateway, "namespace": "default", "port": listeners[0]["port"]}
    if random.random() < 0.3:
        parent["sectionName"] = random.choice(listeners)["name"]
    spec = {"parentRefs": [parent], "hostnames": random.sample(PATTERNS, random.choice([0, 0, 1, 2])),
            "rules": [rule(position) for position in range(random.randint(1, 4))]}
    return api_object("HTTPRoute", name, spec, random.choice(["default", "team"]))


def random_request(random: Random, port: int) -> Request:
    def some(names: str) -> dict[str, str]:
        return {name: random.choice("112") for name in names if random.random() < 0.7}

    host = random.choice(HOSTS)
    return Request(port, random.choice(["GET", "POST"]), random.choice([host, host.upper(), f"{host}:{port}", f"{host}:30080"]),
                   random.choice([*PATHS, "/a/x", "/a/b/", "/A"]), some("hi"), some("qQ"))


def _host_rank(pattern: str, host: str) -> tuple[int, int] | None:
    if pattern == host:
        return len(pattern), len(pattern)
    return (0, len(pattern)) if pattern.startswith("*") and host.endswith(pattern[1:]) else None


def _match_rank(match: Object, request: Request) -> tuple[int, ...] | None:
    is_exact, path = match["path"]["type"] == "Exact", match["path"]["value"]
    segments = path.rstrip("/").split("/")
    headers = {it["name"].lower(): it["value"] for it in reversed(match.get("headers", []))}
    query = {it["name"]: it["value"] for it in match.get("queryParams", [])}
    holds = [request.path == path if is_exact else request.path.split("/")[:len(segments)] == segments,
             match.get("method", request.method) == request.method, headers.items() <= request.headers.items(), query.items() <= request.query.items()]
    return (is_exact, len(segments), "method" in match, len(headers), len(query)) if all(holds) else None


def _attaches(route: Object, to: Object) -> bool:
    parent = route["spec"]["parentRefs"][0]
    is_admitted = route["metadata"]["namespace"] == "default" or to["allowedRoutes"]["namespaces"]["from"] == "All"
    return bool(is_admitted and parent["port"] == to["port"] and parent.get("sectionName", to["name"]) == to["name"])


def expected(listeners: list[Object], routes: list[Object], request: Request) -> str | int:
    """The host of the redirect, or else the status."""
    host = request.host.lower().partition(":")[0]
    fitting = {rank: it for it in listeners if it["port"] == request.port and (rank := _host_rank(it.get("hostname", "*"), host))}
    if not fitting:
        return 404
    chosen = fitting[max(fitting)]
    candidates: list[tuple[Any, ...]] = []
    for route in (it for it in routes if _attaches(it, chosen)):
        metadata = route["metadata"]
        for pattern in route["spec"].get("hostnames") or [chosen.get("hostname", "*")]:
            for position, rule in enumerate(route["spec"]["rules"]):
                for match in rule["matches"]:
                    if (of_host := _host_rank(pattern, host)) and (of_match := _match_rank(match, request)):
                        candidates.append(([-number for number in (*of_host, *of_match)], metadata["creationTimestamp"],
                                           f"{metadata['namespace']}/{metadata['name']}", position,
                                           rule["filters"][0].get("requestRedirect", {}).get("hostname", 500)))
    answer: str | int = min(candidates)[-1] if candidates else 404
    return answer
