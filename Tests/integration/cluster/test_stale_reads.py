"""A busy client agent answers stale reads from streams. They have to show what a server would."""
import contextlib

import pytest
from harness import program, wait_until
from harness.secured import create_token, secured_cluster

from .names import resolve
from .test_busy_client import CONFIG, register

WEB = "/v1/health/service/web?stale&passing"
RULES = 'service "web" { policy = "read" } node_prefix "" { policy = "read" }'


@pytest.fixture
def cluster(binary, tmp_path):
    with secured_cluster(binary, tmp_path, "127.1", CONFIG) as running:
        register(running.servers[0], "a", 1)
        yield running


def hits(agent):
    lines = agent.request("GET", "/v1/agent/metrics?format=prometheus").text.splitlines()
    return sum(float(line.split()[1]) for line in lines if line.startswith("consul_cache_stale_hit "))


@contextlib.contextmanager
def kept_busy(agent, token):
    """Until the block ends, the agent answers from a stream."""
    load = agent.spawn([program("wrk", "Debian: wrk"), "-t1", "-c16", "-d600s", "-H", f"X-Consul-Token: {token}", agent.url + WEB])
    try:
        wait_until("the agent answers from a stream", lambda: hits(agent))
        yield
    finally:
        load.kill()


def ports(agent, token):
    return [entry["Service"]["Port"] for entry in agent.call("GET", WEB, token=token)]


def test_a_quiet_agent_asks_the_servers(cluster):
    client = cluster.clients[0]
    for _ in range(20):
        client.get(WEB)
    assert hits(client) == 0


@pytest.mark.extended
@pytest.mark.duration(25)
def test_answers_follow_the_catalog_and_the_token(cluster):
    server, client = cluster.servers[0], cluster.clients[0]
    token = create_token(server, RULES)
    stranger = create_token(server, 'key "other" { policy = "read" }')
    client.put("/v1/agent/token/default", {"Token": token})
    with kept_busy(client, token):
        register(server, "b", 2)
        wait_until("the second instance", lambda: ports(client, token) == [1, 2])
        wait_until("DNS has both", lambda: sorted(resolve(client, "web.service.consul")) == ["192.0.2.1", "192.0.2.2"])
        assert all(ports(client, stranger) == [] for _ in range(20))
        held, asked = (agent.request("GET", WEB, token=token) for agent in (client, cluster.wait_for_leader()))
        assert held.text == asked.text
        for name in "X-Consul-Index", "X-Consul-KnownLeader", "X-Consul-Query-Backend", "X-Cache":
            assert held.headers.get(name) == asked.headers.get(name), name

        server.put("/v1/catalog/register", {"Node": "a", "Address": "192.0.2.1", "Check": {"Name": "up", "Status": "critical"}})
        wait_until("the first instance has failed", lambda: ports(client, token) == [2])
        server.call("DELETE", f"/v1/acl/token/{server.call('GET', '/v1/acl/token/self', token=token)['AccessorID']}")
        wait_until("the token is refused", lambda: client.request("GET", WEB, token=token).status == 403, 10)


@pytest.mark.extended
@pytest.mark.duration(30)
def test_what_a_stream_has_brought_is_the_last_good_answer(cluster):
    client = cluster.clients[0]
    token = create_token(client, RULES)
    with kept_busy(client, token):
        register(cluster.servers[0], "b", 2)
        wait_until("the second instance", lambda: ports(client, token) == [1, 2])
        for server in cluster.servers:
            server.pause()
        wait_until("the answer is marked", lambda: client.request("GET", WEB, token=token).headers.get("X-Consul-KnownLeader") == "false")
        assert ports(client, token) == [1, 2]
