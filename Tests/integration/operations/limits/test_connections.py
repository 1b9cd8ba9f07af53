"""The numbers of connections and streams, and how long an agent waits for them."""
import concurrent.futures
import contextlib
import functools
import resource
import socket
import subprocess
import threading
import time
from pathlib import Path

import grpc
import h2.connection
import h2.errors
import h2.events
import pytest
from envoy.service.discovery.v3.discovery_pb2 import DiscoveryRequest, DiscoveryResponse
from harness import DEADLINE, program
from harness.secured import ROOT_TOKEN, https_cluster

from ..tools import ROOT
from .table import KIB, MIB, covers, names

# Other tests and the agents connect from other addresses, which have their own limits.
SOURCE = ("127.145.8.1", 0)
PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes([0, 0, 0, 4, 0, 0, 0, 0, 0])


def server_of(client):
    return client.join[0]


def first_bytes(connection):
    with contextlib.suppress(ConnectionError):
        return connection.recv(KIB)
    return b""


def rpc_call(size):
    """A call of net/rpc in MessagePack, whose header has `size` bytes."""
    header = b"\x83\xadServiceMethod\xabStatus.Ping\xa3Seq\x01\xa1X\xda"
    padding = size - len(header) - 2
    return b"\x00" + header + padding.to_bytes(2) + b"x" * padding + b"\x80"


@pytest.mark.parametrize(("port", "limit", "request_bytes", "served", "refusal"), [
    (8500, 200, b"GET /v1/catalog/datacenters HTTP/1.1\r\nHost: x\r\n\r\n", b"HTTP/1.1 200", b"HTTP/1.1 429"),
    (8300, 100, rpc_call(100), b"Status.Ping", b""),
    pytest.param(8502, 2000, PREFACE, b"\x04", b"", marks=pytest.mark.slow_limits),
], ids=["HTTP", "RPC", "gRPC"])
@covers("HTTP connections per address", "200")
@covers("Server port connections per address", "100")
@covers("gRPC connections per address", "2,000")
def test_an_address_gets_as_many_connections_as_promised(client, port, limit, request_bytes, served, refusal):
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    with contextlib.ExitStack() as stack:
        def answer():
            connection = stack.enter_context(socket.create_connection((server_of(client) if port == 8300 else client.ip, port), DEADLINE, SOURCE))
            connection.sendall(request_bytes)
            return first_bytes(connection)

        for _ in range(limit):
            assert served in answer()
        assert answer()[:12] == refusal


@covers("RPC request |", "512")
def test_the_header_of_an_rpc_request_may_have_the_promised_size(client):
    for size, is_answered in (512, True), (513, False):
        with socket.create_connection((server_of(client), 8300), DEADLINE) as connection:
            connection.sendall(rpc_call(size))
            assert (b"Status.Ping" in first_bytes(connection)) == is_answered, size


@covers("Connections waiting to be accepted", "net.core.somaxconn")
def test_every_port_has_the_longest_backlog(client):
    lines = subprocess.check_output([program("ss", "Debian: iproute2"), "-Hltn"], text=True).splitlines()
    backlogs = {fields[3]: int(fields[2]) for fields in map(str.split, lines) if fields[3].startswith("127.145.")}
    longest = min(int(Path("/proc/sys/net/core/somaxconn").read_text()), 65_535)
    assert len(backlogs) >= 6
    assert backlogs == {address: min(longest, 1024) if address.endswith((":8301", ":8302")) else longest for address in backlogs}


@pytest.mark.slow_limits
@covers("Time to send the request headers", "10 s")
@covers("Pause within a request body", "60 s")
@covers("Time until the first gRPC call", "20 s")
@covers("RPC request |", "10 s")
@covers("Idle DNS connection", "10 s")
def test_a_silent_connection_is_closed_but_not_before_its_time(client):
    def wait(address, text, seconds, last_words):
        start = time.monotonic()
        with socket.create_connection(address, seconds + DEADLINE) as connection:
            connection.sendall(text)
            answer = b"".join(iter(lambda: first_bytes(connection), b""))
        assert time.monotonic() - start >= seconds and answer.startswith(last_words), (address, time.monotonic() - start, answer)

    cases = [
        ((client.ip, 8500), b"GET /v1/status/leader HTTP/1.1\r\nHo", 10, b"HTTP/1.1 408"),
        ((client.ip, 8500), b"PUT /v1/kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\na", 60, b"HTTP/1.1 408"),
        ((client.ip, 8502), PREFACE, 20, b""), ((server_of(client), 8300), rpc_call(100)[:50], 10, b""), ((client.ip, 8600), b"", 10, b""),
    ]
    with concurrent.futures.ThreadPoolExecutor(len(cases)) as pool:
        list(pool.map(lambda case: wait(*case), cases))


def unknown_field(size):
    """So many bytes of a message, which every reader skips."""
    length = size - 5
    return b"\xfa\x7f" + bytes([length & 0x7F | 0x80, length >> 7 & 0x7F | 0x80, length >> 14]) + b"x" * length


@covers("Request to the gRPC API", "128 KiB")
def test_the_grpc_api_takes_requests_of_the_promised_size(client):
    with grpc.insecure_channel(f"{client.ip}:8502") as channel:
        call = channel.unary_unary("/hashicorp.consul.dataplane.DataplaneService/GetSupportedDataplaneFeatures")
        assert call(unknown_field(128 * KIB), metadata=[("x-consul-token", ROOT)], timeout=DEADLINE)
        with pytest.raises(grpc.RpcError) as refusal:
            call(unknown_field(128 * KIB + 1), metadata=[("x-consul-token", ROOT)], timeout=DEADLINE)
        assert refusal.value.code() == grpc.StatusCode.RESOURCE_EXHAUSTED


def discovery_request(kind, wanted, size=0):
    request = DiscoveryRequest(type_url=f"type.googleapis.com/envoy.config.{kind}", resource_names=wanted,
                               node={"id": "test", "user_agent_name": "gRPC Python"}).SerializeToString()
    return request + unknown_field(size - len(request)) if size else request


DISCOVERY = "/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources"
LISTENERS, CLUSTERS = "listener.v3.Listener", "cluster.v3.Cluster"


@pytest.mark.parametrize(("limit", "request_of", "code"), [
    (100, lambda count: discovery_request(LISTENERS, names(count)), "RESOURCE_EXHAUSTED"),
    (1000, lambda count: discovery_request(CLUSTERS, [f"web/{name}" for name in names(count)]), "RESOURCE_EXHAUSTED"),
    (256 * KIB, lambda size: discovery_request(LISTENERS, ["web"], size), "RESOURCE_EXHAUSTED"),
    (256, lambda size: discovery_request(LISTENERS, ["s" * size]), "NOT_FOUND"),
], ids=["services", "names", "request", "name"])
@covers("Services |", "100")
@covers("Names of each resource type", "1,000")
@covers("Request |", "256 KiB")
@covers("Name of a service", "256")
def test_a_proxyless_client_may_ask_for_as_much_as_promised(client, limit, request_of, code):
    def outcome(size):
        over = threading.Event()

        def requests():
            yield request_of(size)
            over.wait()

        with grpc.insecure_channel(f"{client.ip}:8502") as channel:
            call = channel.stream_stream(DISCOVERY)
            try:
                response = DiscoveryResponse.FromString(next(call(requests(), metadata=[("x-consul-token", ROOT)], timeout=DEADLINE)))
            except grpc.RpcError as error:
                return error.code().name
            finally:
                over.set()
        return "NOT_FOUND" if "Listener" in response.type_url and not response.resources else "served"

    assert (outcome(limit), outcome(limit + 1)) == ("served", code)


@pytest.mark.slow_limits
@covers("Time for the client to send its first request", "8 to 13 s")
def test_a_silent_proxyless_client_is_told_to_try_again(client):
    over, start = threading.Event(), time.monotonic()
    with grpc.insecure_channel(f"{client.ip}:8502") as channel:
        stream = channel.stream_stream(DISCOVERY)(iter(over.wait, True), metadata=[("x-consul-token", ROOT)], timeout=DEADLINE)
        code = stream.code()
        over.set()
    assert code == grpc.StatusCode.UNAVAILABLE and time.monotonic() - start >= 8


class HTTP2:
    """A connection that leaves it to the agent to enforce its limits."""

    def __init__(self, agent):
        agent.tls.set_alpn_protocols(["h2"])
        self.socket = agent.tls.wrap_socket(socket.create_connection((agent.ip, agent.port), DEADLINE))
        agent.tls.set_alpn_protocols(["http/1.1"])
        self.state = h2.connection.H2Connection()
        # Huffman coding takes quadratic time in this library.
        self.state.encoder.encode = functools.partial(self.state.encoder.encode, huffman=False)
        self.state.initiate_connection()
        self.wait_for(h2.events.RemoteSettingsChanged)

    def get(self, path, *fields, method="GET"):
        stream = self.state.get_next_available_stream_id()
        head = [(":method", method), (":scheme", "https"), (":authority", "x"), (":path", path), ("x-consul-token", ROOT_TOKEN), *fields]
        self.state.send_headers(stream, head, end_stream=method == "GET")
        return stream

    def watch(self):
        return self.get("/v1/kv/watched?index=999999999")

    def wait_for(self, kind):
        """The next such event, or the one that ends the connection."""
        with contextlib.suppress(OSError):
            self.socket.sendall(self.state.data_to_send())
        while data := self.socket.recv(64 * KIB):
            for event in self.state.receive_data(data):
                if isinstance(event, kind | h2.events.ConnectionTerminated):
                    return event
        return None

    def outcome(self):
        """The status of the next response, or why the connection ended."""
        event = self.wait_for(h2.events.ResponseReceived)
        return int(dict(event.headers)[b":status"]) if isinstance(event, h2.events.ResponseReceived) else event and event.error_code.name

    def probe(self, *fields):
        self.get("/v1/catalog/datacenters", *fields)
        return self.outcome()


@pytest.fixture(scope="module")
def secure(binary, tmp_path_factory):
    with https_cluster(binary, tmp_path_factory.mktemp("limits"), "127.148") as cluster:
        yield cluster.clients[0]


@pytest.fixture
def connect(secure):
    with contextlib.ExitStack() as stack:
        def open_connection():
            connection = HTTP2(secure)
            stack.enter_context(connection.socket)
            return connection

        yield open_connection


@covers("Chunks of a body", "any number")
def test_a_body_may_come_in_any_number_of_frames(secure, connect):
    connection = connect()
    stream = connection.get("/v1/kv/framed", method="PUT")
    for _ in range(5000):
        connection.state.send_data(stream, b"x")
    connection.state.end_stream(stream)
    assert connection.outcome() == 200
    assert secure.request("GET", "/v1/kv/framed?raw").body == b"x" * 5000


@pytest.mark.slow_limits
@covers("Open streams per connection", "2,048")
@covers("Open requests per address", "10,000")
def test_an_address_gets_as_many_streams_as_promised(connect):
    for count in 2047, 2047, 2047, 2047, 1811:
        connection = connect()
        assert connection.state.remote_settings.max_concurrent_streams == 2048
        for _ in range(count):
            connection.watch()
        assert connection.probe() == 200
    connection.watch()
    assert connection.probe() == 429


@pytest.mark.slow_limits
@covers("Streams that the client resets", "4,096")
def test_a_client_may_reset_as_many_streams_as_promised(connect):
    for count, expected in (4096, 200), (4097, "ENHANCE_YOUR_CALM"):
        connection = connect()
        for _ in range(count):
            connection.state.reset_stream(connection.watch(), h2.errors.ErrorCodes.CANCEL)
        assert connection.probe() == expected


@covers("PING, SETTINGS and PRIORITY frames", "2,048")
def test_a_client_may_send_as_many_control_frames_as_promised(connect):
    for count, expected in (2048, 200), (2049, "ENHANCE_YOUR_CALM"):
        connection = connect()
        # The client has sent its settings, and acknowledged those of the agent.
        for _ in range(count - 2):
            connection.state.ping(bytes(8))
        assert connection.probe() == expected


@pytest.mark.slow_limits
@covers("Request headers |", "as for HTTP/1")
def test_headers_may_be_as_large_as_in_http1(connect):
    connection = connect()
    assert [connection.probe(("padding", "x" * size)) for size in (MIB - 200, MIB)] == [200, 431]
