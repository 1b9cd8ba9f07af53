"""Fields of config entries that Consul added after 1.21.4."""
import concurrent.futures
import http.client
import ssl
import subprocess

import grpc
import pytest
from cluster.names import resolve
from harness import wait_until
from harness.secured import create_token, https_cluster

from .calls import TIMEOUT, ask, connect, who
from .certificates import context_of
from .marks import builtin_only
from .scripted import Scripted
from .services import Answering


class Literal(Answering):
    """Reports the path as it was sent: Python's server merges leading slashes."""

    def do_GET(self):
        self.path = self.requestline.split()[1]
        self.answer()


def gateway(*listeners, **more):
    return {"Kind": "api-gateway", "Name": "gw", "Listeners": list(listeners), **more}


def listener(port, protocol="http", **more):
    return {"Name": f"l{port}", "Port": port, "Protocol": protocol, **more}


def route(*rules, name="shop", **more):
    return {"Kind": "http-route", "Name": name, "Parents": [{"Name": "gw"}], "Rules": list(rules), **more}


def start_gateway(mesh):
    return mesh.proxy("-gateway=api", "-register", "-service=gw", f"-address={mesh.ip}:8888")


def state_of_gateway(mesh):
    return mesh.consul("connect", "proxies", "-filter", 'Service == "gw"')


def response_headers(address):
    connection = http.client.HTTPConnection(address, timeout=TIMEOUT)
    try:
        connection.request("GET", "/")
        return {name.lower(): value for name, value in connection.getresponse().getheaders()}
    finally:
        connection.close()


def large(kib):
    """In two fields, because Python's server takes at most 64 KiB in one."""
    return {name: "a" * (kib * 512) for name in ("x-one", "x-two")}


def test_an_api_gateway_applies_matches_weights_limits_and_header_options(mesh):
    mesh.configure({"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http", "envoy_server_header_name": "shop"}})
    mesh.configure('Kind = "service-defaults"\nName = "web"\nMaxRequestHeadersKB = 96')
    web = mesh.service("web", 8080, handler=Scripted)
    mesh.service("next", 8081, handler=Literal)
    check = {"Consecutive5xx": 50, "ConsecutiveGatewayFailure": 40, "EnforcingConsecutiveGatewayFailure": 100}
    mesh.configure(gateway(listener(9080, MaxRequestHeadersKB=96), listener(9081),
                           Defaults={"MaxConcurrentRequests": 100, "PassiveHealthCheck": check}))
    mesh.configure(route(
        {"Matches": [{"Headers": [{"Match": "exact", "Name": "x-plan", "Value": "old", "Invert": True}]}], "Services": [{"Name": "next"}]},
        {"Matches": [{"Path": {"Match": "prefix", "Value": "/v1"}}], "Filters": {"URLRewrite": {"Path": "/"}}, "Services": [{"Name": "next"}]},
        {"Services": [{"Name": "web", "Limits": {"MaxConcurrentRequests": 1}}, {"Name": "next", "Weight": 0}]}))
    mesh.sidecars("web", "next")
    start_gateway(mesh)
    address = mesh.at(9080)
    wait_until("another value matches the inverted condition", lambda: who(address, headers={"x-plan": "new"}) == "next")
    wait_until("the value itself does not", lambda: who(address, headers={"x-plan": "old"}) == "web")
    assert {who(address) for _ in range(20)} == {"web"}
    assert ask(address, "/v1/x")[1]["path"] == {"builtin": "/x", "envoy": "//x"}[mesh.kind]

    assert who(address, headers=large(80)) == "web"
    fields = [f"-H{name}: {value}" for name, value in large(62).items()]
    curl = ["curl", "-sf", "-m30", "--noproxy", "*", "--http2-prior-knowledge", *fields, f"http://{address}"]
    assert b'"who": "web"' in subprocess.run(curl, capture_output=True, check=False).stdout
    assert who(mesh.at(9081), headers=large(62)) == 431
    assert who(address, headers={**large(62), "x-plan": "new"}) == 431, "the sidecar of next has the default limit"

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        held = pool.submit(who, address, "/slow")
        try:
            wait_until("a request is in flight", lambda: "/slow" in web.seen)
            assert who(address) == 503
        finally:
            web.release.set()
        assert held.result() == "web"

    wait_until("there is room again", lambda: who(address) == "web")
    assert response_headers(address)["server"] == "shop"
    mesh.configure({"Kind": "proxy-defaults", "Name": "global", "Config": {
        "protocol": "http", "envoy_server_header_name": "shop", "envoy_suppress_envoy_headers": True}})
    wait_until("no header tells of a proxy",
               lambda: not [name for name in response_headers(address) if name == "server" or name.startswith("x-envoy")])
    assert "!" not in state_of_gateway(mesh)


def test_grpc_passes_an_api_gateway_that_presents_its_mesh_certificate(mesh, echo_channel):
    mesh.configure({"Kind": "proxy-defaults", "Name": "global", "Config": {"max_request_headers_kb": 96}})
    curves = {"ECDHCurves": ["X25519MLKEM768", "P-384"]}
    mesh.configure({"Kind": "mesh", "TLS": {"Incoming": curves, "Outgoing": curves}})
    mesh.configure(gateway(listener(9443, "http2"), TLS={"Enabled": True}))
    mesh.configure(route({"Services": [{"Name": "api"}]}))
    mesh.sidecars("api")
    start_gateway(mesh)
    roots = grpc.ssl_channel_credentials(mesh.agent.get("/v1/agent/connect/ca/roots")["Roots"][0]["RootCert"].encode())

    def call(name):
        with grpc.secure_channel(mesh.at(9443), roots, [("grpc.ssl_target_name_override", name)]) as channel:
            try:
                return list(channel.stream_stream("/shop/Plain")(iter([b"a", b"b"]), timeout=TIMEOUT))
            except grpc.RpcError:
                return None

    for name in "api.api-gateway.consul", "api.api-gateway.dc1.consul":
        wait_until(f"a call to {name}", lambda name=name: call(name) == [b"a", b"b"])
    assert call("other.api-gateway.consul") is None

    sidecar = mesh.at(mesh.agent.get("/v1/agent/service/api-sidecar-proxy")["Port"])
    context = context_of(mesh, "web")
    context.set_ecdh_curve("secp384r1")
    context.wrap_socket(connect(sidecar)).close()
    context.set_ecdh_curve("prime256v1")
    with pytest.raises((ssl.SSLError, ConnectionError)):
        context.wrap_socket(connect(sidecar)).close()


@pytest.mark.extended
@pytest.mark.duration(20)
def test_a_host_with_a_certificate_from_sds_is_never_served_in_plaintext(mesh):
    """Envoy accepts the listeners, although the cluster has no such certificates. The built-in proxy cannot ask for any."""
    mesh.speak("web")
    mesh.service("web", 8080)
    source = {"ClusterName": "local_agent", "CertResource": "general"}
    mesh.configure(gateway(listener(9080), listener(9443, TLS={"SDS": source})))
    secured = {"Name": "web", "TLS": {"SDS": {**source, "CertResource": "own"}}}
    mesh.configure(route({"Services": [secured]}, name="own", Hostnames=["own.example.com"]))
    mesh.configure(route({"Services": [{"Name": "web"}]}, name="open", Hostnames=["open.example.com"]))
    mesh.sidecars("web")
    proxy = mesh.begin_proxy("-gateway=api", "-register", "-service=gw", f"-address={mesh.ip}:8888")
    wait_until("the other host is served", lambda: who(mesh.at(9080), headers={"Host": "open.example.com"}) == "web")
    assert who(mesh.at(9080), headers={"Host": "own.example.com"}) == 404
    assert who(mesh.at(9443), headers={"Host": "open.example.com"}) == 0
    if mesh.kind == "builtin":
        assert "certificates from SDS need Envoy" in proxy.process.output()
    else:
        assert "!" not in state_of_gateway(mesh)


@builtin_only
def test_features_of_consul_enterprise_are_refused_with_the_reason(mesh):
    for path, body in [
        ("/v1/config", {"Kind": "rate-limit", "Name": "global"}),
        ("/v1/config", gateway(listener(80), ExtAuthz={"Enabled": True})),
        ("/v1/agent/service/register", {"Name": "model", "AI": {"Role": "agent"}}),
        ("/v1/agent/service/register", {"Name": "model", "Kind": "inference-gateway"}),
    ]:
        answer = mesh.agent.request("PUT", path, body)
        assert answer.status == 400 and "a feature of Consul Enterprise" in answer.text, (body, answer.text)
    file = mesh.agent.write("model.hcl", 'service {\n name = "model"\n ai { role = "agent" }\n}')
    assert "a feature of Consul Enterprise" in mesh.agent.cli("services", "register", file, check=False).stderr


def test_a_client_agent_resolves_a_service_to_its_gateways_and_a_snapshot_keeps_the_fields(binary, tmp_path):
    with https_cluster(binary, tmp_path, "127.78") as cluster:
        client = cluster.agents[-1]
        reader = create_token(client, 'service_prefix "" { policy = "read" } node_prefix "" { policy = "read" }')
        client.put("/v1/agent/token/dns", {"Token": reader})
        client.put("/v1/config", {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}})
        client.register("web", "web", "192.0.2.1", 80)
        client.register("gw", "gw", "192.0.2.2", 8888, Kind="api-gateway")
        client.put("/v1/config", gateway(listener(80, "http2"), Defaults={"MaxConnections": 5}))
        client.put("/v1/config", route({"Services": [{"Name": "web", "Limits": {"MaxConnections": 4}}]}))
        wait_until("the name leads to the gateway", lambda: resolve(client, "web.api-gateway.consul") == ["192.0.2.2"])

        archive = str(tmp_path / "state.snap")
        client.cli("snapshot", "save", archive)
        client.put("/v1/config", route({"Services": [{"Name": "next"}]}))
        wait_until("the name follows the route", lambda: resolve(client, "next.api-gateway.dc1.consul") == ["192.0.2.2"])
        assert resolve(client, "web.api-gateway.consul") == []

        client.cli("snapshot", "restore", archive)
        assert client.get("/v1/config/api-gateway/gw")["Defaults"] == {"MaxConnections": 5}
        assert client.get("/v1/config/http-route/shop")["Rules"][0]["Services"][0]["Limits"] == {"MaxConnections": 4}
