"""`operator preflight -rehearse` beside a real Consul that keeps changing, and with the snapshots of newer releases."""
import base64
import contextlib
import http.server
import itertools
import json
import os
import re
import signal
import subprocess
import threading
import urllib.parse

import dns.message
import dns.query
import pytest
from harness import SHARED, Agent, Client, Cluster, Process, wait_until
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN, create_token

# Marks every value that a report must not contain.
PRIVATE = "private-7f3a"
DEFAULT_TOKEN = "d0d0d0d0-0000-4000-8000-000000000002"
CONFIG = {
    **ACCESS_CONTROL, "acl": {**ACCESS_CONTROL["acl"], "tokens": {**ACCESS_CONTROL["acl"]["tokens"], "default": DEFAULT_TOKEN}},
    "datacenter": "east", "primary_datacenter": "east", "domain": "corp", "connect": {"enabled": True}, "disable_update_check": True,
    "dns_config": {"service_ttl": {"*": "5s"}, "only_passing": True},
}
NODES = 'node_prefix "" { policy = "read" }\n'
AREAS = {"services", "dns", "queries", "kv", "config-entries", "chains", "intentions", "acl"}


def rehearse(binary, environment, *arguments):
    return subprocess.run([binary, "operator", "preflight", "-rehearse", "-rate=2000", *arguments], env=os.environ | environment,
                          capture_output=True, text=True, check=False, timeout=120)


def problems(result):
    """The report, and the items of each finding that is no warning."""
    assert result.stdout, result.stderr
    report = json.loads(result.stdout)
    return report, {each["Finding"]: each["Items"] for each in report["Findings"] if each["Severity"] != "warning"}


def register(agent, node, name, status="passing", *, address="192.0.2.1", **service):
    agent.put("/v1/catalog/register", {
        "Node": node, "Address": address, "NodeMeta": {"rack": PRIVATE},
        "Service": {"Service": name, "Port": 80, "Tags": ["v1"], "Meta": {PRIVATE: PRIVATE}, **service},
        "Check": {"CheckID": name, "Name": name, "ServiceID": name, "Status": status, "Output": PRIVATE, "Definition": {"Interval": "10s"}}})


def register_proxy(agent, node, name):
    register(agent, node, f"{name}-proxy", Kind="connect-proxy",
             Proxy={"DestinationServiceName": name, "Upstreams": [{"DestinationName": "db", "LocalBindPort": 9001}]})


def fill(agent):
    policy = agent.put("/v1/acl/policy", {"Name": "dns", "Rules": NODES + """
        service_prefix "" { policy = "read" } service "billing" { policy = "deny" } query_prefix "" { policy = "read" }"""})
    agent.put("/v1/acl/token", {"SecretID": DEFAULT_TOKEN, "Policies": [{"ID": policy["ID"]}]})
    for node in ("b", "a", "C"):
        for name in ("web", "db", "billing", "flapping"):
            register(agent, node, name, "warning" if node == "a" else "passing")
        register_proxy(agent, node, "web")
    register(agent, "named", "mail", address="mail.example.com")
    register(agent, "a", "six", Address="2001:db8::1", Weights={"Passing": 7, "Warning": 2}, TaggedAddresses={"wan": {"Address": "192.0.2.9", "Port": 1}})
    register(agent, "a", "dotted.name")
    register(agent, "a", "down", "critical")
    register(agent, "a", "ingress", Kind="ingress-gateway")
    register(agent, "a", "egress", Kind="terminating-gateway")
    register_proxy(agent, "a", "flapping")
    for entry in (
        {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http", "note": PRIVATE}, "MeshGateway": {"Mode": "local"}},
        {"Kind": "service-defaults", "Name": "mail", "Protocol": "tcp", "ExternalSNI": "mail.example.com"},
        {"Kind": "service-resolver", "Name": "db", "ConnectTimeout": "3s", "DefaultSubset": "v1", "Failover": {"*": {"Datacenters": ["west"]}},
         "Subsets": {"v1": {"Filter": "v1 in Service.Tags"}, "v2": {"OnlyPassing": True}}},
        {"Kind": "service-resolver", "Name": "old", "Redirect": {"Service": "web"}},
        {"Kind": "service-splitter", "Name": "db", "Splits": [{"Weight": 90.5}, {"Weight": 9.5, "ServiceSubset": "v2"}]},
        {"Kind": "service-router", "Name": "web", "Routes": [{
            "Match": {"HTTP": {"PathPrefix": "/db", "Header": [{"Name": "key", "Exact": PRIVATE}]}},
            "Destination": {"Service": "db", "RequestTimeout": "2s", "NumRetries": 2}}]},
        {"Kind": "ingress-gateway", "Name": "ingress", "Listeners": [{"Port": 8080, "Protocol": "http", "Services": [{"Name": "web"}]}]},
        {"Kind": "terminating-gateway", "Name": "egress", "Services": [{"Name": "mail"}]},
    ):
        agent.put("/v1/config", entry)
    for source, destination, action in (("web", "db", "allow"), ("*", "db", "deny"), ("*", "web", "allow"), ("billing", "*", "deny")):
        agent.call("POST", "/v1/connect/intentions", {"SourceName": source, "DestinationName": destination, "Action": action, "Meta": {"why": PRIVATE}})
    reader = create_token(agent, NODES + 'service "billing" { policy = "read" } key_prefix "app/" { policy = "read" } key "app/3" { policy = "deny" }')
    wait_until("the server is in the catalog", lambda: agent.get(f"/v1/health/node/{agent.name}"))
    session = agent.put("/v1/session/create", {"Checks": []})["ID"]
    for query in (
        {"Name": "passing-web", "Service": {"Service": "web", "OnlyPassing": True, "Tags": ["v1"]}, "DNS": {"TTL": "9s"}},
        {"Name": "mesh", "Service": {"Service": "flapping", "Connect": True}},
        {"Name": "far", "Service": {"Service": "down", "Failover": {"Datacenters": ["west"]}}},
        {"Name": "any-", "Template": {"Type": "name_prefix_match"}, "Service": {"Service": "${name.suffix}"}},
        {"Token": reader, "Session": session, "Service": {"Service": "billing"}},
    ):
        agent.call("POST", "/v1/query", query)
    role = agent.put("/v1/acl/role", {"Name": "db", "ServiceIdentities": [{"ServiceName": "db"}]})
    agent.put("/v1/acl/token", {"Roles": [{"ID": role["ID"]}], "NodeIdentities": [{"NodeName": "a", "Datacenter": "east"}]})
    for key in [*(f"app/{number}?flags={number}" for number in range(30)), "app/", "caf%C3%A9/a%20b", "lock"]:
        agent.put(f"/v1/kv/{key}", PRIVATE)
    # These do not fit into one response.
    for key in ("big", "big/.a", "big/.b", "big/c"):
        agent.put(f"/v1/kv/{key}", PRIVATE * 30_000)
    agent.put(f"/v1/kv/lock?acquire={session}", PRIVATE)


@pytest.fixture(scope="module")
def datacenter(consul):
    with Cluster(consul, "127.188", CONFIG, servers=1, clients=1, token=ROOT_TOKEN) as cluster:
        fill(cluster.servers[0])
        wait_until("the client agent is in the catalog", lambda: cluster.servers[0].get(f"/v1/health/node/{cluster.clients[0].name}"))
        yield cluster


@contextlib.contextmanager
def changing(agent):
    """Keeps writing and deleting something of every kind, and often restores what was there before."""
    done = threading.Event()
    policy = agent.put("/v1/acl/policy", {"Name": "changing"})
    agent.put("/v1/acl/token", {"Policies": [{"ID": policy["ID"]}]})

    def change():
        for turn in itertools.takewhile(lambda _: not done.is_set(), itertools.count()):
            register(agent, "b", "flapping", ("passing", "critical")[turn % 2])
            register(agent, "brief", "flapping", address=f"192.0.2.{turn % 2 + 2}")
            register_proxy(agent, "brief", "flapping")
            agent.put("/v1/kv/app/brief", str(turn))
            agent.put("/v1/config", {"Kind": "service-resolver", "Name": "flapping", "ConnectTimeout": f"{turn % 2 + 1}s"})
            intention = agent.call("POST", "/v1/connect/intentions", {"SourceName": "db", "DestinationName": "web", "Action": "deny"})
            query = agent.call("POST", "/v1/query", {"Name": "brief", "Service": {"Service": "db"}})
            rules = NODES + 'service_prefix "" { policy = "read" } key_prefix "" { policy = "read" }'
            agent.put(f"/v1/acl/policy/{policy['ID']}", {"Name": "changing", "Rules": rules * (turn % 2)})
            agent.put("/v1/catalog/deregister", {"Node": "brief"})
            for path in ("kv/app/brief", "config/service-resolver/flapping", f"connect/intentions/{intention['ID']}", f"query/{query['ID']}"):
                agent.call("DELETE", f"/v1/{path}")

    thread = threading.Thread(target=change)
    thread.start()
    try:
        yield
        assert thread.is_alive()
    finally:
        done.set()
        thread.join()
        agent.call("DELETE", f"/v1/acl/policy/{policy['ID']}")


@contextlib.contextmanager
def serving(ip, answer):
    """An HTTP server that leaves all responses to `answer(method, path, token)`. Yields the environment of its clients."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            status, index, body = answer(self.command, self.path, self.headers.get("X-Consul-Token", ""))
            self.send_response(status)
            self.send_header("X-Consul-Index", str(index))
            self.end_headers()
            self.wfile.write(body)

        do_PUT = do_POST = do_DELETE = do_GET

        def log_message(self, *_):
            pass

    with http.server.HTTPServer((ip, 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield {"CONSUL_HTTP_ADDR": f"{ip}:{server.server_port}", "CONSUL_HTTP_TOKEN": ROOT_TOKEN}
        finally:
            server.shutdown()


def proxy(agent, alter):
    """The agent's answers after `alter(method, path, token, body)`, on its own address, so that its DNS port is found."""
    def answer(method, path, token):
        response = agent.request(method, path, token=token)
        return response.status, response.consul_index, alter(method, path, token, response.body)

    return serving(agent.ip, answer)


def assert_no_false_difference(binary, agent, runs):
    requests = []

    def record(method, path, _, body):
        requests.append((method, path))
        return body

    def members():
        return {member["Name"]: member for member in agent.get("/v1/agent/members")}

    # Consul 1.8 starts with legacy ACLs, and announces in a tag when it has left them.
    wait_until("all agents use the current ACLs", lambda: {member["Tags"]["acls"] for member in members().values()} == {"1"})
    before = members()
    with changing(agent), proxy(agent, record) as environment:
        for _ in range(runs):
            result = rehearse(binary, environment, "-format=json")
            report, found = problems(result)
            assert (result.returncode, found) == (0, {})
            assert {area for area, count in report["Compared"].items() if count} == AREAS
            assert report["LeftOut"]
    assert {method for method, _ in requests} == {"GET"}
    assert not [path for _, path in requests if "/far/execute" in path or path.startswith("/v1/kv/?recurse")]
    assert members() == before


@pytest.mark.duration(12)
def test_beside_a_changing_consul_it_only_reads_and_finds_no_difference(binary, datacenter):
    assert_no_false_difference(binary, datacenter.clients[0], runs=1)


@pytest.mark.slow_limits
@pytest.mark.duration(120)
def test_twenty_rehearsals_through_a_follower_find_no_difference(binary, consul):
    with Cluster(consul, "127.189", CONFIG, token=ROOT_TOKEN) as cluster:
        leader = cluster.wait_for_leader()
        fill(leader)
        assert_no_false_difference(binary, next(server for server in cluster.servers if server is not leader), runs=20)


def test_planted_differences_are_named_without_their_values(binary, datacenter):
    agent = datacenter.servers[0]
    encoded = base64.b64encode(PRIVATE.encode())
    unnamed = next(query for query in agent.get("/v1/query") if not query["Name"])

    def plant(_, path, token, body):
        route = path.partition("?")[0]
        if token == unnamed["Token"] and route == "/v1/health/service/billing":
            return b"[]"
        before, after = {
            "/v1/health/service/web": (b'"Port":80', b'"Port":81'),
            "/v1/catalog/service/db": (PRIVATE.encode() + b'":', b'another":'),
            "/v1/kv/c": (encoded, encoded[4:]),
            "/v1/query": (b'"Service":"billing"', b'"Service":"other"'),
            "/v1/discovery-chain/db": (b'"3s"', b'"4s"'),
            "/v1/config/service-router": (b'"Kind"', b'"Later":true,"Unset":false,"Kind"'),
            "/v1/agent/self": (b'"*":"5s"', b'"*":"5s","six":"6s"'),
        }.get(route, (b"", b""))
        if "destination=db&source=web" in path:
            return b'{"Allowed":false}'
        # A server that lags behind the snapshot.
        return b"[]" if route == "/v1/catalog/service/six" and "stale" in path else body.replace(before, after)

    with proxy(agent, plant) as environment:
        result = rehearse(binary, environment, "-format=json")
        text = rehearse(binary, environment)
    found = {re.sub("Proconsul answers | differently", "", finding): items for finding, items in problems(result)[1].items()}
    accessor = agent.call("GET", "/v1/acl/token/self", token=unnamed["Token"])["AccessorID"]
    assert found == {
        "GET /v1/health/service/:service in Service.Port.": ["web"],
        "GET /v1/catalog/service/:service in ServiceMeta.": ["db"],
        "GET /v1/kv/:key in Value.": ["café/a b"],
        "GET /v1/query in Service.Service.": [unnamed["ID"][:8]],
        "GET /v1/discovery-chain/:service in Chain.Nodes.*.Resolver.ConnectTimeout.": ["db"],
        "GET /v1/config/service-router in Later.": ["web"],
        "GET /v1/connect/intentions/check in Allowed.": ["web to db"],
        "SRV :service.service.corp. in TTL.": ["six"],
        "GET /v1/health/service/:service with another token in the whole result.": [f"billing with {accessor}"],
    } | {finding: items for finding, items in found.items() if "field Later" in finding}
    assert (result.returncode, text.returncode) == (2, 2)
    assert "differently in Service.Port" in text.stdout
    assert "Comparing the catalog" in text.stderr
    for secret in (PRIVATE, encoded[4:].decode(), ROOT_TOKEN, DEFAULT_TOKEN, unnamed["Token"], unnamed["ID"]):
        assert secret not in result.stdout + result.stderr + text.stdout + text.stderr


def test_what_cannot_be_compared_is_not_ready(binary, consul, tmp_path):
    with Agent(consul, "127.188.9.1", {"disable_update_check": True}) as agent:
        for number in range(10):
            agent.put(f"/v1/kv/{number}", "old")
        agent.cli("snapshot", "save", str(tmp_path / "old.snap"))
        agent.call("DELETE", "/v1/kv/0")
        for number in range(1, 11):
            agent.put(f"/v1/kv/{number}", "new")
        result = rehearse(binary, agent.cli_environment(), "-format=json", f"-snapshot={tmp_path}/old.snap", f"-dns-addr={agent.ip}:1")
        report, found = problems(result)
        assert (result.returncode, report["LeftOut"]["kv"]) == (3, 11)
        assert {finding.partition(" ")[0] for finding in found} == {"Nearly", "Consul"}
        assert any("-dns-addr" in finding for finding in found)

        (tmp_path / "cut.snap").write_bytes((tmp_path / "old.snap").read_bytes()[:-100])
        result = rehearse(binary, agent.cli_environment(), "-serve", f"-snapshot={tmp_path}/cut.snap")
        assert result.returncode == 3
        assert "The snapshot could not be read" in result.stdout


@contextlib.contextmanager
def served_copy(binary, environment, folder, *arguments):
    """The process of a copy that serves, and its HTTP and DNS ports."""
    command = [binary, "operator", "preflight", "-rehearse", "-serve", *arguments]
    process = Process(command, folder / "rehearsal.log", folder, environment)

    def ports():
        assert process.is_running, process.output()
        return re.search(r"HTTP on 127.0.0.1:(\d+) and DNS on 127.0.0.1:(\d+)", process.output())

    try:
        yield process, *map(int, wait_until("the copy serves", ports, 600).groups())
    finally:
        process.kill()
        process.wait()


def test_the_copy_serves_reads_with_the_acls_of_the_snapshot(binary, datacenter, tmp_path):
    agent = datacenter.servers[0]
    with served_copy(binary, agent.cli_environment(), tmp_path, "-rate=2000") as (process, port, dns_port):
        with Client("127.0.0.1", port=port, token=ROOT_TOKEN) as root, Client("127.0.0.1", port=port) as anonymous:
            assert root.call("GET", "/v1/kv/app/1?raw&consistent").text == PRIVATE
            assert anonymous.call("GET", "/v1/kv/app/1").status == 403
            assert anonymous.call("GET", "/v1/catalog/services").json() == {}
            for path in ("/v1/kv/app/1", "/v1/session/create", "/v1/acl/token"):
                refusal = root.call("PUT", path, {})
                assert (refusal.status, "read-only copy" in refusal.text) == (403, True)
            assert root.call("GET", "/v1/agent/members").status == 404
            assert root.call("GET", "/v1/status/leader").json()
            assert root.call("GET", "/v1/catalog/datacenters").json() == ["east"]
            # A leader would have removed the agents, which are not members of its gossip pool.
            nodes = root.call("GET", "/v1/health/state/passing")
            assert root.call("GET", f"/v1/health/state/passing?index={nodes.consul_index}&wait=1s").body == nodes.body
            assert {check["Node"] for check in nodes.json()} >= {each.name for each in datacenter.agents}
        for name, count in (("web", 2), ("billing", 0)):
            response = dns.query.udp(dns.message.make_query(f"{name}.service.east.corp", "SRV"), "127.0.0.1", 10, dns_port)
            assert sum(map(len, response.answer)) == count
        process.send_signal(signal.SIGINT)
        assert process.wait(30) == 0
    assert [file.name for file in tmp_path.iterdir()] == ["rehearsal.log"]


def test_a_secondary_datacenter_needs_no_replicated_tokens(binary, consul):
    config = {**ACCESS_CONTROL, "disable_update_check": True}
    secondary = config | {"datacenter": "dc2", "retry_join_wan": ["127.188.6.1"],
                          "acl": config["acl"] | {"tokens": {"agent": ROOT_TOKEN, "replication": ROOT_TOKEN}}}
    with (Agent(consul, "127.188.6.1", config, token=ROOT_TOKEN) as primary,
          Agent(consul, "127.188.7.1", secondary, token=ROOT_TOKEN) as agent):
        wait_until("the policies are replicated", lambda: agent.ask("/v1/acl/policies"))
        agent.put("/v1/kv/a", PRIVATE)
        report, found = problems(rehearse(binary, agent.cli_environment(), "-format=json"))
        primary.cli("snapshot", "save", "dc1.snap")
        _, mistaken = problems(rehearse(binary, agent.cli_environment(), "-format=json", f"-snapshot={primary.folder}/dc1.snap"))
    assert not [finding for finding in found if "differently" in finding or "snapshot" in finding or "auth methods" in finding], found
    assert report["Compared"]["kv"] == 1
    assert "The snapshot has no node in common with this datacenter." in mistaken


@pytest.mark.shared("the snapshots of Consul 1.21 and its answers")
@pytest.mark.parametrize("name", ["snapshot/basic", "snapshot/full", "snapshot/cluster", "snapshot/old-1.10", "peering/active-east", "peering/active-west"])
def test_the_archives_of_newer_releases_load_and_answer_as_recorded(binary, name):
    def recording(name):
        file = SHARED / f"golden/{name}.api.json"
        return {path.removesuffix("?x"): answer for path, answer in json.loads(file.read_text()).items()} if file.exists() else {}

    recorded = recording(name)
    tokens = recorded.get("/v1/acl/tokens", {"body": []})["body"]
    management = [token for token in tokens if any(policy["Name"] == "global-management" for policy in token.get("Policies", []))]
    agent = recording("snapshot/full" if management else "snapshot/basic")["/v1/agent/self"]
    answers = {"/v1/agent/self": agent, "/v1/status/peers": {"body": ["a"]}} | recorded
    secret = management[0]["SecretID"] if management else ""
    if management:
        answers["/v1/acl/token/self"] = {"body": management[0]}

    def answer(_, path, token):
        route, _, query = path.partition("?")
        switches = [name for name in urllib.parse.parse_qs(query, keep_blank_values=True) if name not in ("stale", "consistent")]
        found = answers.get("?".join([route, *switches]))
        if found and token == secret:
            return 200, found.get("index") or 0, json.dumps(found["body"]).encode()
        # What was not recorded counts as a feature that is turned off.
        return 401, 0, b"ACL support disabled"

    with serving("127.188.8.1", answer) as environment:
        environment["CONSUL_HTTP_TOKEN"] = secret
        result = rehearse(binary, environment, "-format=json", f"-snapshot={SHARED}/golden/{name}.snap")
    report, found = problems(result)
    assert not [finding for finding in found if "differently" in finding or "snapshot" in finding], found
    for area, path in (("kv", "/v1/kv/?recurse"), ("services", "/v1/catalog/nodes"), ("queries", "/v1/query")):
        assert report["Compared"].get(area, 0) >= len(recorded.get(path, {}).get("body") or [])


@pytest.mark.slow_limits
@pytest.mark.duration(120)
def test_5000_services_and_100000_keys_need_less_than_a_gigabyte(binary, consul, tmp_path):
    value = base64.b64encode(b"v" * 200).decode()
    operations = [
        *({"Node": {"Verb": "set", "Node": {"Node": f"n{node}", "Address": "192.0.2.1"}}} for node in range(500)),
        *({"Service": {"Verb": "set", "Node": f"n{(number + copy) % 500}", "Service": {"ID": f"s{number}", "Service": f"s{number}", "Port": 80}}}
          for number in range(5000) for copy in range(2)),
        *({"KV": {"Verb": "set", "Key": f"app/{number % 50}/{number}", "Value": value}} for number in range(100_000)),
    ]
    with Agent(consul, "127.189.9.1", {"disable_update_check": True, "log_level": "WARN"}) as agent:
        for start in range(0, len(operations), 64):
            agent.put("/v1/txn", operations[start:start + 64])
        with served_copy(binary, agent.cli_environment(), tmp_path, "-rate=1000") as (process, _, _):
            peak = process.memory("VmHWM")
            output = process.output()
    print(output, f"peak memory: {peak}")
    assert "Ready:" in output
    assert "kv 100000," in output.partition("Compared with a copy")[2]
    assert re.search(r"^  \d+ of \d+$", output, re.MULTILINE)
    assert peak < 1000
