"""The routes that Consul lacks respond to a mistake with 4xx. Consul's routes keep Consul's status."""
import re

import pytest
from harness import PROJECT, Agent
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN

ROUTES = re.findall(r"^\| `(\w+) (/v1/\S+)` † \|.*\|(.*)\|$", (PROJECT / "docs/reference/http-api.md").read_text(), re.MULTILINE)
UNKNOWN = "00000000-0000-4000-8000-00000000dead"
NAMES = ["", "absent", "default", "a%20b%2F*", UNKNOWN]
VALUES = ["", "x%20(", "-1", "1", "9" * 30]
BODIES = [None, "{", [], {}, {"Name": 1}, {"Name": "a b"}, {"Name": "absent"}, {"AuthMethod": "absent"}, {"Nodes": ["absent"]}]


@pytest.fixture(scope="module")
def agent(binary):
    with Agent(binary, "127.0.0.1", ACCESS_CONTROL | {"tenancy": {"enabled": True}}, token=ROOT_TOKEN) as agent:
        yield agent


def mistakes(method, route, parameters):
    paths = {re.sub(r":\w+", name, route) for name in NAMES}
    yield from ((path, body) for path in paths for body in ([None] if method == "GET" else BODIES))
    for parameter in re.findall(r"`([\w-]+)`", parameters):
        yield from ((f"{path}?{parameter}={value}", None) for path in paths for value in VALUES)
    yield from ((f"{path}?a=%zz", None) for path in paths)


def test_no_mistake_is_blamed_on_the_server(agent):
    assert len(ROUTES) > 60
    blamed = {}
    for method, route, parameters in ROUTES:
        # A tap streams for half a minute.
        for path, body in mistakes(method, route, parameters) if "/tap/" not in route else []:
            response = agent.request(method, path, body)
            if response.status >= 500:
                blamed.setdefault((route, response.text[:40]), f"{method} {path} {body}: {response.status} {response.text}")
    assert not blamed, "\n".join(blamed.values())


def test_a_token_that_no_server_can_look_up_is_not_explained(binary):
    config = {"acl": {"enabled": True, "default_policy": "deny", "tokens": {"agent_recovery": UNKNOWN}}}
    question = {"SecretID": ROOT_TOKEN, "Resource": "key", "Access": "read", "Segment": "a"}
    with Agent(binary, "127.0.0.2", config, mode="client", token=UNKNOWN) as lonely:
        response = lonely.request("POST", "/v1/acl/explain", question)
    assert (response.status, "acl.down_policy" in response.text) == (503, True)


@pytest.mark.parametrize(("line", "status"), [
    ("GET health/services?filter=(", 400), ("GET health/service/web?filter=(", 500),
    ("GET kv-list/?%zz", 400), ("GET kv/a?%zz", 500),
    ("PUT acl/recording/a", 400), ("DELETE acl/token/a", 500),
    ("DELETE namespace/default", 400),
    # The datacenter may exist, and be cut off.
    ("GET kv-list/?dc=dc9", 500),
])
def test_the_status_of_a_mistake_depends_on_whose_route_it_is(agent, line, status):
    method, path = line.split()
    assert agent.request(method, f"/v1/{path}").status == status
