"""`operator preflight` against a real Consul, against Proconsul, and against recorded and invented answers of newer releases."""
import contextlib
import copy
import http.server
import json
import os
import subprocess
import threading
import time

import pytest
from harness import SHARED, wait_until_passes
from harness.secured import ROOT_TOKEN, create_token, https_cluster
from joserfc import jwk

READER = """
acl = "read"
operator = "write"
agent_prefix "" { policy = "read" }
node_prefix "" { policy = "read" }
query_prefix "" { policy = "read" }
key_prefix "" { policy = "read" }
service_prefix "" { policy = "read" intentions = "read" }
"""


def preflight(binary, environment, *arguments):
    return subprocess.run([binary, "operator", "preflight", *arguments], env=os.environ | environment, capture_output=True, text=True,
                          check=False, timeout=120)


def examine(binary, environment):
    """The exit code, and the report with a line of text for each finding."""
    result = preflight(binary, environment, "-format=json", "-rate=500")
    assert result.stdout, result.stderr
    report = json.loads(result.stdout)
    assert all(finding["Remedy"] for finding in report["Findings"])
    lines = [f"{each['Severity']} {each['Area']}: {each['Finding']} [{', '.join(each['Items'])}]" for each in report["Findings"]]
    return result.returncode, report, lines


def assert_findings(lines, *expected):
    """There is exactly one line for each tuple, and it contains all of its texts."""
    left = list(lines)
    for texts in expected:
        matching = [line for line in left if all(text in line for text in texts)]
        assert len(matching) == 1, (texts, lines)
        left.remove(matching[0])
    assert not left


def fill(agent):
    """One of everything that works after a migration."""
    sidecar = {"SidecarService": {"Proxy": {"Upstreams": [{"DestinationName": "db", "LocalBindPort": 9001}]}}}
    wait_until_passes("a service", lambda: agent.register("web", "web", agent.ip, 80, Connect=sidecar))
    wait_until_passes("the catalog has it", lambda: agent.get("/v1/catalog/service/web-sidecar-proxy")[0])
    agent.put("/v1/config", {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}})
    agent.put("/v1/config", {"Kind": "service-resolver", "Name": "web", "ConnectTimeout": "3s", "Failover": {"*": {"Service": "db"}}})
    agent.call("POST", "/v1/query", {"Name": "near-", "Template": {"Type": "name_prefix_match"}, "Service": {"Service": "${name.suffix}"}})
    agent.put("/v1/kv/app/colour", "blue")
    key = jwk.ECKey.generate_key().as_pem(private=False).decode()
    agent.put("/v1/acl/auth-method", {"Name": "ci", "Type": "jwt", "Config": {"JWTValidationPubKeys": [key], "ClaimMappings": {"sub": "name"}}})
    agent.put("/v1/acl/binding-rule", {"AuthMethod": "ci", "BindType": "service", "BindName": "${value.name}", "Selector": "value.name != x"})


SINGLE_SERVER = ("warning members", "single server")
LEAVING_CLIENT = ("warning agent", "leaves the datacenter")


@pytest.mark.duration(15)
def test_a_real_consul_is_ready_until_it_has_what_would_not_work(binary, consul, tmp_path):
    with https_cluster(consul, tmp_path, "127.145", {"disable_update_check": True, "ports": {"http": -1, "https": 8501}}) as cluster:
        client = cluster.clients[0]
        fill(client)
        status, report, lines = examine(binary, client.cli_environment())
        assert_findings(lines, SINGLE_SERVER, LEAVING_CLIENT)
        assert (status, report["Verdict"], report["Agent"]) == (0, "ready", client.name)
        assert report["Examined"].items() >= {"members": 2, "services": 3, "config-entries": 2, "queries": 1, "kv": 1, "ca": 1}.items()

        # This release filters lists without saying so.
        status, _, lines = examine(binary, client.cli_environment(create_token(client, READER)))
        assert status == 3
        assert any(line.startswith("unchecked services") and "may be hidden" in line for line in lines)

        client.put("/v1/kv/app/trailing%20", "x")
        client.put("/v1/acl/policy", {"Name": "wrapped", "Rules": 'Rules = "operator = \\"write\\""'})
        client.put("/v1/catalog/register", {"Node": "big", "Address": "192.0.2.1", "Service": {"Service": "big", "Tags": [f"t{n}" for n in range(4097)]}})
        client.put("/v1/config", {"Kind": "proxy-defaults", "Name": "global",
                                  "Config": {"protocol": "http", "envoy_bootstrap_json_tpl": "{{ if .AgentTLS }}{{ end }}"}})
        status, _, lines = examine(binary, client.cli_environment())
        assert status == 2
        assert_findings(lines, SINGLE_SERVER, LEAVING_CLIENT, ("warning kv", "app/trailing "), ("warning acl", "policy wrapped"),
                        ("blocker services", "too many tags", "big on big"), ("blocker config-entries", "envoy_bootstrap_json_tpl"))
        text = preflight(binary, client.cli_environment()).stdout
        assert text.startswith("blocker")
        assert text.endswith("Not ready: resolve the blockers first.\n")
        assert ROOT_TOKEN not in text


def test_proconsul_is_ready_and_what_a_token_may_not_read_is_named(binary, tmp_path):
    with https_cluster(binary, tmp_path, "127.146") as cluster:
        client = cluster.clients[0]
        fill(client)
        status, _, lines = examine(binary, cluster.servers[0].cli_environment(create_token(client, READER)))
        assert (status, lines) == (0, [])
        limited = create_token(client, READER.replace('acl = "read"', 'service "web" { policy = "deny" }'))
        status, report, lines = examine(binary, client.cli_environment(limited))
        assert (status, report["Verdict"]) == (3, "incomplete")
        assert_findings(lines, LEAVING_CLIENT, ("unchecked services", "may not read all"), ("unchecked config-entries", "may not read all"),
                        *(("unchecked acl", what) for what in ("tokens", "policies", "auth methods", "binding rules")))
        assert examine(binary, client.cli_environment(""))[0] == 3
    result = preflight(binary, client.cli_environment())
    assert (result.returncode, result.stdout) == (1, "")
    assert "-http-addr" in result.stderr


EMPTY_DATACENTER = {"/v1/status/peers": ["d", "e", "f"], "/v1/status/leader": "d", "/v1/catalog/services": {}}


@contextlib.contextmanager
def serving(answers, requests, in_dc2=EMPTY_DATACENTER):
    """An agent that answers with the JSON for a path, or with a status that a function returns."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            requests.append((time.monotonic(), self.path))
            answer = (in_dc2 if "dc=dc2" in self.path else answers).get(self.path.partition("?")[0], lambda: (404, ""))
            status, body = answer() if callable(answer) else (200, answer)
            self.send_response(status)
            self.end_headers()
            self.wfile.write(json.dumps(body).encode())

        def log_message(self, *_):
            pass

    with http.server.HTTPServer(("127.147.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield {"CONSUL_HTTP_ADDR": f"127.147.0.1:{server.server_port}", "CONSUL_HTTP_TOKEN": ROOT_TOKEN}
        finally:
            server.shutdown()


needs_recording = pytest.mark.shared("the recorded answers of a datacenter of Consul")


@pytest.fixture
def recorded():
    """What Consul 1.21 answered with config entries of all kinds, sidecars, an auth method and a peering; as three servers."""
    file = SHARED / "golden/snapshot/full.api.json"
    answers = {path.partition("?")[0]: answer["body"] for path, answer in json.loads(file.read_text()).items()}
    server = answers["/v1/agent/self"]["Member"]
    return answers | {
        "/v1/status/peers": ["a", "b", "c"], "/v1/status/leader": "a", "/v1/catalog/datacenters": ["dc1", "dc2"],
        "/v1/agent/members": [copy.deepcopy(server) | {"Name": name} for name in "abc"],
        "/v1/acl/token/self": {"Policies": [{"ID": "00000000-0000-0000-0000-000000000001"}]},
        "/v1/kv/": ["a"], "/v1/health/service/web-sidecar-proxy": answers["/v1/health/connect/web"],
    }


def blockers(lines):
    return [line for line in lines if not line.startswith("warning")]


@needs_recording
def test_of_the_recorded_datacenter_nothing_blocks(binary, recorded):
    requests = []
    statuses = iter([429])
    entries = recorded["/v1/config/mesh"]
    recorded["/v1/config/mesh"] = lambda: (next(statuses, 200), entries)
    with serving(recorded, requests) as environment:
        status, report, lines = examine(binary, environment)
        assert_findings([line for line in lines if "peerings" in line], ("warning peerings", "peer-b"))
        assert not blockers(lines)
        assert (status, report["OtherDatacenters"]) == (0, ["dc2"])
        assert report["Examined"]["config-entries"] == sum(
            len(body) for path, body in (recorded | {"/v1/config/mesh": entries}).items() if path.startswith("/v1/config/") and "bound-" not in path)
        requests.clear()
        preflight(binary, environment, "-rate=25")
    # Only the leader knows the status of replication.
    assert all("stale" in path or path.startswith("/v1/acl/replication") for _, path in requests)
    # A busy machine can only make it slower. The first request may have arrived late.
    assert requests[-1][0] - requests[2][0] > (len(requests) - 3) / 25 / 2


@needs_recording
@pytest.mark.parametrize(("answers", "status", "expected"), [
    ({"/v1/status/peers": ["d", "e"]}, 2, ("blocker members", "In dc2: There are two servers")),
    ({"/v1/config/rate-limit": [{"Kind": "rate-limit", "Name": "global"}]}, 2, ("blocker config-entries", "In dc2:", "rate-limit/global")),
    ({"/v1/catalog/service/consul": lambda: (500, "No path to datacenter")}, 3, ("unchecked federation", "does not answer", "dc2")),
])
def test_the_other_datacenters_are_examined_too(binary, recorded, answers, status, expected):
    with serving(recorded, [], EMPTY_DATACENTER | answers) as environment:
        found, _, lines = examine(binary, environment)
    assert_findings(blockers(lines), expected)
    assert found == status


@needs_recording
def test_enterprise_and_newer_releases_are_explained(binary, recorded):
    first, second, third = (member["Tags"] for member in recorded["/v1/agent/members"])
    first |= {"build": "1.21.4+ent:abc", "read_replica": "1"}
    second |= {"raft_vsn": "2"}
    third |= {"build": "3.0.0:abc"}
    recorded["/v1/agent/members"].append({"Name": "d", "Status": 1, "Tags": {"role": "node", "segment": "dmz", "build": "1.21.4:abc"}})
    recorded["/v1/agent/self"]["DebugConfig"] |= {"SegmentName": "dmz", "AutopilotRedundancyZoneTag": "zone"}
    recorded["/v1/connect/ca/configuration"]["Provider"] = "pan-distributed-issuer"
    recorded["/v1/acl/auth-method/jwt1"]["Type"] = "saml"
    recorded["/v1/health/service/web-sidecar-proxy"][0]["Service"] |= {"Namespace": "default", "AI": {"Role": "agent"}, "Unset": None}
    recorded |= {
        "/v1/namespaces": [{"Name": "default"}, {"Name": "billing"}], "/v1/partitions": [{"Name": "default"}, {"Name": "eu"}],
        "/v1/operator/area": [{"PeerDatacenter": "dc9"}], "/v1/query": lambda: (500, "rpc error"),
        "/v1/config/sameness-group": [{"Kind": "sameness-group", "Name": "all", "Members": [{"Peer": "peer-b"}]}],
        "/v1/config/control-plane-request-limit": [{"Kind": "control-plane-request-limit", "Name": "global"}],
    }
    with serving(recorded, []) as environment:
        status, _, lines = examine(binary, environment)
    assert status == 2
    assert_findings(
        blockers(lines), ("enterprise", "cannot share", "[a]"), ("cannot read the namespaces", "[billing]"), ("cannot read the partitions", "[eu]"),
        ("no network areas", "[dc9]"), ("Raft protocol 2", "[b]"),
        ("members", "segments", "[d]"), ("agent", "segments"), ("blocker ca", "pan-distributed-issuer"), ("auth method jwt1",),
        ("services", "field AI"), ("control-plane-request-limit/global",),
        ("unchecked queries", "status 500"))
    assert any("3.0.0 is newer" in line for line in lines)
    assert not any("redundancy_zone_tag" in line or "replica" in line for line in lines)


@pytest.mark.parametrize("address", ["provider=softlayer datacenter=dal06", "provider=aws tag_key=hidden tag_value=server", "10.0.0.1"])
@needs_recording
def test_it_judges_join_addresses_as_validate_does(binary, recorded, tmp_path, address):
    (tmp_path / "agent.json").write_text(json.dumps({"data_dir": str(tmp_path), "bind_addr": "127.0.0.1", "retry_join": [address]}))
    is_valid = subprocess.run([binary, "validate", tmp_path], capture_output=True, check=False).returncode == 0
    recorded["/v1/agent/self"]["DebugConfig"]["RetryJoinLAN"] = [address]
    with serving(recorded, []) as environment:
        lines = examine(binary, environment)[2]
    assert is_valid == (not any(line.startswith("blocker agent") for line in lines))
