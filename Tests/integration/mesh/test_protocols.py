"""What the built-in proxy passes on, and what it does not."""
import concurrent.futures
import contextlib
import hashlib
import json
import os
import socket
import struct
import subprocess
import time

import grpc
import hpack
import pytest
from harness import DEADLINE, wait_until, wait_until_steady
from joserfc import jwk, jwt

from .calls import ask, connect, exchange, greeting, rest
from .marks import builtin_only
from .services import Greeting

pytestmark = builtin_only

CLOSE = b"Host: api\r\nConnection: close\r\n"


def test_bodies_and_trailers_arrive_whole(pair):
    body = os.urandom(5 << 20)
    digest = hashlib.sha256(body).hexdigest().encode()
    answer = exchange(pair.api, b"POST /digest HTTP/1.1\r\n%sTransfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n0\r\nX-Sum: 1\r\n\r\n" % (CLOSE, len(body), body))
    assert digest in answer and answer.endswith(b"0\r\nx-sum: 1\r\n\r\n"), answer
    for version in "--http1.0", "--http1.1", "--http2", "--http2-prior-knowledge":
        command = ["curl", "-sS", "-m60", version, "--data-binary", "@-", f"http://{pair.api}/digest"]
        assert subprocess.run(command, input=body, capture_output=True, check=False).stdout == digest, version


def test_pipelined_requests_are_answered_in_order(pair):
    answer = exchange(pair.api, b"GET /1 HTTP/1.1\r\nHost: a\r\n\r\nHEAD /2 HTTP/1.1\r\nHost: a\r\n\r\nGET http://b/3 HTTP/1.1\r\n%s\r\n" % CLOSE)
    assert 0 < answer.find(b'"/1"') < answer.find(b"content-length: 77\r\n\r\nHTTP/1.1 200") < answer.find(b'"/3"'), answer


def test_a_response_that_broke_off_does_not_look_whole(pair):
    assert ask(pair.api, "/cut")[0] in (0, 503)


def test_forged_identities_and_headers_of_one_hop_are_removed(pair):
    sent = ask(pair.api, headers={"X-Forwarded-Client-Cert": "URI=admin", "Connection": "x-hop", "X-Hop": "1"})[1]["headers"]
    assert "admin" not in sent["x-forwarded-client-cert"] and "x-hop" not in sent, sent


def test_an_upgraded_connection_loses_no_early_or_late_bytes(pair):
    connection = connect(pair.api)
    connection.sendall(b"GET /chat HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\nearly;")
    answer = connection.recv(4096)
    connection.sendall(b"late")
    connection.shutdown(socket.SHUT_WR)
    answer += rest(connection)
    assert answer.startswith(b"HTTP/1.1 101") and answer.endswith(b"\r\n\r\nfirst;early;late"), answer


@pytest.mark.parametrize("version", ["--http1.1", "--http2-prior-knowledge"])
def test_200_mb_for_a_slow_reader_wait_at_the_service(pair, version):
    def megabytes():
        return pair.near.process.memory() + pair.far.process.memory()

    pair.route("patient", RequestTimeout="1h")
    before = megabytes()
    with subprocess.Popen(["curl", "-sS", "-m300", version, f"http://{pair.api}/large"], stdout=subprocess.PIPE) as reader:
        wait_until("the service sends", lambda: pair.instances[0].sent)
        wait_until_steady("the service sends no more", lambda: pair.instances[0].sent, 1)
        assert megabytes() < before + 30
        assert sum(map(len, iter(lambda: reader.stdout.read(1 << 20), b""))) == 200 << 20


def test_bytes_pass_after_a_half_close_and_end_with_a_denial(mesh):
    mesh.service("db", 5432, handler=Greeting)
    mesh.service("web", 8080, upstreams={"db": 9191})
    mesh.sidecars("db", "web")
    wait_until("web reaches db", lambda: greeting(mesh.at(9191)) == "db")
    for data in b"", b"short", os.urandom(8 << 20):
        connection = connect(mesh.at(9191))
        with concurrent.futures.ThreadPoolExecutor() as threads:
            echo = threads.submit(rest, connection)
            connection.sendall(data)
            connection.shutdown(socket.SHUT_WR)
            assert echo.result() == b"db\n" + data, f"{len(echo.result())} bytes for {len(data)} after a half-close"
    connection = connect(mesh.at(9191))
    assert connection.recv(10) == b"db\n"
    mesh.consul("intention", "create", "-deny", "web", "db")
    assert rest(connection) == b"", "an open connection ends when it is denied"
    assert rest(connect(mesh.at(9191))) == b"", "a denied caller hears no greeting"


@pytest.mark.parametrize(("caller", "called"), [("builtin", "builtin"), ("envoy", "builtin"), ("builtin", "envoy")])
def test_grpc_of_any_size_passes_in_both_directions(mesh, echo_channel, caller, called):
    for kind, name in (caller, "web"), (called, "api"):
        mesh.kind = kind
        mesh.sidecars(name)
    echo = echo_channel.stream_stream("/shop/Plain")

    def status(method=echo):
        return method(iter([]), timeout=DEADLINE).code()

    wait_until("web reaches api", lambda: status() == grpc.StatusCode.OK)
    messages = [b"", b"a", os.urandom(3 << 20), b"z"]
    call = echo(iter(messages), timeout=DEADLINE)
    assert list(call) == messages and ("who", "api") in call.trailing_metadata()
    for call in [echo(iter([b"x"]), timeout=DEADLINE) for _ in range(300)]:
        assert list(call) == [b"x"]
    assert status(echo_channel.stream_stream("/shop/Absent")) == grpc.StatusCode.UNIMPLEMENTED
    mesh.consul("intention", "create", "-deny", "web", "api")
    wait_until("web is denied", lambda: status() == grpc.StatusCode.PERMISSION_DENIED)


def frame(kind, flags, stream, payload):
    return struct.pack("!I", len(payload))[1:] + struct.pack("!BBI", kind, flags, stream) + payload


def assert_unharmed(pair):
    assert not [path for path in pair.instances[0].seen if "bad" in path]
    assert ask(pair.api)[0] == 200


def test_ambiguous_and_oversized_requests_reach_no_service(pair):
    for fields in (
        b"Content-Length: 5\r\nTransfer-Encoding: chunked", b"Content-Length: 0\r\nContent-Length: 5", b"Content-Length: +5",
        b"Transfer-Encoding : chunked", b"Transfer-Encoding: gzip, chunked", b"Transfer-Encoding: xchunked", b"Host: second",
        b"X: a\nTransfer-Encoding: chunked", b"X: a\x00b", b"Transfer-Encoding: chunked\r\n\r\nzz",
    ):
        answer = exchange(pair.api, b"POST /bad HTTP/1.1\r\nHost: a\r\n%s\r\n\r\n0\r\n\r\nGET /bad HTTP/1.1\r\n%s\r\n" % (fields, CLOSE))
        assert answer.startswith(b"HTTP/1.1 400") and answer.count(b"HTTP/1.1") == 1, (fields, answer)
    assert exchange(pair.api, b"GET /bad HTTP/1.1\r\nHost: a\r\nX: %s\r\n\r\n" % (b"a" * 200_000)).startswith(b"HTTP/1.1 431")
    assert (pair.near.refused("malformed_request"), pair.near.refused("oversized_head")) == (10, 1)
    assert_unharmed(pair)


def test_malformed_requests_and_floods_of_http2_reach_no_service(pair):
    preface = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0, b"")
    usual = {":method": "GET", ":scheme": "http", ":path": "/bad", ":authority": "a"}
    for change in {":path": "/bad HTTP/1.1"}, {":method": "GET /bad"}, {"x": "a\r\nb: c"}, {"transfer-encoding": "chunked"}, {"content-length": "9"}:
        before = pair.near.refused("malformed_request")
        with connect(pair.api) as connection:
            connection.sendall(preface + frame(1, 5, 1, hpack.Encoder().encode({**usual, **change})))
            wait_until(f"{change} is refused", lambda before=before: pair.near.refused("malformed_request") > before)
    block = hpack.Encoder().encode({**usual, ":path": "/reset"})
    connection = connect(pair.api)
    with contextlib.suppress(ConnectionError):
        connection.sendall(preface + b"".join(frame(1, 5, stream, block) + frame(3, 0, stream, struct.pack("!I", 8)) for stream in range(1, 6000, 2)))
    rest(connection)
    assert pair.near.refused("flood") == 1
    assert_unharmed(pair)


def test_a_response_ends_although_its_caller_has_made_the_window_negative(pair):
    head = hpack.Encoder().encode({":method": "GET", ":scheme": "http", ":path": "/pause", ":authority": "a"})
    with connect(pair.api) as connection, connection.makefile("rb") as received:
        def read_until(is_wanted):
            while True:
                header = received.read(9)
                assert len(header) == 9, "the proxy has closed the connection"
                received.read(int.from_bytes(header[:3]))
                if is_wanted(kind=header[3], flags=header[4]):
                    return

        connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0, b"") + frame(1, 5, 1, head))
        read_until(lambda kind, flags: kind == 0)
        # SETTINGS_INITIAL_WINDOW_SIZE = 0, and a PING whose answer shows that it is in force.
        connection.sendall(frame(4, 0, 0, struct.pack("!HI", 4, 0)) + frame(6, 0, 0, bytes(8)))
        read_until(lambda kind, flags: kind == 6)
        pair.instances[0].release.set()
        read_until(lambda kind, flags: kind in (0, 1) and flags & 1)
    assert_unharmed(pair)


@pytest.mark.duration(12)
def test_a_caller_that_never_finishes_its_head_gets_408(pair):
    assert exchange(pair.api, b"GET /bad HTTP/1.1\r\nHost:").startswith(b"HTTP/1.1 408")
    assert pair.near.refused("slow_caller") == 1
    assert_unharmed(pair)


def test_only_a_valid_jwt_with_the_right_claims_gets_in(mesh, pair):
    key, other = jwk.ECKey.generate_key(), jwk.ECKey.generate_key()
    mesh.agent.serve(mesh.ip, 7000, json.dumps({"keys": [key.as_dict(private=False)]}))
    mesh.configure({"Kind": "jwt-provider", "Name": "company", "Issuer": "company", "Forwarding": {"HeaderName": "x-user"},
                    "JSONWebKeySet": {"Remote": {"URI": f"http://{mesh.ip}:7000/keys"}}})
    admins = {"Providers": [{"Name": "company", "VerifyClaims": [{"Path": ["user", "role"], "Value": "admin"}]}]}
    mesh.configure({"Kind": "service-intentions", "Name": "api", "Sources": [{"Name": "web", "Permissions": [
        {"Action": "allow", "HTTP": {"PathPrefix": "/admin"}, "JWT": admins}, {"Action": "deny", "HTTP": {"PathPrefix": "/admin"}}]}]})

    def admin(signer=key, **claims):
        token = jwt.encode({"alg": "ES256"}, {"iss": "company", "exp": int(time.time()) + 600, "user": {"role": "admin"}, **claims}, signer)
        return ask(pair.api, "/admin", {"Authorization": f"Bearer {token}"})

    wait_until("a token is needed", lambda: ask(pair.api, "/admin")[0] == 403)
    wait_until("and is enough", lambda: admin()[0] == 200)
    assert "x-user" in admin()[1]["headers"] and "authorization" not in admin()[1]["headers"]
    assert [admin(other)[0], admin(iss="other")[0], admin(exp=1)[0], admin(user={"role": "guest"})[0]] == [403] * 4
    assert "x-user" not in ask(pair.api, "/", {"x-user": "forged"})[1]["headers"]
