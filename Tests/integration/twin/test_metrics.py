"""The values of the metrics that both have, on the leader, a follower and a client agent."""
import math
import time

from harness import let_pass
from harness.metrics import PROMETHEUS, growth, scrape

from . import About, Listed, Setting, scenario
from .names import ask

ROOT = "5ec7e700-0000-4000-8000-000000000001"
MEASURED = Setting("metrics", config={
    **PROMETHEUS, "primary_datacenter": "dc1", "acl": {"enabled": True, "default_policy": "allow", "tokens": {"master": ROOT}}})
# Gauges are set every ten seconds.
PHASE = 22

# Counts, and how far background work may take them apart.
COUNTS = {
    **dict.fromkeys([
        "catalog_service_not_found", "catalog_service_query", "catalog_service_query_tags", "client_api_catalog_nodes",
        "client_api_catalog_service_nodes", "client_api_success_catalog_service_nodes",
        "client_rpc_failed", "dns_domain_query_count", "fsm_kvs_count", "fsm_session_count", "fsm_txn_count", "kvs_apply_count",
        "raft_state_candidate", "raft_state_leader", "serf_events", "serf_member_failed", "serf_member_flap", "serf_member_join",
        "session_apply_count", "txn_apply_count", "txn_read_count"], 0),
    **dict.fromkeys(["catalog_register_count", "fsm_register_count", "raft_verify_leader", "rpc_consistentRead_count"], 3),
    **dict.fromkeys([
        "client_rpc", "memberlist_probeNode_count", "raft_apply", "raft_commitTime_count", "raft_fsm_apply_count",
        "raft_leader_dispatchLog_count", "raft_rpc_appendEntries_storeLogs_count"], 12),
}
# Samples whose counts depend on timers and batches. It matters who records them.
RECORDED = ["raft_commitTime", "raft_fsm_enqueue", "raft_leader_lastContact", "raft_rpc_appendEntries", "raft_rpc_processHeartbeat",
            "memberlist_gossip"]
# A wrong unit is off by a factor of 1000.
DURATIONS = ["dns_domain_query", "fsm_kvs", "kvs_apply", "memberlist_probeNode", "raft_commitTime", "raft_fsm_apply", "raft_leader_dispatchLog",
             "raft_leader_lastContact", "raft_rpc_appendEntries_storeLogs", "session_apply"]
GAUGES = ["autopilot_failure_tolerance", "autopilot_healthy", "raft_commitNumLogs", "raft_leader_dispatchNumLogs"]


def work(client, follower):
    client.put("/v1/agent/service/register", {"Name": "web", "Tags": ["a"]})
    for number in range(100):
        client.put(f"/v1/kv/{number}", "a")
    for agent, path, times in [
        (client, "kv/0", 50), (follower, "kv/0", 30), (client, "kv/0?consistent", 7), (client, "catalog/service/web", 11),
        (client, "catalog/service/web?tag=a", 3), (client, "catalog/service/absent", 4), (client, "catalog/nodes?dc=nowhere", 5),
    ]:
        for _ in range(times):
            agent.request("GET", f"/v1/{path}")
    for _ in range(20):
        ask(client, f"{client.name}.node.consul")
    for _ in range(6):
        client.put("/v1/session/create", {"TTL": "10m"})
    for verb in "set", "get":
        client.put("/v1/txn", [{"KV": {"Verb": verb, "Key": "0"}}])
    client.put("/v1/event/fire/deploy", "a")


@scenario(MEASURED, listed={"tokens resolved*": Listed("measures only the resolution of tokens that were not cached", False)})
def test_shared_metrics_have_the_same_values_when_idle_and_under_a_known_load(side):
    leader = side.cluster.wait_for_leader()
    follower = next(server for server in side.servers if server is not leader)
    client, = side.clients
    agents = {"leader": leader, "follower": follower, "client": client}
    let_pass(PHASE, "the work after a start stays out of the measurement")
    seen = {}
    for phase in "idle", "load":
        before = {role: scrape(agent) for role, agent in agents.items()}
        end = time.monotonic() + PHASE
        if phase == "load":
            work(client, follower)
        let_pass(end - time.monotonic(), "the measurement")
        after = {role: scrape(agent) for role, agent in agents.items()}
        grown = {role: growth(before[role], after[role]) for role in agents}
        for role, it in grown.items():
            seen |= {f"{phase}, {role}: {name}": About(it[name], tolerance) for name, tolerance in COUNTS.items()}
        # Stale reads go to any server.
        seen[f"{phase}: rpc_query"] = About(grown["leader"]["rpc_query"] + grown["follower"]["rpc_query"], 30)
    assert grown["leader"]["kvs_apply_count"] == 100
    for role, it in grown.items():
        seen |= {f"{role} records {name}": it[f"{name}_count"] > 0 for name in RECORDED}
        seen |= {f"{role}: digits of {name}": About(math.log10(it[f"{name}_sum"] / count), 2) for name in DURATIONS if (count := it[f"{name}_count"])}
        seen |= {f"{role}: {name}": value for name in GAUGES if not math.isnan(value := after[role].get(name, math.nan))}
    seen["tokens resolved on every request"] = grown["leader"]["acl_ResolveToken_count"] > 100
    return seen
