"""HTTP requests."""
import http.client
import json
import ssl
import urllib.error
import urllib.request
from collections.abc import Mapping
from typing import Any, NamedTuple, Self


class NoAnswer(Exception):
    """Nobody knows what became of a request. `sent` is false if it cannot have reached anybody."""

    def __init__(self, sent: bool, reason: str = "") -> None:
        super().__init__(f"no answer {reason}".strip())
        self.sent = sent


class Response(NamedTuple):
    status: int
    body: bytes
    headers: http.client.HTTPMessage

    @property
    def text(self) -> str:
        return self.body.decode(errors="replace")

    @property
    def consul_index(self) -> int:
        return int(self.headers.get("X-Consul-Index") or 0)

    def json(self) -> Any:
        """None for an empty body."""
        return json.loads(self.body or b"null")


class Client:
    """One connection to one server, opened anew after it broke. With `tls` it speaks HTTPS."""

    def __init__(self, ip: str, timeout: float = 30, *, port: int = 8500, token: str = "",
                 tls: ssl.SSLContext | None = None) -> None:
        self.ip = ip
        self.timeout = timeout
        self.port = port
        self.token = token
        self.tls = tls
        self.connection: http.client.HTTPConnection | None = None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def call(self, method: str, path: str, body: object = None, timeout: float | None = None,
             headers: Mapping[str, str] | None = None) -> Response:
        """Sends text and bytes as they are, and any other body as JSON."""
        if body is not None and not isinstance(body, bytes):
            body = (body if isinstance(body, str) else json.dumps(body)).encode()
        credentials = {"X-Consul-Token": self.token} if self.token else {}
        connection = self.connection or self._connect()
        try:
            connection.sock.settimeout(timeout or self.timeout)
            connection.request(method, path, body, {**credentials, **(headers or {})})
            answer = connection.getresponse()
            response = Response(answer.status, answer.read(), answer.headers)
        except (OSError, http.client.HTTPException) as error:
            self.close()
            raise NoAnswer(True, f"from {self.ip} to {method} {path}: {error!r}") from None
        if not connection.sock:
            # The server said that this was its last answer.
            self.close()
        return response

    def close(self) -> None:
        if self.connection:
            self.connection.close()
        self.connection = None

    def _connect(self) -> http.client.HTTPConnection:
        if self.tls:
            self.connection = http.client.HTTPSConnection(self.ip, self.port, timeout=self.timeout, context=self.tls)
        else:
            self.connection = http.client.HTTPConnection(self.ip, self.port, timeout=self.timeout)
        try:
            self.connection.connect()
        except OSError as error:
            self.close()
            raise NoAnswer(False, f"from {self.ip}: {error!r}") from None
        return self.connection


# The environment may name a proxy, which cannot reach this machine's loopback.
_DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def get(url: str, timeout: float = 10) -> tuple[int, str]:
    """Status and text of the answer of any web server; status 0 where there is none."""
    try:
        with _DIRECT.open(url, timeout=timeout) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except (OSError, http.client.HTTPException):
        return 0, ""
