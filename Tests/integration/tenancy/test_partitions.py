"""What operators do with partitions, and what the agents in them can and cannot do."""
import base64
import contextlib
import json

import pytest
from cluster.names import resolve
from harness import Agent, Cluster, wait_until
from harness.secured import ROOT_TOKEN, create_token

from .partitions import agent_in, create_partition, node_token, wait_until_joined
from .teams import ENABLED, NODE
from .test_namespaces import status


def members(agent, query=""):
    return {it["Addr"]: it["Status"] for it in agent.get(f"/v1/agent/members{query}")}


def nodes(agent, partition):
    return [(it["Node"], it["Address"]) for it in agent.get(f"/v1/catalog/nodes?partition={partition}")]


def export(agent, partition, service, to):
    agent.put("/v1/config", {"Kind": "exported-services", "Name": partition, "Partition": partition,
                             "Services": [{"Name": service, "Consumers": [{"Partition": to}]}] if to else []})


@pytest.mark.extended
@pytest.mark.duration(25)
def test_each_partition_has_its_own_pool_and_its_own_nodes(cluster, agent, join):
    server, = cluster.servers
    for name in "east", "west":
        create_partition(agent, name)
    east, west = join("east"), join("west")
    for client in east, west, agent:
        assert set(members(client)) == {server.ip, client.ip}
    assert set(members(server, "?partition=east")) >= {east.ip} and west.ip not in members(server, "?partition=east")
    assert (nodes(agent, "east"), nodes(agent, "west")) == ([("worker", east.ip)], [("worker", west.ip)])
    assert east.get("/v1/agent/self")["Config"]["Partition"] == "east"
    assert status(east, "GET /v1/agent/services?partition=west") == 400
    assert "east" in east.cli("members").stdout

    server.restart()
    west.kill()
    east.register("web", "web", east.ip, 80)
    wait_until("east goes on", lambda: agent.ask("/v1/catalog/service/web?partition=east"))
    wait_until("the server sees the failure", lambda: [it["Partition"] for it in agent.ask("/v1/health/state/critical?partition=west") or []] == ["west"])
    assert agent.get("/v1/health/state/critical?partition=east") == []
    server.cli("force-leave", "-partition=west", "-prune", "worker")
    wait_until("only that node is gone", lambda: not nodes(agent, "west"))
    east.cli("leave")
    wait_until("a node that leaves is gone", lambda: not nodes(agent, "east"))


@pytest.mark.duration(15)
def test_an_agent_does_not_get_into_a_partition_by_naming_it(cluster, agent, join):
    for name in "east", "west":
        create_partition(agent, name)
    east = join("east")
    agent.put("/v1/kv/secret?partition=east", "of east")
    admin = create_partition(agent, "west")
    tokens = [admin, node_token(agent, "default", "impostor"), ""]
    with contextlib.ExitStack() as stack:
        impostors = [stack.enter_context(agent_in(cluster, "east", f"127.53.20.{number}", name="impostor", agent_token=token))
                     for number, token in enumerate(tokens, 1)]
        for impostor, token in zip(impostors, tokens, strict=True):
            wait_until("it is told why", lambda impostor=impostor: "partition" in impostor.log.read_text().partition("WARN")[2])
            assert impostor.cli("join", east.ip, check=False).returncode != 0
            assert set(members(impostor)) == {impostor.ip}
            for request, body in ("GET /v1/kv/secret", None), ("PUT /v1/kv/secret", "x"), ("PUT /v1/catalog/register", NODE):
                assert status(impostor, f"{request}?partition=east", body, token) != 200, request
        # The key of the default partition's pool opens no other.
        assert agent.cli("join", east.ip, check=False).returncode != 0
        assert set(members(east)) == {cluster.servers[0].ip, east.ip}
        assert nodes(agent, "east") == [("worker", east.ip)]


def test_an_administrator_cannot_make_a_token_that_reaches_beyond_the_partition(agent):
    admin = create_partition(agent, "east")
    create_partition(agent, "west")
    for rules in 'operator = "read"', 'keyring = "read"', 'partition "west" { mesh = "write" }', 'partition "default" { mesh = "write" }':
        assert status(agent, "PUT /v1/acl/policy", {"Name": "p", "Rules": rules}, admin) != 200, rules
    everywhere = 'partition_prefix "" { mesh = "write" node_prefix "" { policy = "write" } namespace_prefix "" { acl = "write" } }'
    grants = [{"Policies": [{"ID": agent.call("PUT", "/v1/acl/policy", {"Name": "p", "Rules": everywhere}, token=admin)["ID"]}]},
              {"Policies": [{"ID": "00000000-0000-0000-0000-000000000001"}]}, {"ServiceIdentities": [{"ServiceName": "web"}]},
              {"NodeIdentities": [{"NodeName": "web", "Datacenter": "dc1"}]}]
    made = [response.json()["SecretID"] for grant in grants if (response := agent.request("PUT", "/v1/acl/token", grant, token=admin)).status == 200]
    assert len(made) == 3
    questions = [{"Resource": resource, "Segment": "web", "Access": "read"}
                 for resource in ("operator", "keyring", "mesh", "peering", "node", "agent", "service", "key", "acl", "session", "query", "event")]
    for token in admin, *made:
        for partition in "west", "default":
            assert not [it for it in agent.call("POST", f"/v1/internal/acl/authorize?partition={partition}", questions, token=token) if it["Allow"]]
    assert [it["Name"] for it in agent.call("GET", "/v1/partitions", token=admin)] == ["east"]
    assert agent.call("PUT", "/v1/namespace", {"Name": "shop"}, token=admin)["Partition"] == "east"
    assert [status(agent, request, {}, admin) for request in ("PUT /v1/partition/east", "PUT /v1/namespace/shop?partition=west")] == [403, 403]
    assert status(agent, "PUT /v1/kv/k?partition=east", "x", create_token(agent, 'key_prefix "" { policy = "write" }')) == 403


def test_another_partition_finds_only_what_is_exported_to_it(agent, join):
    for name in "east", "west":
        create_partition(agent, name)
    west = join("west")
    for service in "api", "db":
        agent.put("/v1/catalog/register?partition=east", NODE | {"Service": {"Service": service}})
    token = west.put("/v1/acl/token", {"ServiceIdentities": [{"ServiceName": "web"}]})["SecretID"]
    west.put("/v1/agent/token/dns", {"Token": token})

    def found():
        return [service for service in ("api", "db") if west.call("GET", f"/v1/health/service/{service}?partition=east", token=token)]

    assert found() == [] and resolve(west, "api.service.east.ap.consul") == []
    export(agent, "east", "api", "west")
    assert found() == ["api"]
    wait_until("DNS has it", lambda: resolve(west, "api.service.east.ap.consul") == [NODE["Address"]])
    assert resolve(west, "api.service.consul") == resolve(west, "db.service.east.ap.consul") == []
    assert agent.get("/v1/exported-services?partition=east")[0]["Consumers"] == {"Partitions": ["west"]}
    export(agent, "east", "api", None)
    assert found() == []
    wait_until("DNS has lost it", lambda: resolve(west, "api.service.east.ap.consul") == [])


def test_a_budget_counts_all_namespaces_of_its_partition(binary):
    with Agent(binary, config=ENABLED) as agent:
        agent.cli("partition", "create", "-name=east", "-max-keys=2")
        agent.cli("namespace", "create", "-partition=east", "-name=shop")
        assert [status(agent, f"PUT /v1/kv/{key}?partition=east&ns={name}", "x") for key, name in [("a", "default"), ("a", "shop"), ("b", "default")]] == [200, 200, 507]
        assert status(agent, "PUT /v1/kv/b", "x") == 200
        assert "2 of 2 keys" in agent.cli("partition", "read", "east").stdout
        wait_until("the gauge shows it", lambda: 'consul_partition_usage_keys{partition="east"} 2\n' in agent.request("GET", "/v1/agent/metrics?format=prometheus").text)
        agent.cli("namespace", "delete", "-partition=east", "shop")
        assert status(agent, "PUT /v1/kv/b?partition=east", "x") == 200
        # Terraform's provider creates a partition again right after it has deleted it.
        agent.cli("partition", "delete", "east")
        assert agent.put("/v1/partition", {"Name": "east"})["Usage"]["Keys"] == 0


@pytest.mark.extended
@pytest.mark.duration(30)
def test_agents_and_a_deletion_outlast_the_leader(binary):
    with Cluster(binary, "127.53", ENABLED) as cluster:
        leader = cluster.wait_for_leader()
        other = next(server for server in cluster.servers if server is not leader)
        for name in "east", "west":
            leader.put("/v1/partition", {"Name": name})
        with Agent(binary, "127.53.10.1", ENABLED | {"partition": "west"}, mode="client", join=[leader.ip]) as west:
            wait_until_joined(west)
            wait_until("it knows all servers", lambda: len(members(west)) == 4)
            for batch in range(100):
                leader.put("/v1/txn?partition=east", [{"Node": {"Verb": "set", "Node": NODE | {"Node": f"{batch}-{it}"}}} for it in range(100)])
            leader.call("DELETE", "/v1/partition/east")
            leader.kill()
            wait_until("it is gone", lambda: [it["Name"] for it in other.ask("/v1/partitions") or []] == ["default", "west"])
            other.put("/v1/partition", {"Name": "east"})
            assert nodes(other, "east") == []
            west.register("web", "web", west.ip, 80)
            wait_until("the agent uses another server", lambda: other.ask("/v1/catalog/service/web?partition=west"))


def test_diagnose_finds_a_failed_agent_of_any_partition(cluster, agent, join):
    create_partition(agent, "east")
    join("east").kill()
    wait_until("the failure is known", lambda: agent.get("/v1/health/state/critical?partition=east"))
    assert "east" in cluster.servers[0].cli("operator", "diagnose", check=False).stdout


@pytest.mark.parametrize(("config", "complaint"), [
    ({"tenancy": {"claim_enterprise": True}}, "tenancy.enabled"), (ENABLED | {"partition": "east", "server": True}, "server"),
    (ENABLED | {"partition": "1st"}, "cannot name a partition"),
])
def test_a_partition_that_an_agent_cannot_be_in_is_refused(binary, config, complaint):
    with contextlib.closing(Agent(binary)) as agent:
        file = agent.write("partition.json", json.dumps(config | {"data_dir": "data", "bind_addr": agent.ip}))
        result = agent.cli("validate", file, check=False, token=ROOT_TOKEN)
        assert result.returncode == 1 and complaint in result.stdout + result.stderr


@pytest.mark.duration(10)
def test_only_so_many_partitions_have_gossip(binary):
    with Agent(binary, config=ENABLED) as agent:
        for number in range(250):
            agent.put("/v1/partition", {"Name": f"p{number}"})
        refusal = agent.request("PUT", "/v1/partition", {"Name": "more"})
        assert refusal.status == 400 and "DisableGossip" in refusal.text
        agent.put("/v1/partition", {"Name": "more", "DisableGossip": True})
        assert status(agent, "PUT /v1/partition/more", {}) == 400
        agent.put("/v1/partition/p0", {"Description": "keeps its pool"})
        agent.put("/v1/partition/p0", {"DisableGossip": True})
        agent.put("/v1/partition/more", {})


@pytest.mark.extended
@pytest.mark.duration(15)
@pytest.mark.parametrize("damage", [b"", b"\xff\x00 no key", base64.b64encode(bytes(32))], ids=["empty", "garbage", "another"])
def test_an_agent_replaces_a_damaged_gossip_key(cluster, agent, join, damage):
    create_partition(agent, "east")
    east = join("east")
    file = east.data_dir / "serf" / "partition-east.key"
    key = file.read_bytes()
    east.kill()
    file.write_bytes(damage)
    east.start()
    wait_until("it has joined", lambda: cluster.servers[0].ip in members(east))
    wait_until("the key is back", lambda: file.read_bytes() == key)


def test_an_agent_joins_although_it_cannot_store_the_gossip_key(cluster, agent, join):
    create_partition(agent, "east")
    east = join("east")
    east.kill()
    file = east.data_dir / "serf" / "partition-east.key"
    file.unlink()
    (file / "in the way").mkdir(parents=True)
    east.start()
    wait_until("it has joined", lambda: cluster.servers[0].ip in members(east))
    wait_until("it says what is wrong", lambda: "cannot store the gossip key" in east.log.read_text())
