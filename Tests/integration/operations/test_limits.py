"""One caller gets no more than its share of an agent."""
import concurrent.futures
import contextlib
import socket
import urllib.parse

import pytest
from harness import DEADLINE, wait_until

from .tools import ACL, command

COSTLY = '"(a?){1000}(a?){1000}(a?){1000}b"'


def test_costly_filters_end_at_their_budget_and_hold_up_nobody(start_datacenter):
    (leader, _, _), client = start_datacenter(ACL)
    for batch in range(3):
        nodes = [{"Node": f"n{batch}-{number}", "Address": "192.0.2.1", "Meta": {"x": "a" * 200}} for number in range(60)]
        leader.put("/v1/txn", [{"Node": {"Verb": "set", "Node": node}} for node in nodes]
            + [{"Service": {"Verb": "set", "Node": node["Node"], "Service": {"ID": "web", "Service": "web"}}} for node in nodes])
    session = leader.put("/v1/session/create", {"TTL": "60s"})["ID"]

    def filtered(agent, path, expression):
        return agent.request("GET", f"/v1/{path}?filter={urllib.parse.quote(expression)}", timeout=120)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        costly = [pool.submit(filtered, leader, "catalog/nodes", f"Meta.x matches {COSTLY}"),
                  pool.submit(filtered, client, "catalog/services", f"NodeMeta.x matches {COSTLY}")]
        for _ in range(5):
            leader.put(f"/v1/session/renew/{session}")
        assert not all(request.done() for request in costly), "the renewals have waited for the filters"
    for request in costly:
        assert "more work than one request may" in request.result().text, request.result().text
    # Too much for an event loop, and well within the budget.
    long = 'matches "^(a?){5}a+$"'
    assert filtered(client, "catalog/nodes", f"Meta.x {long}").text.count('"Node"') == 180
    assert filtered(client, "catalog/services", f"NodeMeta.x {long}").text.strip() == '{"web":[]}'
    assert client.request("GET", "/v1/health/service/web?" + "tag=a&" * 300).status == 400


def test_long_names_fill_neither_logs_nor_responses(start_agent, tmp_path):
    audit = tmp_path / "audit.json"
    agent = start_agent({**ACL, "audit": {"enabled": True, "sink": {"main": {"path": str(audit)}}}})
    for path, body in ("agent/service/register", {"Name": "x" * 6_000_000}), ("catalog/register", {"Node": "x" * 6_000_000, "Address": "a"}):
        response = agent.request("PUT", f"/v1/{path}", body, token="")
        assert response.status == 403 and len(str(response.headers)) < 2000
    wait_until("the events", lambda: "catalog/register" in audit.read_text())
    for log in audit, agent.log:
        assert log.stat().st_size < 100_000, log


@pytest.mark.extended
@pytest.mark.duration(30)
def test_connections_are_limited_and_silent_ones_closed(start_agent):
    agent = start_agent({**ACL, "limits": {"grpc_max_conns_per_client": 2}})
    with contextlib.ExitStack() as stack:
        def connect(port, text=b""):
            connection = stack.enter_context(socket.create_connection((agent.ip, port), timeout=DEADLINE))
            connection.sendall(text)
            return connection

        def rest(connection):
            with contextlib.suppress(ConnectionError), connection.makefile("rb") as answer:
                return answer.read()

        silent = [connect(8502), connect(8502, b"PRI * HTTP/2.0\r\n")]
        # The beginning of a header of net/rpc, and one that is too long.
        silent += [connect(8300, b"\x00\x82\xa3Se"), connect(8300, b"\x00\x81\xadServiceMethod\xda\x04\x00" + b"x" * 1024)]
        half = connect(8500, b"GET /v1/status/leader HTTP/1.1\r\nHo")
        wait_until("the limit of gRPC", lambda: not connect(8502).recv(1))

        session = agent.put("/v1/session/create", {"TTL": "60s"})["ID"]
        for _ in range(220):
            connect(8500, b"GET /v1/catalog/services?index=99999&wait=10m HTTP/1.1\r\nHost: x\r\n\r\n")
        wait_until("the limit of HTTP", lambda: agent.request("GET", "/v1/kv/a").status == 429)
        agent.put(f"/v1/session/renew/{session}")
        code, text = command(agent, "operator diagnose")
        assert code == 1 and "refused" in text, text
        wait_until("a log line", lambda: "limits.http_max_conns_per_client" in agent.log.read_text())

        assert rest(half).startswith(b"HTTP/1.1 408")
        for connection in silent:
            rest(connection)
