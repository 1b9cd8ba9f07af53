"""A TLS server that notes whether its callers accept it."""
import contextlib
import socket
import ssl
import threading
from typing import NamedTuple, Self

import h2.config
import h2.connection
import h2.events
import h2.exceptions

from .waiting import DEADLINE

# A gRPC message that says SERVING in the health protocol.
SERVING = b"\0\0\0\0\2\x08\1"


class Visit(NamedTuple):
    # Whether the caller sent data after the handshake. Some compare names only when the handshake is over.
    has_spoken: bool
    # The first bytes of that data, or what ended the connection.
    detail: str


class TLSTarget:
    """Answers a request of HTTP with an empty object, and one of gRPC with `grpc_answer`.

    With `prefix` it stands in for a server port: it expects these bytes before the handshake, and hangs up instead of answering.
    """

    def __init__(self, context: ssl.SSLContext, ip: str, port: int = 0, *, prefix: bytes = b"", grpc_answer: bytes = SERVING) -> None:
        self._prefix = prefix
        self._grpc_answer = grpc_answer
        self.present(context)
        self._listener = socket.create_server((ip, port))
        self.port: int = self._listener.getsockname()[1]
        threading.Thread(target=self._accept, daemon=True).start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()

    def present(self, context: ssl.SSLContext) -> None:
        """Begins a new list of visits. Connections that are open already stay out of it."""
        self._current: tuple[ssl.SSLContext, list[Visit]] = context, []

    @property
    def visits(self) -> list[Visit]:
        return self._current[1]

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=(self._listener.accept()[0], *self._current), daemon=True).start()

    def _serve(self, plain: socket.socket, context: ssl.SSLContext, visits: list[Visit]) -> None:
        with contextlib.ExitStack() as stack:
            stack.enter_context(plain).settimeout(DEADLINE)
            try:
                if self._prefix and plain.recv(len(self._prefix)) != self._prefix:
                    return
                connection = stack.enter_context(context.wrap_socket(plain, server_side=True))
                data = connection.recv(65536)
            except OSError as problem:
                visits.append(Visit(False, str(problem)))
                return
            visits.append(Visit(bool(data), repr(data[:30])))
            if data and not self._prefix:
                with contextlib.suppress(OSError, h2.exceptions.ProtocolError):
                    (self._answer_grpc if data.startswith(b"PRI ") else self._answer_http)(connection, data)

    def _answer_http(self, connection: ssl.SSLSocket, _: bytes) -> None:
        connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 2\r\nConnection: close\r\n\r\n{}")
        # To close with a part of the request unread would reset the connection.
        while connection.recv(65536):
            pass

    def _answer_grpc(self, connection: ssl.SSLSocket, data: bytes) -> None:
        session = h2.connection.H2Connection(h2.config.H2Configuration(client_side=False))
        session.initiate_connection()
        while data:
            for event in session.receive_data(data):
                if isinstance(event, h2.events.StreamEnded):
                    session.send_headers(event.stream_id, [(":status", "200"), ("content-type", "application/grpc")])
                    session.send_data(event.stream_id, self._grpc_answer)
                    session.send_headers(event.stream_id, [("grpc-status", "0")], end_stream=True)
            connection.sendall(session.data_to_send())
            data = connection.recv(65536)
