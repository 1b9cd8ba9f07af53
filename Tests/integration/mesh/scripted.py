"""A service that does what a request's path says, and two proxies in front of it."""
import hashlib
from collections.abc import Mapping

from harness import let_pass, wait_until

from .calls import ask, exchange
from .mesh import Mesh
from .services import Answering


class Scripted(Answering):
    """Holds requests for /slow, and the end of /pause, until the test releases them."""

    def body(self) -> tuple[bytes, bytes]:
        """With its trailers."""
        if not self.headers.get("Transfer-Encoding"):
            return self.rfile.read(int(self.headers.get("Content-Length") or 0)), b""
        body = b""
        while size := int(self.rfile.readline(), 16):
            body += self.rfile.read(size + 2)[:-2]
        return body, b"".join(iter(self.rfile.readline, b"\r\n"))

    def answer(self) -> None:
        self.server.seen.append(self.path)
        let_pass(self.server.delay, "a slow service")
        if self.path == "/slow" or self.server.is_stuck:
            self.server.release.wait()
        if self.server.is_ill:
            self.body()
            self.wfile.write(b"HTTP/1.1 503 Ill\r\nContent-Length: 0\r\n\r\n")
        elif self.path == "/digest":
            body, trailers = self.body()
            digest = hashlib.sha256(body).hexdigest().encode()
            self.wfile.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n40\r\n%s\r\n0\r\n%s\r\n" % (digest, trailers))
        elif self.path == "/large":
            self.close_connection = True
            self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n")
            for _ in range(200):
                self.wfile.write(bytes(1 << 20))
                self.server.sent += 1
        elif self.path == "/pause":
            self.request.sendall(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nbegun\r\n")
            self.server.release.wait()
            self.wfile.write(b"0\r\n\r\n")
        elif self.path == "/cut":
            self.close_connection = True
            self.wfile.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n")
        elif self.headers.get("Upgrade"):
            self.close_connection = True
            self.request.sendall(b"HTTP/1.1 101 Go\r\nConnection: Upgrade\r\nUpgrade: %s\r\n\r\nfirst;" % self.headers["Upgrade"].encode())
            while data := self.rfile.read1():
                self.request.sendall(data)
        elif self.command == "HEAD":
            self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 77\r\n\r\n")
        else:
            super().answer()

    do_GET = do_POST = do_HEAD = answer


class Pair:
    """web calls api at the address `api`; `near` is its proxy, and `far` that of the first of `instances`.

    `options` are the `Config` of that upstream. A second upstream, shadow, is at port 9192.
    """

    def __init__(self, mesh: Mesh, instances: int = 1, options: Mapping[str, object] | None = None) -> None:
        self.mesh = mesh
        self.api = mesh.at(9191)
        mesh.speak("api")
        mesh.speak("shadow")
        names = [f"api-{number}" for number in range(instances)]
        self.instances = [mesh.service("api", 9000 + number, name, Scripted) for number, name in enumerate(names)]
        upstreams = [mesh.upstream("api", 9191, Config=options or {}), mesh.upstream("shadow", 9192)]
        mesh.service("web", 8080, proxy={"Upstreams": upstreams})
        self.near, self.far, *_ = mesh.sidecars("web", *names)
        wait_until("web reaches api", lambda: ask(self.api)[0] == 200)

    def route(self, name: str, **destination: object) -> None:
        """Sets what happens to all requests, and waits until it does."""
        marked = {"ResponseHeaders": {"Set": {"x-route": name}}, **destination}
        self.mesh.configure({"Kind": "service-router", "Name": "api", "Routes": [
            {"Match": {"HTTP": {"PathPrefix": "/"}}, "Destination": marked}]})
        request = b"GET / HTTP/1.1\r\nHost: api\r\nConnection: close\r\n\r\n"
        wait_until(f"the route {name}", lambda: f"x-route: {name}".encode() in exchange(self.api, request))
