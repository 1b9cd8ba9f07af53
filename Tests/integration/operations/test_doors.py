"""Who gets in, with which rights, and what an agent gives away."""
import contextlib
import datetime
import json
import pathlib
import socket
import ssl
import tempfile
import time

from agent import eventually
from cluster import Server, ask
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from identities import pem
from tools import ACL, ROOT, api, consul, send


@contextlib.contextmanager
def agents(binary):
    """Gives a folder, and a function that starts an agent: a lone server, or a client of the server `joins`."""
    started = []
    with tempfile.TemporaryDirectory() as folder:
        def start(ip, settings, joins=None):
            agent = Server(binary, ip, folder, [joins or ip], serves=not joins, settings=settings)
            started.append(agent)
            agent.start()
            eventually(f"{ip} in the catalog", lambda: ask(ip, f"/v1/catalog/node/{agent.name}?token={ROOT}"), 40)
            return agent

        try:
            yield pathlib.Path(folder), start
        except Exception:
            for agent in started:
                agent.show_log(2000)
            raise
        finally:
            for agent in started:
                agent.kill()


def token(ip, name, rules, **more):
    api(ip, "PUT /v1/acl/policy", {"Name": name, "Rules": rules})
    return api(ip, "PUT /v1/acl/token", {"Policies": [{"Name": name}], **more})["SecretID"]


def local_tokens(binary):
    """A local token of the primary works at no agent of a secondary, whether that replicates tokens or not."""
    with agents(binary) as (_, start):
        first = start("127.129.1.1", {**ACL, "primary_datacenter": "dc1"}).ip
        local = token(first, "local", 'key_prefix "" { policy = "write" } agent_prefix "" { policy = "read" }', Local=True)
        everywhere = api(first, "PUT /v1/acl/token", {"Policies": [{"Name": "local"}]})["SecretID"]
        valid, invalid = [(first, local), (start("127.129.1.2", ACL, joins=first).ip, local)], []
        for number, replicates in (2, False), (3, True):
            acl = {**ACL["acl"], "enable_token_replication": replicates, "tokens": {"agent": ROOT, "replication": ROOT}}
            settings = {"acl": acl, "datacenter": f"dc{number}", "primary_datacenter": "dc1"}
            server = start(f"127.129.{number}.1", {**settings, "retry_join_wan": [first]}).ip
            ips = [server, start(f"127.129.{number}.2", settings, joins=server).ip]
            valid += [(ip, everywhere) for ip in ips]
            invalid += [(ip, local) for ip in ips]
            if replicates:
                eventually("the policy", lambda server=server: send(server, "GET /v1/acl/policy/name/local").status == 200)
                own = api(server, "PUT /v1/acl/token", {"Policies": [{"Name": "local"}], "Local": True})["SecretID"]
                valid += [(ip, own) for ip in ips]
                invalid.append((first, own))
        for request in "PUT /v1/kv/a", "GET /v1/kv/a", "GET /v1/agent/self", "GET /v1/acl/token/self":
            for pairs, status in (valid, 200), (invalid, 403):
                for ip, secret in pairs:
                    assert send(ip, request, token=secret).status == status, (request, ip, status)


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
        plain = socket.create_connection((self.ip, port), 10)
        plain.sendall(opening)
        with self.context.wrap_socket(plain, session=self.session) as connection:
            is_resumed, received = connection.session_reused, b""
            with contextlib.suppress(ConnectionError, ssl.SSLError):
                connection.sendall(request)
                while answer not in received and (more := connection.recv(4096)):
                    received += more
                self.session = connection.session
            return is_resumed, answer in received


def expired_certificates(binary):
    """No listener serves a resumed session once the client's certificate has expired."""
    with agents(binary) as (folder, start):
        key = ec.generate_private_key(ec.SECP256R1())
        files = {"ca_file": certificate(key, 3600, is_authority=True), "cert_file": certificate(key, 3600), "key_file": pem(key)}
        for name, text in files.items():
            (folder / name).write_text(text)
        tls = {name: str(folder / name) for name in files} | {"verify_incoming": True}
        ip = start("127.129.4.1", {"tls": {"defaults": tls}, "ports": {"https": 8501, "grpc_tls": 8503}}).ip
        lifetime = 5
        (folder / "caller").write_text(pem(key) + certificate(key, lifetime))
        expired = time.time() + lifetime + 1
        callers = [
            Caller(ip, listener, version, folder / "caller")
            for listener in TLS_LISTENERS for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3)
        ]
        for is_resumed in False, True:
            assert [caller.call() for caller in callers] == [(is_resumed, True)] * len(callers)
        time.sleep(max(expired - time.time(), 0))
        outcomes = [caller.call() for caller in callers]
        assert outcomes == [(True, False)] * len(callers), outcomes


LUA = {"Name": "builtin/lua", "Arguments": {"ProxyType": "connect-proxy", "Listener": "inbound", "Script": "-- a"}}
WASM = {"Name": "builtin/wasm", "Arguments": {
    "Protocol": "http", "ListenerType": "inbound", "PluginConfig": {"VmConfig": {"Code": {"Local": {"Filename": "a"}}}}}}
MESH = {**ACL, "connect": {"enabled": True, "proxy": {"allow_managed_api_registration": True}}}
SERVICE_RULES = 'service_prefix "" { policy = "write" } node_prefix "" { policy = "write" }'


def registrations(name, proxy):
    """Every request that registers a proxy."""
    service = {"Kind": "connect-proxy", "Port": 1, "Proxy": {"DestinationServiceName": "web", **proxy}}
    yield "PUT /v1/agent/service/register", {"Name": name, **service}
    yield "PUT /v1/agent/service/register", {"Name": f"{name}-a", "Port": 1, "Connect": {"SidecarService": {"Proxy": proxy}}}
    yield "PUT /v1/catalog/register", {"Node": "far", "Address": "127.129.5.9", "Service": {"Service": name, **service}}
    yield "PUT /v1/txn", [{"Service": {"Verb": "set", "Node": "far", "Service": {"ID": f"{name}-b", "Service": name, **service}}}]


def code_in_proxies(binary):
    """Bringing code into a proxy takes mesh:write, at a server and through a client agent."""
    with agents(binary) as (_, start):
        server = start("127.129.5.1", MESH).ip
        client = start("127.129.5.2", MESH, joins=server).ip
        service, mesh = token(server, "service", SERVICE_RULES), token(server, "mesh", SERVICE_RULES + ' mesh = "write"')
        options = "envoy_public_listener_json", "ENVOY_Local_Cluster_JSON", "EnvoyListenerTracingJSON", "envoy_bootstrap_json_tpl"
        proxies = [{"Config": {option: "{}"}} for option in options] + [{"EnvoyExtensions": [it]} for it in (LUA, WASM)]
        proxies.append({"Upstreams": [{"DestinationName": "db", "LocalBindPort": 2, "Config": {"envoy_cluster_json": "{}"}}]})
        entries = [{"EnvoyExtensions": [it]} for it in (LUA, WASM)] + [
            {"UpstreamConfig": {"Defaults": {"EnvoyListenerJSON": "{}"}}},
            {"upstream_config": {"overrides": [{"name": "db", "envoy_cluster_json": "{}"}]}},
        ]
        for place, ip in enumerate((server, client)):
            requests = [it for number, proxy in enumerate(proxies) for it in registrations(f"p{place}{number}", proxy)]
            requests += [("PUT /v1/config", {"Kind": "service-defaults", "Name": "api", **entry}) for entry in entries]
            for request, body in requests:
                refused = send(ip, request, body, token=service)
                assert refused.status in (403, 409) and "mesh:write" in refused.text, (body, refused.status, refused.text)
                api(ip, request, body, token=mesh)
            # What is stored may be repeated, but not changed.
            for request, body in registrations(f"p{place}0", proxies[0]):
                api(ip, request, body, token=service)
            for request, body in registrations(f"p{place}0", {"Config": {options[0]: "{ }"}}):
                assert "mesh:write" in send(ip, request, body, token=service).text
            for request, body in registrations(f"plain{place}", {"Config": {"protocol": "http", options[0]: ""}}):
                api(ip, request, body, token=service)
        logging = {"SidecarService": {"Proxy": {"AccessLogs": {"Enabled": True, "Type": "file", "Path": "log"}}}, "Proxy": {}}
        for connect in {"Proxy": {"Config": {options[0]: "{}"}}}, logging:
            body = {"Name": "managed", "Port": 1, "Connect": connect}
            assert "mesh:write" in send(client, "PUT /v1/agent/service/register", body, token=service).text


def code_that_is_there(binary):
    """With the token of the service alone, agents keep proxies in the catalog whose code an operator has provided."""
    with agents(binary) as (_, start):
        server = start("127.129.6.1", MESH).ip
        service = token(server, "service", SERVICE_RULES)
        own = {"destination_service_name": "db", "config": {"envoy_local_cluster_json": "{}"}}
        in_file = {"name": "in-file", "kind": "connect-proxy", "port": 1, "proxy": own, "token": service}
        client = start("127.129.6.2", {**MESH, "services": [in_file]}, joins=server).ip

        def listed(name):
            return [it["ServiceProxy"] for it in api(server, f"GET /v1/catalog/service/{name}")]

        eventually("the proxy of a file", lambda: listed("in-file"))
        assert not listed("in-file")[0].get("Config")
        assert api(client, "GET /v1/agent/service/in-file")["Proxy"]["Config"] == own["config"]

        central = {"envoy_tracing_json": "{}", "protocol": "http"}
        api(server, "PUT /v1/config", {"Kind": "proxy-defaults", "Name": "global", "Config": central})
        api(server, "PUT /v1/config", {
            "Kind": "service-defaults", "Name": "web", "EnvoyExtensions": [LUA], "UpstreamConfig": {"Defaults": {"EnvoyClusterJSON": "{}"}}})
        proxy = {"Config": {"protocol": None}, "Upstreams": [{"DestinationName": "db", "LocalBindPort": 2}]}
        api(client, *next(registrations("merged", proxy)), token=service)
        merged = eventually("the merged proxy", lambda: [it for it in listed("merged") if it.get("EnvoyExtensions")])[0]
        assert (merged["Config"], merged["Upstreams"][0]["Config"]["envoy_cluster_json"]) == (central, "{}"), merged


def places_of_the_agent(binary):
    """A managed proxy takes neither the agent's socket or port, nor a socket on which another program listens."""
    with agents(binary) as (folder, start), socket.socket(socket.AF_UNIX) as other:
        other.bind(str(folder / "other"))
        other.listen()
        ip = "127.129.7.1"
        proxies = {"allow_managed_root": True, "allow_managed_api_registration": True}
        agent = start(ip, {"addresses": {"http": f"{ip} unix://{folder}/agent"}, "connect": {"enabled": True, "proxy": proxies}})
        before = [(folder / name).stat().st_ino for name in ("agent", "other")]
        places = {
            f"{folder}/./agent: reserved": {"LocalBindSocketPath": f"{folder}/./agent"},
            f"{folder}/other: ": {"LocalBindSocketPath": f"{folder}/other"},
            "127.129.7.2:8500: reserved": {"LocalBindAddress": "127.129.7.2", "LocalBindPort": 8500},
        }
        try:
            for number, (complaint, place) in enumerate(places.items()):
                proxy = {"Config": {"bind_address": ip}, "Upstreams": [{"DestinationName": "db", **place}]}
                api(ip, "PUT /v1/agent/service/register", {"Name": f"web{number}", "Port": 1, "Connect": {"Proxy": proxy}})
                eventually(complaint, lambda complaint=complaint: f"cannot listen on {complaint}" in pathlib.Path(agent.log).read_text())
            assert [(folder / name).stat().st_ino for name in ("agent", "other")] == before
        finally:
            # Managed proxies would outlive the agent.
            for number in range(len(places)):
                send(ip, f"PUT /v1/agent/service/deregister/web{number}")


def secrets(binary):
    """Credentials reach neither the log at its most verbose level, nor the agent's description, nor the output of a check."""
    with agents(binary) as (_, start):
        ip = "127.129.8.1"
        url = f"http://ada:hush@{ip}:1/?token=hush"
        cloud = 'provider=none secret_access_key="a hush" api_key=a/hush'
        agent = start(ip, {
            **ACL, "log_level": "trace", "retry_join": [cloud], "retry_join_wan": [cloud], "connect": {"enabled": True},
            "ui_config": {"metrics_proxy": {"base_url": url}, "dashboard_url_templates": {"service": url}},
            "watches": [{"type": "nodes", "handler_type": "http", "http_handler_config": {"path": url, "timeout": "1s"}}],
            "checks": [{"name": "web", "http": url, "interval": "1s"}],
        })
        log = pathlib.Path(agent.log)
        for request in (
            "GET /v1/agent/connect/ca/roots", "GET /v1/catalog/services?cached", "GET /v1/agent/connect/ca/leaf/web",
            f"GET /v1/acl/token/self?token={ROOT}", f"GET /v1/acl/info/{ROOT}", "PUT /v1/agent/join/provider%3Dnone%20api_key%3Dhush",
        ):
            send(ip, request)
        output = eventually("the check's output", lambda: api(ip, "GET /v1/agent/checks")["web"]["Output"])
        for line in "Failed to invoke watch handler", "cloud auto-join is not supported", "/v1/agent/join/":
            eventually(line, lambda line=line: line in log.read_text())
        for text in log.read_text(), json.dumps(api(ip, "GET /v1/agent/self")), output:
            leaks = [line[:300] for line in text.replace(", ", "\n").splitlines() if "hush" in line or ROOT in line]
            assert not leaks, leaks


def plain_answers(binary):
    """The anonymous token by its secret, an agent without a cache, nulls in a request, and a write that did not happen."""
    with agents(binary) as (folder, start):
        agent = start("127.129.9.1", {**ACL, "http_config": {"use_cache": False}, "connect": {"enabled": True}})
        ip = agent.ip
        api(ip, "PUT /v1/agent/service/register", {"Name": "web"})
        api(ip, "PUT /v1/kv/a", "1")
        nobody = api(ip, "PUT /v1/acl/token", {})["SecretID"]
        for path in "catalog/services", "agent/services", "agent/members", "health/service/web", "kv/?keys":
            told = [send(ip, f"GET /v1/{path}", token=it).getheader("X-Consul-Results-Filtered-By-ACLs") for it in ("", "anonymous", nobody)]
            assert told == [None, None, "true"], (path, told)

        question = {"Target": "web", "ClientCertURI": "spiffe://a.consul/ns/default/dc/dc1/svc/db"}
        for request in ("GET /v1/agent/connect/ca/roots",), ("POST /v1/agent/connect/authorize", question):
            answer = send(ip, *request)
            assert (answer.status, answer.getheader("X-Cache")) == (200, None), request

        made = api(ip, "PUT /v1/session/create", {"Node": None, "LockDelay": None, "Behavior": None})
        session = api(ip, f"GET /v1/session/info/{made['ID']}")[0]
        assert (session["Node"], session["LockDelay"], session["Behavior"]) == (agent.name, 15 * 10**9, "release")

        (folder / "web.hcl").write_text('Kind = "service-defaults"\nName = "web"\n')
        write = f"config write -cas -modify-index=0 {folder}/web.hcl"
        assert consul(binary, ip, write) == (0, "Config entry written: service-defaults/web\n")
        assert consul(binary, ip, write) == (1, "Config entry not updated: service-defaults/web\n")


TESTS = [local_tokens, expired_certificates, code_in_proxies, code_that_is_there, places_of_the_agent, secrets, plain_answers]
