"""The feed and the timeline of the catalog, central maintenance and the order of DNS, through client agents."""
import collections
import json

import dns.edns
import dns.message
import dns.query
import pytest
from harness import Agent, Cluster, wait_until
from harness.secured import create_token, https_cluster

from .names import resolve


def lines(changes):
    return [(it["Operation"], (it.get("Check") or {}).get("Status") or it.get("Service", {}).get("ID"), it.get("Cause")) for it in changes]


@pytest.mark.extended
@pytest.mark.duration(20)
def test_the_timeline_names_cause_and_author_and_outlasts_a_restart_but_a_restore_is_a_gap(binary, tmp_path):
    with https_cluster(binary, tmp_path, "127.1") as cluster:
        [server], [client] = cluster.servers, cluster.clients
        token = create_token(client, 'service "web" { policy = "write" } node_prefix "" { policy = "read" }')
        accessor = client.call("GET", "/v1/acl/token/self", token=token)["AccessorID"]
        watch = client.spawn([binary, "watch", "-changes", "-type=catalog"], client.cli_environment(token))
        wait_until("the watch has the contents", lambda: client.name in watch.output())
        client.call("PUT", "/v1/agent/service/register", {"Name": "web", "Check": {"TTL": "1h", "Status": "passing"}}, token=token)
        client.register("payroll", "payroll", client.ip, 80)
        client.cli("intention", "create", "-deny", "payroll", "web")
        client.put("/v1/agent/check/fail/service:web?note=disk+full")
        wait_until("the watch has the failure", lambda: "disk full" in watch.output())
        assert "payroll" not in watch.output()

        client.cli("snapshot", "save", str(tmp_path / "backup"))
        server.restart()
        timeline = wait_until("the server is back", lambda: client.ask("/v1/catalog/history?service=web&limit=3&config-entries"))
        assert lines(timeline) == [("update", "critical", "agent"), ("register", None, None), ("register", "passing", "agent"),
                                   ("register", "web", "agent")]
        assert (timeline[0]["AccessorID"], timeline[0]["PreviousStatus"]) == (accessor, "passing")
        assert (timeline[1]["EntryKind"], bool(timeline[1]["AccessorID"])) == ("service-intentions", True)
        newest = client.cli("catalog", "history", "web", token=token).stdout.splitlines()[1]
        assert all(text in newest for text in ("passing -> critical", accessor, "disk full"))
        health = client.cli("watch", "-type=health", '-filter=Service.Service != "consul"').stdout
        assert [entry["Service"]["ID"] for entry in json.loads(health)] == ["payroll", "web"]

        client.cli("snapshot", "restore", str(tmp_path / "backup"))
        assert watch.wait(60) == 2
        assert "Changes were missed" in watch.output()


@pytest.mark.extended
@pytest.mark.duration(20)
def test_central_maintenance_outlasts_anti_entropy_and_needs_no_agent(binary, consul):
    with Cluster(binary, "127.1", servers=1, clients=1) as cluster, Agent(consul, "127.1.9.1", mode="client", join=["127.1.1.1"]) as old:
        [server], [client] = cluster.servers, cluster.clients
        wait_until("Consul has joined", lambda: old.ask("/v1/catalog/nodes"))
        for agent in client, old:
            agent.register("web", "web-1", agent.ip, 80)
        wait_until("both pass", lambda: len(resolve(server, "web.service.consul")) == 2)
        server.cli("catalog", "maint", "-enable", f"-node={client.name}", "-reason=bad disk")
        server.cli("catalog", "maint", "-enable", f"-node={old.name}", "-service=web-1")
        for agent in client, old:
            server.put("/v1/catalog/register", {"Node": agent.name, "SkipNodeUpdate": True, "Check": {"Name": "stray"}})
            agent.kill()
            agent.start()
        wait_until("both have synced", lambda: not any(it["CheckID"] == "stray" for it in server.get("/v1/health/state/any")))
        assert len(server.cli("catalog", "maint").stdout.splitlines()) == 3
        assert resolve(server, "web.service.consul") == []

        assert f"consul catalog maint -disable -node={client.name}" in client.cli("maint", "-disable").stderr
        client.pause()
        server.cli("catalog", "maint", "-disable", f"-node={client.name}")
        assert "bad disk" not in server.cli("catalog", "maint").stdout
        assert server.request("PUT", "/v1/catalog/maintenance/nowhere?enable=true").status == 404


def test_dns_prefers_the_zone_of_the_asker_and_draws_by_weight(binary):
    config = {"locality": {"region": "eu", "zone": "a"}, "dns_config": {"order_by_weight": True, "prefer_local_zone": True}}
    with Agent(binary, config=config) as agent:
        for number, (region, zone, weight) in enumerate([("eu", "a", 9), ("eu", "a", 1), ("eu", "b", 99), ("us", "a", 99)], 1):
            agent.put("/v1/catalog/register", {
                "Node": f"n{number}", "Address": f"192.0.2.{number}", "Locality": {"Region": region, "Zone": zone},
                "Service": {"Service": "web", "Weights": {"Passing": weight, "Warning": 1}}})

        def order(*options):
            query = dns.message.make_query("web.service.consul", "A", use_edns=0, options=list(options))
            response = dns.query.udp(query, agent.ip, timeout=5, port=8600, one_rr_per_rrset=True)
            return "".join(str(records[0])[-1] for records in response.answer)

        orders = collections.Counter(order() for _ in range(500))
        # 450 and 50 are expected; the bounds are six standard deviations away.
        assert set(orders) == {"1234", "2134"}
        assert 410 < orders["1234"] < 490
        assert order(dns.edns.ECSOption("192.0.2.4", 32))[0] == "4"


def test_an_http_check_expects_a_status_and_a_text(binary):
    with Agent(binary) as agent:
        agent.serve(agent.ip, 8080, "ready" + "." * 100_000)
        expectations = {"text": {"ExpectedText": "ready"}, "other-text": {"ExpectedText": "down"}, "status": {"ExpectedStatus": [401]}}
        for name, expected in expectations.items():
            agent.put("/v1/agent/check/register", {"Name": name, "HTTP": f"http://{agent.ip}:8080", "Interval": "1s", **expected})
        wait_until("all have run", lambda: all(check["Output"] for check in agent.get("/v1/agent/checks").values()))
        checks = agent.get("/v1/agent/checks")
        assert [checks[name]["Status"] for name in expectations] == ["passing", "critical", "critical"]
        assert agent.request("PUT", "/v1/agent/check/register", {"Name": "ttl", "TTL": "1m", "ExpectedText": "ok"}).status == 400
