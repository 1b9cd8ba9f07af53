"""A server that is stuck or cut off stops leading, says how old its answers are, and loses its clients to the others."""
import concurrent.futures
import contextlib
import fcntl
import json
import pathlib
import shutil
import subprocess
import tempfile
import time

from agent import eventually
from cluster import Server, ask, look_up
from faults import cut, hanging, own_network
from incidents import finds
from tools import ACL, ROOT, api, datacenter, send

# Gossip must not be what makes clients move.
SETTINGS = {"acl": {**ACL["acl"], "tokens": {**ACL["acl"]["tokens"], "default": ROOT}}, "performance": {"raft_multiplier": 2, "rpc_hold_timeout": "2s"},
            "gossip_lan": {"probe_interval": "30s", "probe_timeout": "10s"}}


def log_of(agent):
    return pathlib.Path(agent.log).read_text()


def succeeds(ip, request, body=None):
    try:
        return send(ip, request, body, timeout=3).status == 200
    except OSError:
        return False


def register(ip, address):
    api(ip, "PUT /v1/catalog/register", {"Node": "external", "Address": address, "Service": {"Service": "web", "Port": 80}})


def assert_old(server, seconds):
    """Whatever way an answer takes, it tells that the server has lost the leader."""
    reads = [("GET /v1/kv/a?stale", None), ("GET /v1/kv/a?stale&index=1", None), ("GET /v1/catalog/services?cached", None),
             ("GET /v1/health/service/web?stale&index=1", None), ("PUT /v1/txn?stale", [{"KV": {"Verb": "get", "Key": "a"}}])]
    for request, body in reads:
        response = send(server.ip, request, body)
        told = response.status, response.getheader("X-Consul-KnownLeader"), int(response.getheader("X-Consul-LastContact")) >= seconds * 1000
        assert told == (200, "false", True), (request, response.headers.items())
    with concurrent.futures.ThreadPoolExecutor() as pool:
        requests = ["GET /v1/kv/a", "GET /v1/kv/a?max_stale=1s", "GET /v1/catalog/services?cached&max_stale=1s"]
        for request, response in zip(requests, pool.map(lambda request: send(server.ip, request), requests)):
            assert (response.status, "No cluster leader" in response.text) == (500, True), (request, response.text)


def stuck_leader(binary):
    with datacenter(binary, "127.127", SETTINGS) as ((leader, second, third), client), concurrent.futures.ThreadPoolExecutor() as pool:
        session = api(leader.ip, "PUT /v1/session/create", {"TTL": "60s", "NodeChecks": []})["ID"]
        api(leader.ip, "PUT /v1/kv/a", "1")
        api(leader.ip, "GET /v1/catalog/services?cached")
        index = send(second.ip, "GET /v1/kv/a").getheader("X-Consul-Index")
        watches = [pool.submit(send, agent.ip, f"GET /v1/kv/a?raw&index={index}&wait=50s", timeout=30) for agent in (second, client)]
        with hanging(leader, "raft", "futex"):
            eventually("another leader", lambda: ask(second.ip, "/v1/status/leader") not in ("", None, f"{leader.ip}:8300"))
            renewal = pool.submit(send, leader.ip, f"PUT /v1/session/renew/{session}")
            eventually("a write", lambda: succeeds(third.ip, "PUT /v1/kv/a", "2"))
            assert [watch.result().text for watch in watches] == ["2", "2"]
            assert renewal.result().status == 500
            api(client.ip, f"PUT /v1/session/renew/{session}")
            assert ask(leader.ip, "/v1/status/leader") == ""
            assert_old(leader, 2)
            eventually("a log line", lambda: "the Raft thread is stalled" in log_of(leader))
            finds(binary, client.ip, f"The Raft thread of {leader.name} has been stalled", 2)
        eventually("it follows", lambda: send(leader.ip, "GET /v1/kv/a?stale&raw").text == "2")


@contextlib.contextmanager
def with_tls(binary):
    with tempfile.TemporaryDirectory() as folder:
        for command in "ca create", "cert create -server":
            subprocess.run([binary, "tls", *command.split()], cwd=folder, check=True, capture_output=True)
        yield {**SETTINGS, "tls": {"internal_rpc": {
            "ca_file": f"{folder}/consul-agent-ca.pem", "cert_file": f"{folder}/dc1-server-consul-0.pem",
            "key_file": f"{folder}/dc1-server-consul-0-key.pem", "verify_incoming": True, "verify_outgoing": True, "verify_server_hostname": True}}}


def cut_off_servers(binary):
    with (own_network(), with_tls(binary) as settings, datacenter(binary, "127.128", settings) as (servers, client),
          concurrent.futures.ThreadPoolExecutor() as pool):
        leader = servers[0]
        api(leader.ip, "PUT /v1/kv/a", "0")
        # Only the follower is left to the client, and then loses the others.
        with cut(client, [leader, servers[2]]):
            eventually("a read through the follower", lambda: succeeds(client.ip, "GET /v1/kv/a"))
            register(client.ip, "192.0.2.1")
            eventually("the instance", lambda: api(client.ip, "GET /v1/health/service/web?cached"))
            eventually("the service", lambda: "web" in api(client.ip, "GET /v1/catalog/services?cached"))
            indexes = {path: send(client.ip, f"GET {path}").getheader("X-Consul-Index") for path in ("/v1/kv/a", "/v1/health/service/web")}
            watches = [pool.submit(send, client.ip, f"GET {path}?stale&index={index}&wait=50s", timeout=30) for path, index in indexes.items()]
            time.sleep(0.5)
        with cut(servers[1], [leader, servers[2]]):
            began = time.monotonic()
            api(leader.ip, "PUT /v1/kv/a", "1")
            register(leader.ip, "192.0.2.2")
            api(leader.ip, "PUT /v1/catalog/register", {"Node": "other", "Address": "192.0.2.3", "Service": {"Service": "db"}})
            key, instances = (json.loads(watch.result().text) for watch in watches)
            print(f"     watches moved after {time.monotonic() - began:.1f} s")
            assert (key[0]["Value"], instances[0]["Node"]["Address"]) == ("MQ==", "192.0.2.2")
            assert f"moving calls to another server: from={servers[1].ip}:8300" in log_of(client)
            api(client.ip, "PUT /v1/kv/b", "1")
            eventually("DNS", lambda: bytes([192, 0, 2, 2]) in look_up(client.ip, "web.service.consul", 1)[0], 3)
            eventually("the cache", lambda: "db" in api(client.ip, "GET /v1/catalog/services?cached"), 3)
        finds(binary, leader.ip, "3 of 3 voters answer", 0)

        leader = next(server for server in servers if ask(server.ip, "/v1/status/leader") == f"{server.ip}:8300")
        api(leader.ip, "GET /v1/catalog/services?cached")
        with cut(leader, [server for server in servers if server is not leader]):
            time.sleep(2.5)
            assert_old(leader, 2)
        with cut(client, servers):
            eventually("the cache tells its age", lambda: send(client.ip, "GET /v1/health/service/web?cached").getheader("X-Consul-LastContact") != "0")


def hanging_disk(binary):
    with datacenter(binary, "127.129", SETTINGS) as ((leader, second, _), client), hanging(leader, "raft-log", "fdatasync"):
        api(client.ip, "PUT /v1/kv/a", "1")
        eventually("a log line", lambda: "the disk hangs" in log_of(leader))
        finds(binary, client.ip, f"The disk of {leader.name} hangs", 2)
        eventually("another leader", lambda: ask(second.ip, "/v1/status/leader") not in ("", None, f"{leader.ip}:8300"))
        eventually("a write", lambda: succeeds(client.ip, "PUT /v1/kv/a", "2"))


@contextlib.contextmanager
def single_server(binary, ip, settings=None):
    with tempfile.TemporaryDirectory() as folder:
        server = Server(binary, ip, folder, [ip], settings=settings)
        try:
            yield server
        finally:
            server.kill()


def unread_output(binary):
    with single_server(binary, "127.127.5.1", {"log_level": "DEBUG", "raft_snapshot_threshold": 10}) as server:
        server.process = subprocess.Popen([binary, "agent", "-config-file", server.config], stdout=subprocess.PIPE)
        fcntl.fcntl(server.process.stdout, fcntl.F_SETPIPE_SZ, 4096)
        eventually("a leader", lambda: ask(server.ip, "/v1/status/leader"))
        for _ in range(1200):
            send(server.ip, "GET /v1/kv/" + "x" * 4000, token="")
        api(server.ip, "PUT /v1/kv/a", "1", token="")
        assert send(server.ip, "GET /v1/snapshot", token="").status == 200
        api(server.ip, "PUT /v1/kv/a", "2", token="")
        finds(binary, server.ip, "log lines in the last minute", 1)
        server.end()


def deleted_log(binary):
    with single_server(binary, "127.127.6.1") as server:
        server.start()
        eventually("a write", lambda: succeeds(server.ip, "PUT /v1/kv/a", "1"))
        assert send(server.ip, "GET /v1/snapshot").status == 200
        api(server.ip, "PUT /v1/kv/a", "2")
        server.end()
        raft = pathlib.Path(server.folder, server.name, "raft")
        shutil.rmtree(raft / "log")
        server.start()
        finds(binary, server.ip, f"the Raft log of {server.name} is lost", 2)
        assert "the files of the Raft log in raft/log are missing" in log_of(server)
        server.end()
        (raft / "peers.json").write_text(json.dumps([{"id": (raft / "../node-id").read_text().strip(), "address": f"{server.ip}:8300"}]))
        server.start()
        eventually("the state of the snapshot", lambda: ask(server.ip, "/v1/kv/a?raw") == 1)


TESTS = [stuck_leader, cut_off_servers, hanging_disk, unread_output, deleted_log]
