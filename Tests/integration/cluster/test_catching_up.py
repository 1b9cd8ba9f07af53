"""What an agent answers while it catches up with the others, and afterwards."""
import os
import subprocess

import dns.message
import dns.query
import pytest
from harness import Agent, Cluster, program, wait_until
from harness.secured import ACCESS_CONTROL, ROOT_TOKEN, create_token, https_cluster
from operations.faults import cut


def throttle(server):
    """Large packets to it are lost, so it hears the leader's heartbeats and gets no snapshot."""
    rule = f"ip daddr {server.ip} tcp dport 8300 meta length > 8000 drop"
    rules = f"table ip slow {{\n chain input {{\n type filter hook input priority 0\n {rule}\n }}\n}}\n"
    subprocess.run([program("nft", "Debian: nftables"), "-f", "-"], input=rules, text=True, check=True)


@pytest.mark.extended
@pytest.mark.duration(15)
def test_a_server_that_waits_for_its_snapshot_passes_stale_reads_to_the_leader(own_network, binary):
    with Cluster(binary, config={"raft_trailing_logs": 1}) as cluster:
        leader = cluster.wait_for_leader()
        leader.put("/v1/catalog/register", {"Node": "hosted", "Address": "192.0.2.1", "Service": {"Service": "web"}})
        leader.put("/v1/kv/large", os.urandom(400_000))
        leader.put("/v1/kv/key", "value")
        leader.request("GET", "/v1/snapshot")
        new = Agent(binary, "127.1.9.1", mode="server", join=[server.ip for server in cluster.servers])
        throttle(new)
        with new:
            wait_until("it knows the leader", lambda: new.ask("/v1/status/leader"))
            assert new.request("GET", "/v1/kv/key?stale&raw").text == "value"
            assert len(new.get("/v1/health/service/web?cached")) == 1
            assert dns.query.udp(dns.message.make_query("web.service.consul", "A"), new.ip, 10, 8600).answer
            assert new.get("/v1/agent/self")["Stats"]["raft"]["applied_index"] == "0"


@pytest.mark.duration(15)
def test_a_server_that_waits_for_its_snapshot_does_not_call_a_token_unknown(own_network, binary):
    with Cluster(binary, config={**ACCESS_CONTROL, "raft_trailing_logs": 1}, token=ROOT_TOKEN) as cluster:
        leader = cluster.wait_for_leader()
        leader.put("/v1/kv/large", os.urandom(400_000))
        leader.request("GET", "/v1/snapshot")
        new = Agent(binary, "127.1.9.1", ACCESS_CONTROL, mode="server", join=[server.ip for server in cluster.servers], token=ROOT_TOKEN)
        throttle(new)
        with new:
            wait_until("it knows the leader", lambda: new.ask("/v1/status/leader"))
            assert new.request("GET", "/v1/agent/self").status == 500
            assert new.get("/v1/kv/large?stale")


@pytest.mark.duration(15)
def test_a_server_that_starts_without_a_leader_does_not_honour_a_token_that_was_deleted_after_its_snapshot(binary):
    with Cluster(binary, config=ACCESS_CONTROL, token=ROOT_TOKEN) as cluster:
        leader = cluster.wait_for_leader()
        deleted = create_token(leader, 'agent_prefix "" { policy = "read" }')
        leader.request("GET", "/v1/snapshot")
        leader.call("DELETE", f"/v1/acl/token/{leader.call('GET', '/v1/acl/token/self', token=deleted)['AccessorID']}")
        created = create_token(leader, 'agent_prefix "" { policy = "read" }')
        applied = int(leader.get("/v1/agent/self")["Stats"]["raft"]["applied_index"])
        commit = leader.data_dir / "raft/commit"
        wait_until("it has stored the commit index", lambda: int.from_bytes(commit.read_bytes()[:8], "little") >= applied)
        for server in cluster.servers:
            server.kill()
        leader.start().wait_until_ready()
        assert [leader.request("GET", "/v1/agent/self", token=token).status for token in (deleted, created)] == [403, 200]


@pytest.mark.extended
@pytest.mark.duration(15)
def test_a_stream_that_moves_to_a_server_that_is_behind_does_not_go_back(own_network, binary):
    with Cluster(binary, clients=1) as cluster:
        leader = cluster.wait_for_leader()
        client = cluster.clients[0]
        behind = next(server for server in cluster.servers if server is not leader)
        others = [server for server in cluster.servers if server is not behind]

        def register(port):
            leader.put("/v1/catalog/register", {"Node": "hosted", "Address": "192.0.2.1", "Service": {"Service": "web", "Port": port}})

        def port_at(agent, option):
            return [it["Service"]["Port"] for it in agent.ask(f"/v1/health/service/web?{option}") or []]

        register(1)
        wait_until("all have it", lambda: port_at(behind, "stale") == port_at(client, "cached") == [1])
        with cut(behind, others):
            register(2)
            wait_until("the stream has the change", lambda: port_at(client, "cached") == [2])
            index = client.request("GET", "/v1/health/service/web?cached").consul_index
            with cut(client, others):
                wait_until("the client uses the server that is behind", lambda: port_at(client, "stale") == [1])
                assert port_at(client, f"index={index}&wait=2s") == port_at(client, "cached") == [2]


@pytest.mark.extended
@pytest.mark.duration(15)
def test_a_cache_notices_a_policy_that_was_narrowed_while_its_agent_had_no_server(binary, tmp_path):
    with https_cluster(binary, tmp_path, "127.1") as cluster:
        server, client = cluster.wait_for_leader(), cluster.clients[0]
        server.put("/v1/catalog/register", {"Node": "hosted", "Address": "192.0.2.1", "Service": {"Service": "web"}})
        token = create_token(server, 'service "web" { policy = "read" } node_prefix "" { policy = "read" }')
        policy = server.call("GET", "/v1/acl/token/self", token=token)["Policies"][0]

        def instances():
            # The first is kept current by blocking queries, and the second by a stream.
            answers = [client.request("GET", f"/v1/{kind}/service/web?cached", token=token) for kind in ("catalog", "health")]
            return [answer.text.count('"192.0.2.1"') if answer.status == 200 else None for answer in answers]

        wait_until("both are cached", lambda: instances() == [1, 1])
        client.pause()
        server.kill()
        server.start().wait_until_ready()
        wait_until("it leads again", lambda: server.ask("/v1/status/leader"))
        server.put(f"/v1/acl/policy/{policy['ID']}", {"Name": policy["Name"], "Rules": ""})
        client.resume()
        wait_until("both are empty", lambda: instances() == [0, 0])
