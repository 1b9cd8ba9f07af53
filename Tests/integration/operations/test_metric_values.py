"""Metrics have the values that alerts made for Consul expect."""
import math
import subprocess

from harness import Agent, program, wait_until
from harness.metrics import PROMETHEUS, growth, scrape

from .tools import ACL


def test_the_metrics_of_common_alerts_exist_before_anything_has_happened(binary):
    with Agent(binary, "127.120.0.1", PROMETHEUS) as agent:
        assert {"raft_apply", "raft_commitTime_count", "raft_leader", "serf_member_flap", "catalog_service_query", "kvs_apply_count",
                "acl_resolveToken_count", "acl_ResolveToken_count"} <= set(scrape(agent))


def test_both_spellings_of_the_time_to_resolve_a_token_agree(start_agent):
    agent = start_agent({**ACL, **PROMETHEUS})
    agent.request("GET", "/v1/kv/a", token=agent.put("/v1/acl/token", {})["SecretID"])
    wait_until("equal counts", lambda: (it := scrape(agent))["acl_resolveToken_count"] == it["acl_ResolveToken_count"] > 0)


def test_only_the_leader_reports_commits_and_health_and_a_client_counts_all_its_calls(start_datacenter):
    (leader, follower, _), client = start_datacenter(PROMETHEUS)
    before = {agent: scrape(agent) for agent in (leader, follower, client)}
    for number in range(20):
        client.put(f"/v1/kv/{number}", "a")
    wait_until("the follower has applied them", lambda: follower.ask("/v1/kv/19?stale"))
    assert growth(before[leader], scrape(leader))["raft_commitTime_count"] >= 20
    assert growth(before[leader], scrape(leader))["client_rpc"] < 20, "calls that it received are not its own"
    values = scrape(follower)
    assert growth(before[follower], values)["raft_commitTime_count"] == 0
    assert (values["raft_leader"], "raft_commitNumLogs" in values, math.isnan(values["autopilot_healthy"])) == (0, False, True)

    start = scrape(client)
    names = [f"absent-{number}.node.consul" for number in range(10)]
    subprocess.run([program("dig", "Debian: dnsutils"), f"@{client.ip}", "-p", "8600", *names], check=True, capture_output=True)
    for _ in range(3):
        client.request("GET", "/v1/catalog/nodes?dc=nowhere")
    calls = growth(start, scrape(client))
    assert calls["client_rpc"] >= 13
    assert 3 <= calls["client_rpc_failed"] <= calls["client_rpc"] - 10


def test_a_lookup_with_one_tag_counts_as_a_lookup_by_tags(start_agent):
    agent = start_agent()
    agent.get("/v1/catalog/service/web?tag=a")
    assert scrape(agent)["catalog_service_query_tags"] == 1
