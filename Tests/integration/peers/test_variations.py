"""Valid bodies and files, varied as serialisers and templates do. Whatever a real Consul accepts, we accept."""
import json
import re
import socket
import subprocess

import pytest
from harness import Agent, Cluster, NoAnswer
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN

CHECK = {"Name": "c", "HTTP": "http://127.0.0.1:1", "Interval": "30s", "Timeout": "1s", "Header": {"a": ["b"]}, "Method": "GET",
         "TLSSkipVerify": False, "Status": "passing", "Notes": "n", "DeregisterCriticalServiceAfter": "1h", "SuccessBeforePassing": 1}
SERVICE = {"ID": "a", "Tags": ["t"], "Address": "192.0.2.1", "Port": 80, "Meta": {"k": "v"}, "EnableTagOverride": False,
           "Weights": {"Passing": 1, "Warning": 1}, "TaggedAddresses": {"lan": {"Address": "192.0.2.1", "Port": 80}}}
PROXY = {"Upstreams": [{"DestinationName": "b", "LocalBindPort": 9191, "MeshGateway": {"Mode": "local"}}], "Config": {"k": 1},
         "Expose": {"Checks": False, "Paths": [{"Path": "/m", "LocalPathPort": 80, "ListenerPort": 21500}]}}
REGISTRATION = {"Name": "a", **SERVICE, "Check": {"TTL": "30s"}, "Checks": [CHECK], "Connect": {"SidecarService": {"Port": 21000, "Proxy": PROXY}}}
BODIES = {
    "PUT agent/service/register": REGISTRATION,
    "PUT agent/check/register": {"ID": "c", **CHECK},
    "PUT agent/check/update/ttl": {"Status": "passing", "Output": "o"},
    "PUT catalog/register": {
        "Node": "n", "Address": "192.0.2.1", "NodeMeta": {"k": "v"}, "SkipNodeUpdate": False, "Service": {"Service": "a", **SERVICE},
        "Check": {"CheckID": "c", "Name": "c", "Status": "passing", "Definition": {"TCP": "127.0.0.1:1", "Interval": "30s"}}},
    "PUT catalog/deregister": {"Node": "n", "ServiceID": "a"},
    "PUT session/create": {"Name": "s", "TTL": "30s", "LockDelay": "1s", "Behavior": "release", "Checks": ["serfHealth"]},
    "PUT txn": [{"KV": {"Verb": "set", "Key": "k", "Value": "dg==", "Flags": 1, "Index": 0}},
                {"Node": {"Verb": "set", "Node": {"Node": "n", "Address": "192.0.2.1"}}},
                {"Service": {"Verb": "set", "Node": "n", "Service": {"Service": "a", **SERVICE}}}],
    "POST query": {"Name": "q", "Service": {"Service": "a", "OnlyPassing": True, "Tags": ["t"], "Failover": {"NearestN": 1, "Datacenters": ["dc2"]}},
                   "DNS": {"TTL": "10s"}},
    "PUT acl/token": {"Description": "d", "Local": False, "ExpirationTTL": "1h", "Policies": [{"Name": "global-management"}],
                      "ServiceIdentities": [{"ServiceName": "a", "Datacenters": ["dc1"]}]},
    "PUT config": {"Kind": "service-resolver", "Name": "r", "ConnectTimeout": "5s", "Subsets": {"s": {"OnlyPassing": True}},
                   "Failover": {"*": {"Datacenters": ["dc2"]}}},
    "PUT operator/autopilot/configuration": {"CleanupDeadServers": True, "LastContactThreshold": "1s", "MaxTrailingLogs": 250},
}
# Client libraries use one class for several requests, and send all of its fields.
STRAYS = {"ServiceID": "a", "Script": "", "CreateIndex": 0, "Namespace": None, "Unheard": "x"}
# Consul 1.8 takes these without a look, although they cannot work.
USELESS = re.compile("has no Path|ListenerPort 0|no DestinationName|nowhere to listen|check '' is not|name is missing|no positive Interval|nothing to do")


def replacements(value):
    yield from [None, type(value)()]
    if isinstance(value, int):
        yield from [json.dumps(value), float(value), int(value), ""]
    if isinstance(value, str) and re.fullmatch(r"\d+[sh]", value):
        yield from [3600 * 10**9, 3600.0 * 10**9, 0, "0", "0s", "1h0m0s"]
    if isinstance(value, dict):
        yield from [[], [value]]
    if isinstance(value, list):
        yield from [{}, "", value[0]]


def variations(value, path=""):
    """Each differs from the value in one place, and comes with a description."""
    for other in replacements(value) if path else []:
        yield f"{path} = {json.dumps(other)[:30]}", other
    if isinstance(value, list):
        for place, element in enumerate(value):
            for what, other in variations(element, f"{path}[{place}]"):
                yield what, [*value[:place], other, *value[place + 1:]]
    if isinstance(value, dict):
        for name in STRAYS.keys() - value.keys():
            yield f"{path} with {name}", value | {name: STRAYS[name]}
        for name, member in value.items():
            rest = {key: it for key, it in value.items() if key != name}
            for spelling in {name.lower(), snake_case(name)} - {name}:
                yield f"{path}.{name} as {spelling}", rest | {spelling: member}
            for what, other in variations(member, f"{path}.{name}"):
                yield what, rest | {name: other}


def snake_case(name):
    return re.sub(r"(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])", "_", name).lower()


@pytest.fixture(scope="module")
def agents(binary, consul):
    config = ACCESS_CONTROL | {"log_level": "error"}
    with Agent(binary, "127.9.1.1", config, token=ROOT_TOKEN) as ours, Agent(consul, "127.9.2.1", config, token=ROOT_TOKEN) as theirs:
        for agent in ours, theirs:
            agent.put("/v1/agent/check/register", {"Name": "ttl", "TTL": "1h"})
            agent.register("a", "a", "192.0.2.1", 80)
        yield ours, theirs


def send(agent, method, path, body):
    response = agent.request(method, path, body)
    if path == "/v1/query" and response.status == 200:
        agent.request("DELETE", f"{path}/{response.json()['ID']}")
    return response


def is_accepted(agent, *request):
    try:
        return send(agent, *request).status == 200
    except NoAnswer:
        # Some bodies make Consul's handler panic.
        return False


@pytest.mark.parametrize("route", BODIES)
def test_a_body_that_consul_accepts_is_accepted(agents, route):
    ours, theirs = agents
    method, path = route.replace(" ", " /v1/").split()
    assert is_accepted(theirs, method, path, BODIES[route])
    answers = {what: send(ours, method, path, body) for what, body in variations(BODIES[route]) if is_accepted(theirs, method, path, body)}
    refused = [f"{what}: {answer.text[:150]}" for what, answer in answers.items() if answer.status != 200 and not USELESS.search(answer.text)]
    assert not refused, "\n".join(sorted(refused))


@pytest.mark.duration(20)
def test_a_file_that_consul_accepts_is_accepted(binary, consul, tmp_path):
    file = tmp_path / "agent.json"
    options = {"ports": {"dns": 53}, "retry_join": ["a"], "ui": True, "node_meta": {"k": "v"}, "dns_config": {"node_ttl": "5s"},
               "services": [{"name": "a", "port": 80, "tags": ["t"], "check": {"tcp": "127.0.0.1:1", "interval": "10s"}}]}

    def validate(program):
        return subprocess.run([program, "validate", file], capture_output=True, text=True, check=False)

    refused = []
    for what, varied in [("unchanged", options), *variations(options)]:
        file.write_text(json.dumps(varied | {"data_dir": str(tmp_path), "bind_addr": "127.0.0.1"}))
        assert varied is not options or validate(consul).returncode == 0
        if (ours := validate(binary)).returncode and not USELESS.search(ours.stderr) and not validate(consul).returncode:
            refused.append(f"{what}: {ours.stderr[-150:]}")
    assert not refused, "\n".join(sorted(refused))


@pytest.mark.parametrize("ends", ["\n\n\n\n\n", "\r\n\n\r\n\n\r\n", "\n\r\n\n\r\n\n"])
def test_the_lines_of_a_request_may_end_in_a_bare_line_feed(agents, ends):
    lines = ["PUT /v1/kv/bare HTTP/1.1", "Host: consul", f"X-Consul-Token: {ROOT_TOKEN}", f"Content-Length: {len(ends)}", ""]
    for agent in agents:
        with socket.create_connection((agent.ip, 8500), timeout=30) as connection:
            connection.sendall(("".join(line + end for line, end in zip(lines, ends.splitlines(keepends=True), strict=True)) + ends).encode())
            assert connection.recv(12) == b"HTTP/1.1 200"
        assert agent.request("GET", "/v1/kv/bare?raw").body == ends.encode()


@pytest.mark.parametrize("path", ["catalog/services?tag=x", "health/checks/a?passing", "health/state/any?passing", "agent/services?tag=x",
                                  "kv/?keys&filter=x", "catalog/datacenters?node-meta=a:b", "status/peers?at=1"])
def test_a_parameter_that_consul_ignores_is_ignored(agents, path):
    for agent in agents:
        agent.put("/v1/kv/key", "")
        assert len(agent.get(f"/v1/{path}")) == len(agent.get(f"/v1/{path.split('?')[0]}?keys"))


def test_a_recursive_deletion_with_a_filter_deletes_nothing(binary):
    with Cluster(binary, servers=1, clients=1) as cluster:
        for agent in cluster.agents:
            agent.put("/v1/kv/folder/key", "")
            assert agent.request("DELETE", "/v1/kv/folder/?recurse&filter=Key==other").status == 400
            assert agent.get("/v1/kv/folder/?keys") == ["folder/key"]
