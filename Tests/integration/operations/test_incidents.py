"""Things go wrong, and the commands for that name the cause."""
import contextlib
import http.client
import json
import re

import pytest
from harness import (
    DEADLINE,
    Agent,
    assert_stays,
    let_pass,
    server_certificate,
    wait_until,
    wait_until_passes,
)
from harness.secured import secured_cluster

from .tools import ACL, QUICK_GOSSIP, ROOT, command, finds


@pytest.mark.duration(20)
def test_diagnose_follows_the_loss_and_return_of_the_quorum(start_datacenter):
    (leader, second, third), client = start_datacenter({**ACL, **QUICK_GOSSIP})

    def all_is_well():
        found = {finding["Check"]: finding["Finding"] for finding in client.get("/v1/operator/diagnose")["Findings"]}
        assert found["leader"] == f"{leader.name} leads." and "1 may fail" in found["quorum"] and " ms" in found["disk"], found

    wait_until_passes("the findings of a healthy datacenter", all_is_well)
    assert client.request("GET", "/v1/operator/diagnose", token="").status == 403
    third.pause()
    finds(second, f"0 may fail without an outage. Missing: {third.name}", 1)
    leader.kill()
    third.kill()
    for agent in second, client:
        finds(agent, "No leader: 1 of 3 voters can vote, and 2 are needed", 2)
    leader.start()
    finds(client, "2 of 3 voters answer", 1)


def test_diagnose_names_missing_servers_and_an_expiring_certificate(binary, tmp_path):
    files = server_certificate(binary, tmp_path, "-days=3")
    tls = {"https": {name: files[name] for name in ("cert_file", "key_file")}}
    ips = [f"127.120.{number}.1" for number in (1, 2, 3)]
    with Agent(binary, ips[0], {"tls": tls}, mode="server", join=ips) as server:
        finds(server, "1 of 3 expected servers have joined", 2)
        finds(server, f"The certificate of {server.name} expires", 2)


@pytest.mark.extended
@pytest.mark.duration(15)
def test_catalog_doctor_finds_leftovers_and_removes_only_dead_clients(start_datacenter):
    (leader, _, third), client = start_datacenter(QUICK_GOSSIP)
    leader.put("/v1/catalog/register", {"Node": "external", "Address": "192.0.2.1", "Check": {"Name": "down", "Status": "critical"}})
    assert command(leader, "catalog doctor") == (0, "No problems on 5 nodes.\n")
    for agent, name in (leader, "web"), (client, "Web"):
        agent.put("/v1/agent/service/register", {"Name": name, "ID": "web-1", "Address": "192.0.2.2", "Port": 80})
    for text in "web-1 at 192.0.2.2:80 is registered on several nodes", "Services differ only in case: Web, web":
        finds(leader, text, 1, "catalog doctor")
    advice = json.loads(command(leader, "catalog doctor -format=json")[1])["Findings"]
    assert [it for it in client.get("/v1/operator/diagnose")["Findings"] if it["Check"] in ("duplicate id", "name clash")] == advice
    for agent in client, third:
        agent.kill()
    for agent in client, third:
        finds(leader, f"The agent of {agent.name}", 1, "catalog doctor")
    assert f"Removed {client.name}" in command(leader, "catalog doctor -clean")[1]

    def remaining():
        return {node["Node"] for node in leader.get("/v1/catalog/nodes")} & {"external", third.name, client.name}

    wait_until("the client is gone", lambda: client.name not in remaining())
    # The leader looks at a changed member again after a second.
    assert_stays("the nodes", remaining, {"external", third.name}, 2)
    client.start()
    wait_until("the instance is back", lambda: len(leader.ask("/v1/catalog/service/web")) == 2)


def test_diagnose_examines_every_partition_and_namespace_that_the_token_may_read(binary, tmp_path):
    with secured_cluster(binary, tmp_path, "127.120", {"tenancy": {"enabled": True}}, servers=1) as cluster:
        [server], [client] = cluster.servers, cluster.clients
        finds(client, "No entry is stale", 0)
        server.put("/v1/partition", {"Name": "east"})
        server.put("/v1/namespace?partition=east", {"Name": "shop"})
        server.put("/v1/catalog/register?partition=east", {"Node": "external", "Address": "192.0.2.1"})
        for name in "web", "WEB":
            server.put("/v1/catalog/register?partition=east&ns=shop", {
                "Node": "external", "SkipNodeUpdate": True, "Service": {"ID": name.encode().hex(), "Service": name}})
        finds(client, "In partition east: Services differ only in case: shop/WEB, shop/web", 1)

        server.put("/v1/acl/policy", {"Name": "operator", "Rules": 'operator = "read"'})
        token = server.put("/v1/acl/token", {"Policies": [{"Name": "operator"}]})["SecretID"]
        done = client.cli("operator", "diagnose", token=token, check=False)
        assert done.returncode == 1 and re.search(r"unknown +catalog", done.stdout) and "shop" not in done.stdout, done.stdout


def test_a_held_write_counts_as_slow_and_a_blocking_query_does_not(start_datacenter):
    settings = {**ACL, "telemetry": {"slow_request_threshold": "1s"}, "performance": {"raft_multiplier": 3}}
    (leader, follower, _), _ = start_datacenter(settings)
    accessor = follower.get("/v1/acl/token/self")["AccessorID"]
    follower.request("GET", "/v1/kv/waits?index=99999999&wait=1200ms")
    leader.pause()
    with contextlib.closing(http.client.HTTPConnection(follower.ip, 8500, timeout=DEADLINE)) as held:
        held.request("PUT", "/v1/kv/held", "a", {"X-Consul-Token": ROOT})
        let_pass(2, "the write is held for twice the threshold")
        leader.resume()
        held.getresponse().read()
    for _ in range(7):
        follower.get("/v1/catalog/services")
    report = follower.get("/v1/agent/requests")
    assert [(it["Path"], it["AccessorID"]) for it in report["Slow"] if "/kv/" in it["Path"]] == [("/v1/kv/held", accessor)], report
    assert [it["Requests"] for it in report["Clients"] if it["Route"] == "/v1/catalog/services"] == [7], report
    assert "PUT /v1/kv/held" in command(follower, "operator requests")[1]


def test_a_client_diagnoses_a_server_of_consul(consul, start_agent):
    """That server knows nothing of vitals, and has to understand traced calls."""
    with Agent(consul, "127.120.1.1", name="old") as old:
        client = start_agent({"tracing": {"zipkin": {"url": f"http://{old.ip}:9411"}}}, mode="client", join=[old.ip])
        wait_until("the leader", lambda: "old leads." in command(client, "operator diagnose")[1])
        assert client.put("/v1/kv/a", "b")
