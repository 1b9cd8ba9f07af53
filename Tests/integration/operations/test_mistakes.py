"""A mistake in a write changes nothing, and what real clients send keeps working."""
import socket

import consul as py_consul
import pytest
from harness import DEADLINE, Agent

NODE = {"Node": "e", "Address": "192.0.2.1", "Service": {"Service": "x"}, "Check": {"CheckID": "c", "Name": "c"}}
KEYS = ["a", "a/b", "z"]


@pytest.fixture(scope="module")
def running(binary):
    with Agent(binary, "127.143.0.1") as agent:
        yield agent


@pytest.fixture
def agent(running):
    running.put("/v1/catalog/register", NODE)
    running.put("/v1/config", {"Kind": "service-defaults", "Name": "x"})
    for key in KEYS:
        running.put(f"/v1/kv/{key}", "1")
    return running


def state(agent):
    paths = "catalog/node/e", "health/node/e", "kv/?recurse", "config/service-defaults", "connect/ca/configuration", "event/list"
    return [agent.request("GET", f"/v1/{path}").text for path in (*paths, "operator/autopilot/configuration", "kv-history/a")]


@pytest.mark.parametrize(("line", "body", "named"), [
    ("PUT catalog/deregister", {"Node": "e", "ServiceName": "x"}, "ServiceName"),
    ("PUT catalog/deregister", {"Node": "e", "service_id": "x"}, "service_id"),
    ("PUT catalog/deregister", {"Node": "e", "Check": {"CheckID": "c"}}, "Check"),
    ("PUT catalog/deregister", {"Node": "e", "Datacentre": "dc2"}, "Datacentre"),
    ("PUT catalog/deregister?service-id=x", {"Node": "e"}, "service-id"),
    ("PUT catalog/maintenance/e?enable=true&id=x", None, "?id"),
    ("PUT catalog/maintenance/e?enable=true&serviceid=x", None, '"service-id"'),
    ("PUT connect/ca/configuration", {"Provider": "consul", "Confg": {"LeafCertTTL": "80h"}}, "Confg"),
    ("PUT txn", [{"KV": {"Verb": "delete-tree", "Kye": "a"}}], "Kye"),
    ("PUT txn?dry-run", [{"KV": {"Verb": "delete", "Key": "a"}}], "dry-run"),
    ("DELETE kv/a?cass=1", None, '"cas"'),
    ("DELETE kv/a?CAS=1", None, '"cas"'),
    ("DELETE kv/a?ModifyIndex=1", None, '"cas"'),
    ("DELETE kv/a?DC=dc2", None, '"dc"'),
    ("DELETE kv/a?namespace=team", None, '"ns"'),
    ("DELETE kv/a?partiton=team", None, '"partition"'),
    ("DELETE kv/a?dryrun", None, "dryrun"),
    ("DELETE kv/?recurse&prefix=a", None, "prefix"),
    ("DELETE kv/a?recurse&separator=/", None, "separator"),
    ("DELETE kv/a?recurse&filter=Flags==1", None, "filter"),
    ("PUT kv/a?csa=0", "2", '"cas"'),
    ("PUT kv/a?aquire=session", "2", '"acquire"'),
    ("DELETE kv-history/?recurse&before=1", None, "before"),
    ("PUT kv-rollback/a?to=1&dry_run", None, '"dry-run"'),
    ("DELETE config/service-defaults/x?cass=1", None, '"cas"'),
    ("PUT config?dry-run", {"Kind": "service-defaults", "Name": "x", "Protocol": "http"}, "dry-run"),
    ("PUT config-apply?prune&set=a&kind=mesh", "[]", "kind"),
    ("PUT operator/autopilot/configuration?cs=1", {}, '"cas"'),
    ("PUT event/fire/restart?services=x", None, '"service"'),
    ("DELETE peering/east?cas=1", None, "cas"),
    ("PUT agent/force-leave/e?wna", None, '"wan"'),
])
def test_a_write_that_would_ignore_what_narrows_it_is_refused(agent, line, body, named):
    method, path = line.split()
    before = state(agent)
    response = agent.request(method, f"/v1/{path}", body)
    assert response.status == 400 and named in response.text, response.text
    assert state(agent) == before


@pytest.mark.parametrize(("query", "left"), [
    ("recurse=false", ["a/b", "z"]), ("recurse=0", ["a/b", "z"]), ("recurse", ["z"]), ("recurse=True", ["z"]),
    # What client libraries add to any request, and what Consul's users may have come to rely on being ignored.
    ("recurse=1&dc=&ns=&token=&filter=&wait=5s&index=1&near=_agent&stale&relay-factor=0", ["z"]),
    ("_=17&trace=on&flags=0&namespace=default", ["a/b", "z"]),
])
def test_a_deletion_removes_what_its_parameters_say(agent, query, left):
    assert agent.call("DELETE", f"/v1/kv/a?{query}") is True
    assert agent.get("/v1/kv/?keys") == left


@pytest.mark.parametrize("more", [
    {"Address": "", "Datacenter": "", "CheckID": "", "Namespace": "", "Partition": "default"}, {"CheckID": None, "Token": "t"},
])
def test_the_fields_of_client_libraries_are_accepted_in_a_deregistration(agent, more):
    agent.put("/v1/catalog/deregister", {"Node": "e", "ServiceID": "x", **more})
    assert agent.get("/v1/catalog/node/e")["Services"] == {}


def test_py_consul_deregisters_with_a_token(agent):
    assert py_consul.Consul(agent.ip, token="t").catalog.deregister("e", service_id="x")
    assert agent.get("/v1/catalog/node/e")["Services"] == {}


def test_the_ca_configuration_can_be_written_back(agent):
    shown = agent.get("/v1/connect/ca/configuration")
    agent.put("/v1/connect/ca/configuration", shown | {"force_without_cross_signing": False, "Comment": "ignored"})
    assert agent.get("/v1/connect/ca/configuration")["Config"] == shown["Config"]


# The answers of the remaining tests are those of Consul 1.8.7.

@pytest.mark.parametrize(("body", "checks"), [
    ({"Checks": None}, []), ({"checks": None}, []), ({"Checks": []}, []), ({"NodeChecks": None}, []),
    ({"ServiceChecks": None}, ["serfHealth"]), ({"Node": None, "LockDelay": None, "TTL": None}, ["serfHealth"]),
])
def test_null_asks_for_a_session_without_checks(agent, body, checks):
    session, = agent.get(f"/v1/session/info/{agent.put('/v1/session/create', body)['ID']}")
    assert (session["NodeChecks"] or [], session["LockDelay"]) == (checks, 15 * 10**9)


@pytest.mark.parametrize(("value", "status", "stored"), [
    ([104, 0, 255], 200, b"h\0\xff"), ([], 200, b""), ([None, 1], 200, b"\0\1"), ([256], 400, b"1"), ([-1], 400, b"1"), (["a"], 400, b"1"),
])
def test_a_value_in_a_transaction_may_be_a_list_of_bytes(agent, value, status, stored):
    assert agent.request("PUT", "/v1/txn", [{"KV": {"Verb": "set", "Key": "a", "Value": value}}]).status == status
    assert agent.request("GET", "/v1/kv/a?raw").body == stored


@pytest.mark.parametrize(("target", "header"), [
    ("/v1/kv/a", "Expect:"), ("/v1/kv/a", "Expect: 100-Continue, x"), ("http://consul:8500/v1/kv/a?flags=0", "Accept:"),
    ("http+unix://agent/v1/kv/a", "Accept:"), ("http:///v1/kv/a", "Accept:"),
])
def test_unusual_request_heads_are_understood(agent, target, header):
    with socket.create_connection((agent.ip, agent.port), DEADLINE) as connection:
        connection.sendall(f"PUT {target} HTTP/1.1\r\nHost: x\r\n{header}\r\nConnection: close\r\nContent-Length: 1\r\n\r\n2".encode())
        assert b"HTTP/1.1 200" in connection.makefile("rb").read()
    assert agent.request("GET", "/v1/kv/a?raw").body == b"2"


@pytest.mark.parametrize("line", ["OPTIONS *", "GET http://consul:8500", "GET http://consul:8500?a=/b"])
def test_a_request_without_a_path_is_answered(agent, line):
    assert agent.request(*line.split()).status in (200, 301)
