"""A client agent and a follower answer as the leader does, above all when a request fails."""
import re
import urllib.parse

import dns.message
import dns.query
import pytest
from harness import PROJECT, Cluster, wait_until
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN, create_token

ROUTES = re.findall(r"^\| `(GET|PUT|POST|DELETE) (/v1/\S+)`", (PROJECT / "docs/reference/http-api.md").read_text(), re.MULTILINE)
# Names that an error quotes, and that must not be taken for the error.
NAMES = ["absent", "No cluster leader", "ACL not found", "failed: Permission denied", "RPC rate limit exceeded", "EOF"]
UNKNOWN = "00000000-0000-4000-8000-00000000dead"
# What they answer with success is about the agent itself, or differs each time.
OWN = re.compile(r"/v1/(agent/|snapshot|event/|coordinate/|acl/(token-uses|dry-run)|operator/(diagnose|autopilot|raft))")


@pytest.fixture(scope="module")
def agents(binary):
    config = ACCESS_CONTROL | {"acl": ACCESS_CONTROL["acl"] | {"tokens": {"master": ROOT_TOKEN, "agent": ROOT_TOKEN, "dns": ROOT_TOKEN}}}
    with Cluster(binary, "127.8", config, servers=2, clients=1, token=ROOT_TOKEN) as cluster:
        leader = cluster.wait_for_leader()
        leader.put("/v1/catalog/register", {"Node": "web", "Address": "192.0.2.1", "Service": {"Service": "web", "Tags": ["t"], "Port": 80}})
        leader.call("POST", "/v1/query", {"Name": "web", "Service": {"Service": "web"}})
        for agent in cluster.agents:
            wait_until("it has caught up", lambda agent=agent: agent.ask("/v1/query/web/execute?stale"))
        yield [leader, *(agent for agent in cluster.agents if agent is not leader)]


def requests(weak):
    for method, route in ROUTES:
        for name in NAMES if ":" in route or method != "GET" else NAMES[:1]:
            path = re.sub(r":\w+", urllib.parse.quote(name), route)
            body = None if method == "GET" else {"Name": name} if "catalog" not in route else {"Node": name, "ID": name}
            yield from ((method, path, body, token) for token in ("", weak, UNKNOWN))
            if method == "GET" and not route.endswith(("monitor", "stream")):
                yield from ((method, path + query, None, ROOT_TOKEN) for query in ("", "?dc=dc9", f"?filter={urllib.parse.quote(name)}"))
    for name in NAMES:
        yield "PUT", f"/v1/kv/a?acquire={urllib.parse.quote(name)}", "", ROOT_TOKEN
        yield "PUT", "/v1/session/create", {"Node": "web", "Checks": [name]}, ROOT_TOKEN
        yield "PUT", "/v1/acl/token", {"Policies": [{"Name": name}]}, ROOT_TOKEN
        yield "PUT", "/v1/catalog/register", {"Node": "web", "SkipNodeUpdate": True, "Check": {"Name": "c", "ServiceID": name}}, ROOT_TOKEN


@pytest.mark.duration(30)
def test_every_route_answers_alike(agents):
    assert len(ROUTES) > 150
    differences = []
    connections = {agent: agent.client(token="") for agent in agents}

    def answer(agent, method, path, body, token):
        response = connections[agent].call(method, path, body, headers={"X-Consul-Token": token})
        if response.status == 200:
            return 200, "" if OWN.match(path) else response.text
        return response.status, re.sub(r"(server|client)-127[-\d]+", "NODE", response.text)

    for request in requests(create_token(agents[0], 'key "other" { policy = "read" }')):
        # The state may change between two answers, but not again and again.
        if all(len(set(answers := [answer(agent, *request) for agent in agents])) > 1 for _ in range(3)):
            differences.append(f"{request}: {[(status, text[:120]) for status, text in answers]}")
    assert not differences, "\n".join(differences)


@pytest.mark.parametrize("place", ["", ".dc1", ".dc9", ".dc9.dc", ".consul", ".east.peer", ".team.ns"])
def test_every_kind_of_name_resolves_alike(agents, place):
    kinds = ["service", "node", "query", "connect", "ingress", "virtual"]
    names = [f"{name}.{kind}{place}.consul" for name in ("web", "t.web", "absent", "_web._tcp") for kind in kinds]
    for name in [*names, f"c0000201.addr{place}.consul", f"{place}.consul"[1:], "1.2.0.192.in-addr.arpa", "9.2.0.192.in-addr.arpa"]:
        for record in "A", "SRV", "PTR":
            responses = [dns.query.udp(dns.message.make_query(name, record), agent.ip, timeout=10, port=8600) for agent in agents]
            assert len({(response.rcode(), str(response.answer)) for response in responses}) == 1, (name, record, [str(it) for it in responses])
