"""A client agent with ACLs and TLS while its servers are away, and when they return."""
import time

import dns.edns
import dns.message
import dns.query
import pytest
from harness import Cluster, wait_until
from harness.secured import ROOT_TOKEN, create_token, https_cluster

from .names import resolve

AGE = "X-Consul-Last-Good-Age"
WEB = "/v1/health/service/web?stale&passing"
READS_WEB = 'service "web" { policy = "read" } node_prefix "" { policy = "read" }'
QUICK_FAILURE = {"performance": {"rpc_hold_timeout": "1s"}}


def is_stale(agent, name):
    response = dns.query.udp(dns.message.make_query(name, "A", use_edns=0), agent.ip, timeout=5, port=8600)
    return any(option.otype == dns.edns.EDE and option.code == dns.edns.EDECode.STALE_ANSWER for option in response.options)


def identifiers(response):
    assert response.status == 200, response.text
    return [entry["Service"]["ID"] for entry in response.json()]


def gauge(agent, name):
    return sum(it["Value"] for it in agent.get("/v1/agent/metrics")["Gauges"] if it["Name"].endswith(name))


def register(agent, service, number):
    agent.put("/v1/catalog/register", {"Node": f"far-{number}", "Address": f"192.0.2.{number}",
                                       "Service": {"Service": service, "ID": f"{service}-{number}", "Tags": [f"t{number}"]}})


def block(path):
    """Puts a folder where the agent wants a file. Returns False if the file is there."""
    try:
        path.mkdir()
    except FileExistsError:
        return False
    return True


@pytest.fixture
def cluster(binary, tmp_path):
    cluster = https_cluster(binary, tmp_path, "127.1", QUICK_FAILURE)
    client = cluster.clients[0]
    client.config["acl"] = client.config["acl"] | {"tokens": {"agent": ROOT_TOKEN, "dns": ROOT_TOKEN}}
    with cluster:
        register(client, "web", 1)
        register(client, "db", 2)
        yield cluster


def wait_until_confirmed(client, token):
    """The agent has asked the servers about the token by the time that it answers this."""
    assert client.request("GET", "/v1/acl/token/self", token=token).status == 200


@pytest.mark.duration(25)
@pytest.mark.parametrize("fault", ["killed", "frozen"])
def test_discovery_goes_on_through_a_restart_of_the_agent_and_is_fresh_afterwards(cluster, fault):
    [server], [client] = cluster.servers, cluster.clients
    client.config["last_good_answers"] = {"services": ["db"]}
    client.restart()
    wait_until("the agent has db", lambda: "the listed services are kept" in client.log.read_text())
    wait_until_confirmed(client, ROOT_TOKEN)
    client.call("POST", "/v1/query", {"Name": "nearest", "Service": {"Service": "web"}})
    paths = [WEB, "/v1/catalog/service/web?stale", "/v1/catalog/nodes?stale", "/v1/health/services?stale",
             "/v1/health/service/web?cached", "/v1/query/nearest/execute?stale"]
    # A server that is slow for a moment leads to a last good answer, too.
    for path in paths:
        wait_until(f"the server answers {path}", lambda path=path: AGE not in client.request("GET", path).headers)
    assert resolve(client, "web.service.consul") == resolve(client, "nearest.query.consul") == ["192.0.2.1"]
    wait_until("DNS is fresh", lambda: not is_stale(client, "web.service.consul"))

    server.kill() if fault == "killed" else server.pause()
    wait_until("the agent has noticed", lambda: AGE in client.request("GET", "/v1/health/service/web?cached").headers)
    for is_restarted in False, True:
        for path in paths:
            response = client.request("GET", path)
            assert (response.status, "192.0.2.1" in response.text, AGE in response.headers) == (200, True, True), path
        for name in "web.service.consul", "t1.web.service.consul", "nearest.query.consul":
            assert (resolve(client, name), is_stale(client, name)) == (["192.0.2.1"], True)
        assert resolve(client, "db.service.consul") == ["192.0.2.2"]
        assert client.request("GET", "/v1/health/service/never-asked?stale").status == 500
        if not is_restarted:
            client.stop()
            client.start().wait_until_ready()
    if fault == "killed":
        assert client.request("GET", "/v1/health/service/web?consistent").status == 500
        assert client.request("PUT", "/v1/kv/key", b"value").status == 500
        wait_until("diagnose tells", lambda: "serves its last good" in client.cli("operator", "diagnose", check=False).stdout)
    wait_until("a metric tells", lambda: gauge(client, "last_good.outage") > 0)

    server.start() if fault == "killed" else server.resume()
    wait_until("the server is back", lambda: server.ask("/v1/catalog/nodes"))
    register(server, "web", 3)
    for path in paths:
        wait_until(f"{path} is fresh", lambda path=path: "192.0.2.3" in client.request("GET", path).text)
    wait_until("DNS is fresh", lambda: not is_stale(client, "web.service.consul"))


@pytest.mark.duration(15)
def test_no_token_sees_more_than_it_did_and_the_disk_has_no_secret(cluster):
    [server], [client] = cluster.servers, cluster.clients
    reader, deleted, idle = (create_token(client, READS_WEB) for _ in range(3))
    blind = create_token(client, 'node_prefix "" { policy = "read" }')
    for token in reader, deleted, blind, ROOT_TOKEN:
        client.request("GET", WEB, token=token)
        wait_until_confirmed(client, token)
    client.call("DELETE", f"/v1/acl/token/{client.call('GET', '/v1/acl/token/self', token=deleted)['AccessorID']}")
    wait_until("the server refuses the deleted token", lambda: client.request("GET", WEB, token=deleted).status == 403)

    server.kill()
    client.restart()
    assert identifiers(client.request("GET", WEB, token=reader)) == ["web-1"]
    assert identifiers(client.request("GET", WEB, token=blind)) == []
    assert [client.request("GET", WEB, token=token).status for token in (deleted, idle, "")] == [500] * 3
    file = client.data_dir / "last-good-answers"
    assert not any(text.encode() in file.read_bytes() for text in (reader, ROOT_TOKEN, "web-1"))

    client.config["acl"] = client.config["acl"] | {"down_policy": "deny"}
    client.restart()
    assert client.request("GET", WEB, token=reader).status == 500
    assert not file.exists()


@pytest.mark.duration(25)
def test_own_checks_and_dead_nodes_stay_current(binary):
    with Cluster(binary, "127.1", QUICK_FAILURE, servers=1, clients=3) as cluster:
        client, doomed, _ = cluster.clients
        for agent in cluster.clients:
            agent.register("web", agent.name, agent.ip, 80, Check={"CheckID": "alive", "TTL": "1h", "Status": "passing"})
        wait_until("all instances pass", lambda: len(resolve(client, "web.service.consul")) == 3)
        index = client.request("GET", WEB).consul_index
        cluster.servers[0].kill()

        client.put("/v1/agent/check/fail/alive")
        assert len(identifiers(client.request("GET", f"{WEB}&index={index}&wait=5s"))) == 2
        doomed.kill()
        wait_until("gossip counts", lambda: resolve(client, "web.service.consul") == [cluster.clients[2].ip])
        client.put("/v1/agent/check/pass/alive")
        wait_until("the own instance is back", lambda: client.ip in resolve(client, "web.service.consul"))


@pytest.mark.duration(10)
def test_an_answer_ends_with_its_age_and_a_damaged_file_does_not_stop_the_agent(binary):
    with Cluster(binary, "127.1", QUICK_FAILURE, servers=1, clients=1) as cluster:
        [server], [client] = cluster.servers, cluster.clients
        register(client, "web", 1)
        client.get(WEB)
        asked = time.monotonic()
        server.kill()
        wait_until("the answer is 3 s old", lambda: time.monotonic() > asked + 3)
        assert [client.request("GET", f"{WEB}&max_stale={limit}").status for limit in ("1s", "1h")] == [500, 200]
        client.config["last_good_answers"] = {"max_age": "1s"}
        client.restart()
        assert client.request("GET", WEB).status == 500

        client.stop()
        (client.data_dir / "last-good-answers").write_bytes(b"torn")
        client.start().wait_until_ready()
        assert "cannot read the last good answers" in client.log.read_text()


@pytest.mark.duration(10)
def test_answers_go_on_while_their_file_cannot_be_written_and_it_is_written_once_it_can(binary):
    with Cluster(binary, "127.1", QUICK_FAILURE, servers=1, clients=1) as cluster:
        [server], [client] = cluster.servers, cluster.clients
        file = client.data_dir / "last-good-answers"
        wait_until("the file has the server's address", file.exists)
        obstacle = file.with_suffix(".tmp")
        wait_until("no write is under way", lambda: block(obstacle))
        register(client, "web", 1)
        client.get(WEB)
        wait_until("the failure is logged", lambda: "cannot store the last good answers" in client.log.read_text())
        assert not file.exists()
        server.kill()
        assert identifiers(client.request("GET", WEB)) == ["web-1"]

        obstacle.rmdir()
        wait_until("the file is back", file.exists)
        client.kill()
        client.start().wait_until_ready()
        assert identifiers(client.request("GET", WEB)) == ["web-1"]
