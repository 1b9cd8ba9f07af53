"""Two peered clusters with ACLs and TLS, used through their client agents."""
import base64
import contextlib
import json

import pytest
from harness import wait_until
from harness.secured import create_token, secured_cluster

from .names import resolve

CONFIG = {
    "connect": {"enabled": True}, "ports": {"grpc_tls": 8503}, "performance": {"raft_multiplier": 2},
    "telemetry": {"prometheus_retention_time": "10m", "disable_hostname": True},
}
READER = 'service_prefix "" { policy = "read" } node_prefix "" { policy = "read" }'


@contextlib.contextmanager
def peered(binary, folder, servers):
    """The acceptor `east`, which exports everything, and the dialer `west`."""
    with contextlib.ExitStack() as stack:
        clusters = []
        for name, prefix in ("east", "127.1"), ("west", "127.2"):
            (folder / name).mkdir()
            audit = {"enabled": True, "rpc_enabled": True, "sink": {"main": {"path": "audit.json"}}}
            cluster = secured_cluster(binary, folder / name, prefix, CONFIG | {"audit": audit}, servers=servers)
            clusters.append(stack.enter_context(cluster))
        east, west = (cluster.clients[0] for cluster in clusters)
        wait_until("all servers in the catalog", lambda: len(east.get("/v1/catalog/service/consul")) == servers)
        token = wait_until("a token", lambda: east.cli("peering", "generate-token", "-name=west", check=False).stdout.strip())
        west.cli("peering", "establish", "-name=east", f"-peering-token={token}")
        east.cli("services", "export", "-name=*", "-consumer-peers=west")
        west.put("/v1/agent/token/dns", {"Token": create_token(west, READER)})
        yield *clusters, token


def register(cluster, number):
    body = {"Node": f"n{number}", "Address": f"192.0.2.{number}", "Service": {"Service": "web", "Port": 80}}
    wait_until("a registration", lambda: cluster.clients[0].request("PUT", "/v1/catalog/register", body).status == 200)


def wait_for_addresses(cluster, *numbers):
    wanted = [f"192.0.2.{number}" for number in numbers]
    wait_until(f"{wanted} in DNS", lambda: resolve(cluster.clients[0], "web.service.east.peer.consul") == wanted)


def state(cluster, peer):
    return (cluster.clients[0].ask(f"/v1/peering/{peer}") or {}).get("State")


def diagnosis(cluster):
    return cluster.clients[0].cli("operator", "diagnose", check=False).stdout


def decisions(log):
    events = [json.loads(line)["payload"] for line in log.read_text().split("\n")[:-1]]
    return {(event["request"]["operation"], event.get("response", {}).get("decision")) for event in events}


@pytest.mark.extended
@pytest.mark.duration(30)
def test_changes_arrive_after_either_leader_is_killed(binary, tmp_path):
    with peered(binary, tmp_path, 3) as (east, west, _):
        register(east, 1)
        wait_for_addresses(west, 1)
        east.wait_for_leader().kill()
        register(east, 2)
        wait_for_addresses(west, 1, 2)
        west.wait_for_leader().kill()
        register(east, 3)
        wait_for_addresses(west, 1, 2, 3)
        wait_until("the dead server to be forgotten",
                   lambda: len(west.clients[0].get("/v1/peering/east")["PeerServerAddresses"]) == 2)


@pytest.mark.duration(25)
def test_a_peering_from_its_token_to_its_deletion(binary, tmp_path):
    with peered(binary, tmp_path, 1) as (east, west, token):
        register(east, 1)
        wait_for_addresses(west, 1)
        client = west.clients[0]
        assert client.call("GET", "/v1/health/service/web?peer=east", token=create_token(client, 'key "a" { policy = "read" }')) == []
        wait_until("the metric", lambda: any(
            line.startswith("consul_peering_healthy{") and line.endswith(" 1")
            for line in west.servers[0].request("GET", "/v1/agent/metrics?format=prometheus").text.splitlines()))

        replayed = client.request("POST", "/v1/peering/establish", {"PeerName": "east", "PeeringToken": token})
        assert replayed.status == 403 and "a new peering token must be generated" in replayed.text
        assert state(west, "east") == "ACTIVE"
        log = east.servers[0].folder / "audit.json"
        wait_until("the audit events", lambda: decisions(log) >= {
            ("PeeringService.GenerateToken", "allowed"), ("PeerStreamService.ExchangeSecret", "allowed"),
            ("PeerStreamService.ExchangeSecret", "denied"), ("PeerStreamService.StreamResources", "allowed")})
        assert token not in log.read_text() and json.loads(base64.b64decode(token))["EstablishmentSecret"] not in log.read_text()

        # The next stream has to accept the certificate under the new root.
        east.clients[0].put("/v1/connect/ca/configuration",
                            {"Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": 384}})
        wait_until("the new root", lambda: len(client.get("/v1/peering/east")["PeerCAPems"]) == 2)
        east.servers[0].kill()
        wait_until("the reason", lambda: "The stream to east is down: 127.1.1.1:8503" in diagnosis(west))
        wait_for_addresses(west, 1)
        east.servers[0].start()
        register(east, 2)
        wait_for_addresses(west, 1, 2)

        east.clients[0].cli("peering", "delete", "-name=west")
        wait_for_addresses(west)
        assert state(west, "east") == "TERMINATED" and "east has deleted the peering" in diagnosis(west)
        refused = west.clients[0].cli("peering", "generate-token", "-name=east", check=False)
        assert "peering delete -name=east" in refused.stderr
        wait_until("the record to go", lambda: json.loads(east.clients[0].cli("peering", "list", "-format=json").stdout) == [])


def test_what_selects_data_is_honoured_or_refused(binary, tmp_path):
    with peered(binary, tmp_path, servers=1) as (east, west, _):
        client = west.clients[0]
        east.clients[0].put("/v1/catalog/register", {
            "Node": "n1", "Address": "192.0.2.1", "Service": {"Service": "web"}, "Check": {"CheckID": "c", "ServiceID": "web", "Status": "passing"}})
        wait_for_addresses(west, 1)
        assert list(client.get("/v1/catalog/services?peer=east")) == ["web"]
        for path in "catalog/nodes", "health/checks/web", "health/state/any", "health/node/n1", "internal/ui/nodes":
            assert [row["Node"] for row in client.get(f"/v1/{path}?peer=east")] == ["n1"], path
            assert client.get(f"/v1/{path}?peer=nobody") == [], path
        assert list(client.get("/v1/catalog/node/n1?peer=east")["Services"]) == ["web"]
        for method, path, body in [
            ("GET", "/v1/kv-changes/?peer=east", None), ("GET", "/v1/catalog/service/web?sameness-group=all", None),
            ("GET", "/v1/kv/a?peer=east", None), ("PUT", "/v1/session/create", {"Namespace": "x"}),
            ("PUT", "/v1/txn", [{"KV": {"Verb": "set", "Key": "a", "Namespace": "x"}}]),
        ]:
            assert client.request(method, path, body).status == 400, path
