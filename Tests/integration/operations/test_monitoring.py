"""A real Prometheus watches a datacenter with the rules and the dashboard that we ship."""
import json
import re
import subprocess
import urllib.parse

import pytest
import yaml
from harness import PROJECT, get, program, wait_until

from .tools import ACL, QUICK_GOSSIP, ROOT

RULES = PROJECT / "packaging/monitoring/alerts.yml"
PROMETHEUS = "127.126.9.1:9090"

# Declared metrics that this test gives no cause to move. All others must.
QUIET = re.compile(r"""consul_(
    acl_(blocked|authmethod|bindingrule|login|logout) | fsm_acl(_authmethod|_bindingrule|$) | agent_tls | api_http_slow | audit | log_dropped | overload
    | cache_(bypass|evict|fetch_error) | client_(api_|rpc_) | federation_state | peering | leader_(replication|reapTombstones) | fsm_tombstone
    | fsm_(system_metadata|coordinate) | prepared_query_execute_remote | rpc_(cross_dc|rate_limit|queries_blocking) | xds | mesh_proxies_closed | leaf_certs_cert_renewal | throttle
    | storage | raft_(incomplete|wal_(head|tail|log_entries_read|log_entry_bytes_read)|rpc_installSnapshot|fsm_lastRestore)
    | enrollment | local_snapshots | namespace | partition | last_good_(served|missed) | memberlist_(degraded|health|queue) | serf_(member_(left|update)|queue) | state_(connect|differing))""", re.VERBOSE)


def query(expression):
    status, text = get(f"http://{PROMETHEUS}/api/v1/query?" + urllib.parse.urlencode({"query": expression}))
    assert status in (0, 200, 503), f"{expression}: {text}"
    return json.loads(text)["data"]["result"] if status == 200 else []


def alerts():
    return {series["metric"]["alertname"] for series in query("ALERTS")}


def use_everything(agent):
    agent.put("/v1/agent/service/register", {"Name": "web", "Check": {"TTL": "1h", "Status": "passing"}})
    agent.put("/v1/catalog/register", {"Node": "n", "Address": "192.0.2.1"})
    agent.put("/v1/catalog/deregister", {"Node": "n"})
    for number in range(450):
        agent.put(f"/v1/kv/{number}", "a")
    for verb in "set", "get":
        agent.put("/v1/txn", [{"KV": {"Verb": verb, "Key": "a"}}])
    for ttl in "2s", "1h":
        agent.put("/v1/session/renew/" + agent.put("/v1/session/create", {"TTL": ttl})["ID"])
    for kind in "policy", "role":
        agent.call("DELETE", f"/v1/acl/{kind}/" + agent.put(f"/v1/acl/{kind}", {"Name": "a"})["ID"])
    token = agent.put("/v1/acl/token", {})["AccessorID"]
    agent.call("DELETE", "/v1/acl/token/" + agent.put(f"/v1/acl/token/{token}/clone", {})["AccessorID"])
    agent.call("POST", "/v1/query", {"Name": "q", "Service": {"Service": "web"}})
    agent.put("/v1/connect/intentions/exact?source=a&destination=b", {"Action": "allow"})
    lookups = [f"catalog/{kind}/web?{tags}" for kind in ("service", "connect") for tags in ("tag=a", "tag=a&tag=b")]
    for path in *lookups, "query/q/execute", "query/q/explain", "kv/a?consistent", "catalog/services?cached", "health/service/web?cached", "agent/connect/ca/leaf/web":
        agent.get(f"/v1/{path}")
    agent.put("/v1/operator/state/compare")
    agent.request("PUT", "/v1/kv/a", "denied", token="")
    subprocess.run([program("dig", "Debian: dnsutils"), f"@{agent.ip}", "-p", "8600", "web.service.consul"], check=True, capture_output=True)


def still():
    """The metrics of which no series has ever been above 0."""
    highest = {}
    for series in query('{__name__=~"consul_.*", quantile=""}[10m]'):
        name = re.sub("_(sum|count)$", "", series["metric"]["__name__"])
        highest[name] = highest.get(name) or any(float(value) > 0 for _, value in series["values"])
    return sorted(name for name, has_moved in highest.items() if not has_moved and not QUIET.match(name))


def start_prometheus(agents):
    host = agents[-1]
    config = host.write("prometheus.yml", json.dumps({
        "global": {"scrape_interval": "1s", "evaluation_interval": "1s"}, "rule_files": [str(RULES)],
        "scrape_configs": [{"job_name": "consul", "metrics_path": "/v1/agent/metrics", "params": {"format": ["prometheus"]},
                            "bearer_token": ROOT, "static_configs": [{"targets": [f"{agent.ip}:8500" for agent in agents]}]}]}))
    host.spawn([program("prometheus", "Debian: prometheus"), f"--config.file={config}", f"--web.listen-address={PROMETHEUS}",
                "--storage.tsdb.path=prometheus"])


def test_promtool_accepts_the_rules():
    subprocess.run([program("promtool", "Debian: prometheus"), "check", "rules", RULES], check=True)


def assert_alert(tmp_path, name, series, fires):
    """Evaluates the rules after half an hour. `series` has a value for each minute, in the notation of promtool."""
    labels = 'job="consul",instance="s1"'
    check = {"expr": f'count(ALERTS{{alertname="{name}",alertstate="firing"}})', "eval_time": "30m",
             "exp_samples": [{"labels": "{}", "value": 1}] if fires else []}
    inputs = [{"series": f"{metric}{{{labels}{more}}}", "values": values} for (metric, more), values in series.items()]
    test = tmp_path / "test.yml"
    test.write_text(json.dumps({"rule_files": [str(RULES)], "tests": [{"interval": "1m", "input_series": inputs, "promql_expr_test": [check]}]}))
    subprocess.run([program("promtool", "Debian: prometheus"), "test", "rules", test], check=True)


@pytest.mark.parametrize(("log", "backup", "starts", "fires"), [
    pytest.param("0x30", "0x30", "0x30", False, id="no damage"),
    pytest.param("0x9 1x20", "0x30", "0x30", False, id="once"),
    pytest.param("0x9 1x4 2x15", "0x19 1x10", "0x30", True, id="three times in two kinds of file"),
    pytest.param("1x9 1x9 1x10", "0x30", "0x9 600x9 1200x10", True, id="at each start"),
    pytest.param("0x4 2x4 1x20", "0x30", "0x9 600x20", True, id="before and after a restart"),
    pytest.param("1x9 0x9 0x10", "0x30", "0x9 600x9 1200x10", False, id="restarts without new damage"),
    pytest.param("2x9 stale _x9 2x10", "0x30", "0x9 stale _x9 0x10", False, id="failed scrapes"),
])
def test_a_disk_that_keeps_failing_raises_an_alert(tmp_path, log, backup, starts, fires):
    found = "consul_storage_damage_found"
    series = {(found, ',file="log"'): log, (found, ',file="backup"'): backup, ("process_start_time_seconds", ""): starts}
    assert_alert(tmp_path, "ConsulDiskKeepsFailing", series, fires)


@pytest.mark.parametrize(("values", "fires"), [("0x9 1x20", True), ("0x26 1x3", False), ("1x19 0x10", False)])
def test_damage_that_stays_raises_an_alert(tmp_path, values, fires):
    assert_alert(tmp_path, "ConsulDamageNotRepaired", {("consul_raft_incomplete", ""): values}, fires)


@pytest.mark.duration(70)
def test_panels_have_data_alerts_fire_and_every_metric_moves(start_datacenter):
    servers, client = start_datacenter({**ACL, **QUICK_GOSSIP, "telemetry": {"prometheus_retention_time": "10m", "disable_hostname": True}})
    start_prometheus([*servers, client])
    use_everything(client)
    wait_until("gauges of the leader", lambda: query('consul_catalog_service_count{service="web"} == 1'))
    wait_until("no alarm in a healthy datacenter", lambda: not {name for name in alerts() if "Slow" not in name})
    panels = json.loads((PROJECT / "packaging/monitoring/dashboard.json").read_text())["panels"]
    for expression in (target["expr"] for panel in panels for target in panel.get("targets", [])):
        wait_until(expression, lambda it=expression: query(it.replace("$job", "consul").replace("$__rate_interval", "1m")))
    for rule in yaml.safe_load(RULES.read_text())["groups"][0]["rules"]:
        for name in set(re.findall(r"(?:consul|process)_\w+", rule["expr"])):
            wait_until(f"{name}, which {rule['alert']} needs", lambda name=name: query(name))

    # Only the leader has this metric, and would take it along when it is killed.
    wait_until("the end of a session", lambda: query("consul_session_ttl_invalidate_count > 0"))
    client.put("/v1/agent/service/deregister/web")
    servers[0].kill()
    wait_until("alerts", lambda: {"ConsulServerUnhealthy", "ConsulMemberFailed", "ConsulAgentDown"} <= alerts())
    client.put("/v1/agent/service/register", {"Name": "web", "Check": {"TTL": "1h"}})
    servers[0].start()
    wait_until("a service that is down, and a flap", lambda: "ConsulServiceDown" in alerts() and query("consul_serf_member_flap > 0"))
    for server in servers[1:]:
        server.kill()
    wait_until("no leader", lambda: "ConsulNoLeader" in alerts())
    servers[0].kill()
    wait_until("no server", lambda: "ConsulAgentWithoutServers" in alerts())
    assert not still(), still()
