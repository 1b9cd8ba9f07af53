"""A client agent holds results and calls the leader itself. Neither may show in what its users get."""
import concurrent.futures
import contextlib
import threading

import pytest
from harness import NoAnswer, wait_until
from harness.secured import create_token, secured_cluster

from .names import resolve

CONFIG = {"performance": {"raft_multiplier": 2}, "telemetry": {"prometheus_retention_time": "10m", "disable_hostname": True}}


@pytest.fixture
def cluster(binary, tmp_path):
    with secured_cluster(binary, tmp_path, "127.1", CONFIG) as running:
        yield running


def register(agent, node, port):
    agent.put("/v1/catalog/register", {"Node": node, "Address": f"192.0.2.{port}", "Service": {"Service": "web", "Port": port}})


def ports(agent, token):
    return [entry["Service"]["Port"] for entry in agent.call("GET", "/v1/health/service/web", token=token)]


def calls(server):
    """The RPCs that a server has received."""
    lines = server.request("GET", "/v1/agent/metrics?format=prometheus").text.splitlines()
    return sum(float(line.split()[1]) for line in lines if line.startswith("consul_rpc_request "))


@contextlib.contextmanager
def reading(agent):
    """Keeps the agent busy with reads for the leader. Yields their statuses."""
    statuses = []
    stopped = threading.Event()

    def read():
        while not stopped.wait(0.005):
            with contextlib.suppress(NoAnswer):
                statuses.append(agent.request("GET", "/v1/kv/key").status)

    thread = threading.Thread(target=read)
    thread.start()
    try:
        yield statuses
    finally:
        stopped.set()
        thread.join()


def test_a_held_result_follows_every_write_and_every_token(cluster):
    client = cluster.clients[0]
    everything = create_token(client, 'service "web" { policy = "read" }\nnode_prefix "" { policy = "read" }')
    one_node = create_token(client, 'service "web" { policy = "read" }\nnode "a" { policy = "read" }')
    register(client, "b", 99)
    for port in range(1, 10):
        register(client, "a", port)
        for token, expected in [(everything, [port, 99]), (everything, [port, 99]), (one_node, [port]), (one_node, [port]), ("", [])]:
            assert ports(client, token) == expected

    client.put("/v1/agent/token/default", {"Token": everything})
    wait_until("DNS has both instances", lambda: sorted(resolve(client, "web.service.consul")) == ["192.0.2.9", "192.0.2.99"])
    client.put("/v1/agent/token/default", {"Token": one_node})
    assert resolve(client, "web.service.consul") == ["192.0.2.9"]

    assert ports(client, everything) == [9, 99]
    accessor = client.call("GET", "/v1/acl/token/self", token=everything)["AccessorID"]
    client.call("DELETE", f"/v1/acl/token/{accessor}")
    assert client.request("GET", "/v1/health/service/web", token=everything).status == 403


def test_a_watch_at_a_client_returns_when_its_token_loses_a_policy(cluster):
    client = cluster.clients[0]
    token = create_token(client, 'service "web" { policy = "read" }\nnode_prefix "" { policy = "read" }')
    register(client, "a", 1)
    policy = client.call("GET", "/v1/acl/token/self", token=token)["Policies"][0]["ID"]
    wait_until("the stream has the instance", lambda: client.call("GET", "/v1/health/service/web?cached", token=token))
    index = client.request("GET", "/v1/health/service/web?cached", token=token).headers["X-Consul-Index"]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        watch = pool.submit(client.call, "GET", f"/v1/health/service/web?index={index}&wait=5m", token=token)
        with pytest.raises(TimeoutError):
            watch.result(1)
        client.call("DELETE", f"/v1/acl/policy/{policy}")
        assert watch.result() == []


@pytest.mark.parametrize("fault", ["kill", "pause"])
def test_a_busy_client_calls_the_leader_and_outlives_it(cluster, fault):
    client = cluster.clients[0]
    client.put("/v1/kv/key", "value")

    def spares_followers(servers, statuses):
        leader = cluster.wait_for_leader()
        followers = [server for server in servers if server is not leader]
        before = sum(map(calls, followers))
        start = len(statuses)
        wait_until("more reads", lambda: len(statuses) > start + 100)
        return sum(map(calls, followers)) - before < 50

    with reading(client) as statuses:
        wait_until("reads go straight to the leader", lambda: spares_followers(cluster.servers, statuses))
        first = cluster.wait_for_leader()
        others = [server for server in cluster.servers if server is not first]
        getattr(first, fault)()
        wait_until("a new leader", lambda: cluster.leader() in others)
        wait_until("reads go straight to the new leader", lambda: spares_followers(others, statuses))
    if fault == "pause":
        first.resume()
    assert set(statuses) == {200}
