"""Requests and connections to the listeners of proxies."""
import contextlib
import http.client
import json
import socket
import ssl
import threading
from collections.abc import Mapping
from typing import Any, Self

from harness import wait_until

# Seconds.
TIMEOUT = 30.0


def ask(address: str, path: str = "/", headers: Mapping[str, str] | None = None, timeout: float = TIMEOUT) -> tuple[int, Any]:
    """Status and answer of one request over a connection of its own; status 0 where there is none."""
    connection = http.client.HTTPConnection(address, timeout=timeout)
    try:
        connection.putrequest("GET", path, skip_host="Host" in (headers or {}), skip_accept_encoding=True)
        for name, value in (headers or {}).items():
            connection.putheader(name, value)
        connection.endheaders()
        answer = connection.getresponse()
        body = answer.read().decode()
        return answer.status, json.loads(body) if body.startswith("{") else body
    except (OSError, http.client.HTTPException) as error:
        return 0, str(error)
    finally:
        connection.close()


def who(address: str, path: str = "/", headers: Mapping[str, str] | None = None) -> str | int:
    """Which instance answers; the status where none does."""
    status, answer = ask(address, path, headers)
    return str(answer["who"]) if status == 200 else status


def connect(address: str) -> socket.socket:
    ip, port = address.rsplit(":", 1)
    return socket.create_connection((ip, int(port)), TIMEOUT)


def greeting(address: str) -> str:
    """Who answers at a service of bytes; "" for nobody. Envoy judges connections by the first bytes of the caller."""
    try:
        with connect(address) as connection:
            connection.sendall(b"hello\n")
            text = b""
            while not text.endswith(b"hello\n"):
                received = connection.recv(100)
                if not received:
                    return ""
                text += received
            return text.decode().split()[0]
    except OSError:
        return ""


def rest(connection: socket.socket) -> bytes:
    """Everything until the other side closes."""
    data = bytearray()
    with connection, contextlib.suppress(ConnectionError, ssl.SSLError):
        while more := connection.recv(1 << 16):
            data += more
    return bytes(data)


def exchange(address: str, request: bytes) -> bytes:
    connection = connect(address)
    connection.sendall(request)
    return rest(connection)


class Traffic:
    """Requests before, during and after a block, each over a new connection. None of them may fail."""
    # Seconds between the requests of each of two threads.
    PAUSE = 0.02

    def __init__(self, address: str) -> None:
        self.address = address
        self.answers: list[tuple[int, Any]] = []
        self._is_over = threading.Event()
        self._threads = [threading.Thread(target=self._run, daemon=True) for _ in range(2)]

    def __enter__(self) -> Self:
        for thread in self._threads:
            thread.start()
        self.wait_for_more(2)
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        try:
            if kind is None:
                self.wait_for_more(20)
        finally:
            self._is_over.set()
            for thread in self._threads:
                thread.join()
        failures = [answer for answer in self.answers if answer[0] != 200]
        assert kind or not failures, f"{len(failures)} of {len(self.answers)} requests failed: {failures[:3]}"

    def wait_for_more(self, requests: int) -> None:
        wanted = len(self.answers) + requests
        wait_until(f"{requests} more requests", lambda: len(self.answers) >= wanted)

    def _run(self) -> None:
        while not self._is_over.wait(self.PAUSE):
            self.answers.append(ask(self.address))
