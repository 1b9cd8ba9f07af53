"""The sizes of HTTP requests, filters, and what is logged of them."""
import base64
import http.client
import json
import os
import socket
import subprocess
import urllib.parse

import pytest
from harness import DEADLINE, Response, wait_until

from ..tools import ROOT
from .table import KIB, MIB, boundary, covers, get, names, put

NODE = '{"Node": "n", "Address": "192.0.2.1"}'


def raw(agent, text):
    with socket.create_connection((agent.ip, agent.port), DEADLINE) as connection:
        connection.sendall(text.encode())
        with http.client.HTTPResponse(connection) as answer:
            answer.begin()
            return Response(answer.status, answer.read(), answer.headers)


def value(agent, size, send=lambda agent, body: agent.request("PUT", "/v1/kv/large", body)):
    body = os.urandom(size // 2 + 1).hex()[:size]
    response = send(agent, body)
    assert response.status != 200 or agent.request("GET", "/v1/kv/large?raw").text == body
    return response


def chunks(agent, body, size=16, extension=""):
    parts = (body[start:start + size] for start in range(0, len(body), size))
    return raw(agent, f"PUT /v1/kv/large HTTP/1.1\r\nHost: x\r\nX-Consul-Token: {ROOT}\r\nTransfer-Encoding: chunked\r\n\r\n"
               + "".join(f"{len(part):x}{extension}\r\n{part}\r\n" for part in parts) + "0\r\n\r\n")


def head(agent, size):
    start, end = "GET /v1/status/leader HTTP/1.1\r\nHost: x\r\nPadding: ", "\r\n\r\n"
    return raw(agent, start.ljust(size - len(end), "x") + end)


def fields(agent, count):
    return raw(agent, "GET /v1/status/leader HTTP/1.1\r\nHost: x\r\n" + "A: b\r\n" * (count - 1) + "\r\n")


def sets(keys, content=b""):
    return [{"KV": {"Verb": "set", "Key": key, "Value": base64.b64encode(content).decode()}} for key in keys]


def proxy_with(config):
    """Its configuration is three levels deep, and the rest of the body has eight values."""
    return {"Node": "n", "Address": "192.0.2.1", "Service": {"Service": "p", "Proxy": {"Config": config}, "Port": 1, "ID": "p"}}


def nested(depth):
    return {"a": nested(depth - 1)} if depth else 1


def health_of_many(agent, count):
    wanted = names(count, "a-service-with-a-long-name-")
    agent.put("/v1/catalog/register", {"Node": "n", "Address": "192.0.2.1", "Service": {"Service": wanted[-1]}})
    response = agent.request("GET", "/v1/health/services?" + "&".join(f"service={name}" for name in wanted) + "&passing&stale&wait=1s")
    assert response.status != 200 or [entry["Service"]["Service"] for entry in response.json()] == wanted[-1:]
    return response


def filtered(expression):
    # The first route evaluates filters at the client agent, and the second at a server.
    def attempt(agent, size):
        here, there = (agent.request("GET", f"/v1/catalog/{route}?filter={urllib.parse.quote(expression(size))}")
                       for route in ("nodes", "services"))
        assert (here.status == 200) == (there.status == 200), (here.text[:200], there.text[:200])
        return here

    return attempt


def matching(pattern):
    return filtered(lambda size: f"Node matches `{pattern(size)}`")


@pytest.mark.parametrize("row", [
    boundary("Value of a key", "512 KiB", 512 * KIB, value, 413, "kv_max_value_size"),
    boundary("Chunks of a body", "any number", 512 * KIB, lambda agent, size: value(agent, size, chunks), 413, "kv_max_value_size"),
    boundary("Chunks of a body", "16 KiB", 16 * KIB, lambda agent, size: chunks(agent, "x", extension=";".ljust(size - 3, "a")),
             400, "longer than 16384 bytes"),
    boundary("Transaction body", "512 KiB", 512 * KIB, put("txn", lambda size: json.dumps(sets("t", b"x" * 380 * KIB)).ljust(size)),
             413, "txn_max_req_len"),
    boundary("Operations in a transaction", "128", 128, put("txn", lambda count: sets(names(count))), 413, "too many operations"),
    boundary("Page of keys or changes", "10,000", 10_000, get(lambda count: f"kv-list/?limit={count}"), 400, "10000"),
    boundary("Any other body", "8 MiB", 8 * MIB, put("catalog/register", NODE.rjust), 413, "http_max_request_body_size"),
    boundary("Request line and headers", "1 MiB", MIB, head, 431, "Too Large"),
    boundary("Request line and headers", "200", 200, fields, 431, "Too Large"),
    boundary("Query parameters", "256", 256, get(lambda count: "health/service/web?" + "&".join(["tag=a"] * count)), 400, "256"),
    boundary("Query parameters", "1,000", 1000, health_of_many, 400, "1000"),
    boundary("Nesting of arrays and objects", "64", 64, put("catalog/register", lambda depth: proxy_with(nested(depth - 3))), 400, "depth"),
    boundary("Values in one body", "100,000", 100_000, put("catalog/register", lambda count: proxy_with({"a": [1] * (count - 10)})),
             400, "100000"),
    boundary("Numbers", "64-bit", 2**64 - 1, put("txn", lambda number: [{"KV": {"Verb": "set", "Key": "n", "Flags": number}}]), 400, "uint64"),
    boundary("Numbers", "finite", 308, put("catalog/register", lambda power: json.dumps(proxy_with({"a": 0.5})).replace("0.5", f"1e{power}")),
             400, "1e309"),
    boundary("Timestamps", "9999", 9999, put("acl/token", lambda year: {"CreateTime": f"{year}-12-31T23:59:59Z"}), 400, "time"),
    boundary("Filter expression", "64 KiB", 64 * KIB, filtered(lambda size: "Node == ".ljust(size, "a")), 500, "65536"),
    boundary("Filter expression", "256", 256, filtered(lambda depth: "(" * depth + "Node == a" + ")" * depth), 500, "nest"),
    boundary("Regular expression |", "200", 200, matching(lambda depth: "(" * depth + "a" + ")" * depth), 500, "nest"),
    boundary("Regular expression |", "1,000", 1000, matching(lambda count: f"a{{{count}}}"), 500, "repeat count"),
    # A sequence is an element, too.
    boundary("Regular expression in a parameter", "256", 256, get(lambda count: f"event/list?node={'.' * (count - 1)}"), 400, "too large"),
    boundary("URL of a redirect", "16 KiB", 16 * KIB, get(lambda size: "/kv/".ljust(size - 3, "a")), 400, "too long"),
])
def test_a_request_at_a_limit_is_served_and_one_beyond_it_is_refused(client, row):
    row.check(client)


@covers("Page of keys or changes", "1,000")
@covers("Page of keys or changes", "4 MiB")
def test_a_full_page_says_that_there_is_more(client):
    def page(prefix):
        response = client.request("GET", f"/v1/kv-list/{prefix}")
        return len(response.json()), response.headers["X-Consul-More"] == "true"

    for batch in range(8):
        client.put("/v1/txn", sets(names(125, f"many/{batch}/")))
        client.put(f"/v1/kv/big/{batch}", "x" * 512 * KIB)
    assert (page("many/"), page("big/")) == ((1000, False), (8, False))
    for prefix in "many", "big":
        client.put(f"/v1/kv/{prefix}/last", "x")
    assert (page("many/"), page("big/")) == ((1000, True), (8, True))


@pytest.mark.slow_limits
@covers("Operations in a transaction", "10,000")
@covers("Keys that one rollback changes", "100,000")
def test_the_longest_transactions_and_the_largest_rollback_succeed(start_client):
    client = start_client({"limits": {"txn_max_operations": 10_000, "txn_max_req_len": 4 * MIB}})
    client.put("/v1/kv/start")
    start = client.get("/v1/kv/start")[0]["ModifyIndex"]
    assert client.request("PUT", "/v1/txn", sets(names(10_001))).status == 413
    for batch in range(10):
        client.call("PUT", "/v1/txn", sets(names(10_000, f"r/{batch}/")), timeout=300)
    client.put("/v1/kv/r")
    refused = client.request("PUT", f"/v1/kv-rollback/r?recurse&to={start}", timeout=300)
    assert refused.status == 413 and "100000" in refused.text, refused.text
    client.call("PUT", f"/v1/kv-rollback/r/?recurse&to={start}", timeout=300)
    assert client.get("/v1/kv/?keys") == ["r", "start"]


@pytest.mark.slow_limits
@covers("Keys that one rollback changes", "32 MiB")
def test_a_rollback_restores_values_up_to_its_size(start_client):
    client = start_client({})
    for key in ["r", *(f"r/{number:02}" for number in range(64))]:
        client.put(f"/v1/kv/{key}", "x" * (512 * KIB - len(key)))
    index = client.request("GET", "/v1/kv/r?keys").consul_index
    client.call("DELETE", "/v1/kv/r?recurse")
    assert client.request("PUT", f"/v1/kv-rollback/r?recurse&to={index}", timeout=300).status == 413
    client.call("PUT", f"/v1/kv-rollback/r/?recurse&to={index}", timeout=300)
    assert len(client.get("/v1/kv/r?keys")) == 64


@pytest.mark.slow_limits
@covers("Config entries in one apply", "10,000")
@covers("Config entries in one apply", "20,000")
def test_the_largest_apply_replaces_as_many_entries(start_client):
    client = start_client({})

    def apply(count, prefix):
        entries = [{"Kind": "service-defaults", "Name": name} for name in names(count, prefix)]
        return client.request("PUT", "/v1/config-apply?set=all&prune", {"Entries": entries}, timeout=300)

    refused = apply(10_001, "a")
    assert refused.status == 400 and "10000" in refused.text, refused.text
    for prefix in "ab":
        accepted = apply(10_000, prefix)
        assert accepted.status == 200, accepted.text
    assert {entry["Name"] for entry in client.get("/v1/config/service-defaults")} == set(names(10_000, "b"))


@pytest.mark.slow_limits
@covers("RPC request from another agent", "64 MiB")
def test_a_client_agent_forwards_requests_up_to_the_size_of_an_rpc(start_client):
    client = start_client({"limits": {"kv_max_value_size": 80 * MIB}})
    client.call("PUT", "/v1/kv/huge", b"x" * (64 * MIB - KIB), timeout=300)
    refused = client.request("PUT", "/v1/kv/huge", b"y" * (64 * MIB + 1), timeout=300)
    assert refused.status == 500 and "too large" in refused.text, refused.text


@pytest.mark.slow_limits
def test_consuls_own_command_restores_a_snapshot_of_thousands_of_chunks(start_client, consul):
    client = start_client({})
    for number in range(200):
        last = os.urandom(512 * KIB)
        client.put(f"/v1/kv/large/{number}", last)
    client.cli("snapshot", "save", "large.snap", timeout=300)
    assert (client.folder / "large.snap").stat().st_size > 100 * MIB
    client.call("DELETE", "/v1/kv/large?recurse")
    subprocess.run([consul, "snapshot", "restore", "large.snap"], cwd=client.folder, env=os.environ | client.cli_environment(), check=True)
    assert client.request("GET", "/v1/kv/large/199?raw").body == last


def audited(agent, method, path, body=None, token=None):
    """What the audit log says about a request, and the response."""
    mark = os.urandom(8).hex()
    response = agent.request(method, path, body, token=token, headers={"User-Agent": mark})
    line, = wait_until("the event", lambda: [it for it in (agent.folder / "audit.json").read_text().split("\n")[:-1] if mark in it])
    return json.loads(line)["payload"]["request"], response


def assert_cut_beyond(limit, shown):
    """`shown` takes a size, and returns a text of that size and what is kept of it."""
    text, kept = shown(limit)
    assert text in kept
    text, kept = shown(2 * limit)
    assert text not in kept and str(2 * limit) in kept, kept[-100:]


@covers("Path and query in an audit event", "1 KiB")
@covers("Names in an audit event", "512")
@covers("Resource name in `X-Consul-Denied`", "1 KiB")
@covers("Message and each field of a log line", "4 KiB")
def test_long_texts_are_cut_and_their_length_is_shown(client):
    def path(size):
        text = "/v1/kv/".ljust(size, "p")
        return text, audited(client, "PUT", text)[0]["endpoint"]

    def query(size):
        text = "a=".ljust(size, "q")
        return text, audited(client, "PUT", f"/v1/kv/a?{text}")[0]["query"]

    def name(size):
        return "n" * size, audited(client, "PUT", "/v1/catalog/deregister", {"Node": "n" * size})[0]["subject"]["Node"]

    def denied(size):
        return "d" * size, client.request("PUT", f"/v1/kv/{'d' * size}", token="").headers["X-Consul-Denied"]

    def logged(size):
        text = f"s{size}".ljust(size, "s")
        client.register("long", text, "192.0.2.1", 80)
        return text, wait_until("the line", lambda: [it for it in client.log.read_text().splitlines() if text[:9] in it])[0]

    for limit, shown in (KIB, path), (KIB, query), (512, name), (KIB, denied), (4 * KIB, logged):
        assert_cut_beyond(limit, shown)


@covers("Names in an audit event", "2 KiB")
@covers("Request body that is examined", "64 KiB")
def test_the_audit_log_examines_little_of_a_rejected_request(client):
    def rejected(body):
        return audited(client, "PUT", "/v1/txn", body, token="")[0]

    assert "subject_truncated" in rejected(sets(names(128)))
    assert "subject_truncated" not in audited(client, "PUT", "/v1/txn", sets(names(128)))[0]
    assert "subject" in rejected(json.dumps(sets("a")).ljust(64 * KIB))
    assert rejected(json.dumps(sets("a")).ljust(64 * KIB + 1))["omitted_body_bytes"] == str(64 * KIB + 1)
