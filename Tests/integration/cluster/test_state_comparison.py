"""Servers that compare their states: one that differs is found, suspended and repaired, and equal ones raise no alarm."""
import json

import pytest
from harness import Agent, Cluster, wait_until, wait_until_passes
from harness.secured import create_token, https_cluster

ALARM = "state differs"


def statuses(agent):
    return {it["Node"]: " ".join([it["Status"], *it["Tables"]]) for it in agent.put("/v1/operator/state/compare")["Servers"]}


def lose_writes(server, unoptimised):
    """From its next start, it does not store the keys below lost/."""
    server.binary = unoptimised
    server.environment["PROCONSUL_PLANTED_BUG"] = "lost-write"


def lead(cluster, server):
    identifier = server.get("/v1/agent/self")["Config"]["NodeID"]

    def leads():
        server.request("POST", f"/v1/operator/raft/transfer-leader?id={identifier}")
        return cluster.leader() is server

    wait_until(f"{server.name} leads", leads)


def gauge(server):
    gauges = server.get("/v1/agent/metrics")["Gauges"]
    return next((it["Value"] for it in gauges if it["Name"].endswith("state.differing_tables")), None)


@pytest.mark.duration(30)
@pytest.mark.parametrize("role", ["follower", "leader"])
def test_a_server_that_differs_is_suspended_until_one_command_repairs_it(binary, unoptimised, tmp_path, role):
    cluster = https_cluster(binary, tmp_path, "127.1", {"state_comparison_interval": "2s"}, servers=3)
    wrong, right, _ = cluster.servers
    client = cluster.clients[0]
    lose_writes(wrong, unoptimised)
    with cluster:
        lead(cluster, wrong if role == "leader" else right)
        client.put("/v1/kv/kept/key", "value")
        client.put("/v1/kv/lost/key", "value")
        wait_until("the leader notices", lambda: ALARM in wrong.log.read_text())
        assert "tables=KVS" in wrong.log.read_text()
        wait_until("another server leads", lambda: cluster.leader() not in (None, wrong))
        wait_until_passes("it passes reads on", lambda: wrong.get("/v1/kv/lost/key?stale"))
        wait_until("its metric says so", lambda: gauge(wrong) == 1)
        findings = client.cli("operator", "diagnose", check=False)
        assert findings.returncode == 2 and f"The state of {wrong.name} differs from that of the majority in: KVS" in findings.stdout
        compared = client.cli("operator", "state", "compare", check=False)
        assert compared.returncode == 2 and [wrong.name, "differs", "KVS"] in [line.split() for line in compared.stdout.splitlines()]

        wrong.restart()
        assert wrong.log.read_text().count("answers no requests") == 2
        cluster.wait_until_whole()
        assert wrong.get("/v1/kv/lost/key?stale")

        reader = create_token(client, 'operator = "read"')
        assert "Permission denied" in client.cli("operator", "state", "repair", token=reader, check=False).stderr
        process = wrong.process
        assert f"Repairing {wrong.name}" in client.cli("operator", "state", "repair").stdout
        assert wrong.process is process and wrong.is_running
        assert set(statuses(client).values()) == {"equal"}
        wait_until("it forgets the difference", lambda: not (wrong.data_dir / "raft/differing-tables").exists())
        [replaced] = wrong.data_dir.glob("raft/replaced-*.snap")
        assert replaced.stat().st_mode & 0o077 == 0
        former = client.cli("snapshot", "decode", str(replaced)).stdout
        assert "kept/key" in former and "lost/key" not in former
        lead(cluster, wrong)
        assert wrong.get("/v1/kv/lost/key")
        assert ALARM not in client.cli("operator", "diagnose", check=False).stdout


@pytest.mark.duration(30)
def test_a_suspended_server_that_wins_an_election_passes_on_its_log_and_not_its_state(binary, unoptimised):
    cluster = Cluster(binary, servers=3)
    for server in cluster.servers:
        server.config = {"autopilot": {"min_quorum": 3}, "raft_trailing_logs": 5, "raft_snapshot_threshold": 10, "raft_snapshot_interval": "1s"}
    first, behind, wrong = cluster.servers
    lose_writes(wrong, unoptimised)
    with cluster:
        lead(cluster, first)
        first.put("/v1/kv/lost/key", "value")
        assert statuses(first)[wrong.name] == "differs KVS"
        wait_until("it is suspended", lambda: ALARM in wrong.log.read_text())
        behind.kill()
        for number in range(100):
            first.put(f"/v1/kv/later/{number}", "value")
        written = first.get("/v1/kv/later/50")[0]["ModifyIndex"]
        wait_until("it has a snapshot", lambda: int(wrong.get("/v1/agent/self")["Stats"]["raft"]["last_snapshot_index"]) > written)
        first.kill()
        behind.start()
        wait_until_passes("the two have a leader", lambda: behind.get("/v1/kv/later/99"))
        assert behind.get("/v1/kv/lost/key")
        first.start()
        cluster.wait_until_whole()
        wait_until("only one differs", lambda: statuses(first) == {first.name: "equal", behind.name: "equal", wrong.name: "differs KVS"})


@pytest.mark.duration(15)
def test_without_a_majority_no_server_is_suspended(binary, unoptimised):
    cluster = Cluster(binary, servers=2)
    lose_writes(cluster.servers[0], unoptimised)
    with cluster:
        leader = cluster.wait_for_leader()
        leader.put("/v1/kv/lost/key", "value")
        repaired = leader.cli("operator", "state", "repair", check=False)
        assert repaired.returncode == 2 and repaired.stdout.count("disputed") == 2
        assert "no majority agrees" in leader.cli("operator", "diagnose", check=False).stdout
        assert cluster.leader() is leader
        # As the manual says: the archive of the server that is right.
        leader.put("/v1/snapshot", cluster.servers[1].request("GET", "/v1/snapshot?stale").body)
        wait_until("they are equal", lambda: set(statuses(leader).values()) == {"equal"})


def write_every_kind_of_record(agent):
    agent.put("/v1/catalog/register", {
        "Node": "Hosted", "Address": "192.0.2.1", "NodeMeta": {"b": "1", "a": "2"}, "TaggedAddresses": {"wan": "192.0.2.2"},
        "Service": {"Service": "web-proxy", "Kind": "connect-proxy", "Port": 1, "Tags": [], "Proxy": {
            "DestinationServiceName": "web", "Config": {"n": 1.5, "list": [1, None, {}], "big": 2**53}}},
        "Checks": [{"CheckID": "c", "Name": "c", "ServiceID": "web-proxy", "Status": "passing", "Definition": {"Interval": "1s", "TCP": "a:1"}}]})
    agent.put("/v1/catalog/register", {"Node": "hosted", "Address": "192.0.2.3", "Service": {"Service": "native", "Port": 2, "Connect": {"Native": True}}})
    agent.put("/v1/catalog/deregister", {"Node": "hosted", "ServiceID": "native"})
    session = agent.put("/v1/session/create", {"Node": "hosted", "NodeChecks": [], "ServiceChecks": [{"ID": "c"}]})["ID"]
    for path in f"kv/locked?acquire={session}", "kv-ttl/expiring?ttl=1h", "kv/deleted", "kv/%ff":
        agent.put(f"/v1/{path}", "value")
    agent.call("DELETE", "/v1/kv/deleted")
    agent.call("POST", "/v1/query", {"Name": "q", "Session": session, "Service": {"Service": "web"}})
    agent.call("POST", "/v1/query", {"Name": "t", "Template": {"Type": "name_prefix_match"}, "Service": {"Service": "${name.full}"}})
    create_token(agent, 'key_prefix "" { policy = "read" }')
    agent.put("/v1/acl/role", {"Name": "role", "ServiceIdentities": [{"ServiceName": "web"}]})
    agent.put("/v1/acl/token", {"Roles": [{"Name": "role"}], "ExpirationTTL": "1h"})
    agent.put("/v1/acl/auth-method", {"Name": "iam", "Type": "aws-iam", "Config": {"BoundIAMPrincipalARNs": ["arn:aws:iam::123456789012:role/a"]}})
    agent.put("/v1/acl/binding-rule", {"AuthMethod": "iam", "BindType": "role", "BindName": "role"})
    for entry in [
        {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}},
        {"Kind": "service-resolver", "Name": "web", "Subsets": {"b": {"Filter": "Service.Port == 1"}, "a": {}}},
        {"Kind": "service-intentions", "Name": "web", "Sources": [{"Name": "*", "Action": "deny"}]},
        {"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "*"}]},
        {"Kind": "service-defaults", "Name": "far", "Destination": {"Addresses": ["example.com"], "Port": 443}},
    ]:
        agent.put("/v1/config", entry)
    agent.call("POST", "/v1/peering/token", {"PeerName": "east"})
    agent.put("/v1/internal/service-virtual-ip", {"Service": "web", "ManualVIPs": ["10.0.0.9"]})
    agent.get("/v1/agent/connect/ca/leaf/web")


@pytest.mark.duration(20)
def test_a_state_from_a_snapshot_equals_one_from_the_log(binary, tmp_path):
    with https_cluster(binary, tmp_path, "127.1", servers=3) as cluster:
        client = cluster.clients[0]
        write_every_kind_of_record(client)
        restarted = next(server for server in cluster.servers if server is not cluster.leader())
        wait_until("all are equal", lambda: set(statuses(client).values()) == {"equal"})
        archive = restarted.request("GET", "/v1/snapshot?stale").body
        restarted.restart()
        cluster.wait_until_whole()
        wait_until("all are equal after a start", lambda: set(statuses(client).values()) == {"equal"})
        client.put("/v1/snapshot", archive)
        wait_until("all are equal after a restore", lambda: set(statuses(client).values()) == {"equal"})
        assert not any(ALARM in server.log.read_text() for server in cluster.servers)


@pytest.mark.duration(10)
def test_nothing_is_compared_beside_a_server_of_consul(binary, consul):
    cluster = Cluster(binary, servers=2)
    ours, theirs = cluster.servers
    ours.config = {"bootstrap_expect": 1, "autopilot": {"server_stabilization_time": "1s"}}
    theirs.binary = consul
    theirs.config = {"bootstrap_expect": 0}
    with cluster:
        comparison = json.loads(ours.cli("operator", "state", "compare", "-format=json").stdout)
        assert [(it["Status"], it["Reason"]) for it in comparison["Servers"]] == [("skipped", "a server runs Consul")] * 2


def test_a_single_server_logs_no_comparison(binary):
    with Agent(binary) as agent:
        assert agent.put("/v1/operator/state/compare")["Index"] == 0
