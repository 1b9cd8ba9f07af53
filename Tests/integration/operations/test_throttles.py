"""An operator finds out who overloads the servers, and slows them."""
import concurrent.futures
import re
import threading
import time
import uuid

import pytest
from harness import Agent, wait_until
from harness.secured import create_token, secured_cluster

KEY = "/v1/kv/app/setting"


@pytest.fixture
def cluster(binary, tmp_path):
    with secured_cluster(binary, tmp_path, "127.1", {}) as running:
        running.clients[0].put(KEY, "value")
        yield running


def seconds_for(agent, requests, token=None, method="GET"):
    began = time.monotonic()
    for _ in range(requests):
        assert agent.request(method, KEY, token=token).status == 200
    return time.monotonic() - began


def findings(agent):
    return {finding["Check"]: finding for finding in agent.get("/v1/operator/diagnose")["Findings"]}


@pytest.mark.extended
@pytest.mark.duration(30)
def test_a_busy_token_is_named_and_slowed_until_its_throttle_is_deleted(cluster):
    client = cluster.clients[0]
    token = create_token(client, 'key_prefix "app/" { policy = "write" }')
    accessor = client.call("GET", "/v1/acl/token/self", token=token)["AccessorID"]

    def is_named():
        seconds_for(client, 200, token)
        return findings(client).get("callers", {}).get("Finding", "").startswith(f"Most requests come from token {accessor} (")

    wait_until("diagnose names the token", is_named)
    assert f"address {client.ip} (" in findings(client)["callers"]["Finding"]

    client.cli("operator", "throttle", "set", f"-accessor-id={accessor}", "-rate=2")
    assert client.cli("operator", "throttle", "list").stdout.split()[-3:] == ["token", accessor, "2"]
    assert findings(client)["throttles"]["Status"] == "warning"
    # Two at once, and then two a second.
    assert seconds_for(client, 3, token) + seconds_for(client, 3, token, "PUT") > 1.8

    cluster.wait_for_leader().kill()
    wait_until("another server leads", lambda: client.ask(KEY))
    assert seconds_for(client, 6, token) > 1.8

    client.cli("operator", "throttle", "delete", f"-accessor-id={accessor}")
    assert client.get("/v1/operator/throttles") == []
    wait_until("all servers have lifted it", lambda: "throttles" not in findings(client))


@pytest.mark.extended
@pytest.mark.duration(25)
def test_a_throttled_address_is_refused_what_would_wait_long_and_can_lift_its_throttle(cluster):
    client = cluster.clients[0]
    client.put("/v1/operator/throttles", {"Address": client.ip, "Rate": 1})
    wait_until("all servers enforce it", lambda: all(server.get("/v1/operator/throttles?stale") for server in cluster.servers))
    start = threading.Barrier(30)

    def read(_):
        start.wait()
        return client.request("GET", KEY)

    with concurrent.futures.ThreadPoolExecutor(30) as readers:
        responses = list(readers.map(read, range(30)))
    refused = [response for response in responses if response.status != 200]
    assert 0 < len(refused) < 30
    assert all(response.status == 429 and "an operator has throttled" in response.text for response in refused)
    assert all(server.request("GET", KEY).status == 200 for server in cluster.servers for _ in range(10))
    client.cli("operator", "throttle", "delete", f"-address={client.ip}")
    assert client.get("/v1/operator/throttles") == []


def test_a_server_slows_the_clients_of_its_own_api_also_after_a_restart(binary):
    with Agent(binary, config={"telemetry": {"prometheus_retention_time": "1m", "disable_hostname": True}}, mode="server") as server:
        server.put(KEY, "value")
        server.put("/v1/operator/throttles", {"Address": "127.0.0.1", "Rate": 2})
        server.restart()
        wait_until("the server leads", lambda: server.ask("/v1/operator/throttles"))
        assert seconds_for(server, 6) > 1.8
        wait_until("the delays are counted", lambda: re.search(r"^consul_throttle_delayed [1-9]", server.request(
            "GET", "/v1/agent/metrics?format=prometheus").text, re.MULTILINE))


def test_a_throttle_that_could_not_be_enforced_is_refused(binary):
    address = {"Address": "192.0.2.1"}
    with Agent(binary) as agent:
        for body in {}, {"Address": "web", "Rate": 1}, address, address | {"Rate": -1}, address | {"Rate": 1, "Burst": 2}:
            assert agent.request("PUT", "/v1/operator/throttles", body).status == 400, body
        without_acls = agent.request("PUT", "/v1/operator/throttles", {"AccessorID": str(uuid.uuid4()), "Rate": 1})
        assert "only an address" in without_acls.text
        assert agent.get("/v1/operator/throttles") == []
