"""A service that does what a request's path says, and two built-in proxies in front of it."""
import contextlib
import hashlib
import pathlib
import re
import socket
import ssl
import time

from agent import get
from mesh import Answering, Mesh, ask, seconds


class Scripted(Answering):
    def body(self):
        if not self.headers.get("Transfer-Encoding"):
            return self.rfile.read(int(self.headers.get("Content-Length") or 0)), b""
        body = b""
        while size := int(self.rfile.readline(), 16):
            body += self.rfile.read(size + 2)[:-2]
        return body, b"".join(iter(self.rfile.readline, b"\r\n"))

    def answer(self):
        self.server.seen.append(self.path)
        time.sleep(self.server.delay + (2 if self.path == "/slow" else 0))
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


def scripted(mesh, name, port, identifier=None):
    server = mesh.service(name, port, identifier)
    server.RequestHandlerClass, server.seen, server.delay = Scripted, [], 0
    # Proxies give up requests.
    server.handle_error = lambda *_: None
    return server


@contextlib.contextmanager
def pair(binary, ip, instances=1, options=None):
    """web calls api at `mesh.api`; `mesh.near` is its proxy, and `mesh.far` that of the first of `mesh.instances`."""
    with Mesh(binary, ip) as mesh:
        mesh.speak("api")
        mesh.speak("shadow")
        names = [f"api-{number}" for number in range(instances)]
        mesh.instances = [scripted(mesh, "api", 9000 + number, name) for number, name in enumerate(names)]
        mesh.service("web", 8080, proxy={"Upstreams": [
            {"DestinationName": "api", "LocalBindAddress": ip, "LocalBindPort": 9191, "Config": options or {}},
            {"DestinationName": "shadow", "LocalBindAddress": ip, "LocalBindPort": 9192}]})
        mesh.near, mesh.far, *_ = mesh.sidecars("web", *names)
        mesh.api = f"{ip}:9191"
        seconds("web reaches api", lambda: ask(mesh.api)[0] == 200, 10)
        yield mesh
        assert mesh.near.is_ready() and mesh.far.is_ready()


def connect(mesh, port=9191):
    return socket.create_connection((mesh.ip, port), 20)


def rest(connection):
    """Everything until the other side closes."""
    data = b""
    with connection, contextlib.suppress(ConnectionError, ssl.SSLError):
        while more := connection.recv(1 << 16):
            data += more
    return data


def exchange(mesh, request):
    connection = connect(mesh)
    connection.sendall(request)
    return rest(connection)


def refused(proxy, reason):
    return int(re.search(rf'reason="{reason}"}} (\d+)', get(f"http://{proxy.admin}/metrics")[1])[1])


def megabytes(proxy, kind="RssAnon"):
    return int(re.search(rf"{kind}:\s*(\d+)", pathlib.Path(f"/proc/{proxy.process.pid}/status").read_text())[1]) / 1024
