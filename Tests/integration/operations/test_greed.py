"""One caller gets no more than its share of an agent."""
import concurrent.futures
import contextlib
import pathlib
import socket
import tempfile
import urllib.parse

from agent import Agent, eventually
from tools import ACL, ROOT, api, consul, datacenter, send

COSTLY = '"(a?){1000}(a?){1000}(a?){1000}b"'


def costly_filters(binary):
    with datacenter(binary, "127.121", ACL) as ((leader, _, _), client), concurrent.futures.ThreadPoolExecutor(8) as pool:
        for batch in range(3):
            nodes = [{"Node": f"n{batch}-{number}", "Address": "192.0.2.1", "Meta": {"x": "a" * 200}} for number in range(60)]
            api(leader.ip, "PUT /v1/txn", [{"Node": {"Verb": "set", "Node": node}} for node in nodes]
                + [{"Service": {"Verb": "set", "Node": node["Node"], "Service": {"ID": "web", "Service": "web"}}} for node in nodes])
        session = api(leader.ip, "PUT /v1/session/create", {"TTL": "60s"})["ID"]

        def filtered(agent, path, expression):
            return send(agent.ip, f"GET /v1/{path}?filter={urllib.parse.quote(expression)}", timeout=120)

        costly = [pool.submit(filtered, leader, "catalog/nodes", f"Meta.x matches {COSTLY}"),
                  pool.submit(filtered, client, "catalog/services", f"NodeMeta.x matches {COSTLY}")]
        renewals = 0
        while not all(request.done() for request in costly):
            api(leader.ip, f"PUT /v1/session/renew/{session}")
            renewals += 1
        assert renewals > 5, renewals
        for request in costly:
            assert "more work than one request may" in request.result().text, request.result().text
        # Too much for an event loop, and well within the budget.
        long = 'matches "^(a?){5}a+$"'
        assert filtered(client, "catalog/nodes", f"Meta.x {long}").text.count('"Node"') == 180
        assert filtered(client, "catalog/services", f"NodeMeta.x {long}").text.strip() == '{"web":[]}'
        assert send(client.ip, "GET /v1/health/service/web?" + "tag=a&" * 300).status == 400


def long_names(binary):
    with tempfile.TemporaryDirectory() as folder:
        audit = pathlib.Path(folder, "audit.json")
        with Agent(binary, "127.121.5.1", {**ACL, "audit": {"enabled": True, "sink": {"main": {"path": str(audit)}}}}, token=ROOT) as agent:
            for path, body in ("agent/service/register", {"Name": "x" * 6_000_000}), ("catalog/register", {"Node": "x" * 6_000_000, "Address": "a"}):
                response = send(agent.ip, f"PUT /v1/{path}", body, token="")
                assert response.status == 403 and len(str(response.headers)) < 2000
            eventually("the events", lambda: "catalog/register" in audit.read_text())
            for log in audit, *pathlib.Path(agent.folder).glob("*.log"):
                assert log.stat().st_size < 100_000, log


def many_connections(binary):
    settings = {**ACL, "limits": {"grpc_max_conns_per_client": 2}}
    with Agent(binary, "127.121.6.1", settings, token=ROOT) as agent, contextlib.ExitStack() as stack:
        def connect(port, text=b""):
            connection = stack.enter_context(socket.create_connection((agent.ip, port), timeout=40))
            connection.sendall(text)
            return connection

        def rest(connection):
            with contextlib.suppress(ConnectionError), connection.makefile("rb") as answer:
                return answer.read()

        silent = [connect(8502), connect(8502, b"PRI * HTTP/2.0\r\n")]
        # The beginning of a header of net/rpc, and one that is too long.
        silent += [connect(8300, b"\x00\x82\xa3Se"), connect(8300, b"\x00\x81\xadServiceMethod\xda\x04\x00" + b"x" * 1024)]
        half = connect(8500, b"GET /v1/status/leader HTTP/1.1\r\nHo")
        eventually("the limit of gRPC", lambda: not connect(8502).recv(1))

        session = api(agent.ip, "PUT /v1/session/create", {"TTL": "60s"})["ID"]
        for _ in range(220):
            connect(8500, b"GET /v1/catalog/services?index=99999&wait=1m HTTP/1.1\r\nHost: x\r\n\r\n")
        assert send(agent.ip, "GET /v1/kv/a").status == 429
        api(agent.ip, f"PUT /v1/session/renew/{session}")
        code, text = consul(binary, agent.ip, "operator diagnose")
        assert code == 1 and "refused" in text, text
        assert any("limits.http_max_conns_per_client" in log.read_text() for log in pathlib.Path(agent.folder).glob("*.log"))

        assert rest(half).startswith(b"HTTP/1.1 408")
        for connection in silent:
            rest(connection)


TESTS = [costly_filters, long_names, many_connections]
