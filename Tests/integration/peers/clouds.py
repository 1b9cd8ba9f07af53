"""Stand-ins for what agents ask when they join by cloud. All of them listen on the loopback interface of the test's namespace."""
import contextlib
import http.server
import json
import socketserver
import threading
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable, Iterator, Mapping
from typing import Any, NamedTuple, TypeVar

import botocore.auth  # type: ignore[import-untyped]
import botocore.awsrequest  # type: ignore[import-untyped]
import botocore.credentials  # type: ignore[import-untyped]
import dns.flags
import dns.message
import dns.rcode
import dns.rrset

AnyServer = TypeVar("AnyServer", bound=socketserver.BaseServer)


class Request(NamedTuple):
    method: str
    path: str
    query: dict[str, str]
    # By lower-case name.
    headers: dict[str, str]
    body: bytes

    @property
    def form(self) -> dict[str, str]:
        return dict(urllib.parse.parse_qsl(self.body.decode()))


# Returns text, bytes or JSON, alone or after a status. A failed assertion is status 403.
Handler = Callable[[Request], Any]


@contextlib.contextmanager
def serving(server: AnyServer) -> Iterator[AnyServer]:
    threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    try:
        yield server
    finally:
        server.shutdown()
        server.server_close()


class Mock(http.server.ThreadingHTTPServer):
    """A web server with a handler for each `METHOD /path`."""

    def __init__(self, ip: str = "127.0.0.1") -> None:
        super().__init__((ip, 0), _MockHandler)
        self.address = f"{ip}:{self.server_port}"
        self.url = f"http://{self.address}"
        self.routes: dict[str, Handler] = {}
        self.requests: list[Request] = []

    def server_bind(self) -> None:
        # That of the base class looks up the host name.
        socketserver.TCPServer.server_bind(self)
        self.server_port = self.server_address[1]

    def route(self, route: str) -> Callable[[Handler], Handler]:
        def add(handler: Handler) -> Handler:
            self.routes[route] = handler
            return handler
        return add


class _MockHandler(http.server.BaseHTTPRequestHandler):
    server: Mock

    def respond(self) -> None:
        url = urllib.parse.urlsplit(self.path)
        request = Request(self.command, url.path, dict(urllib.parse.parse_qsl(url.query)),
                          {name.lower(): value for name, value in self.headers.items()},
                          self.rfile.read(int(self.headers.get("Content-Length", 0))))
        self.server.requests.append(request)
        try:
            result = self.server.routes.get(f"{request.method} {request.path}", lambda _: (404, ""))(request)
        except AssertionError as problem:
            result = 403, {"message": f"refused: {problem}"}
        status, body = result if isinstance(result, tuple) else (200, result)
        if not isinstance(body, bytes):
            body = (body if isinstance(body, str) else json.dumps(body)).encode()
        # The agent may have been stopped meanwhile.
        with contextlib.suppress(ConnectionError):
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    do_GET = do_POST = do_PUT = respond

    def log_message(self, *_: object) -> None:
        pass


def signed_forwarder(moto: str, service: str, region: str, keys: Mapping[str, str]) -> Handler:
    """Does what AWS does and moto does not: verifies the signature, and ends a page of instances early."""
    credentials = botocore.credentials.Credentials(keys["AccessKeyId"], keys["SecretAccessKey"], keys["Token"])
    signer = botocore.auth.SigV4Auth(credentials, service, region)

    def forward(request: Request) -> tuple[int, bytes]:
        fields = dict(part.strip().split("=", 1) for part in request.headers["authorization"].split(" ", 1)[1].split(","))
        headers = {name: request.headers[name] for name in fields["SignedHeaders"].split(";")}
        assert headers["x-amz-security-token"] == keys["Token"]
        signed = botocore.awsrequest.AWSRequest("POST", f"http://{headers['host']}/", headers, request.body)
        signed.context["timestamp"] = headers["x-amz-date"]
        assert fields["Credential"] == signer.scope(signed)
        assert fields["Signature"] == signer.signature(signer.string_to_sign(signed, signer.canonical_request(signed)), signed)
        body = urllib.parse.urlencode(request.form | {"MaxResults": "5"}).encode() if service == "ec2" else request.body
        headers["authorization"] = request.headers["authorization"]
        try:
            with urllib.request.urlopen(urllib.request.Request(moto, body, headers)) as response:
                return response.status, response.read()
        except urllib.error.HTTPError as refusal:
            return refusal.code, refusal.read()

    return forward


@contextlib.contextmanager
def name_server(ip: str, name: str, port: int, target: str) -> Iterator[list[str]]:
    """Serves one SRV record on port 53, in full only over TCP. Yields the names that it is asked for."""
    asked: list[str] = []

    def answer(wire: bytes, *, is_truncated: bool) -> bytes:
        response = dns.message.make_response(dns.message.from_wire(wire))
        asked.append(str(response.question[0].name))
        if str(response.question[0].name) != name:
            response.set_rcode(dns.rcode.NXDOMAIN)
        elif is_truncated:
            response.flags |= dns.flags.TC
        else:
            response.answer.append(dns.rrset.from_text(name, 5, "IN", "SRV", f"1 1 {port} server.test."))
            response.additional.append(dns.rrset.from_text("server.test.", 5, "IN", "A", target))
        return response.to_wire()

    class Datagram(socketserver.DatagramRequestHandler):
        def handle(self) -> None:
            self.wfile.write(answer(self.rfile.read(), is_truncated=True))

    class Stream(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            response = answer(self.rfile.read(int.from_bytes(self.rfile.read(2))), is_truncated=False)
            self.wfile.write(len(response).to_bytes(2) + response)

    with serving(socketserver.UDPServer((ip, 53), Datagram)), serving(socketserver.TCPServer((ip, 53), Stream)):
        yield asked
