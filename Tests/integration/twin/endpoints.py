"""Servers for checks to probe. They work on bytes, since a web framework would tidy up what these tests are about."""
import socket
import socketserver
import ssl
import urllib.parse
from collections.abc import Mapping, Sequence

from harness import let_pass, pace

# Ends a response: the server leaves the connection open until the client closes it.
KEEP_OPEN = b"(keep open)"
# The server closes the connection after each response. It pauses between the pieces of a sequence.
Response = bytes | Sequence[bytes]


class Listener(socketserver.ThreadingTCPServer):
    """Accepts connections, and closes them without reading."""

    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 512

    def __init__(self, host: str, port: int) -> None:
        self.address_family = socket.AF_INET6 if ":" in host else socket.AF_INET
        super().__init__(socket.getaddrinfo(host, port, self.address_family)[0][4][:4], socketserver.BaseRequestHandler)  # type: ignore[arg-type]

    def handle_error(self, *_: object) -> None:
        """Checks hang up whenever they have seen enough."""


class Hasty(Listener):
    """Responds without reading the request, as a shell script behind xinetd does."""

    def finish_request(self, request: socket.socket, _: object) -> None:  # type: ignore[override]
        # Consul drops a response that arrives before it has sent the request.
        request.recv(1, socket.MSG_PEEK)
        request.sendall(b"HTTP/1.1 200 OK\nContent-Type: text/plain\n\nsynced\n")
        let_pass(0.2, "the service closes late")


class Web(Listener):
    """`/canned/NAME` gets that response, `/redirect/STATUS?LOCATION` and `/hops/COUNT` redirect, and other requests are echoed."""

    def __init__(self, host: str, port: int, canned: Mapping[str, Response], tls: ssl.SSLContext | None = None) -> None:
        super().__init__(host, port)
        self.canned = canned
        self.tls = tls

    def finish_request(self, request: socket.socket, _: object) -> None:  # type: ignore[override]
        request.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with self.tls.wrap_socket(request, server_side=True) if self.tls else request.dup() as connection, connection.makefile("rb") as stream:
            line = stream.readline().rstrip(b"\r\n")
            if not line:
                return
            fields = []
            while field := stream.readline().rstrip(b"\r\n"):
                fields.append(field)
            length = sum(int(field[15:]) for field in fields if field.lower().startswith(b"content-length:"))
            response = self._respond(line, fields, stream.read(length))
            for number, piece in enumerate([response] if isinstance(response, bytes) else response):
                pace(0.05 if number else 0)
                if piece == KEEP_OPEN:
                    stream.read()
                else:
                    connection.sendall(piece)

    def _respond(self, line: bytes, fields: list[bytes], body: bytes) -> Response:
        path, _, query = line.split(b" ")[1].partition(b"?")
        match path.split(b"/")[1:]:
            case [b"canned", name]:
                return self.canned[urllib.parse.unquote(name.decode())]
            case [b"redirect", status, *_]:
                return b"HTTP/1.1 %s Moved\r\nLocation: %s\r\n\r\nmoved" % (status, urllib.parse.unquote_to_bytes(query))
            case [b"hops", count] if int(count):
                return b"HTTP/1.1 302 Found\r\nLocation: /hops/%d\r\n\r\n" % (int(count) - 1)
        # The order of different fields, the case of their names and the spaces around their values mean nothing.
        named = sorted(((name.lower(), value) for name, _, value in (field.partition(b":") for field in fields)), key=lambda it: it[0])
        return b"HTTP/1.1 200 OK\r\n\r\n" + b"\n".join([line, *(name + b": " + value.strip() for name, value in named), body])
