"""Consul's commands and flags do their job through a client agent with ACLs and TLS."""
import base64
import datetime
import http.server
import json
import select
import socket
import tarfile

import pytest
from harness import Agent, Cluster, wait_until, wait_until_passes
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN, create_token, https_cluster

OLD_KEY, NEW_KEY = (base64.b64encode(letter * 32).decode() for letter in (b"k", b"n"))


@pytest.fixture(scope="module")
def client(binary, tmp_path_factory):
    with https_cluster(binary, tmp_path_factory.mktemp("certificates"), "127.142") as cluster:
        yield cluster.clients[0]


def rotate_key(agent):
    """Each step can be repeated, and has to be if the answer of a member was late."""
    for arguments in ("-install", NEW_KEY), ("-use", NEW_KEY), ("-remove", OLD_KEY):
        wait_until_passes(f"keyring {arguments[0]}", lambda words=arguments: agent.cli("keyring", *words))
    listed = wait_until_passes("keyring -list", lambda: agent.cli("keyring", "-list")).stdout
    assert f"WAN:\n  {NEW_KEY} [1/1]" in listed
    assert f"dc1 (LAN):\n  {NEW_KEY} [2/2]" in listed
    assert OLD_KEY not in listed


def test_the_gossip_key_is_rotated_through_a_client_agent(client):
    reader = create_token(client, 'keyring = "read"')
    assert "Permission denied" in client.cli("keyring", "-list", token="", check=False).stderr
    assert "Permission denied" in client.cli("keyring", "-install", NEW_KEY, token=reader, check=False).stderr
    local = wait_until_passes("a list", lambda: client.cli("keyring", "-list", "-local-only", token=reader)).stdout
    assert OLD_KEY in local
    assert "WAN" not in local
    rotate_key(client)


def test_the_gossip_key_is_rotated_through_a_client_agent_of_consuls_servers(binary, consul):
    cluster = Cluster(binary, "127.143", {**ACCESS_CONTROL, "encrypt": OLD_KEY, "disable_update_check": True}, servers=1, clients=1,
                      token=ROOT_TOKEN)
    cluster.servers[0].binary = consul
    with cluster:
        rotate_key(cluster.clients[0])


@pytest.mark.parametrize("kind", ["role", "token"])
def test_templated_policies_are_appended_and_replaced(client, kind):
    def names(*arguments):
        record = json.loads(client.cli("acl", kind, *arguments, "-format=json").stdout)
        return record, sorted(each["TemplateVariables"]["Name"] for each in record["TemplatedPolicies"])

    file = client.write("templates.hcl", 'TemplatedPolicy "builtin/service" { Name = "x" }\nTemplatedPolicy "builtin/node" { Name = "y" }')
    record, _ = names("create", *(["-name=templated"] if kind == "role" else []), "-templated-policy=builtin/service", "-var=name:a")
    update = ["update", f"-id={record['ID']}" if kind == "role" else f"-accessor-id={record['AccessorID']}"]
    assert names(*update, "-append-templated-policy=builtin/service", "-var=name:b")[1] == ["a", "b"]
    assert names(*update, f"-append-templated-policy-file={file}")[1] == ["a", "b", "x", "y"]
    assert names(*update, "-replace-templated-policy=builtin/node", "-var=name:c")[1] == ["c"]
    assert names(*update, f"-replace-templated-policy-file={file}")[1] == ["x", "y"]
    both = client.cli("acl", kind, *update, f"-append-templated-policy-file={file}", f"-replace-templated-policy-file={file}", check=False)
    assert (both.returncode, "conflict" in both.stderr) == (1, True)
    assert names(*update, "-description=unchanged")[1] == ["x", "y"]


def test_services_are_registered_only_in_the_datacenter_that_the_flag_names(client):
    token = create_token(client, 'service "cart" { policy = "write" }')
    client.cli("services", "register", "-datacenter=dc1", "-stale", "-name=cart", token=token)
    refused = client.cli("services", "deregister", "-datacenter=dc2", "-id=cart", token=token, check=False)
    assert 'The agent is in datacenter "dc1"' in refused.stderr
    assert "cart" in client.get("/v1/agent/services")
    client.cli("services", "deregister", "-datacenter=dc1", "-stale", "-id=cart")
    assert "cart" not in client.get("/v1/agent/services")


def test_troubleshoot_asks_the_servers_when_a_flag_names_the_agent(client):
    proxying = {"filters": [{"typed_config": {"cluster": "db.default.dc1.internal.trust.consul"}}]}
    listener = {"name": "db:127.0.0.1:9001", "traffic_direction": "OUTBOUND", "filter_chains": [proxying]}
    dump = {"configs": [{"bootstrap": {"node": {"cluster": "web"}}}, {"dynamic_listeners": [{"active_state": {"listener": listener}}]}]}

    class Admin(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.end_headers()
            self.wfile.write(json.dumps(dump if self.path == "/config_dump" else {}).encode())

        def log_message(self, *_):
            pass

    client.host(http.server.HTTPServer((client.ip, 19000), Admin))
    client.register("db", "db", client.ip, 5432, Connect={"Native": True})
    admin = f"-envoy-admin-endpoint={client.ip}:19000"
    assert "Catalog" not in client.cli("troubleshoot", "upstreams", admin).stdout
    listed = client.cli("troubleshoot", "upstreams", admin, f"-http-addr={client.url}", "-datacenter=dc1", "-stale").stdout
    assert "db in dc1: 1 of 1 instances healthy; intentions deny web" in listed
    client.cli("intention", "create", "web", "db")
    examined = client.cli("troubleshoot", "proxy", admin, "-upstream-envoy-id=db", f"-token={ROOT_TOKEN}", token="").stdout
    assert "db in dc1: 1 of 1 instances healthy; intentions allow web" in examined


def test_debug_since_collects_the_past_log_without_waiting(binary, tmp_path):
    def line(minutes, text):
        time = datetime.datetime.now(datetime.UTC) - datetime.timedelta(minutes=minutes)
        return f"{time:%Y-%m-%dT%H:%M:%S}.000+0000 [INFO]  agent: {text}\n"

    (tmp_path / "consul-1.log").write_text(line(90, "too old") + line(30, "rotated"))
    with Agent(binary, "127.144.0.1", {"log_file": f"{tmp_path}/"}) as agent:
        wait_until("the log file", lambda: (tmp_path / "consul.log").stat().st_size)
        first = (tmp_path / "consul.log").read_text().splitlines()[0]
        agent.cli("debug", "-since=1h", "-output=report", timeout=100)
        with tarfile.open(agent.folder / "report.tar.gz") as archive:
            past = archive.extractfile("report/past.log").read().decode()
            assert "report/metrics.json" in archive.getnames()
    assert "too old" not in past
    assert past.index("rotated") < past.index(first)


def test_metrics_reach_unix_sockets_and_addresses_with_schemes_names_or_no_port(own_network, binary, tmp_path):
    def receives(server, ending):
        def has_metric():
            agent.put("/v1/kv/a", "b")
            lines = server.recv(1 << 16).decode().split() if select.select([server], [], [], 0.2)[0] else []
            return any(line.startswith("consul.") and line.endswith(ending) for line in lines)

        wait_until("a metric", has_metric)

    path = tmp_path / "dsd.socket"
    telemetry = {"dogstatsd_addr": f"unix://{path}", "dogstatsd_tags": ["team:a"], "statsd_address": "udp://localhost",
                 "statsite_address": "tcp://localhost:8126"}
    with socket.socket(type=socket.SOCK_DGRAM) as statsd, socket.create_server(("127.0.0.1", 8126)) as statsite:
        statsd.bind(("127.0.0.1", 8125))
        with Agent(binary, "127.144.0.2", {"telemetry": telemetry}) as agent:
            receives(statsd, "|ms")
            statsite.settimeout(60)
            with statsite.accept()[0] as connection:
                receives(connection, "|ms")
            # The collector starts after the agent, and replaces its socket when it restarts.
            for _ in range(2):
                with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as dogstatsd:
                    dogstatsd.bind(str(path))
                    receives(dogstatsd, "team:a")
                path.unlink()


def test_ending_one_kind_of_maintenance_warns_if_the_other_kind_remains(start_agent):
    agent = start_agent(ip="127.143.9.1")
    agent.register("web", "web-1", agent.ip, 80)
    agent.cli("maint", "-enable", "-service=web-1")
    wait_until("the catalog has it", lambda: agent.get("/v1/health/state/critical"))
    central = "catalog", "maint", "-disable", f"-node={agent.name}", "-service=web-1"
    assert '"consul maint -disable -service=web-1"' in agent.cli(*central).stderr
    assert agent.cli("maint", "-disable", "-service=web-1").stderr == ""
    wait_until("the catalog has it", lambda: not agent.get("/v1/health/state/critical"))
    assert agent.cli(*central).stderr == ""
