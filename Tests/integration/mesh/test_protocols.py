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
from agent import eventually
from joserfc import jwk, jwt
from mesh import ByteServer, Mesh, ask, greeting, seconds
from scripted import connect, exchange, megabytes, pair, refused, rest

CLOSE = b"Host: api\r\nConnection: close\r\n"


def http1(binary):
    with pair(binary, "127.77.10.1") as mesh:
        body = os.urandom(5 << 20)
        digest = hashlib.sha256(body).hexdigest().encode()
        answer = exchange(mesh, b"POST /digest HTTP/1.1\r\n%sTransfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n0\r\nX-Sum: 1\r\n\r\n" % (CLOSE, len(body), body))
        assert digest in answer and answer.endswith(b"0\r\nx-sum: 1\r\n\r\n"), answer
        for version in "--http1.0", "--http1.1", "--http2", "--http2-prior-knowledge":
            command = ["curl", "-sS", "-m20", version, "--data-binary", "@-", f"http://{mesh.api}/digest"]
            assert subprocess.run(command, input=body, capture_output=True, check=False).stdout == digest, version
        answer = exchange(mesh, b"GET /1 HTTP/1.1\r\nHost: a\r\n\r\nHEAD /2 HTTP/1.1\r\nHost: a\r\n\r\nGET http://b/3 HTTP/1.1\r\n%s\r\n" % CLOSE)
        assert 0 < answer.find(b'"/1"') < answer.find(b"content-length: 77\r\n\r\nHTTP/1.1 200") < answer.find(b'"/3"'), answer
        assert ask(mesh.api, "/cut")[0] in (0, 503), "a response that broke off looks whole"
        sent = ask(mesh.api, headers={"X-Forwarded-Client-Cert": "URI=admin", "Connection": "x-hop", "X-Hop": "1"})[1]["headers"]
        assert "admin" not in sent["x-forwarded-client-cert"] and "x-hop" not in sent, sent
        connection = connect(mesh)
        connection.sendall(b"GET /chat HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\nearly;")
        answer = connection.recv(4096)
        connection.sendall(b"late")
        connection.shutdown(socket.SHUT_WR)
        answer += rest(connection)
        assert answer.startswith(b"HTTP/1.1 101") and answer.endswith(b"\r\n\r\nfirst;early;late"), answer


def slow_reader(binary):
    """200 MB wait at the service, not in the proxies."""
    with pair(binary, "127.77.10.2") as mesh:
        mesh.configure({"Kind": "service-resolver", "Name": "api", "RequestTimeout": "60s"})
        for version in "--http1.1", "--http2-prior-knowledge":
            before = megabytes(mesh.near) + megabytes(mesh.far)
            with subprocess.Popen(["curl", "-sS", "-m60", version, f"http://{mesh.api}/large"], stdout=subprocess.PIPE) as reader:
                time.sleep(2)
                assert megabytes(mesh.near) + megabytes(mesh.far) < before + 30
                assert len(reader.stdout.read()) == 200 << 20, version


def raw_bytes(binary):
    with Mesh(binary, "127.77.10.3") as mesh:
        mesh.service("db", 5432, kind=ByteServer)
        mesh.service("web", 8080, upstreams={"db": 9191})
        mesh.sidecars("db", "web")
        seconds("web reaches db", lambda: greeting(f"{mesh.ip}:9191") == "db", 10)
        for data in b"", b"short", os.urandom(8 << 20):
            connection = connect(mesh)
            with concurrent.futures.ThreadPoolExecutor() as threads:
                echo = threads.submit(rest, connection)
                connection.sendall(data)
                connection.shutdown(socket.SHUT_WR)
                assert echo.result() == b"db\n" + data, f"{len(echo.result())} bytes for {len(data)} after a half-close"
        connection = connect(mesh)
        assert connection.recv(10) == b"db\n"
        mesh.consul("intention", "create", "-deny", "web", "db")
        assert rest(connection) == b"", "an open connection ends when it is denied"
        assert rest(connect(mesh)) == b"", "a denied caller hears no greeting"


def rpc(binary):
    """gRPC of any size and in both directions, also with Envoy at either end."""
    def echo(requests, context):
        context.set_trailing_metadata([("who", "api")])
        yield from requests

    handlers = grpc.method_handlers_generic_handler("shop.Echo", {"Echo": grpc.stream_stream_rpc_method_handler(echo)})
    for number, kinds in enumerate((("builtin", "builtin"), ("envoy", "builtin"), ("builtin", "envoy"))):
        with Mesh(binary, f"127.77.11.{number + 1}") as mesh:
            server = grpc.server(concurrent.futures.ThreadPoolExecutor(8), [handlers])
            server.add_insecure_port(f"{mesh.ip}:9000")
            server.start()
            mesh.speak("api", "grpc")
            mesh.service("api", 9090, proxy={"LocalServicePort": 9000})
            mesh.service("web", 8080, upstreams={"api": 9191})
            for kind, name in zip(kinds, ("web", "api")):
                mesh.kind = kind
                mesh.sidecars(name)
            with grpc.insecure_channel(f"{mesh.ip}:9191", [("grpc.enable_http_proxy", 0)]) as channel:
                method = channel.stream_stream("/shop.Echo/Echo")

                def status(method=method):
                    return method(iter([]), timeout=20).code()

                eventually("web reaches api", lambda: status() == grpc.StatusCode.OK)
                messages = [b"", b"a", os.urandom(3 << 20), b"z"]
                call = method(iter(messages), timeout=20)
                assert list(call) == messages and ("who", "api") in call.trailing_metadata(), kinds
                for call in [method(iter([b"x"]), timeout=60) for _ in range(300)]:
                    assert list(call) == [b"x"], kinds
                assert status(channel.stream_stream("/shop.Echo/Absent")) == grpc.StatusCode.UNIMPLEMENTED
                mesh.consul("intention", "create", "-deny", "web", "api")
                eventually("web is denied", lambda: status() == grpc.StatusCode.PERMISSION_DENIED)
            server.stop(0)


def frame(kind, flags, stream, payload):
    return struct.pack("!I", len(payload))[1:] + struct.pack("!BBI", kind, flags, stream) + payload


def bad_requests(binary):
    with pair(binary, "127.77.10.4") as mesh:
        slow = connect(mesh)
        slow.sendall(b"GET /bad HTTP/1.1\r\nHost:")
        for fields in (
            b"Content-Length: 5\r\nTransfer-Encoding: chunked", b"Content-Length: 0\r\nContent-Length: 5", b"Content-Length: +5",
            b"Transfer-Encoding : chunked", b"Transfer-Encoding: gzip, chunked", b"Transfer-Encoding: xchunked", b"Host: second",
            b"X: a\nTransfer-Encoding: chunked", b"X: a\x00b", b"Transfer-Encoding: chunked\r\n\r\nzz",
        ):
            answer = exchange(mesh, b"POST /bad HTTP/1.1\r\nHost: a\r\n%s\r\n\r\n0\r\n\r\nGET /bad HTTP/1.1\r\n%s\r\n" % (fields, CLOSE))
            assert answer.startswith(b"HTTP/1.1 400") and answer.count(b"HTTP/1.1") == 1, (fields, answer)
        assert exchange(mesh, b"GET /bad HTTP/1.1\r\nHost: a\r\nX: %s\r\n\r\n" % (b"a" * 200_000)).startswith(b"HTTP/1.1 431")
        assert (refused(mesh.near, "malformed_request"), refused(mesh.near, "oversized_head")) == (10, 1)

        preface = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0, b"")
        usual = {":method": "GET", ":scheme": "http", ":path": "/bad", ":authority": "a"}
        for change in {":path": "/bad HTTP/1.1"}, {":method": "GET /bad"}, {"x": "a\r\nb: c"}, {"transfer-encoding": "chunked"}, {"content-length": "9"}:
            before = refused(mesh.near, "malformed_request")
            with connect(mesh) as connection:
                connection.sendall(preface + frame(1, 5, 1, hpack.Encoder().encode({**usual, **change})))
                eventually(f"{change} is refused", lambda before=before: refused(mesh.near, "malformed_request") > before)
        block = hpack.Encoder().encode({**usual, ":path": "/reset"})
        connection = connect(mesh)
        with contextlib.suppress(ConnectionError):
            connection.sendall(preface + b"".join(frame(1, 5, stream, block) + frame(3, 0, stream, struct.pack("!I", 8)) for stream in range(1, 6000, 2)))
        rest(connection)
        assert refused(mesh.near, "flood") == 1
        assert rest(slow).startswith(b"HTTP/1.1 408") and refused(mesh.near, "slow_caller") == 1
        assert not [path for path in mesh.instances[0].seen if "bad" in path] and ask(mesh.api)[0] == 200


def tokens(binary):
    """Intentions that ask for a JWT."""
    key, other = jwk.ECKey.generate_key(), jwk.ECKey.generate_key()
    with pair(binary, "127.77.10.6") as mesh:
        mesh.serve(mesh.ip, 7000, json.dumps({"keys": [key.as_dict(private=False)]}))
        mesh.configure({"Kind": "jwt-provider", "Name": "company", "Issuer": "company", "Forwarding": {"HeaderName": "x-user"},
                        "JSONWebKeySet": {"Remote": {"URI": f"http://{mesh.ip}:7000/keys"}}})
        admins = {"Providers": [{"Name": "company", "VerifyClaims": [{"Path": ["user", "role"], "Value": "admin"}]}]}
        mesh.configure({"Kind": "service-intentions", "Name": "api", "Sources": [{"Name": "web", "Permissions": [
            {"Action": "allow", "HTTP": {"PathPrefix": "/admin"}, "JWT": admins}, {"Action": "deny", "HTTP": {"PathPrefix": "/admin"}}]}]})

        def admin(signer=key, **claims):
            token = jwt.encode({"alg": "ES256"}, {"iss": "company", "exp": int(time.time()) + 60, "user": {"role": "admin"}, **claims}, signer)
            return ask(mesh.api, "/admin", {"Authorization": f"Bearer {token}"})

        seconds("a token is needed", lambda: ask(mesh.api, "/admin")[0] == 403, 10)
        eventually("and is enough", lambda: admin()[0] == 200)
        assert "x-user" in admin()[1]["headers"] and "authorization" not in admin()[1]["headers"]
        assert [admin(other)[0], admin(iss="other")[0], admin(exp=1)[0], admin(user={"role": "guest"})[0]] == [403] * 4
        assert "x-user" not in ask(mesh.api, "/", {"x-user": "forged"})[1]["headers"]
