"""The gRPC services and the requests with which consul-k8s and consul-dataplane start a pod."""
import base64
import contextlib
import json
import socket
import socketserver
import threading
import urllib.parse
import uuid
from typing import NamedTuple

import dns.message
import dns.rcode
import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from harness import (
    SHARED,
    Agent,
    envoy_program,
    get,
    server_certificate,
    wait_until,
)
from harness.secured import (
    ACCESS_CONTROL,
    ROOT_TOKEN,
    client_files,
    create_token,
)
from joserfc import jwt

from .calls import ask, who
from .logins import ACCOUNT_KEY, ACCOUNTS, add_auth_method, secured
from .public_api import METHODS, PublicAPI, decode, encode
from .services import Answering, Service

UDP, TCP = 2, 1


def credentials(account, **more):
    return {"auth_method": "m", "bearer_token": ACCOUNTS[account], **more}


@pytest.fixture(scope="module")
def dc(binary, tmp_path_factory):
    with secured(binary, tmp_path_factory.mktemp("certificates"), "127.78") as datacenter:
        datacenter.client.put("/v1/config", {
            "Kind": "proxy-defaults", "Name": "global", "AccessLogs": {"Enabled": True}, "Config": {"envoy_stats_tags": ["a=b"]}})
        yield datacenter


def signing_request(dc, service, trust_domain=None):
    trust_domain = trust_domain or dc.client.get("/v1/connect/ca/roots")["TrustDomain"]
    name = x509.UniformResourceIdentifier(f"spiffe://{trust_domain}/ns/default/dc/dc1/svc/{service}")
    builder = x509.CertificateSigningRequestBuilder(x509.Name([])).add_extension(x509.SubjectAlternativeName([name]), True)
    return {"csr": builder.sign(ec.generate_private_key(ec.SECP256R1()), hashes.SHA256()).public_bytes(serialization.Encoding.PEM).decode()}


def identity(certificate):
    return certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value[0].value


def question(name, protocol=UDP):
    return {"msg": base64.b64encode(dns.message.make_query(name, "A").to_wire()).decode(), "protocol": protocol}


def resolve(api, name, token, protocol=UDP):
    return dns.message.from_wire(base64.b64decode(api.call("Query", question(name, protocol), token)["msg"]))


def addresses(response):
    return sorted(server["address"] for server in response["servers"])


@pytest.mark.shared("the recorded calls of the public gRPC services")
@pytest.mark.parametrize("role", ["follower", "client"])
def test_the_recorded_calls_get_consuls_answers(dc, role):
    """Requests are sent as recorded, but for tokens and the trust domain. Answers are equal, but for what a cluster makes up."""
    node = {"Node": "virtual-1", "Address": "127.65.9.1"}
    dc.client.put("/v1/catalog/register", {**node, "Service": {"ID": "web-1", "Service": "web", "Port": 80}})
    dc.client.put("/v1/catalog/register", {**node, "Service": {
        "Kind": "connect-proxy", "ID": "web-proxy-1", "Service": "web-sidecar-proxy", "Port": 20000,
        "Proxy": {"DestinationServiceName": "web", "Config": {"envoy_prometheus_bind_addr": "127.0.0.1:20200"}}}})
    for server in dc.cluster.servers:
        wait_until("every server has the proxy", lambda server=server: server.get("/v1/catalog/service/web-sidecar-proxy?stale"))
    roots = dc.client.get("/v1/connect/ca/roots")
    calls = [call for call in json.loads((SHARED / "golden/peering/public-grpc.json").read_text()) if "hashicorp" in call["path"]]
    assert {call["path"].rsplit("/", 1)[1] for call in calls} == set(METHODS)
    tokens = {"11111111-2222-3333-4444-555555555555": ROOT_TOKEN, "": ""}
    with dc.connect(dc.agent(role)) as api:
        for call in calls:
            method = call["path"].rsplit("/", 1)[1]
            what = f"{method} {call.get('note', '')}"
            request = bytes.fromhex(call["request"]["hex"])
            fields = decode(method, request, is_request=True)
            if method == "Login" and call["status"] == 0:
                request = encode(method, fields | credentials("web"))
            elif method == "Logout":
                request = encode(method, {"token": tokens[fields["token"]]})
            elif method == "Sign":
                service = identity(x509.load_pem_x509_csr(fields["csr"].encode())).rsplit("/", 1)[1]
                request = encode(method, signing_request(dc, service))
            stream = api.open(method, request, tokens[call["metadata"].get("x-consul-token", "")])
            data = stream.next_bytes()
            if data is None or not method.startswith("Watch"):
                assert stream.call.code().value[0] == call["status"], f"{what}: {stream.call.details()}"
            assert (data is not None) == ("response" in call), what
            if data is None:
                continue
            recorded_data = bytes.fromhex(call["response"]["hex"])
            answer, recorded = decode(method, data), decode(method, recorded_data)
            if method == "Login":
                assert len(data) == len(recorded_data)
                secret = tokens[recorded["token"]["secret_id"]] = answer["token"]["secret_id"]
                assert dc.client.call("GET", "/v1/acl/token/self", token=secret)["AccessorID"] == answer["token"]["accessor_id"]
            elif method == "WatchServers":
                expected = [{**recorded["servers"][0], "id": server.get("/v1/agent/self")["Config"]["NodeID"], "address": server.ip}
                            for server in dc.cluster.servers]
                assert sorted(answer["servers"], key=lambda server: server["address"]) == expected
            elif method == "WatchRoots":
                root = roots["Roots"][0]
                own = {"id": root["ID"], "serial_number": str(root["SerialNumber"]), "signing_key_id": root["SigningKeyID"],
                       "root_cert": root["RootCert"]}
                assert answer == {"active_root_id": root["ID"], "trust_domain": roots["TrustDomain"], "roots": [recorded["roots"][0] | own]}
            elif method == "Sign":
                leaf = x509.load_pem_x509_certificate(answer["cert_pem"].encode())
                leaf.verify_directly_issued_by(x509.load_pem_x509_certificate(roots["Roots"][0]["RootCert"].encode()))
                assert identity(leaf) == f"spiffe://{roots['TrustDomain']}/ns/default/dc/dc1/svc/web"
            elif method == "GetEnvoyBootstrapParams":
                # The members of a map have no order.
                assert (answer, len(data)) == (recorded, len(recorded_data))
            elif method == "Query" and not call["metadata"]:
                # The serial number of the zone is the time.
                assert data[:-20] + data[-16:] == recorded_data[:-20] + recorded_data[-16:]
            else:
                assert data == recorded_data, what


@pytest.mark.parametrize("role", ["follower", "client"])
def test_bad_requests_get_a_status_that_names_the_cause(dc, role):
    agent = dc.agent(role)
    node_id = "5e1f0000-0000-4000-8000-000000000001"
    dc.client.put("/v1/catalog/register", {"Node": "edge", "ID": node_id, "Address": "127.78.9.9",
                                           "Service": {"Kind": "mesh-gateway", "Service": "gateway", "Port": 8443}})
    gateway = {"node_name": "edge", "proxy_id": "gateway"}
    stranger = create_token(dc.client, 'node_prefix "" { policy = "read" }')
    unknown = str(uuid.uuid4())
    cases = [
        ("Login", credentials("default"), "", "PERMISSION_DENIED", "binding rule"),
        ("Login", {"auth_method": "m", "bearer_token": jwt.encode({"alg": "ES256"}, {}, ACCOUNT_KEY)}, "", "UNAUTHENTICATED", "not valid"),
        ("Login", credentials("web", namespace="team"), "", "INVALID_ARGUMENT", "namespace"),
        ("Login", credentials("web", datacenter="nowhere"), "", "UNAVAILABLE", "No path to datacenter"),
        ("Login", credentials("web", meta=[{"key": "k", "value": "v" * 200_000}]), "", "RESOURCE_EXHAUSTED", "larger"),
        ("Login", b"\x0a\x7f", "", "INTERNAL", "decoded"),
        ("Logout", {}, "", "INVALID_ARGUMENT", "no token"),
        ("GetSupportedDataplaneFeatures", {}, unknown, "UNAUTHENTICATED", "ACL not found"),
        ("WatchServers", {}, unknown, "UNAUTHENTICATED", "ACL not found"),
        ("WatchRoots", {}, "", "UNAUTHENTICATED", "x-consul-token"),
        ("GetEnvoyBootstrapParams", gateway, unknown, "UNAUTHENTICATED", "ACL not found"),
        ("GetEnvoyBootstrapParams", gateway, stranger, "PERMISSION_DENIED", "service:read"),
        ("GetEnvoyBootstrapParams", gateway | {"partition": "east"}, ROOT_TOKEN, "INVALID_ARGUMENT", "partition"),
        ("GetEnvoyBootstrapParams", {"proxy_id": "gateway"}, ROOT_TOKEN, "INVALID_ARGUMENT", "node_name"),
        ("GetEnvoyBootstrapParams", {"node_name": "edge"}, ROOT_TOKEN, "INVALID_ARGUMENT", "proxy_id"),
        ("GetEnvoyBootstrapParams", gateway | {"node_name": node_id[:4]}, ROOT_TOKEN, "NOT_FOUND", "register"),
        ("Sign", {"csr": "nonsense"}, ROOT_TOKEN, "INVALID_ARGUMENT", "CSR"),
        ("Sign", signing_request(dc, "web", f"{unknown}.consul"), ROOT_TOKEN, "INVALID_ARGUMENT", "different trust domain"),
        ("Query", {"msg": "AAAA", "protocol": UDP}, "", "INVALID_ARGUMENT", "DNS query"),
        ("Query", question("consul.service.consul", 3), "", "INVALID_ARGUMENT", "protocol"),
    ]
    with dc.connect(agent) as api:
        for method, request, token, status, cause in cases:
            ended = api.open(method, request, token).end()
            assert ended[0] == status and cause in ended[1], f"{method}: {ended}"
        found = api.call("GetEnvoyBootstrapParams", {"node_id": node_id, "service_id": "gateway", "namespace": "default"}, ROOT_TOKEN)
        assert (found["identity"], found["node_name"]) == ("gateway", "edge")

    def refused_logins():
        events = [json.loads(line)["payload"] for line in (agent.folder / "audit.json").read_text().splitlines()]
        return [event for event in events if event["request"]["operation"] == "ACLService.Login" and "Permission denied" in str(event)]

    wait_until("the audit log has the refused login", refused_logins)
    assert ACCOUNTS["default"] not in (agent.folder / "audit.json").read_text()


def test_a_dns_answer_depends_on_the_protocol_and_the_token(dc):
    for number in range(1, 6):
        dc.client.put("/v1/catalog/register", {"Node": f"many-{number}", "Address": f"127.78.8.{number}", "Service": {"Service": "many"}})
    with dc.connect(dc.client) as api:
        wait_until("all five are known", lambda: sum(map(len, resolve(api, "many.service.consul", ROOT_TOKEN, TCP).answer)) == 5)
        assert len(resolve(api, "many.service.consul", ROOT_TOKEN).answer[0]) == 3
        assert resolve(api, "many.service.consul", "").rcode() == dns.rcode.NXDOMAIN


class Pod(NamedTuple):
    """Its requests have the members that the Go client of consul-k8s sends, empty ones included."""
    service: str
    ip: str
    cluster_ip: str

    NODE = "worker-virtual"

    @property
    def name(self):
        return f"{self.service}-7d4b9"

    @property
    def proxy_id(self):
        return f"{self.name}-{self.service}-sidecar-proxy"

    def registrations(self, status="passing", upstreams=()):
        service_id = f"{self.name}-{self.service}"
        meta = {"pod-name": self.name, "pod-uid": "1", "k8s-namespace": "default", "k8s-service-name": self.service,
                "managed-by": "consul-k8s-endpoints-controller", "synthetic-node": "true"}
        common = {"Tags": None, "Meta": meta, "Address": self.ip, "Weights": {"Passing": 0, "Warning": 0}, "EnableTagOverride": False,
                  "TaggedAddresses": {"virtual": {"Address": self.cluster_ip, "Port": 80}}}
        proxy = {"DestinationServiceName": self.service, "DestinationServiceID": service_id, "LocalServiceAddress": self.ip,
                 "LocalServicePort": 8080, "Upstreams": list(upstreams), "MeshGateway": {}, "Expose": {}}
        definition = {"HTTP": "", "Header": None, "Method": "", "Body": "", "TLSServerName": "", "TLSSkipVerify": False, "TCP": "",
                      "TCPUseTLS": False, "UDP": "", "GRPC": "", "OSService": "", "GRPCUseTLS": False, "Interval": "0s", "Timeout": "0s",
                      "DeregisterCriticalServiceAfter": "0s"}
        for service in [{"ID": service_id, "Service": self.service, "Port": 8080},
                        {"Kind": "connect-proxy", "ID": self.proxy_id, "Service": f"{self.service}-sidecar-proxy", "Port": 20000, "Proxy": proxy}]:
            check = {"Node": "", "CheckID": f"default/{service['ID']}", "Name": "Kubernetes Readiness Check", "Status": status, "Notes": "",
                     "Output": f"the pod is {status}", "ServiceID": service["ID"], "ServiceName": "", "Type": "kubernetes-readiness",
                     "ExposedPort": 0, "Definition": definition}
            yield {"ID": "", "Node": self.NODE, "Address": self.ip, "TaggedAddresses": None, "NodeMeta": {"synthetic-node": "true"},
                   "Datacenter": "", "Service": common | service, "Check": check, "Checks": None, "SkipNodeUpdate": True}


def start_envoy(dc, server, pod, parameters, token):
    """With the bootstrap configuration that consul-dataplane derives from the parameters."""
    def at(ip, port):
        return {"socket_address": {"address": ip, "port_value": port}}

    files = client_files(dc.folder)
    tls = {"validation_context": {"trusted_ca": {"filename": files.ca}}, "alpn_protocols": ["h2"],
           "tls_certificates": [{"certificate_chain": {"filename": files.certificate}, "private_key": {"filename": files.key}}]}
    cluster = {
        "name": "server", "connect_timeout": "10s", "http2_protocol_options": {},
        "load_assignment": {"cluster_name": "server", "endpoints": [{"lb_endpoints": [{"endpoint": {"address": at(server.ip, 8503)}}]}]},
        "transport_socket": {"name": "tls", "typed_config": {
            "@type": "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext", "common_tls_context": tls}},
    }
    source = {"ads": {}, "initial_fetch_timeout": "0s", "resource_api_version": "V3"}
    bootstrap = {
        "admin": {"address": at(pod.ip, 19000), "access_log": [json.loads(log) for log in parameters["access_logs"]]},
        "node": {"id": pod.proxy_id, "cluster": parameters["identity"],
                 "metadata": {name: parameters[name] for name in ("node_name", "namespace", "partition")}},
        "static_resources": {"clusters": [cluster]},
        "dynamic_resources": {"lds_config": source, "cds_config": source, "ads_config": {
            "api_type": "DELTA_GRPC", "transport_api_version": "V3",
            "grpc_services": [{"initial_metadata": [{"key": "x-consul-token", "value": token}], "envoy_grpc": {"cluster_name": "server"}}]}},
    }
    file = server.write(f"{pod.name}.json", json.dumps(bootstrap))
    return server.spawn([envoy_program(), "-c", file, "--disable-hot-restart", "--concurrency", "1", "-l", "warning"])


@pytest.mark.duration(5)
def test_pods_start_call_each_other_and_end_as_under_hashicorps_chart(dc):
    server = dc.followers[0]
    controller = create_token(server, """
        mesh = "write"
        operator = "write"
        acl = "write"
        node_prefix "" { policy = "write" }
        service_prefix "" {
          policy = "write"
          intentions = "write"
        }""")

    def control(method, path, body=None):
        return server.call(method, path, body, token=controller)

    def filtered(expression):
        return urllib.parse.urlencode({"filter": expression})

    api_pod, shop = Pod("api", "127.78.7.1", "10.96.0.11"), Pod("shop", "127.78.7.2", "10.96.0.12")
    upstream = {"DestinationType": "service", "DestinationName": "api", "LocalBindAddress": shop.ip, "LocalBindPort": 9191, "MeshGateway": {}}
    server.host(Service((api_pod.ip, 8080), Answering, "api"))
    control("PUT", "/v1/config", {"Kind": "service-intentions", "Name": "api", "Sources": [{"Name": "shop", "Action": "allow"}]})
    tokens = {}
    with dc.connect(server) as api:
        for pod, upstreams in (api_pod, []), (shop, [upstream]):
            for registration in pod.registrations(upstreams=upstreams):
                control("PUT", "/v1/catalog/register", registration)
            assigned = control("PUT", "/v1/internal/service-virtual-ip", {"Service": pod.service, "ManualVIPs": [pod.cluster_ip]})
            assert assigned["Found"]

            meta = [{"key": "pod", "value": f"default/{pod.name}"}, {"key": "pod-uid", "value": "1"}]
            token = tokens[pod] = api.call("Login", credentials(pod.service, meta=meta))["token"]["secret_id"]
            assert api.status("GetSupportedDataplaneFeatures", token=token) == "OK"
            assert server.ip in addresses(api.open("WatchServers", token=token).next())
            own = filtered(f'Meta["pod-name"] == "{pod.name}" and Meta["k8s-namespace"] == "default"')
            rows = server.call("GET", f"/v1/catalog/node-services/{Pod.NODE}?merge-central-config&{own}", token=token)["Services"]
            assert [row["Service"] for row in rows] == [pod.service, f"{pod.service}-sidecar-proxy"]
            assert rows[1]["Proxy"]["Config"]["envoy_stats_tags"] == ["a=b"]
            assert rows[1]["TaggedAddresses"]["virtual"]["Address"] == pod.cluster_ip
            parameters = api.call("GetEnvoyBootstrapParams", {"node_name": Pod.NODE, "proxy_id": pod.proxy_id}, token)
            start_envoy(dc, server, pod, parameters, token)

        wait_until("shop reaches api", lambda: who(f"{shop.ip}:9191") == "api")
        assert get(f"http://{shop.ip}:19000/ready")[0] == 200
        assert [record.address for record in resolve(api, "api.service.consul", tokens[shop]).answer[0]] == [api_pod.ip]
        assert control("GET", "/v1/discovery-chain/api")["Chain"]["ManualVirtualIPs"] == [api_pod.cluster_ip]
        # The second pod has left the node as the first one made it.
        nodes = control("GET", "/v1/catalog/nodes?" + filtered('Meta["synthetic-node"] == "true"'))
        assert [(node["Node"], node["Address"]) for node in nodes] == [(Pod.NODE, api_pod.ip)]

        for registration in api_pod.registrations("critical"):
            control("PUT", "/v1/catalog/register", registration)
        assert [(check["Type"], check["Status"]) for check in control("GET", "/v1/health/checks/api")] == [("kubernetes-readiness", "critical")]
        wait_until("a pod that is not ready gets no calls", lambda: ask(f"{shop.ip}:9191")[0] == 0)

        assert api.status("Logout", {"token": tokens[shop]}) == "OK"
        assert control("GET", "/v1/acl/tokens?servicename=shop") == []
        [left] = control("GET", "/v1/acl/tokens?servicename=api")
        assert (left["AuthMethod"], left["Description"]) == ("m", f'token created via login: {{"pod":"default/{api_pod.name}","pod-uid":"1"}}')
        control("DELETE", f"/v1/acl/token/{left['AccessorID']}")

    managed = filtered('ServiceMeta["managed-by"] == "consul-k8s-endpoints-controller" and ServiceMeta["k8s-namespace"] == "default"')
    for name in "api", "api-sidecar-proxy", "shop", "shop-sidecar-proxy":
        [row] = control("GET", f"/v1/catalog/service/{name}?{managed}")
        control("PUT", "/v1/catalog/deregister", {"Node": row["Node"], "Address": "", "Datacenter": "", "ServiceID": row["ServiceID"], "CheckID": ""})
    assert not control("GET", f"/v1/catalog/node-services/{Pod.NODE}")["Services"]
    assert control("GET", f"/v1/health/node/{Pod.NODE}") == []


@pytest.mark.duration(10)
def test_streams_follow_changes_and_end_with_their_token_or_their_agent(binary, tmp_path):
    with secured(binary, tmp_path, "127.79") as dc:
        staying, leaving = dc.followers
        with dc.connect(staying) as at_server, dc.connect(dc.client) as at_client:
            token = at_client.call("Login", credentials("web"))["token"]["secret_id"]
            servers = [api.open("WatchServers", token=token) for api in (at_server, at_client)]
            roots = [api.open("WatchRoots", token=token) for api in (at_server, at_client)]
            lasting = [api.open(method, token=ROOT_TOKEN) for api in (at_server, at_client) for method in ("WatchServers", "WatchRoots")]
            everyone = [server.ip for server in dc.cluster.servers]
            for stream in servers:
                wait_until("all servers are listed", lambda stream=stream: addresses(stream.next()) == everyone)
            [first_root] = {stream.next()["active_root_id"] for stream in roots}
            assert at_client.status("WatchServers", {"wan": True}, token) == "FAILED_PRECONDITION"

            dc.client.put("/v1/connect/ca/configuration", {"Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": 384}})
            for stream in roots:
                rotated = stream.next()
                assert {root["id"]: root.get("active", False) for root in rotated["roots"]} == {first_root: False, rotated["active_root_id"]: True}

            leaving.spawn([binary, "leave"], leaving.cli_environment())
            for stream in servers:
                wait_until("the server is gone", lambda stream=stream: addresses(stream.next()) == [ip for ip in everyone if ip != leaving.ip])

            at_server.call("Logout", {"token": token})
            for stream in servers + roots:
                assert stream.end() == ("UNAUTHENTICATED", "ACL not found")

            dc.client.stop()
            staying.stop()
            for stream in lasting:
                assert stream.end() == ("UNAVAILABLE", "the agent is shutting down")


def server_port_for_grpc(agent):
    """An address that leads to the agent's server port, after the byte that announces gRPC."""
    class Relay(socketserver.BaseRequestHandler):
        def handle(self):
            def copy(source, target):
                with contextlib.suppress(OSError):
                    while data := source.recv(1 << 16):
                        target.sendall(data)

            with socket.create_connection((agent.ip, 8300)) as server:
                server.sendall(b"\x08")
                threading.Thread(target=copy, args=(server, self.request), daemon=True).start()
                copy(self.request, server)

    return f"{agent.ip}:{agent.host(Service((agent.ip, 0), Relay)).server_address[1]}"


def test_a_login_goes_to_the_datacenter_that_it_names(binary, tmp_path):
    server_certificate(binary, tmp_path)
    acl = ACCESS_CONTROL["acl"]
    secondary = {"datacenter": "dc2", "primary_datacenter": "dc1", "retry_join_wan": ["127.80.1.1"], "retry_interval_wan": "1s",
                 "advertise_addr_wan": "127.80.2.2", "serf_wan": "127.80.2.2",
                 "acl": {**acl, "tokens": {"agent": ROOT_TOKEN, "replication": ROOT_TOKEN}}, "ports": {"dns": -1}}
    with (Agent(binary, "127.80.1.1", ACCESS_CONTROL, token=ROOT_TOKEN) as one,
          Agent(binary, "127.80.2.1", secondary, token=ROOT_TOKEN) as two,
          PublicAPI(f"{two.ip}:8502") as second, PublicAPI(server_port_for_grpc(one)) as forwarded):
        add_auth_method(one, tmp_path, TokenLocality="global")
        wait_until("the primary datacenter is known", lambda: two.ask("/v1/catalog/nodes?dc=dc1"))
        token = second.call("Login", credentials("web", datacenter="dc1"))["token"]
        assert not one.get(f"/v1/acl/token/{token['accessor_id']}")["Local"]
        assert second.status("GetSupportedDataplaneFeatures", token=token["secret_id"]) == "OK"
        assert second.status("Login", credentials("web")) == "FAILED_PRECONDITION"
        second.call("Logout", {"token": token["secret_id"], "datacenter": "dc1"})
        assert one.get("/v1/acl/tokens?servicename=web") == []

        # Consul's followers pass these calls to the leader's server port.
        token = forwarded.call("Login", credentials("web"))["token"]["secret_id"]
        forwarded.call("Logout", {"token": token})
        assert one.get("/v1/acl/tokens?servicename=web") == []

        stream = second.open("WatchServers", {"wan": True}, ROOT_TOKEN)
        wait_until("the WAN address is listed", lambda: addresses(stream.next()) == ["127.80.2.2"])
        assert second.status("Query", question("consul.service.consul")) == "FAILED_PRECONDITION"


def test_without_acls_no_call_needs_a_token(binary):
    with Agent(binary, "127.80.3.1") as agent, PublicAPI(f"{agent.ip}:8502") as api:
        assert api.status("GetSupportedDataplaneFeatures") == "OK"
        assert addresses(api.open("WatchServers").next()) == [agent.ip]
        assert api.status("GetEnvoyBootstrapParams", {"node_name": agent.name, "proxy_id": "none"}) == "NOT_FOUND"
        assert api.status("Login", credentials("web")) == "FAILED_PRECONDITION"
        assert api.status("Logout", {"token": ROOT_TOKEN}) == "FAILED_PRECONDITION"
