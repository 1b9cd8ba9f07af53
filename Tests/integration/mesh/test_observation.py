"""Traces and metrics of proxies, as collectors get them."""
import concurrent.futures
import http.server
import json
import re
import socket

import grpc
import pytest
from harness import get, wait_until
from opentelemetry.proto.collector.trace.v1 import (
    trace_service_pb2,
    trace_service_pb2_grpc,
)

from .calls import ask
from .marks import builtin_only
from .services import Service

COLLECTOR = "127.77.9.1"
KEY = {"x-api-key": "hush"}


def otlp_spans(request, key):
    assert key == "hush", key
    return [(span.trace_id.hex(), attribute.value.string_value)
            for resource in request.resource_spans for attribute in resource.resource.attributes if attribute.key == "service.name"
            for scope in resource.scope_spans for span in scope.spans]


class Collecting(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        if self.headers.get("Transfer-Encoding"):
            while size := int(self.rfile.readline(), 16):
                body += self.rfile.read(size + 2)[:-2]
        if self.path == "/api/v2/spans":
            self.server.spans += [(span["traceId"], span["localEndpoint"]["serviceName"]) for span in json.loads(body)]
        elif self.path == "/v1/traces":
            self.server.spans += otlp_spans(trace_service_pb2.ExportTraceServiceRequest.FromString(body), self.headers["x-api-key"])
        self.send_response(200 if self.path == "/v1/traces" else 202)
        self.end_headers()

    def log_message(self, *_):
        pass


def collect(mesh):
    """The trace and the service of each span that arrives over HTTP."""
    server = Service((COLLECTOR, 9411), Collecting)
    server.spans = []
    return mesh.agent.host(server).spans


def call(mesh, **more):
    """The headers with which a request of web reaches api."""
    mesh.speak("api")
    mesh.service("api", 9090)
    mesh.service("web", 8080, upstreams={"api": 9191}, **more)
    mesh.sidecars("api", "web")
    wait_until("web reaches api", lambda: ask(mesh.at(9191))[0] == 200)
    return ask(mesh.at(9191))[1]["headers"]


def expect(spans, trace):
    wait_until("a span of each proxy", lambda: {(trace, "web"), (trace, "api")} <= set(spans))


def test_spans_reach_zipkin(start_mesh):
    mesh = start_mesh({"tracing": {"zipkin": {"url": f"http://{COLLECTOR}:9411/api/v2/spans"}}})
    expect(collect(mesh), call(mesh)["x-b3-traceid"])


def test_spans_reach_an_otlp_collector_by_http(start_mesh):
    mesh = start_mesh({"tracing": {"otlp": {"endpoint": f"http://{COLLECTOR}:9411", "headers": KEY}}})
    expect(collect(mesh), call(mesh)["traceparent"].split("-")[1])


def test_spans_reach_an_otlp_collector_by_grpc(start_mesh):
    spans = []

    class Collector(trace_service_pb2_grpc.TraceServiceServicer):
        def Export(self, request, context):
            spans.extend(otlp_spans(request, dict(context.invocation_metadata()).get("x-api-key")))
            return trace_service_pb2.ExportTraceServiceResponse()

    server = grpc.server(concurrent.futures.ThreadPoolExecutor(2))
    trace_service_pb2_grpc.add_TraceServiceServicer_to_server(Collector(), server)
    server.add_insecure_port(f"{COLLECTOR}:4317")
    server.start()
    try:
        settings = {"endpoint": f"http://{COLLECTOR}:4317", "protocol": "grpc", "headers": KEY}
        mesh = start_mesh({"tracing": {"otlp": settings}})
        expect(spans, call(mesh)["traceparent"].split("-")[1])
    finally:
        server.stop(0).wait()


def test_metrics_count_requests_by_source_and_destination(mesh):
    call(mesh, proxy={"Config": {"envoy_prometheus_bind_addr": mesh.at(9102)}})
    lines = get(f"http://{mesh.ip}:9102/metrics")[1].splitlines()
    counted = [line for line in lines if line.startswith("envoy_cluster_upstream_rq_total")
               and 'consul_source_service="web"' in line and 'consul_destination_service="api"' in line]
    assert sum(int(line.split()[-1]) for line in counted) >= 2, counted


@builtin_only
def test_a_proxy_starts_although_its_port_for_metrics_is_taken(mesh):
    with socket.create_server((mesh.ip, 9102)):
        assert call(mesh, proxy={"Config": {"envoy_prometheus_bind_addr": mesh.at(9102)}})


@pytest.mark.parametrize("ratio", [0, 1])
def test_the_sample_ratio_applies_only_to_new_traces(start_mesh, ratio):
    mesh = start_mesh({"tracing": {"otlp": {"endpoint": f"http://{COLLECTOR}:9411", "headers": KEY}, "sample_ratio": ratio}})
    spans = collect(mesh)
    assert call(mesh)["traceparent"].endswith(f"-0{ratio}")
    trace = "4bf92f3577b34da6a3ce929d0e0e4736"
    for flags in "00", "01":
        seen = ask(mesh.at(9191), headers={"traceparent": f"00-{trace}-00f067aa0ba902b7-{flags}"})[1]["headers"]
        assert seen["traceparent"].split("-")[1::2] == [trace, flags]
    expect(spans, trace)


def test_zipkin_traces_of_applications_stay_sampled(start_mesh):
    mesh = start_mesh({"tracing": {"zipkin": {"url": f"http://{COLLECTOR}:9411/api/v2/spans"}, "sample_ratio": 0}})
    spans = collect(mesh)
    assert call(mesh)["x-b3-sampled"] == "0"
    own = {"x-b3-traceid": "463ac35c9f6413ad48485a3953bb6124", "x-b3-spanid": "a2fb4a1d1a96d312", "x-b3-sampled": "1"}
    assert ask(mesh.at(9191), headers=own)[1]["headers"]["x-b3-sampled"] == "1"
    expect(spans, own["x-b3-traceid"])


@builtin_only
@pytest.mark.parametrize("protocol", ["http/protobuf", "grpc"])
def test_spans_are_sent_again_and_losses_are_counted(start_mesh, request, protocol):
    """The collector is busy at first, and then rejects one span of the batch."""
    batches = {"web": [], "consul": []}

    def is_busy(body):
        sent = batches["web" if b"upstream_cluster" in body else "consul"]
        sent.append(body)
        return len(sent) == 1

    partial = trace_service_pb2.ExportTraceServiceResponse(partial_success={"rejected_spans": 1}).SerializeToString()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            self.send_response_only(429 if is_busy(self.rfile.read(int(self.headers["Content-Length"]))) else 200)
            self.send_header("Content-Length", str(len(partial)))
            self.send_header("Connection", "close")
            self.end_headers()
            self.wfile.write(partial)

    def export(body, context):
        if is_busy(body):
            # A google.rpc.Status with a RetryInfo of one second.
            details = b"\x08\x08\x1a\x30\x0a\x28type.googleapis.com/google.rpc.RetryInfo\x12\x04\x0a\x02\x08\x01"
            context.set_trailing_metadata([("grpc-status-details-bin", details)])
            context.abort(grpc.StatusCode.RESOURCE_EXHAUSTED, "later")
        return partial

    mesh = start_mesh({"tracing": {"otlp": {"endpoint": f"http://{COLLECTOR}:4317", "protocol": protocol}, "sample_ratio": 0}})
    if protocol == "grpc":
        methods = {"Export": grpc.unary_unary_rpc_method_handler(export)}
        handler = grpc.method_handlers_generic_handler("opentelemetry.proto.collector.trace.v1.TraceService", methods)
        server = grpc.server(concurrent.futures.ThreadPoolExecutor(2), [handler])
        server.add_insecure_port(f"{COLLECTOR}:4317")
        server.start()
        request.addfinalizer(lambda: server.stop(0).wait())
    else:
        mesh.agent.host(Service((COLLECTOR, 4317), Handler))
    mesh.speak("api")
    mesh.service("api", 9090)
    mesh.service("web", 8080, upstreams={"api": 9191})
    proxy, = mesh.sidecars("web")
    traced = {"traceparent": "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"}
    ask(mesh.at(9191), headers=traced)
    mesh.agent.call("GET", "/v1/agent/services", headers=traced)

    def is_one(url, *names):
        text = get(url)[1]
        return all(re.search(rf"^{name}(\{{.*\}})? 1$", text, re.MULTILINE) for name in names)

    wait_until("the proxy counts", lambda: is_one(
        f"http://{proxy.admin}/metrics", "consul_proxy_spans_dropped_total", "consul_proxy_span_export_retries_total"))
    wait_until("the agent counts", lambda: is_one(
        f"{mesh.agent.url}/v1/agent/metrics?format=prometheus", "consul_tracing_spans_dropped", "consul_telemetry_export_retries"))
    assert all(sent == [sent[0]] * 2 for sent in batches.values())
