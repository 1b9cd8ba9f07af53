"""Two built-in proxies use one TLS connection for one TCP connection after the other. Programs must not notice."""
import concurrent.futures
import contextlib
import random
import socket
import socketserver
import struct
import subprocess
import threading

import pytest
from harness import pace, program, wait_until
from harness.secured import https_cluster

from .calls import connect, rest
from .certificates import rotate_root, wait_for_new_leaf
from .mesh import Mesh


@pytest.fixture
def kind():
    return "builtin"


class Echo(socketserver.BaseRequestHandler):
    """Speaks first, returns what it gets, and has the last word after the client's half-close."""

    def handle(self):
        try:
            self.request.sendall(b"hello ")
            while data := self.request.recv(65536):
                self.request.sendall(data)
            self.request.sendall(b" bye")
        except OSError:
            pass


def call(address, data=b"ping"):
    with connect(address) as connection, concurrent.futures.ThreadPoolExecutor(1) as background:
        answer = background.submit(rest, connection)
        try:
            connection.sendall(data)
            connection.shutdown(socket.SHUT_WR)
        except OSError:
            return False
        return answer.result() == b"hello " + data + b" bye"


class Link:
    def __init__(self, mesh):
        self.mesh = mesh
        mesh.service("db", 9090, handler=Echo)
        mesh.service("web", 8080, upstreams={"db": 9191})
        self.callee, self.caller = mesh.sidecars("db", "web")
        self.address = mesh.at(9191)
        self.port = mesh.agent.get("/v1/agent/service/db-sidecar-proxy")["Port"]
        wait_until("web reaches db", lambda: call(self.address))

    def connections(self):
        """The caller's ports of the connections between the proxies."""
        listed = subprocess.run([program("ss", "Debian: iproute2"), "-Htn", "state", "established", "dst", self.mesh.at(self.port)],
                                capture_output=True, text=True, check=True).stdout
        return {line.split()[2] for line in listed.splitlines()}


@pytest.fixture
def link(mesh):
    return Link(mesh)


def test_connections_in_a_row_share_a_few_between_the_proxies(link):
    seen = set()
    for _ in range(40):
        assert call(link.address)
        seen |= link.connections()
    assert 1 <= len(seen) <= 8


def greet_and_reset(address):
    with connect(address) as connection:
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        assert connection.recv(6, socket.MSG_WAITALL) == b"hello "


def test_clients_that_reset_their_connections_cost_no_handshakes(link):
    seen = set()
    for _ in range(40):
        greet_and_reset(link.address)
        assert call(link.address)
        seen |= link.connections()
    assert 1 <= len(seen) <= 8


@pytest.mark.duration(10)
def test_a_service_that_sends_without_end_notices_that_its_client_is_gone(mesh):
    has_noticed = threading.Event()

    class Ticker(socketserver.BaseRequestHandler):
        def handle(self):
            if not self.request.recv(1):
                return
            with contextlib.suppress(OSError):
                while True:
                    self.request.sendall(b"tick")
                    pace(0.01)
            has_noticed.set()

    def gets_a_tick():
        with contextlib.suppress(OSError), connect(mesh.at(9191)) as connection:
            connection.sendall(b"?")
            return connection.recv(4)

    mesh.service("clock", 9090, handler=Ticker)
    mesh.service("web", 8080, upstreams={"clock": 9191})
    mesh.sidecars("clock", "web")
    wait_until("web reaches the clock", gets_a_tick)
    assert has_noticed.wait(30)


@pytest.mark.extended
@pytest.mark.duration(15)
def test_no_byte_is_lost_or_reaches_another_connection_whatever_the_clients_do(link):
    def client(seed):
        generator = random.Random(seed)
        for _ in range(25):
            data = generator.randbytes(generator.choice([0, 1, 1000, 16_383, 16_384, 300_000]))
            if generator.random() < 0.7:
                assert call(link.address, data)
                continue
            with connect(link.address) as connection:
                if generator.random() < 0.5:
                    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                connection.sendall(data[:20_000])

    with concurrent.futures.ThreadPoolExecutor(6) as clients:
        list(clients.map(client, range(6)))
    assert link.caller.refused("malformed_request") == link.callee.refused("malformed_request") == 0


@pytest.mark.extended
@pytest.mark.duration(15)
def test_proxies_at_a_client_agent_with_acls_reuse_a_connection_until_its_intention_is_deleted(binary, tmp_path):
    with https_cluster(binary, tmp_path, "127.79") as cluster:
        mesh = Mesh(cluster.clients[0], "builtin")
        mesh.configure({"Kind": "service-intentions", "Name": "db", "Sources": [{"Name": "web", "Action": "allow"}]})
        link = Link(mesh)
        assert all(call(link.address) for _ in range(20))
        assert 1 <= len(link.connections()) <= 8
        mesh.agent.call("DELETE", "/v1/config/service-intentions/db")
        wait_until("web is denied", lambda: not call(link.address))
        wait_until("no connection is left", lambda: not link.connections())


def test_an_intention_ends_the_reuse(link):
    assert link.connections()
    link.mesh.consul("intention", "create", "-deny", "web", "db")
    wait_until("web is denied", lambda: not call(link.address))
    assert not any(call(link.address) for _ in range(10))
    wait_until("no connection is left", lambda: not link.connections())


@pytest.mark.extended
@pytest.mark.duration(20)
def test_no_connection_is_used_again_after_a_new_root(link):
    leaves = {name: link.mesh.leaf(name) for name in ("db", "web")}
    assert call(link.address)
    before = link.connections()
    assert before
    rotate_root(link.mesh)

    def is_replaced():
        assert call(link.address)
        return not before & link.connections()

    wait_until("the connections are replaced", is_replaced)
    for name, leaf in leaves.items():
        wait_for_new_leaf(link.mesh, name, leaf)
    assert call(link.address)


def test_a_callee_that_was_killed_and_started_costs_no_connection(link):
    link.callee.process.kill()
    link.mesh.sidecars("db")
    assert all(call(link.address) for _ in range(10))


def test_a_native_service_that_refuses_unknown_protocols_is_reached(mesh):
    leaf = mesh.leaf("native")
    files = {name: mesh.agent.write(f"{name}.pem", leaf[field]) for name, field in (("cert", "CertPEM"), ("key", "PrivateKeyPEM"))}
    mesh.agent.spawn([program("openssl", "Debian: openssl"), "s_server", "-accept", mesh.at(9443), "-cert", files["cert"],
                      "-key", files["key"], "-alpn", "h2", "-rev", "-quiet"])
    mesh.agent.register("native", "native", mesh.ip, 9443, Connect={"Native": True})
    mesh.service("web", 8080, upstreams={"native": 9191})
    mesh.sidecars("web")

    def is_reversed():
        with connect(mesh.at(9191)) as connection:
            connection.sendall(b"abc\n")
            return connection.recv(100) == b"cba\n"

    wait_until("web reaches the service", is_reversed)
