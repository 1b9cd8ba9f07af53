"""Collectors of OTLP and statsd get what agents measure. OpenTelemetry's own classes decode it."""
import concurrent.futures
import contextlib
import http.server
import pathlib
import socket
import subprocess
import tempfile
import threading

import grpc
from agent import Agent, eventually
from opentelemetry.proto.collector.metrics.v1.metrics_service_pb2 import (
    ExportMetricsServiceRequest,
)
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import (
    ExportTraceServiceRequest,
)
from tools import api, datacenter

TRACE, CALLER = "4bf92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7"


class Sink:
    def __init__(self):
        self.spans, self.metrics = [], {}

    def take(self, path, body, key):
        assert key == "hush"
        if "trace" in path:
            for group in ExportTraceServiceRequest.FromString(body).resource_spans:
                self.spans += [(self.node(group), span) for span in group.scope_spans[0].spans]
        else:
            for group in ExportMetricsServiceRequest.FromString(body).resource_metrics:
                self.metrics |= {(self.node(group), metric.name): metric for metric in group.scope_metrics[0].metrics}
        return b""

    def node(self, group):
        return next(pair.value.string_value for pair in group.resource.attributes if pair.key == "service.instance.id")

    def chain(self):
        """The spans from the caller's down."""
        children, parent, found = {span.parent_span_id.hex(): (node, span) for node, span in self.spans}, CALLER, []
        while parent in children:
            node, span = children[parent]
            assert span.trace_id.hex() == TRACE and span.start_time_unix_nano < span.end_time_unix_nano
            found.append((node, span.name))
            parent = span.span_id.hex()
        return found

    def check_metrics(self, node):
        eventually("metrics", lambda: (node, "consul.kvs.apply") in self.metrics and (node, "consul.version") in self.metrics)
        assert self.metrics[node, "consul.kvs.apply"].summary.data_points[0].count >= 1
        assert self.metrics[node, "consul.version"].gauge.data_points[0].as_double == 1
        commands = self.metrics[node, "consul.raft.apply"].sum
        assert commands.is_monotonic and commands.data_points[0].as_double >= 1


def settings(url, protocol, **tls):
    otlp = {"endpoint": url, "protocol": protocol, "headers": {"X-Api-Key": "hush"}}
    return {"tracing": {"otlp": otlp, "sample_ratio": 0, **tls}, "telemetry": {"otlp": {**otlp, "interval": "500ms", **tls}}}


def traced_write(ip):
    api(ip, "PUT /v1/kv/untraced", "b")
    api(ip, "PUT /v1/kv/a", "b", headers={"traceparent": f"00-{TRACE}-{CALLER}-01"})


def otlp_across_servers(binary):
    sink = Sink()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            assert self.path in ("/v1/traces", "/v1/metrics")
            sink.take(self.path, self.rfile.read(int(self.headers["Content-Length"])), self.headers["x-api-key"])
            self.send_response_only(200)
            self.end_headers()

    # The collector comes late.
    with (datacenter(binary, "127.121", settings("http://127.121.9.1:4318", "http/protobuf")) as ((leader, follower, _), _),
          http.server.ThreadingHTTPServer(("127.121.9.1", 4318), Handler) as server):
        threading.Thread(target=server.serve_forever, daemon=True).start()
        traced_write(follower.ip)
        path = [(follower.name, "PUT /v1/kv/"), (follower.name, "KVS.Apply"), (leader.name, "KVS.Apply"), (leader.name, "raft.apply")]
        eventually("the whole trace", lambda: sink.chain() == path)
        assert len(sink.spans) == 4
        sink.check_metrics(leader.name)
        server.shutdown()


def otlp_by_grpc(binary):
    class Handler(grpc.GenericRpcHandler):
        def service(self, call):
            assert call.method.endswith((".trace.v1.TraceService/Export", ".metrics.v1.MetricsService/Export"))
            return grpc.unary_unary_rpc_method_handler(lambda body, _: sink.take(call.method, body, dict(call.invocation_metadata)["x-api-key"]))

    ip = "127.121.8.1"
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as ending:
        for command in "ca create", f"cert create -server -additional-ipaddress={ip}":
            subprocess.run([binary, "tls", *command.split()], cwd=folder, check=True, capture_output=True)
        pair = [pathlib.Path(folder, f"dc1-server-consul-0{part}.pem").read_bytes() for part in ("-key", "")]
        server = grpc.server(concurrent.futures.ThreadPoolExecutor(2), [Handler()])
        server.add_insecure_port(f"{ip}:4317")
        server.add_secure_port(f"{ip}:4319", grpc.ssl_server_credentials([pair]))
        server.start()
        ending.callback(server.stop, 0)
        for url in f"http://{ip}:4317", f"https://{ip}:4319":
            sink = Sink()
            with Agent(binary, ip, settings(url, "grpc", ca_file=f"{folder}/consul-agent-ca.pem")) as agent:
                traced_write(ip)
                eventually("the trace", lambda sink=sink: [name for _, name in sink.chain()] == ["PUT /v1/kv/", "raft.apply"])
                sink.check_metrics(agent.node)


def statsd(binary):
    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.bind(("127.121.7.1", 8125))
        server.settimeout(15)
        with Agent(binary, "127.121.7.1", {"telemetry": {"statsd_address": "127.121.7.1:8125", "disable_hostname": True}}) as agent:
            api(agent.ip, "PUT /v1/kv/a", "b")
            missing = {("consul.kvs.apply", "ms"), ("consul.serf.member.join.lan", "c"), ("consul.memberlist.health.score.lan", "g")}

            def receive():
                missing.difference_update((line.split(":")[0], line.split("|")[1]) for line in server.recv(2000).decode().split())
                return not missing
            eventually("a metric of each type", receive)


TESTS = [otlp_across_servers, otlp_by_grpc, statsd]
