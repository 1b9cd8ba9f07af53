"""What users of Consul Enterprise bring along."""
import pytest
from cluster.names import resolve
from harness import wait_until

from .partitions import create_partition
from .teams import NODE, create_namespace, encoded, token_in
from .test_namespaces import status
from .test_partitions import members


def test_policies_may_spell_out_their_own_partition_and_namespace(agent):
    create_partition(agent, "east")
    agent.put("/v1/namespace?partition=east", {"Name": "shop"})
    for partition, namespace, resource in [("east", "shop", "service"), ("default", "default", "query"), ("east", "default", "agent"),
                                           ("default", "default", "node"), ("east", "default", "node")]:
        rules = f'partition "{partition}" {{ namespace "{namespace}" {{ {resource}_prefix "" {{ policy = "write" }} }} }}'
        token = token_in(agent, f"{namespace}&partition={partition}", rules)
        assert agent.call("POST", "/v1/internal/acl/authorize", [{"Resource": resource, "Segment": "a", "Access": "write"}], token=token)[0]["Allow"], rules
    for blocks in 'partition_prefix "" { namespace_prefix ""', 'partition "east" { namespace "default"':
        token = token_in(agent, "default&partition=east", blocks + ' { query_prefix "" { policy = "read" } service_prefix "" { policy = "read" } } }')
        questions = [{"Resource": resource, "Segment": "a", "Access": "read"} for resource in ("service", "query")]
        assert [it["Allow"] for it in agent.call("POST", "/v1/internal/acl/authorize", questions, token=token)] == [True, False]
    for rules in 'namespace "default" { node_prefix "" { policy = "write" } }', 'partition "east" { namespace "default" { acl = "write" } }':
        assert status(agent, "PUT /v1/acl/policy?ns=shop&partition=east", {"Name": "beyond", "Rules": rules}) != 200


def test_the_dns_token_finds_an_exported_service_by_its_virtual_name_and_by_queries(agent):
    create_partition(agent, "east")
    agent.put("/v1/namespace?partition=east", {"Name": "billing"})
    agent.put("/v1/agent/token/dns", {"Token": agent.put("/v1/acl/token", {"TemplatedPolicies": [{"TemplateName": "builtin/dns"}]})["SecretID"]})
    for name in "api", "db":
        agent.put("/v1/catalog/register?partition=east&ns=billing", NODE | {"Service": {"Service": name, "Port": 80, "Connect": {"Native": True}}})
    agent.cli("services", "export", "-partition=east", "-namespace=billing", "-name=api", "-consumer-partitions=default")
    template = {"Type": "name_prefix_match", "Regexp": "^[a-z]+-([a-z]+)-([a-z]+)-([a-z]+)$"}
    place = {"Partition": "${match(1)}", "Namespace": "${match(2)}"}
    agent.call("POST", "/v1/query", {"Name": "in-", "Template": template, "Service": {"Service": "${match(3)}", **place}})
    agent.call("POST", "/v1/query", {"Name": "or-", "Template": template, "Service": {"Service": "${match(3)}", "Failover": {"Targets": [place]}}})
    agent.put("/v1/snapshot", agent.request("GET", "/v1/snapshot").body)
    for name in "{}.virtual.billing.ns.east.ap.consul", "in-east-billing-{}.query.consul", "or-east-billing-{}.query.consul":
        wait_until(name, lambda name=name: resolve(agent, name.format("api")))
        assert resolve(agent, name.format("db")) == []
    found = agent.get("/v1/query/or-east-billing-api/execute")
    assert (found["Partition"], found["Namespace"], found["Failovers"]) == ("east", "billing", 1)
    assert status(agent, "POST /v1/query", {"Name": "plain", "Service": {"Service": "api", **place}}) != 200


def test_an_agent_watches_a_key_of_a_namespace(agent):
    create_namespace(agent, "shop")
    for name in "default", "shop":
        agent.put(f"/v1/kv/k?ns={name}", name)
    seen = agent.folder / "seen"
    agent.config["watches"] = [{"type": "key", "key": "k", "namespace": "shop", "token": agent.token, "args": ["tee", str(seen)]}]
    agent.restart()
    wait_until("the handler has run", lambda: seen.exists() and encoded("shop") in seen.read_text())


@pytest.mark.duration(10)
def test_the_least_policy_of_a_teams_token_can_be_stored_in_its_namespace(agent):
    agent.put("/v1/acl/policy", {"Name": "shared", "Rules": 'key_prefix "" { policy = "read" } agent_prefix "" { policy = "read" }'})
    token = create_namespace(agent, "shop", ACLs={"PolicyDefaults": [{"Name": "shared"}]})
    accessor = agent.call("GET", "/v1/acl/token/self", token=token)["AccessorID"]
    agent.put(f"/v1/acl/recording/{accessor}?ns=shop")

    def work(secret):
        assert [status(agent, request, None, secret) for request in ("GET /v1/kv/shared?ns=default", "GET /v1/agent/self", "PUT /v1/kv/own")] == [404, 200, 200]

    def least_policy():
        work(token)
        rules = agent.cli("acl", "token", "least-policy", "-namespace=shop", f"-accessor-id={accessor}", check=False).stdout
        return '"own"' in rules and rules

    work(token_in(agent, "shop", wait_until("the uses are reported", least_policy)))


@pytest.mark.extended
@pytest.mark.duration(30)
def test_agents_follow_a_new_gossip_key_also_after_they_were_away(cluster, agent, join):
    server, = cluster.servers
    create_partition(agent, "east")
    east = join("east")
    file = east.data_dir / "serf" / "partition-east.key"
    for leave, come_back in (lambda: None, lambda: None), (east.pause, east.resume), (east.kill, east.start):
        old = file.read_text()
        leave()
        agent.cli("partition", "rotate-key", "-pause=200ms", "east")
        come_back()
        wait_until("it has a new key", lambda old=old: file.read_text() != old)
        wait_until("the server understands it", lambda: east.cli("join", server.ip, check=False).returncode == 0)
        wait_until("it is alive", lambda: members(server, "?partition=east")[east.ip] == 1)
    assert file.read_text() not in agent.request("GET", "/v1/partitions").text
