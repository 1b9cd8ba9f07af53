"""Small services to put behind proxies."""
import contextlib
import http.server
import json
import socketserver
import threading
from collections.abc import Callable
from typing import Any


class Service(socketserver.ThreadingTCPServer):
    """`who` is the name that it answers with. Its other attributes are for tests to change and to read."""
    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 128

    def __init__(self, address: tuple[str, int], handler: "Handler", who: str = "") -> None:
        super().__init__(address, handler)
        self.who = who
        self.is_ill = False
        # The rest is for `Scripted`: the paths that it was asked for, and the MiB of /large that it has sent.
        self.seen: list[str] = []
        self.sent = 0
        # The seconds that it takes, and whether it holds every request until the release.
        self.delay = 0.0
        self.is_stuck = False
        self.release = threading.Event()

    def finish_request(self, request: Any, client_address: Any) -> None:
        # Proxies break off what is denied or takes too long.
        with contextlib.suppress(ConnectionError):
            super().finish_request(request, client_address)


Handler = Callable[[Any, Any, Service], socketserver.BaseRequestHandler]


class Answering(http.server.BaseHTTPRequestHandler):
    """Answers every request with who got it, and how."""
    server: Service
    protocol_version = "HTTP/1.1"
    # Head and body leave together: the second packet would wait for the first one's acknowledgement.
    wbufsize = 65536

    def answer(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length") or 0))
        headers = {key.lower(): value for key, value in self.headers.items()}
        body = json.dumps({"who": self.server.who, "path": self.path, "headers": headers}).encode()
        self.send_response(503 if self.path == "/health" and self.server.is_ill else 200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST = do_PUT = do_DELETE = answer

    def log_message(self, *_: object) -> None:
        pass


class Greeting(socketserver.BaseRequestHandler):
    """Says who it is, and then the same as the caller."""
    server: Service

    def handle(self) -> None:
        self.request.sendall(self.server.who.encode() + b"\n")
        while data := self.request.recv(1 << 16):
            self.request.sendall(data)
