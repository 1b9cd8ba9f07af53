"""What the ports do with clients that are set up wrongly or are too slow."""
import contextlib
import socket
import ssl

import pytest
from harness import DEADLINE, server_certificate, wait_until

from .tools import ACL, ROOT, command

PORTS = {"https": 8501, "grpc": 8502, "grpc_tls": 8503}


def exchange(agent, port, text):
    """All that arrives until the agent closes the connection."""
    with socket.create_connection((agent.ip, port), DEADLINE) as connection, connection.makefile("rb") as answer:
        connection.sendall(text)
        with contextlib.suppress(ConnectionResetError):
            return answer.read()
        return b""


def shake_hands(agent, port, curve=None):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    if curve:
        context.set_ecdh_curve(curve)
    with socket.create_connection((agent.ip, port), DEADLINE) as connection:
        context.wrap_socket(connection).close()


def test_the_wrong_protocol_at_a_port_is_refused_and_explained(start_agent, binary, tmp_path):
    agent = start_agent({"ports": PORTS, "tls": {"defaults": server_certificate(binary, tmp_path)}})

    def logs(port, *texts):
        def lines():
            return [line for line in agent.log.read_text().splitlines() if f"rejected a connection to the {port}:" in line]

        assert all(text in wait_until(f"a line about the {port}", lines)[0] for text in texts), lines()
        return lines()

    for port in 8501, 8503:
        answer = exchange(agent, port, b"GET /v1/status/leader HTTP/1.1\r\nHost: x\r\n\r\n")
        assert answer.startswith(b"HTTP/1.0 400") and b"HTTP request to an HTTPS server" in answer
    for _ in range(40):
        assert exchange(agent, 8503, b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n") == b""
    for port in 8500, 8502:
        with pytest.raises((ssl.SSLError, ConnectionResetError)):
            shake_hands(agent, port)
    logs("HTTPS port", "sent plaintext", "CONSUL_HTTP_SSL=true")
    logs("HTTP port", "began a TLS handshake", "ports.https")
    logs("port for gRPC", "began a TLS handshake", "ports.grpc_tls")
    assert len(logs("port for gRPC over TLS", "sent plaintext", "-grpc-ca-file")) < 30
    code, text = command(agent, f"members -http-addr=https://{agent.ip}:8500")
    assert code == 1 and "server gave HTTP response to HTTPS client" in text, text


def test_each_port_takes_only_its_curves(start_agent, binary, tmp_path):
    tls = {"defaults": {**server_certificate(binary, tmp_path), "tls_ecdh_curves": "X25519MLKEM768, P-384"},
           "grpc": {"tls_ecdh_curves": "P-521"}}
    agent = start_agent({"ports": PORTS, "tls": tls})
    for port, allowed, other in (8501, "secp384r1", "secp521r1"), (8503, "secp521r1", "secp384r1"):
        shake_hands(agent, port, allowed)
        with pytest.raises(ssl.SSLError):
            shake_hands(agent, port, other)


@pytest.mark.duration(12)
def test_configured_timeouts_and_sizes_hold(start_agent):
    timeouts = {"read_header_timeout": "2s", "read_timeout": "2s", "write_timeout": "2s", "idle_timeout": "1s"}
    agent = start_agent({"http_config": timeouts, "limits": {"http_max_request_body_size": 1000}})
    response = agent.request("PUT", "/v1/agent/service/register", {"Name": "web", "Tags": ["x" * 1000]})
    assert response.status == 413 and "limits.http_max_request_body_size" in response.text
    agent.put("/v1/kv/a", "x" * 2000)
    assert exchange(agent, 8500, b"PUT /v1/kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\nabc").startswith(b"HTTP/1.1 408")
    # The query outlasts every timeout. Then the connection is idle, and is closed.
    assert exchange(agent, 8500, b"GET /v1/kv/a?index=999999&wait=4s HTTP/1.1\r\nHost: x\r\n\r\n").startswith(b"HTTP/1.1 200")


def test_no_token_is_in_the_most_verbose_log(start_agent):
    agent = start_agent({**ACL, "log_level": "trace"})
    unknown = "5ec7e700-0000-4000-8000-000000000002"
    for secret in ROOT, unknown:
        for path in "kv/a", "acl/token/self", "agent/connect/ca/roots", "agent/connect/ca/leaf/web", "health/service/web", "absent":
            agent.request("GET", f"/v1/{path}?cached&token={secret}", token="")
            agent.request("GET", f"/v1/{path}", token=secret)
            agent.request("GET", f"/v1/{path}", token="", headers={"Authorization": f"Bearer {secret}"})
        agent.request("GET", f"/v1/acl/info/{secret}")
        agent.request("PUT", "/v1/agent/token/default", {"Token": secret})
    agent.request("GET", "/v1/kv/last")
    wait_until("the last request is logged", lambda: "/v1/kv/last" in agent.log.read_text())
    assert "5ec7e700" not in agent.log.read_text()
