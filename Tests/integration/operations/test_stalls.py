"""A server that is stuck or cut off stops leading, says how old its answers are, and loses its clients to the others."""
import concurrent.futures
import fcntl
import json
import os
import shutil

import dns.message
import dns.query
import pytest
from harness import DEADLINE, let_pass, server_certificate, wait_until

from .faults import cut, hanging
from .tools import ACL, ROOT, finds

# Gossip must not be what makes clients move.
SETTINGS = {"acl": {**ACL["acl"], "tokens": {**ACL["acl"]["tokens"], "default": ROOT}}, "performance": {"raft_multiplier": 2, "rpc_hold_timeout": "2s"},
            "gossip_lan": {"probe_interval": "30s", "probe_timeout": "10s"}}


def succeeds(agent, method, path, body=None):
    """A request that hangs is given up soon, so that the next one can try another server."""
    return agent.request(method, path, body, timeout=3).status == 200


def addresses_of(agent, name):
    answer = dns.query.udp(dns.message.make_query(name, "A"), agent.ip, DEADLINE, 8600)
    return [record.address for records in answer.answer for record in records]


def register(agent, address):
    agent.put("/v1/catalog/register", {"Node": "external", "Address": address, "Service": {"Service": "web", "Port": 80}})


def assert_old(server, seconds):
    """Whatever way an answer takes, it tells that the server has lost the leader."""
    reads = [("GET /v1/kv/a?stale", None), ("GET /v1/kv/a?stale&index=1", None), ("GET /v1/catalog/services?cached", None),
             ("GET /v1/health/service/web?stale&index=1", None), ("PUT /v1/txn?stale", [{"KV": {"Verb": "get", "Key": "a"}}])]
    for request, body in reads:
        response = server.request(*request.split(), body)
        told = response.status, response.headers.get("X-Consul-KnownLeader"), int(response.headers.get("X-Consul-LastContact")) >= seconds * 1000
        assert told == (200, "false", True), (request, response.headers.items())
    with concurrent.futures.ThreadPoolExecutor() as pool:
        requests = ["GET /v1/kv/a", "GET /v1/kv/a?max_stale=1s", "GET /v1/catalog/services?cached&max_stale=1s"]
        for request, response in zip(requests, pool.map(lambda request: server.request(*request.split()), requests)):
            assert (response.status, "No cluster leader" in response.text) == (500, True), (request, response.text)


@pytest.mark.extended
@pytest.mark.duration(25)
def test_a_leader_whose_raft_thread_is_stuck_is_replaced(start_datacenter):
    (leader, second, third), client = start_datacenter(SETTINGS)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        session = leader.put("/v1/session/create", {"TTL": "10m", "NodeChecks": []})["ID"]
        leader.put("/v1/kv/a", "1")
        leader.get("/v1/catalog/services?cached")
        index = second.request("GET", "/v1/kv/a").headers.get("X-Consul-Index")
        watches = [pool.submit(agent.request, "GET", f"/v1/kv/a?raw&index={index}&wait=10m", timeout=DEADLINE) for agent in (second, client)]
        with hanging(leader, "raft", "futex"):
            wait_until("another leader", lambda: second.ask("/v1/status/leader") not in ("", None, f"{leader.ip}:8300"))
            renewal = pool.submit(leader.request, "PUT", f"/v1/session/renew/{session}")
            wait_until("a write", lambda: succeeds(third, "PUT", "/v1/kv/a", "2"))
            assert [watch.result().text for watch in watches] == ["2", "2"]
            assert renewal.result().status == 500
            client.put(f"/v1/session/renew/{session}")
            assert leader.ask("/v1/status/leader") == ""
            assert_old(leader, 2)
            wait_until("a log line", lambda: "the Raft thread is stalled" in leader.log.read_text())
            finds(client, f"The Raft thread of {leader.name} has been stalled", 2)
        wait_until("it follows", lambda: leader.request("GET", "/v1/kv/a?stale&raw").text == "2")


@pytest.fixture
def encrypted(binary, tmp_path):
    """Settings with which agents verify each other."""
    verifying = {"verify_incoming": True, "verify_outgoing": True, "verify_server_hostname": True}
    return {**SETTINGS, "tls": {"internal_rpc": server_certificate(binary, tmp_path) | verifying}}


@pytest.mark.extended
@pytest.mark.duration(20)
def test_clients_leave_a_server_that_is_cut_off(own_network, start_datacenter, encrypted):
    servers, client = start_datacenter(encrypted)
    leader = servers[0]
    leader.put("/v1/kv/a", "0")
    # Only the follower is left to the client, and then loses the others.
    with cut(client, [leader, servers[2]]):
        wait_until("a read through the follower", lambda: succeeds(client, "GET", "/v1/kv/a"))
        register(client, "192.0.2.1")
        wait_until("the instance", lambda: client.get("/v1/health/service/web?cached"))
        wait_until("the service", lambda: "web" in client.get("/v1/catalog/services?cached"))
        indexes = {path: client.request("GET", path).headers.get("X-Consul-Index") for path in ("/v1/kv/a", "/v1/health/service/web")}
        pool = concurrent.futures.ThreadPoolExecutor()
        watches = [pool.submit(client.request, "GET", f"{path}?stale&index={index}&wait=10m", timeout=DEADLINE) for path, index in indexes.items()]
        pool.shutdown(wait=False)
        # Nothing shows when they have arrived. The test holds as well if they are late.
        let_pass(0.5, "the queries get a head start")
    with cut(servers[1], [leader, servers[2]]):
        leader.put("/v1/kv/a", "1")
        register(leader, "192.0.2.2")
        leader.put("/v1/catalog/register", {"Node": "other", "Address": "192.0.2.3", "Service": {"Service": "db"}})
        key, instances = (watch.result().json() for watch in watches)
        assert (key[0]["Value"], instances[0]["Node"]["Address"]) == ("MQ==", "192.0.2.2")
        wait_until("a log line", lambda: f"moving calls to another server: from={servers[1].ip}:8300" in client.log.read_text())
        client.put("/v1/kv/b", "1")
        wait_until("DNS", lambda: "192.0.2.2" in addresses_of(client, "web.service.consul"))
        wait_until("the cache", lambda: "db" in client.get("/v1/catalog/services?cached"))
    finds(leader, "3 of 3 voters answer", 0)

    leader, = wait_until("a leader", lambda: [server for server in servers if server.ask("/v1/status/leader") == f"{server.ip}:8300"])
    leader.get("/v1/catalog/services?cached")
    with cut(leader, [server for server in servers if server is not leader]):
        let_pass(2.5, "the age that its answers have to admit to, and a heartbeat")
        assert_old(leader, 2)
    with cut(client, servers):
        wait_until("the cache tells its age", lambda: client.request("GET", "/v1/health/service/web?cached").headers.get("X-Consul-LastContact") != "0")


@pytest.mark.extended
@pytest.mark.duration(25)
def test_a_leader_whose_disk_hangs_is_replaced(start_datacenter):
    (leader, second, _), client = start_datacenter(SETTINGS)
    with hanging(leader, "raft-log", "fdatasync"):
        client.put("/v1/kv/a", "1")
        wait_until("a log line", lambda: "the disk hangs" in leader.log.read_text())
        finds(client, f"The disk of {leader.name} hangs", 2)
        wait_until("another leader", lambda: second.ask("/v1/status/leader") not in ("", None, f"{leader.ip}:8300"))
        wait_until("a write", lambda: succeeds(client, "PUT", "/v1/kv/a", "2"))


def test_a_server_goes_on_while_nobody_reads_its_output(start_agent, tmp_path):
    pipe = tmp_path / "output"
    os.mkfifo(pipe)
    with open(pipe, "r+b", buffering=0) as unread:
        fcntl.fcntl(unread, fcntl.F_SETPIPE_SZ, 4096)
        redirection = ["sh", "-c", 'exec "$@" > "$0"', pipe]
        server = start_agent({"log_level": "DEBUG", "raft_snapshot_threshold": 10}, mode="server", wrapper=redirection)
        with server.client() as client:
            for _ in range(1200):
                client.call("GET", "/v1/kv/" + "x" * 4000)
        server.put("/v1/kv/a", "1")
        assert server.request("GET", "/v1/snapshot").status == 200
        server.put("/v1/kv/a", "2")
        finds(server, "log lines in the last minute", 1)
        server.stop()


def test_a_lost_raft_log_is_diagnosed_and_recovered_from(start_agent):
    server = start_agent(mode="server")
    server.put("/v1/kv/a", "1")
    assert server.request("GET", "/v1/snapshot").status == 200
    server.put("/v1/kv/a", "2")
    server.stop()
    raft = server.data_dir / "raft"
    shutil.rmtree(raft / "log")
    server.start()
    assert server.process.wait(DEADLINE) == 1
    last_line = server.log.read_text().splitlines()[-1]
    assert all(part in last_line for part in ("raft/log", "no server has an intact copy of", "raft/peers.info")), last_line
    (raft / "peers.json").write_text(json.dumps([{"id": (raft / "../node-id").read_text().strip(), "address": f"{server.ip}:8300"}]))
    server.start()
    wait_until("the state of the snapshot", lambda: server.ask("/v1/kv/a?raw") == 1)
