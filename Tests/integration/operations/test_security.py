"""Who gets in, with which rights, and what an agent gives away."""
import contextlib
import datetime
import json
import socket
import ssl
import time

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from harness import DEADLINE, let_pass, wait_until
from mesh.certificates import LIFETIME, pem

from .tools import ACL, ROOT, command


@pytest.fixture
def start(start_agent):
    """Starts a lone server, or a client of the server `joins`."""
    def start(ip, settings, joins=None):
        return start_agent(settings, ip, mode="client" if joins else "server", join=[joins.ip] if joins else [])

    return start


def token(agent, name, rules, **more):
    agent.put("/v1/acl/policy", {"Name": name, "Rules": rules})
    return agent.put("/v1/acl/token", {"Policies": [{"Name": name}], **more})["SecretID"]


@pytest.mark.duration(10)
def test_a_local_token_works_in_its_own_datacenter_only(start):
    """Whether a secondary replicates tokens or not."""
    first = start("127.129.1.1", {**ACL, "primary_datacenter": "dc1"})
    local = token(first, "local", 'key_prefix "" { policy = "write" } agent_prefix "" { policy = "read" }', Local=True)
    everywhere = first.put("/v1/acl/token", {"Policies": [{"Name": "local"}]})["SecretID"]
    valid, invalid = [(first, local), (start("127.129.1.2", ACL, joins=first), local)], []
    for number, replicates in (2, False), (3, True):
        acl = {**ACL["acl"], "enable_token_replication": replicates, "tokens": {"agent": ROOT, "replication": ROOT}}
        settings = {"acl": acl, "datacenter": f"dc{number}", "primary_datacenter": "dc1"}
        server = start(f"127.129.{number}.1", {**settings, "retry_join_wan": [first.ip]})
        agents = [server, start(f"127.129.{number}.2", settings, joins=server)]
        valid += [(agent, everywhere) for agent in agents]
        invalid += [(agent, local) for agent in agents]
        if replicates:
            wait_until("the policy", lambda server=server: server.request("GET", "/v1/acl/policy/name/local").status == 200)
            own = server.put("/v1/acl/token", {"Policies": [{"Name": "local"}], "Local": True})["SecretID"]
            valid += [(agent, own) for agent in agents]
            invalid.append((first, own))
    for request in "PUT /v1/kv/a", "GET /v1/kv/a", "GET /v1/agent/self", "GET /v1/acl/token/self":
        for pairs, status in (valid, 200), (invalid, 403):
            for agent, secret in pairs:
                assert agent.request(*request.split(), token=secret).status == status, (request, agent, status)


def certificate(key, seconds, is_authority=False):
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "authority")])
    end = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=seconds)
    subject = name if is_authority else x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "leaf")])
    builder = x509.CertificateBuilder(name, subject, key.public_key(), x509.random_serial_number(), end - datetime.timedelta(2), end)
    signed = builder.add_extension(x509.BasicConstraints(is_authority, None), True).sign(key, hashes.SHA256())
    return signed.public_bytes(serialization.Encoding.PEM).decode()


PING = b"\x82\xadServiceMethod\xabStatus.Ping\xa3Seq\x01\x80"
HTTP2_PING = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0" + b"\0\0\x08\6\0\0\0\0\0anybody?"
# Port, what precedes the handshake, the application protocol, a request, and a part of its answer.
TLS_LISTENERS = [
    (8501, b"", "http/1.1", b"GET /v1/status/leader HTTP/1.1\r\nHost: a\r\n\r\n", b"200 OK"),
    (8503, b"", "h2", HTTP2_PING, b"anybody?"),
    (8300, b"\3", None, b"\0" + PING, b"Status.Ping"),
    (8300, b"", "consul/rpc-single", PING, b"Status.Ping"),
]


class Caller:
    """Resumes the session of its last connection."""

    def __init__(self, ip, listener, version, identity):
        self.ip, self.listener, self.session = ip, listener, None
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.context.check_hostname, self.context.verify_mode = False, ssl.CERT_NONE
        self.context.minimum_version = self.context.maximum_version = version
        self.context.load_cert_chain(identity)
        if listener[2]:
            self.context.set_alpn_protocols([listener[2]])

    def call(self):
        """Whether the session was resumed, and whether the request was answered."""
        port, opening, _, request, answer = self.listener
        plain = socket.create_connection((self.ip, port), DEADLINE)
        plain.sendall(opening)
        with self.context.wrap_socket(plain, session=self.session) as connection:
            is_resumed, received = connection.session_reused, b""
            with contextlib.suppress(ConnectionError, ssl.SSLError):
                connection.sendall(request)
                while answer not in received and (more := connection.recv(4096)):
                    received += more
                self.session = connection.session
            return is_resumed, answer in received


@pytest.mark.duration(LIFETIME + 3)
def test_no_listener_resumes_a_session_of_an_expired_certificate(start, tmp_path):
    key = ec.generate_private_key(ec.SECP256R1())
    files = {"ca_file": certificate(key, 3600, is_authority=True), "cert_file": certificate(key, 3600), "key_file": pem(key)}
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    tls = {name: str(tmp_path / name) for name in files} | {"verify_incoming": True}
    # Without a mesh, because a server forgets all sessions when the mesh CA issues its certificate, soon after the start.
    ip = start("127.129.4.1", {"tls": {"defaults": tls}, "ports": {"https": 8501, "grpc_tls": 8503}, "connect": {"enabled": False}}).ip
    (tmp_path / "caller").write_text(pem(key) + certificate(key, LIFETIME))
    expired = time.time() + LIFETIME + 1
    callers = [
        Caller(ip, listener, version, tmp_path / "caller")
        for listener in TLS_LISTENERS for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3)
    ]
    for is_resumed in False, True:
        assert [caller.call() for caller in callers] == [(is_resumed, True)] * len(callers)
    let_pass(expired - time.time(), "the caller's certificate expires")
    outcomes = [caller.call() for caller in callers]
    assert outcomes == [(True, False)] * len(callers), outcomes


LUA = {"Name": "builtin/lua", "Arguments": {"ProxyType": "connect-proxy", "Listener": "inbound", "Script": "-- a"}}
WASM = {"Name": "builtin/wasm", "Arguments": {
    "Protocol": "http", "ListenerType": "inbound", "PluginConfig": {"VmConfig": {"Code": {"Local": {"Filename": "a"}}}}}}
MESH = {**ACL, "connect": {"enabled": True, "proxy": {"allow_managed_api_registration": True}}}
SERVICE_RULES = 'service_prefix "" { policy = "write" } node_prefix "" { policy = "write" }'


def registrations(name, proxy):
    """Path and body of every request that registers a proxy."""
    service = {"Kind": "connect-proxy", "Port": 1, "Proxy": {"DestinationServiceName": "web", **proxy}}
    yield "/v1/agent/service/register", {"Name": name, **service}
    yield "/v1/agent/service/register", {"Name": f"{name}-a", "Port": 1, "Connect": {"SidecarService": {"Proxy": proxy}}}
    yield "/v1/catalog/register", {"Node": "far", "Address": "127.129.5.9", "Service": {"Service": name, **service}}
    yield "/v1/txn", [{"Service": {"Verb": "set", "Node": "far", "Service": {"ID": f"{name}-b", "Service": name, **service}}}]


def test_code_for_a_proxy_takes_mesh_write(start):
    """At a server and through a client agent."""
    server = start("127.129.5.1", MESH)
    client = start("127.129.5.2", MESH, joins=server)
    service, mesh = token(server, "service", SERVICE_RULES), token(server, "mesh", SERVICE_RULES + ' mesh = "write"')
    options = "envoy_public_listener_json", "ENVOY_Local_Cluster_JSON", "EnvoyListenerTracingJSON", "envoy_bootstrap_json_tpl"
    proxies = [{"Config": {option: "{}"}} for option in options] + [{"EnvoyExtensions": [it]} for it in (LUA, WASM)]
    proxies.append({"Upstreams": [{"DestinationName": "db", "LocalBindPort": 2, "Config": {"envoy_cluster_json": "{}"}}]})
    entries = [{"EnvoyExtensions": [it]} for it in (LUA, WASM)] + [
        {"UpstreamConfig": {"Defaults": {"EnvoyListenerJSON": "{}"}}},
        {"upstream_config": {"overrides": [{"name": "db", "envoy_cluster_json": "{}"}]}},
    ]
    for place, agent in enumerate((server, client)):
        requests = [it for number, proxy in enumerate(proxies) for it in registrations(f"p{place}{number}", proxy)]
        requests += [("/v1/config", {"Kind": "service-defaults", "Name": "api", **entry}) for entry in entries]
        for path, body in requests:
            refused = agent.request("PUT", path, body, token=service)
            assert refused.status in (403, 409) and "mesh:write" in refused.text, (body, refused.status, refused.text)
            agent.call("PUT", path, body, token=mesh)
        # What is stored may be repeated, but not changed.
        for path, body in registrations(f"p{place}0", proxies[0]):
            agent.call("PUT", path, body, token=service)
        for path, body in registrations(f"p{place}0", {"Config": {options[0]: "{ }"}}):
            assert "mesh:write" in agent.request("PUT", path, body, token=service).text
        for path, body in registrations(f"plain{place}", {"Config": {"protocol": "http", options[0]: ""}}):
            agent.call("PUT", path, body, token=service)
    logging = {"SidecarService": {"Proxy": {"AccessLogs": {"Enabled": True, "Type": "file", "Path": "log"}}}, "Proxy": {}}
    for connect in {"Proxy": {"Config": {options[0]: "{}"}}}, logging:
        body = {"Name": "managed", "Port": 1, "Connect": connect}
        assert "mesh:write" in client.request("PUT", "/v1/agent/service/register", body, token=service).text


def test_code_of_an_operator_takes_no_mesh_write(start):
    """With the token of the service alone, agents keep proxies in the catalog whose code an operator has provided."""
    server = start("127.129.6.1", MESH)
    service = token(server, "service", SERVICE_RULES)
    own = {"destination_service_name": "db", "config": {"envoy_local_cluster_json": "{}"}}
    in_file = {"name": "in-file", "kind": "connect-proxy", "port": 1, "proxy": own, "token": service}
    client = start("127.129.6.2", {**MESH, "services": [in_file]}, joins=server)

    def listed(name):
        return [it["ServiceProxy"] for it in server.get(f"/v1/catalog/service/{name}")]

    wait_until("the proxy of a file", lambda: listed("in-file"))
    assert not listed("in-file")[0].get("Config")
    assert client.get("/v1/agent/service/in-file")["Proxy"]["Config"] == own["config"]

    central = {"envoy_tracing_json": "{}", "protocol": "http"}
    server.put("/v1/config", {"Kind": "proxy-defaults", "Name": "global", "Config": central})
    server.put("/v1/config", {
        "Kind": "service-defaults", "Name": "web", "EnvoyExtensions": [LUA], "UpstreamConfig": {"Defaults": {"EnvoyClusterJSON": "{}"}}})
    proxy = {"Config": {"protocol": None}, "Upstreams": [{"DestinationName": "db", "LocalBindPort": 2}]}
    client.call("PUT", *next(registrations("merged", proxy)), token=service)
    merged = wait_until("the merged proxy", lambda: [it for it in listed("merged") if it.get("EnvoyExtensions")])[0]
    assert (merged["Config"], merged["Upstreams"][0]["Config"]["envoy_cluster_json"]) == (central, "{}"), merged


def test_a_managed_proxy_takes_no_address_that_is_in_use(start, tmp_path):
    """A managed proxy takes neither the agent's socket or port, nor a socket on which another program listens."""
    with socket.socket(socket.AF_UNIX) as other:
        other.bind(str(tmp_path / "other"))
        other.listen()
        ip = "127.129.7.1"
        proxies = {"allow_managed_root": True, "allow_managed_api_registration": True}
        agent = start(ip, {"addresses": {"http": f"{ip} unix://{tmp_path}/agent"}, "connect": {"enabled": True, "proxy": proxies}})
        before = [(tmp_path / name).stat().st_ino for name in ("agent", "other")]
        places = {
            f"{tmp_path}/./agent: reserved": {"LocalBindSocketPath": f"{tmp_path}/./agent"},
            f"{tmp_path}/other: ": {"LocalBindSocketPath": f"{tmp_path}/other"},
            "127.129.7.2:8500: reserved": {"LocalBindAddress": "127.129.7.2", "LocalBindPort": 8500},
        }
        try:
            for number, (complaint, place) in enumerate(places.items()):
                proxy = {"Config": {"bind_address": ip}, "Upstreams": [{"DestinationName": "db", **place}]}
                agent.put("/v1/agent/service/register", {"Name": f"web{number}", "Port": 1, "Connect": {"Proxy": proxy}})
                wait_until(complaint, lambda complaint=complaint: f"cannot listen on {complaint}" in agent.log.read_text())
            assert [(tmp_path / name).stat().st_ino for name in ("agent", "other")] == before
        finally:
            # Managed proxies would outlive the agent.
            for number in range(len(places)):
                agent.request("PUT", f"/v1/agent/service/deregister/web{number}")


def test_credentials_stay_out_of_logs_and_answers(start):
    """Credentials reach neither the log at its most verbose level, nor the agent's description, nor the output of a check."""
    ip = "127.129.8.1"
    url = f"http://ada:hush@{ip}:1/?token=hush"
    cloud = f'provider=digitalocean api_token="a hush" api_key=a/hush endpoint=http://{ip}:1'
    agent = start(ip, {
        **ACL, "log_level": "trace", "retry_join": [cloud], "retry_join_wan": [cloud], "connect": {"enabled": True},
        "ui_config": {"metrics_proxy": {"base_url": url}, "dashboard_url_templates": {"service": url}},
        "watches": [{"type": "nodes", "handler_type": "http", "http_handler_config": {"path": url, "timeout": "1s"}}],
        "checks": [{"name": "web", "http": url, "interval": "1s"}],
    })
    log = agent.log
    for request in (
        "GET /v1/agent/connect/ca/roots", "GET /v1/catalog/services?cached", "GET /v1/agent/connect/ca/leaf/web",
        f"GET /v1/acl/token/self?token={ROOT}", f"GET /v1/acl/info/{ROOT}", "PUT /v1/agent/join/provider%3Dnone%20api_key%3Dhush",
    ):
        agent.request(*request.split())
    output = wait_until("the check's output", lambda: agent.get("/v1/agent/checks")["web"]["Output"])
    for line in "Failed to invoke watch handler", "Cannot discover address", "/v1/agent/join/":
        wait_until(line, lambda line=line: line in log.read_text())
    for text in log.read_text(), json.dumps(agent.get("/v1/agent/self")), output:
        leaks = [line[:300] for line in text.replace(", ", "\n").splitlines() if "hush" in line or ROOT in line]
        assert not leaks, leaks


def test_the_anonymous_token_is_not_told_what_was_filtered(start):
    agent = start("127.129.9.1", ACL)
    agent.put("/v1/agent/service/register", {"Name": "web"})
    agent.put("/v1/kv/a", "1")
    nobody = agent.put("/v1/acl/token", {})["SecretID"]
    for path in "catalog/services", "agent/services", "agent/members", "health/service/web", "kv/?keys":
        told = [agent.request("GET", f"/v1/{path}", token=it).headers.get("X-Consul-Results-Filtered-By-ACLs") for it in ("", "anonymous", nobody)]
        assert told == [None, None, "true"], (path, told)


def test_an_agent_without_a_cache_answers_for_the_mesh(start):
    agent = start("127.129.9.1", {**ACL, "http_config": {"use_cache": False}, "connect": {"enabled": True}})
    question = {"Target": "web", "ClientCertURI": "spiffe://a.consul/ns/default/dc/dc1/svc/db"}
    for request in ("GET", "/v1/agent/connect/ca/roots"), ("POST", "/v1/agent/connect/authorize", question):
        answer = agent.request(*request)
        assert (answer.status, answer.headers.get("X-Cache")) == (200, None), request


def test_nulls_in_a_request_stand_for_the_defaults(start_agent):
    agent = start_agent(ACL)
    made = agent.put("/v1/session/create", {"Node": None, "LockDelay": None, "Behavior": None})
    session = agent.get(f"/v1/session/info/{made['ID']}")[0]
    assert (session["Node"], session["LockDelay"], session["Behavior"]) == (agent.name, 15 * 10**9, "release")


def test_config_write_says_when_it_has_not_written(start_agent, tmp_path):
    agent = start_agent(ACL)
    (tmp_path / "web.hcl").write_text('Kind = "service-defaults"\nName = "web"\n')
    write = f"config write -cas -modify-index=0 {tmp_path}/web.hcl"
    assert command(agent, write) == (0, "Config entry written: service-defaults/web\n")
    assert command(agent, write) == (1, "Config entry not updated: service-defaults/web\n")
